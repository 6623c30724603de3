executor_scene = static_library(
  'test_executor_scene',
  'scene.c',
  '../driver/records.c',
  include_directories: [driver_private_include, include_directories('../core', '../driver', '../http')],
  dependencies: [executor_dep, expat_dep, cmocka_dep],
)

foreach name : [
  'before_switch',
  'capacity',
  'deadline',
  'early_raise',
  'evidence',
  'latch',
  'leader',
  'leases',
  'local_programs',
  'many',
  'move',
  'proof',
  'redirect',
  'run_programs',
  'runs',
  'send',
]
  test(
    'executor_' + name,
    executable(
      'test_executor_' + name,
      'test_' + name + '.c',
      link_with: [executor_scene, core_play, core_group, stub_servers],
      include_directories: [driver_private_include, include_directories('../core', '../driver', '../http')],
      dependencies: [executor_dep, watch_dep, cmocka_dep],
    ),
    suite: 'unit',
    timeout: 60,
  )
endforeach
