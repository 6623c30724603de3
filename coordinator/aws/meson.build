aws_dep = declare_dependency(
  link_with: static_library(
    'aws',
    'client.c',
    'cloudwatch.c',
    'endpoint.c',
    'error.c',
    'http.c',
    'partition.c',
    's3.c',
    's3_listing.c',
    'sign.c',
    'text.c',
    'xml_document.c',
    'credentials/credentials.c',
    'credentials/file.c',
    'credentials/local.c',
    'credentials/program.c',
    'credentials/source.c',
    'credentials/sts.c',
    'credentials/text.c',
    include_directories: include_directories('include'),
    dependencies: [
      base_dep,
      core_dep,
      yaml_dep,
      http_dep,
      uv_dep,
      openssl_dep,
      expat_dep,
      jansson_dep,
    ],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, yaml_dep, http_dep, uv_dep],
)

# For tests.
aws_private_include = include_directories('.')
