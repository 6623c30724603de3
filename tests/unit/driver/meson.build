driver_test_deps = aws_test_deps
driver_test_include = [driver_private_include, stub_include]

route53_tool = executable('route53-tool', 'route53_tool.c', dependencies: driver_test_deps)
capacity_tool = executable('capacity-tool', 'capacity_tool.c', dependencies: driver_test_deps)
aws_tools += executable(
  'aws-eks_token',
  'aws_eks_token_tool.c',
  include_directories: driver_private_include,
  dependencies: driver_test_deps,
)

driver_scene = static_library(
  'test_driver_scene',
  'records.c',
  'scaler_scene.c',
  include_directories: driver_test_include,
  link_with: stub_servers,
  dependencies: driver_test_deps,
)

foreach name : [
  'autoscaling',
  'balancer',
  'budget',
  'desired',
  'kubeconfig',
  'kubernetes_access',
  'kubernetes_cautions',
  'kubernetes_quota',
  'kubernetes_want',
  'latch',
  'machines',
  'mongo_config',
  'mongo_elect',
  'mongo_refusal',
  'quota_queue',
  'reader',
  'records',
  'rfc2136',
  'route53',
  'scaler',
  'scaler_order',
  'survey',
  'survivors',
  'url_request',
  'wire',
]
  test(
    'driver-' + name,
    executable(
      'test-driver-' + name,
      'test_' + name + '.c',
      include_directories: driver_test_include,
      link_with: driver_scene,
      dependencies: [driver_test_deps, ldns_dep],
    ),
    suite: 'unit',
    timeout: 60,
  )
endforeach

foreach name : ['mongo_readmit', 'mongo_scan']
  test(
    'driver-' + name,
    executable(
      'test-driver-' + name,
      ['test_' + name + '.c', 'played_set.c'],
      include_directories: driver_test_include,
      dependencies: driver_test_deps,
    ),
    suite: 'unit',
    timeout: 60,
  )
endforeach

test(
  'driver-kubernetes',
  executable(
    'test-driver-kubernetes',
    ['test_kubernetes.c', 'access_double.c'],
    link_with: driver_scene,
    include_directories: driver_test_include,
    dependencies: driver_test_deps,
  ),
  args: files('kubernetes.jsonl'),
  suite: 'unit',
  timeout: 60,
)
