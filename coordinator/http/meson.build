http_dep = declare_dependency(
  link_with: static_library(
    'http',
    'address.c',
    'client.c',
    'multi.c',
    'tls.c',
    include_directories: include_directories('include'),
    dependencies: [base_dep, core_dep, uv_dep, curl_dep, openssl_dep],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, uv_dep],
)
