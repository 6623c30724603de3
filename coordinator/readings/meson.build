readings_dep = declare_dependency(
  link_with: static_library(
    'readings',
    'backup_times.c',
    'dns_follows.c',
    'outage_news.c',
    'policy.c',
    'readings.c',
    'reports.c',
    'table.c',
    'tries.c',
    include_directories: include_directories('include'),
    dependencies: [base_dep, core_dep, config_dep],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, config_dep],
)
