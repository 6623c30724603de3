handover_dep = declare_dependency(
  link_with: static_library(
    'handover',
    'handover.c',
    'heir.c',
    'heir_reach.c',
    include_directories: include_directories('include'),
    dependencies: [explain_dep, replica_dep],
  ),
  include_directories: include_directories('include'),
  dependencies: explain_dep,
)
