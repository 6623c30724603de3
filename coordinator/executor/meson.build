executor_sources = files(
  'attempt.c',
  'capacity_steps.c',
  'early_raise.c',
  'executor.c',
  'intents.c',
  'leader.c',
  'leases.c',
  'local_programs.c',
  'lookout.c',
  'program_errands.c',
  'run_programs.c',
  'run_work.c',
  'runs.c',
  'set_steps.c',
  'steps.c',
  'task.c',
)
executor_dependencies = [
  base_dep,
  core_dep,
  codec_dep,
  config_dep,
  readings_dep,
  program_dep,
  poller_dep,
  http_dep,
  driver_dep,
  driver_needs_dep,
  uv_dep,
]

executor_dep = declare_dependency(
  link_with: static_library(
    'executor',
    executor_sources,
    include_directories: include_directories('include'),
    dependencies: executor_dependencies,
  ),
  include_directories: include_directories('include'),
  dependencies: executor_dependencies,
)

# The same, but it kills or stops itself where a test says so (test_point.h). Never installed.
executor_test_points_dep = declare_dependency(
  link_with: static_library(
    'executor_test_points',
    executor_sources + files('test_point.c'),
    c_args: '-DNOCTUA_TEST_POINTS',
    include_directories: include_directories('include'),
    dependencies: executor_dependencies,
  ),
  include_directories: include_directories('include'),
  dependencies: executor_dependencies,
)
