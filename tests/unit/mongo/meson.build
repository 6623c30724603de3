mongo_test_deps = [mongo_dep, config_dep, core_dep, base_dep, bson_dep, uv_dep, cmocka_dep, thread_dep]

test(
  'mongo_reply',
  executable('test_mongo_reply', 'test_reply.c', dependencies: mongo_test_deps),
  args: files('replies.jsonl'),
  suite: 'unit',
)

test('mongo_set', executable('test_mongo_set', 'test_set.c', dependencies: mongo_test_deps), suite: 'unit')

test('mongo_uri', executable('test_mongo_uri', 'test_uri.c', dependencies: mongo_test_deps), suite: 'unit')

test(
  'mongo_client',
  executable('test_mongo_client', 'test_client.c', dependencies: [mongo_test_deps, openssl_dep]),
  suite: ['tsan', 'unit'],
  timeout: 60,
)
