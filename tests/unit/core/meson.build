core_group = static_library('test_core_group', ['examples.c', 'group.c'], dependencies: core_dep)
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
  'databases',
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
  'needs_primary',
  'new_spec',
  'order',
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
  'successor',
  'epoch',
  'remembered',
  'repair',
  'restored',
  'roster',
  'rule',
  'rule_loops',
  'rule_people',
  'rulings',
  'run_programs',
  'runs',
  'schedule',
  'situation',
  'url_evidence',
  'spec_equal',
  'spec_rules',
  'stages',
  'steady',
  'steps',
  'target',
  'tries',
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
    suite: ('core_' + name) in lengthy_tests ? 'lengthy' : 'unit',
    protocol: 'exitcode',
    timeout: 300, # random_moves has needed over 120 s under ASan on a busy machine
  )
endforeach

# The generated pages of docs/internals: "make diagrams" writes them, and the test compares.
diagrams = executable(
  'diagrams',
  'diagrams.c',
  'rule_page.c',
  '../../../coordinator/notify/page_machines.c',
  include_directories: include_directories('../../../coordinator/core', '../../../coordinator/notify'),
  dependencies: core_dep,
)
internals_folder = meson.project_source_root() / 'docs/internals'
run_target('diagrams', command: [diagrams, '--write', internals_folder])
test('core_diagrams', diagrams, args: ['--check', internals_folder], suite: 'unit')

floor_arguments = []
foreach floor, names : core_floors
  floor_arguments += floor + '=' + ','.join(names)
endforeach
test('core_floors', files('check-floors'), args: [core_library, floor_arguments], suite: 'unit')
