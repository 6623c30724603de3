codec_test_deps = [cmocka_dep, base_dep, core_dep, codec_dep, codec_private_dep, proto_dep]
codec_scene = static_library(
  'test_codec_scene',
  ['fill.c', 'mutate.c', 'numbers.c', 'state_scene.c'],
  dependencies: codec_test_deps,
)

foreach name : ['backup', 'command', 'lease', 'moves', 'report', 'state', 'tables']
  test(
    'codec-' + name,
    executable(
      'test-codec-' + name,
      'test_' + name + '.c',
      link_with: [codec_scene, core_play, core_group],
      include_directories: include_directories('../core'),
      dependencies: [codec_test_deps, openssl_dep],
    ),
    suite: ('codec-' + name) in lengthy_tests ? 'lengthy' : 'unit',
    timeout: 120,
  )
endforeach

test(
  'codec-spec-fields',
  find_program('test_spec_fields.py'),
  args: [
    meson.project_build_root(),
    files('../../../coordinator/core/include/core/spec_fields.def'),
  ],
  suite: 'unit',
  timeout: 120,
)
