poller_dep = declare_dependency(
  link_with: static_library(
    'poller',
    'poller.c',
    'reach_record.c',
    include_directories: include_directories('include'),
    dependencies: [base_dep, core_dep, uv_dep],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, uv_dep],
)
