api_scene = static_library(
  'test_api_scene',
  'scene.c',
  'set_scene.c',
  'http_client.c',
  include_directories: include_directories('../core'),
  dependencies: [api_dep, core_dep, cmocka_dep],
)
api_test_deps = [api_dep, core_dep, base_dep, cmocka_dep, jansson_dep]
# A server whose group is played, and its clients.
api_played = static_library(
  'test_api_played',
  'played.c',
  'api_client.c',
  include_directories: include_directories('../core'),
  dependencies: [api_test_deps, net_dep, pki_dep, proto_dep],
)
api_shown = static_library(
  'test_api_shown',
  'shown.c',
  include_directories: include_directories('../core', '../../../coordinator/api'),
  dependencies: api_test_deps,
)

test(
  'api_http',
  executable(
    'test_api_http',
    'test_http.c',
    include_directories: include_directories('../core'),
    link_with: [api_scene, core_group],
    dependencies: api_test_deps,
  ),
  suite: ['tsan', 'unit'],
  timeout: 180,
)

foreach name : ['server', 'server_commands', 'server_pass', 'declared']
  test(
    'api_' + name,
    executable(
      'test_api_' + name,
      'test_' + name + '.c',
      include_directories: include_directories('../core'),
      link_with: [api_played, api_scene, core_group],
      dependencies: [api_test_deps, net_dep, pki_dep, proto_dep],
    ),
    suite: 'unit',
    timeout: 180,
  )
endforeach

test(
  'api_http_request',
  executable(
    'test_api_http_request',
    'test_http_request.c',
    include_directories: include_directories('../core', '../../../coordinator/api'),
    link_with: [api_scene, core_group],
    dependencies: [api_test_deps, http_parser_dep],
  ),
  suite: 'unit',
  timeout: 120,
)

foreach name : [
  'concerns',
  'explain',
  'heir',
  'history',
  'lost',
  'metrics',
  'outage',
  'quorum',
  'reach',
  'ready',
  'rehearsal',
  'routes',
  'sets',
  'status',
  'warnings',
]
  test(
    'api_' + name,
    executable(
      'test_api_' + name,
      'test_' + name + '.c',
      include_directories: include_directories('../core', '../../../coordinator/api'),
      link_with: [api_shown, api_scene, core_group],
      dependencies: api_test_deps,
    ),
    suite: 'unit',
    timeout: 120,
  )
endforeach

# noctuactl without its line to the group, which the test is.
typed_client = static_library(
  'test_typed_client',
  'typed.c',
  include_directories: client_include,
  dependencies: client_command_deps,
)

test(
  'api_choices',
  executable(
    'test_api_choices',
    'test_choices.c',
    include_directories: include_directories('../core'),
    link_with: [api_played, api_scene, core_group, typed_client, client_commands, client_render],
    dependencies: [api_test_deps, net_dep, pki_dep, proto_dep],
  ),
  suite: 'unit',
  timeout: 180,
)
