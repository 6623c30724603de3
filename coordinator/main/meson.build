# What the simulator runs as it is; the rest deals with processes, files and messages. The first knows nothing
# of the newest feature level (core/features.h): so the version after this one shares it.
noctuad_simulated_sources = files(
  'drivers.c',
  'event_log.c',
  'facts.c',
  'failure.c',
  'operator_calls.c',
  'outage_watch.c',
  'report.c',
  'round.c',
  'shutdown.c',
  'supervisor.c',
  'wiring.c',
)
noctuad_process_sources = files(
  'authorities.c',
  'certificate_watch.c',
  'container_init.c',
  'data_directory.c',
  'main.c',
  'reload.c',
  'shutdown_deadline.c',
) + setup_sources
noctuad_dependencies = [
  declare_dependency(include_directories: include_directories('include')),
  base_dep,
  core_dep,
  codec_dep,
  config_dep,
  readings_dep,
  program_dep,
  poller_dep,
  net_dep,
  replica_dep,
  mongo_dep,
  probe_dep,
  http_dep,
  notify_dep,
  aws_dep,
  driver_dep,
  watch_dep,
  explain_dep,
  handover_dep,
  endpoints_dep,
  operators_dep,
  curl_dep,
  uv_dep,
]

# Compiled once for several programs, which bring the libraries: they differ.
noctuad_headers = []
foreach dependency : noctuad_dependencies + [executor_dep]
  noctuad_headers += dependency.partial_dependency(compile_args: true, includes: true)
endforeach
noctuad_simulated = static_library(
  'noctuad_simulated',
  noctuad_simulated_sources,
  build_by_default: false,
  dependencies: noctuad_headers,
)
noctuad_process = static_library(
  'noctuad_process',
  noctuad_process_sources,
  include_directories: setup_include,
  build_by_default: false,
  dependencies: noctuad_headers,
)
noctuad_objects = [noctuad_simulated, noctuad_process]

noctuad = executable(
  'noctuad',
  link_whole: noctuad_objects,
  dependencies: [noctuad_dependencies, executor_dep],
  install: true,
  install_dir: get_option('sbindir'),
)

# For tests only: it ends or stops itself at the instant that a test names (executor/test_point.h).
noctuad_test_points = executable(
  'noctuad-test-points',
  link_whole: noctuad_objects,
  dependencies: [noctuad_dependencies, executor_test_points_dep],
)

# For tests only: the version after this one, which has a feature level more and a rule that holds from
# there (tests/integration/group/test_upgrade.py). Its core and codec stand before those that it shares.
executable(
  'noctuad-next',
  noctuad_process_sources,
  include_directories: setup_include,
  c_args: '-DNOCTUA_NEXT',
  link_whole: [core_next, codec_next, noctuad_simulated],
  dependencies: [noctuad_dependencies, executor_dep],
)

# The manual page, written by the program from its own tables.
noctuad_manual = custom_target(
  'noctuad.8',
  output: 'noctuad.8',
  command: [noctuad, '--print-manual'],
  capture: true,
  install: true,
  install_dir: get_option('mandir') / 'man8',
)
