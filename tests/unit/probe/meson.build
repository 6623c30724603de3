probe_scene = static_library(
  'test_probe_scene',
  'scene.c',
  'server.c',
  'tls_server.c',
  include_directories: include_directories('../../../coordinator/probe'),
  dependencies: [probe_dep, curl_dep, jansson_dep, cmocka_dep, openssl_dep, thread_dep],
)
probe_test_deps = [probe_dep, base_dep, uv_dep, cmocka_dep, openssl_dep, thread_dep]

test(
  'probe_debounce',
  executable('test_probe_debounce', 'test_debounce.c', dependencies: [probe_test_deps, config_dep]),
  suite: 'unit',
)

test(
  'probe_prometheus',
  executable(
    'test_probe_prometheus',
    'test_prometheus.c',
    include_directories: include_directories('../../../coordinator/probe'),
    dependencies: probe_test_deps,
  ),
  suite: 'unit',
)

test(
  'probe_answer',
  executable(
    'test_probe_answer',
    'test_answer.c',
    include_directories: include_directories('../../../coordinator/probe'),
    dependencies: probe_test_deps,
  ),
  suite: 'unit',
)

test(
  'probe_cloudwatch_plan',
  executable(
    'test_probe_cloudwatch_plan',
    'test_cloudwatch_plan.c',
    include_directories: include_directories('../../../coordinator/probe'),
    dependencies: [probe_test_deps, aws_dep],
  ),
  suite: 'unit',
)

test(
  'probe_share',
  executable('test_probe_share', 'test_share.c', dependencies: probe_test_deps),
  suite: 'unit',
)

foreach name : ['control', 'engine', 'http', 'load', 'names', 'tls']
  test(
    'probe_' + name,
    executable(
      'test_probe_' + name,
      'test_' + name + '.c',
      link_with: probe_scene,
      dependencies: probe_test_deps,
    ),
    suite: ['tsan', 'unit'],
    timeout: 120,
  )
endforeach

foreach name : ['mongo', 'mongo_roster']
  test(
    'probe_' + name,
    executable(
      'test_probe_' + name,
      'test_' + name + '.c',
      'fake_mongo.c',
      dependencies: [probe_test_deps, mongo_dep, core_dep, bson_dep],
    ),
    suite: 'unit',
  )
endforeach

# The test plays the engine and the sources that feed it.
test(
  'probe-disk-targets',
  executable('test-probe-disk-targets', 'test_disk_targets.c', dependencies: probe_test_deps),
  suite: 'unit',
)
