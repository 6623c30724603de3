# The parts without I/O, which unit tests and the fuzzer link too.
rds_dep = declare_dependency(
  link_with: static_library(
    'rds',
    'engine.c',
    'facts.c',
    'health.c',
    'obstacles.c',
    'promotion.c',
    'role.c',
    dependencies: aws_dep,
  ),
  include_directories: include_directories('.'),
  dependencies: aws_dep,
)

noctua_rds = executable(
  'noctua-rds',
  'call.c',
  'change.c',
  'lag.c',
  'main.c',
  'promote.c',
  'reading.c',
  'status.c',
  'variables.c',
  dependencies: [rds_dep, jansson_dep],
  install: true,
)
