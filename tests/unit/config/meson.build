config_test_deps = [codec_test_deps, config_dep]
config_scene = static_library('test_config_scene', 'spec_scene.c', dependencies: config_test_deps)

foreach name : [
  'config',
  'control',
  'record_values',
  'same_url',
  'secret',
  'spec',
  'spec_aws',
  'spec_backups',
  'spec_doubts',
  'spec_findings',
  'spec_inputs',
  'spec_json',
  'spec_keys',
  'spec_kubernetes',
  'spec_levels',
  'spec_mongo',
  'spec_notify',
  'spec_own_zone',
  'spec_public_url',
  'spec_rds',
  'spec_sources',
  'spec_starts',
  'spec_tries',
  'yaml',
]
  test(
    'config-' + name,
    executable(
      'test-config-' + name,
      'test_' + name + '.c',
      include_directories: [driver_private_include, config_private_include, include_directories('../codec')],
      link_with: [config_scene, codec_scene],
      dependencies: config_test_deps,
    ),
    suite: 'unit',
    timeout: 120,
  )
endforeach
