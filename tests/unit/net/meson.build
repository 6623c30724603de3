net_kit = static_library(
  'net_kit',
  'kit.c',
  'raw_client.c',
  include_directories: include_directories('../../../coordinator/net'),
  dependencies: [net_dep, pki_dep, cmocka_dep],
)
net_test_deps = [net_dep, pki_dep, cmocka_dep, openssl_dep, thread_dep]

foreach name : ['frame', 'hello', 'log_limit', 'pem', 'pki', 'stream', 'peers', 'hostile']
  test(
    'net_' + name,
    executable(
      'test_net_' + name,
      'test_' + name + '.c',
      link_with: net_kit,
      dependencies: net_test_deps,
      # The pure parts are tested from inside.
      include_directories: include_directories('../../../coordinator/net'),
    ),
    suite: ('net_' + name) in lengthy_tests ? 'lengthy' : 'unit',
    timeout: 120,
  )
endforeach
