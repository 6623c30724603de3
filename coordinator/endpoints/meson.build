# Older versions of ccache don't know #embed, and would reuse the object after a change in page/.
# With -Xpreprocessor, ccache compares the preprocessor's output, which includes those files.
page_files = static_library(
  'page_files',
  'page_files.c',
  c_args: ['-Xpreprocessor', '-DEMBEDS_FILES'],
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
    link_with: page_files,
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
