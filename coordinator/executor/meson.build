executor_sources = files(
  'attempt.c',
  'capacity_steps.c',
  'capacity_watch.c',
  'dns_watch.c',
  'early_raise.c',
  'executor.c',
  'finder.c',
  'inspector.c',
  'intents.c',
  'latch_judge.c',
  'latch_watch.c',
  'leader.c',
  'leases.c',
  'local_programs.c',
  'name_watch.c',
  'path_list.c',
  'program_errands.c',
  'reach_watch.c',
  'run_programs.c',
  'run_work.c',
  'runs.c',
  'secret_variables.c',
  'selftest.c',
  'served_watch.c',
  'set_steps.c',
  'steps.c',
  'target.c',
  'target_judge.c',
  'task.c',
  'url_watch.c',
  'vcpu_watch.c',
)
executor_dependencies = [
  base_dep,
  core_dep,
  codec_dep,
  yaml_dep,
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
