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
