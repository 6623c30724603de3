driver_test_deps = [base_dep, cloud_dep, target_dep, uv_dep, jansson_dep, cmocka_dep, thread_dep]
driver_dl_dep = cc.find_library('dl', required: false)

route53_tool = executable('route53-tool', 'route53_tool.c', dependencies: driver_test_deps)
capacity_tool = executable('capacity-tool', 'capacity_tool.c', dependencies: driver_test_deps)
aws_tools = []
foreach name : ['eks_token', 'request', 'profile']
  aws_tools += executable(
    'aws-' + name,
    'aws_' + name + '_tool.c',
    include_directories: [cloud_private_include, target_private_include],
    dependencies: driver_test_deps,
  )
endforeach

driver_scene = static_library(
  'test_driver_scene',
  'records.c',
  'stub_server.c',
  '../probe/tls_server.c',
  include_directories: [cloud_private_include, target_private_include],
  dependencies: [driver_test_deps, openssl_dep],
)

foreach name : [
  'text',
  'xml',
  'records',
  'desired',
  'wire',
  'reader',
  'budget',
  'mongo_config',
  'survivors',
  'mongo_refusal',
  'mongo_scan',
  'http',
  'http_tls',
  'aws_http',
  'cloudwatch',
  'credential',
  'credential_process',
  'credentials',
  'kubeconfig',
  'kubernetes_access',
  'latch',
  'messenger',
  'pager',
  'route53',
  'scaler',
  'kubernetes_want',
]
  test(
    'driver-' + name,
    executable(
      'test-driver-' + name,
      'test_' + name + '.c',
      include_directories: [cloud_private_include, target_private_include],
      link_with: driver_scene,
      dependencies: [driver_test_deps, expat_dep, openssl_dep, driver_dl_dep],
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
    include_directories: target_private_include,
    dependencies: driver_test_deps,
  ),
  args: files('kubernetes.jsonl'),
  suite: 'unit',
  timeout: 60,
)
