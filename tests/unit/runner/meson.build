cmocka_dep = declare_dependency(
  include_directories: include_directories('.'),
  link_with: static_library('test_runner', 'golden.c', 'main.c', 'test.c', dependencies: found['cmocka']),
  dependencies: found['cmocka'],
)

# The test programs that may have golden texts (golden.h), for the target `golden`.
golden_programs = []
