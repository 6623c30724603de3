test(
  'readings_table',
  executable(
    'test_readings_table',
    'test_table.c',
    link_with: core_group,
    include_directories: include_directories('../core'),
    dependencies: [readings_dep, cmocka_dep],
  ),
  suite: 'unit',
)
