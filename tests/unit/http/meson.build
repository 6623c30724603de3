http_test_deps = [
  base_dep,
  core_dep,
  http_dep,
  uv_dep,
  jansson_dep,
  openssl_dep,
  cmocka_dep,
  thread_dep,
  cc.find_library('dl', required: false),
]
# Servers that answer as a test says, for every module that sends requests.
stub_include = include_directories('.')
stub_servers = static_library(
  'test_stub_servers',
  'stub_server.c',
  '../probe/tls_server.c',
  dependencies: http_test_deps,
)

foreach name : ['http', 'http_tls']
  test(
    'http-' + name,
    executable(
      'test-http-' + name,
      'test_' + name + '.c',
      link_with: stub_servers,
      dependencies: http_test_deps,
    ),
    suite: 'unit',
    timeout: 60,
  )
endforeach
