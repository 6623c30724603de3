page_files = custom_target(
  'page_files.c',
  input: [
    'page/index.html',
    'page/icon.svg',
    'page/page.css',
    'page/concerns.js',
    'page/details.js',
    'page/dom.js',
    'page/main.js',
    'page/operation.js',
    'page/regions.js',
    'page/runs.js',
    'page/services.js',
    'page/source.js',
    'page/timeline.js',
    'page/words.js',
  ],
  output: 'page_files.c',
  command: [find_program('embed'), '@INPUT@'],
  capture: true,
)

endpoints_dep = declare_dependency(
  link_with: static_library(
    'endpoints',
    'connection.c',
    'endpoints.c',
    'events.c',
    'lease_asks.c',
    'paths.c',
    'publisher.c',
    'request.c',
    'restart.c',
    'routes.c',
    'scene.c',
    'view.c',
    'metrics/metrics.c',
    'metrics/watched.c',
    page_files,
    include_directories: include_directories('include'),
    dependencies: [
      base_dep,
      core_dep,
      explain_dep,
      replica_dep,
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
