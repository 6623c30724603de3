codec_test_deps = [cmocka_dep, base_dep, core_dep, codec_dep, codec_private_dep, proto_dep]
codec_scene = static_library(
  'test_codec_scene',
  ['fill.c', 'mutate.c', 'numbers.c', 'state_scene.c', 'spec_scene.c'],
  dependencies: codec_test_deps,
)

foreach name : [
  'tables',
  'command',
  'state',
  'report',
  'lease',
  'config',
  'secret',
  'yaml',
  'spec',
  'spec_aws',
  'spec_findings',
  'spec_kubernetes',
  'spec_mongo',
  'spec_sources',
]
  test(
    'codec-' + name,
    executable(
      'test-codec-' + name,
      'test_' + name + '.c',
      include_directories: target_private_include,
      link_with: codec_scene,
      dependencies: codec_test_deps,
    ),
    suite: 'unit',
    timeout: 120,
  )
endforeach
