mongo_dep = declare_dependency(
  link_with: static_library(
    'mongo',
    'address_book.c',
    'client.c',
    'field.c',
    'lane.c',
    'library.c',
    'replica_set.c',
    'reply.c',
    'result.c',
    'roster.c',
    include_directories: include_directories('include'),
    dependencies: [base_dep, core_dep, config_dep, net_dep, uv_dep, mongoc_dep, openssl_dep, thread_dep],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, uv_dep, bson_dep],
)
