recorded_logs = meson.project_source_root() / 'tests/released/logs'
recorded_log_dep = declare_dependency(
  link_with: static_library(
    'test_recorded_log',
    'recorded_log.c',
    dependencies: [cmocka_dep, codec_dep],
  ),
  include_directories: include_directories('.'),
  dependencies: [cmocka_dep, codec_dep],
)

# tests/coverage runs these too, because only old logs reach the rules of old levels.
foreach name : ['logs']
  test(
    'released-' + name,
    executable('test-released-' + name, 'test_' + name + '.c', dependencies: recorded_log_dep),
    args: recorded_logs,
    suite: 'unit',
    timeout: 300,
  )
endforeach

# Linked whole, so that it replaces libcore, and has the conditions that apply never reaches too.
core_with_conditions = static_library(
  'core_with_conditions',
  core_sources,
  c_args: ['-include', meson.current_source_dir() / 'conditions.h'],
  include_directories: include_directories('../../../coordinator/core', '../../../coordinator/core/include'),
  dependencies: base_dep,
  override_options: ['optimization=0'], # compiles sooner, and keeps every condition
)
test(
  'released-guard',
  executable(
    'test-released-guard',
    'guard.c',
    link_whole: core_with_conditions,
    include_directories: include_directories('../../../coordinator/core'),
    dependencies: recorded_log_dep,
  ),
  args: recorded_logs,
  suite: 'slow', # the sanitizers see the same logs in released-logs
  timeout: 300,
)

test(
  'released-record',
  executable(
    'record-log',
    'record.c',
    link_args: '-Wl,--wrap=state_apply',
    link_with: core_group,
    include_directories: include_directories('../core'),
    dependencies: recorded_log_dep,
  ),
  args: meson.current_build_dir() / 'scene',
  suite: 'unit',
)

test(
  'released-conversion',
  executable(
    'test-released-conversion',
    'test_conversion.c',
    link_with: core_group,
    include_directories: include_directories('../core'),
    dependencies: recorded_log_dep,
  ),
  args: recorded_logs,
  suite: 'unit',
  timeout: 300,
)
