cmocka_dep = declare_dependency(
  include_directories: include_directories('.'),
  link_with: static_library('test_runner', 'test.c', 'main.c', dependencies: found['cmocka']),
  dependencies: found['cmocka'],
)
