# The outside world for tests. It sees base only: a judge shares no code with what it judges.
world_include = include_directories('.')
# A MongoDB replica set's rules: no sockets, no clock (mongo/set.h).
mongo_core_lib = static_library(
  'mongo_core',
  'mongo/client.c',
  'mongo/command.c',
  'mongo/config.c',
  'mongo/document.c',
  'mongo/election.c',
  'mongo/heartbeat.c',
  'mongo/hello.c',
  'mongo/message.c',
  'mongo/oplog.c',
  'mongo/read.c',
  'mongo/reconfig.c',
  'mongo/replication.c',
  'mongo/server_info.c',
  'mongo/set.c',
  'mongo/status.c',
  'mongo/step_down.c',
  'mongo/waiter.c',
  'mongo/write.c',
  include_directories: world_include,
  dependencies: [base_dep, bson_dep],
)
mongo_core_dep = declare_dependency(
  link_with: mongo_core_lib,
  include_directories: world_include,
  dependencies: [base_dep, bson_dep],
)
# A Kubernetes cluster's API and controllers: likewise (kubernetes/cluster.h).
kubernetes_core_lib = static_library(
  'kubernetes_core',
  'kubernetes/behaviour.c',
  'kubernetes/cluster.c',
  'kubernetes/discovery.c',
  'kubernetes/json_patch.c',
  'kubernetes/kind.c',
  'kubernetes/late.c',
  'kubernetes/owners.c',
  'kubernetes/refusal.c',
  'kubernetes/request.c',
  'kubernetes/watchers.c',
  'kubernetes/workload.c',
  'uri.c',
  include_directories: world_include,
  dependencies: [base_dep, jansson_dep],
)
kubernetes_core_dep = declare_dependency(
  link_with: kubernetes_core_lib,
  include_directories: world_include,
  dependencies: [base_dep, jansson_dep],
)
world_dependencies = [
  base_dep,
  uv_dep,
  openssl_dep,
  jansson_dep,
  expat_dep,
  http_parser_dep,
  mongo_core_dep,
  kubernetes_core_dep,
]
mongo_console = executable('mongo-console', 'mongo/console.c', dependencies: mongo_core_dep)
kubernetes_console = executable(
  'kubernetes-console',
  'kubernetes/console.c',
  dependencies: kubernetes_core_dep,
)
world_lib = static_library(
  'world',
  'alias_rules.c',
  'aws_api.c',
  'aws_reply.c',
  'aws_request.c',
  'bucket_policy.c',
  'change_batch.c',
  'control.c',
  'credentials.c',
  'dns_answer.c',
  'dns_message.c',
  'dns_name.c',
  'dns_server.c',
  'eks.c',
  'eks_token.c',
  'faults.c',
  'health_api.c',
  'health_check.c',
  'health_parse.c',
  'health_server.c',
  'held.c',
  'hosted_zone.c',
  'http_connection.c',
  'http_message.c',
  'http_server.c',
  'kubernetes_server.c',
  'ledger.c',
  'listener.c',
  'mongo_control.c',
  'mongo_server.c',
  'mongo_wire.c',
  'object_store.c',
  'options.c',
  'record_json.c',
  'record_rules.c',
  'record_set.c',
  'region.c',
  'route53_api.c',
  'route53_parse.c',
  'route53_render.c',
  's3_api.c',
  's3_server.c',
  'sigv4_verify.c',
  'sts.c',
  'throttle.c',
  'tls_channel.c',
  'xml.c',
  'zone_edit.c',
  'zone_state.c',
  dependencies: world_dependencies,
)
world_dep = declare_dependency(
  link_with: world_lib,
  include_directories: world_include,
  dependencies: world_dependencies,
)
world_exe = executable('noctua-world', 'main.c', dependencies: world_dep)

# The sources lie with the other unit tests; they are built here because only here is world_dep known.
foreach name : [
  'dns',
  'health',
  'kubernetes',
  'mongo_set',
  'mongo_wire',
  'parse',
  'sigv4',
  'store',
  'throttle',
  'zone',
]
  test(
    'world-' + name,
    executable(
      'world-' + name + '-test',
      '..' / 'unit' / 'world' / name + '_test.c',
      dependencies: [world_dep, cmocka_dep],
    ),
    suite: 'lengthy', # they test no part of the product
    timeout: 120,
  )
endforeach

# The driver's queries, against the world's name server.
test(
  'driver-in_force',
  executable(
    'test-driver-in_force',
    '..' / 'unit' / 'driver' / 'test_in_force.c',
    '..' / 'unit' / 'driver' / 'world_names.c',
    include_directories: driver_test_include,
    link_with: driver_scene,
    dependencies: [driver_test_deps, world_dep],
  ),
  suite: 'unit',
  timeout: 60,
)

# What a real kube-apiserver answered, against the rules of the cluster.
test(
  'world-kubernetes',
  find_program('/usr/bin/python3', 'python3'),
  args: [
    files('..' / 'unit' / 'world' / 'kubernetes_replay.py'),
    kubernetes_console,
    files('kubernetes' / 'transcripts.jsonl'),
  ],
  suite: 'slow',
  timeout: 120,
)

# What real servers answered, against the rules of the replica set.
foreach release : ['3.6', '4.4']
  test(
    'world-mongo-' + release,
    find_program('/usr/bin/python3', 'python3'),
    args: [
      files('..' / 'unit' / 'world' / 'mongo_replay.py'),
      mongo_console,
      files('mongo' / 'transcripts' / 'mongodb-' + release + '.jsonl.xz'),
      files('mongo' / 'transcripts' / 'script.txt'),
      files('mongo' / 'transcripts' / 'not-modelled-' + release + '.txt'),
    ],
    suite: 'slow',
    timeout: 120,
  )
endforeach
