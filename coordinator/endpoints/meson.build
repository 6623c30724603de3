endpoints_dep = declare_dependency(
  link_with: static_library(
    'endpoints',
    'connection.c',
    'endpoints.c',
    'events.c',
    'paths.c',
    'request.c',
    'routes.c',
    'scene.c',
    'view.c',
    'metrics/metrics.c',
    'metrics/mongo.c',
    'metrics/nodes.c',
    include_directories: include_directories('include'),
    dependencies: [
      base_dep,
      core_dep,
      explain_dep,
      jansson_dep,
      openssl_dep,
      uv_dep,
      http_parser_dep,
      thread_dep,
    ],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, explain_dep, uv_dep],
)

# For tests.
endpoints_private_include = include_directories('.')
