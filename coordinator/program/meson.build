program_dep = declare_dependency(
  link_with: static_library(
    'program',
    'command.c',
    'content.c',
    'dead_regions.c',
    'head.c',
    'output.c',
    'processes.c',
    'query.c',
    'record.c',
    'report.c',
    'runner.c',
    'start.c',
    include_directories: include_directories('include'),
    dependencies: [base_dep, core_dep, jansson_dep],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep],
)
program_private_include = include_directories('.')
