core_group = static_library('test_core_group', 'group.c', dependencies: core_dep)
core_play = static_library(
  'test_core_play',
  ['core_test.c', 'play.c'],
  dependencies: [core_dep, cmocka_dep],
)

foreach name : [
  'alike',
  'before_switch',
  'bounds',
  'calendar',
  'capacity',
  'clocks',
  'cold',
  'early_raise',
  'errors',
  'evidence',
  'forced',
  'gates',
  'give_way',
  'history',
  'latch',
  'lease',
  'ledger',
  'limits',
  'marks',
  'message',
  'mongo_case',
  'mongo_count',
  'mongo_gates',
  'mongo_moves',
  'mongo_steer',
  'mongo_view',
  'move',
  'own_zone',
  'pace',
  'people',
  'policy',
  'promise',
  'public_url',
  'random',
  'random_moves',
  'read',
  'recover',
  'adoption',
  'remembered',
  'repair',
  'restored',
  'roster',
  'rule',
  'rulings',
  'run_programs',
  'runs',
  'schedule',
  'situation',
  'spec_equal',
  'spec_rules',
  'stages',
  'steady',
  'steps',
  'target',
  'turn_gates',
  'turns',
  'unfenced',
  'votes',
  'window',
]
  test(
    'core_' + name,
    executable(
      'test_core_' + name,
      'test_' + name + '.c',
      link_with: [core_play, core_group],
      # The rules that core keeps to itself have tests of their own.
      include_directories: include_directories('../../../coordinator/core'),
      dependencies: [core_dep, cmocka_dep],
    ),
    suite: 'unit',
    protocol: 'exitcode',
    timeout: 120,
  )
endforeach

# docs/internals/state-machines.md, from the tables: "make diagrams" writes it, the test compares.
diagrams = executable('diagrams', 'diagrams.c', dependencies: core_dep)
state_machines_page = meson.project_source_root() / 'docs/internals/state-machines.md'
run_target('diagrams', command: [diagrams, '--write', state_machines_page])
test('core_diagrams', diagrams, args: ['--check', state_machines_page], suite: 'unit')
