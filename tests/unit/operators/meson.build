operators_test_deps = [explain_test_deps, operators_dep, net_dep, pki_dep, proto_dep]
# A server whose group is played, and its clients.
operators_played = static_library(
  'test_operators_played',
  'played.c',
  'operator_client.c',
  include_directories: explain_test_include,
  dependencies: operators_test_deps,
)
# noctuactl without its line to the group, which the test is.
typed_client = static_library(
  'test_typed_client',
  'typed.c',
  include_directories: client_include,
  dependencies: client_command_deps,
)

foreach name : ['backup', 'choices', 'declared', 'screens', 'server', 'server_commands', 'server_pass']
  test(
    'operators-' + name,
    executable(
      'test-operators-' + name,
      'test_' + name + '.c',
      include_directories: explain_test_include,
      link_with: [
        operators_played,
        explain_scene,
        name in ['backup', 'choices', 'screens'] ? [typed_client, client_commands, client_render] : [],
      ],
      dependencies: operators_test_deps,
    ),
    suite: ('operators-' + name) in lengthy_tests ? 'lengthy' : 'unit',
    timeout: 180,
  )
endforeach

test(
  'operators-outcome',
  executable(
    'test-operators-outcome',
    'test_outcome.c',
    include_directories: operators_private_include,
    dependencies: [operators_dep, cmocka_dep],
  ),
  suite: 'unit',
)
