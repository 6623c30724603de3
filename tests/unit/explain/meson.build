explain_test_deps = [explain_dep, codec_dep, core_dep, base_dep, cmocka_dep, jansson_dep]
explain_test_include = [include_directories('.', '../core'), explain_private_include]
explain_scene = static_library(
  'test_explain_scene',
  'move_scene.c',
  'scene.c',
  'set_scene.c',
  'shown.c',
  include_directories: explain_test_include,
  link_with: core_group,
  dependencies: explain_test_deps,
)

foreach name : [
  'adoption',
  'announcements',
  'backups',
  'by_region',
  'check_answers',
  'choices',
  'concerns',
  'course',
  'databases',
  'decisions',
  'dns',
  'explain',
  'heir',
  'history',
  'lost',
  'moved_by_hand',
  'node_file',
  'outage',
  'promises',
  'public_url',
  'outage_news',
  'outlook',
  'quorum',
  'reach',
  'ready',
  'reasons',
  'rehearsal',
  'report',
  'sets',
  'status',
  'stores',
  'waiting_steps',
  'tries',
  'warnings',
]
  program = executable(
    'test-explain-' + name,
    'test_' + name + '.c',
    include_directories: explain_test_include,
    link_with: [explain_scene, core_play],
    dependencies: [explain_test_deps, handover_dep],
  )
  test('explain-' + name, program, suite: 'unit', timeout: 120)
  golden_programs += program
endforeach
