cmocka_dep = declare_dependency(
  # A test's own code runs once, and compiles in two thirds of the time without optimisation.
  compile_args: '-O0',
  include_directories: include_directories('.'),
  link_with: static_library('test_runner', 'golden.c', 'main.c', 'test.c', dependencies: found['cmocka']),
  dependencies: found['cmocka'],
)

# The test programs that may have golden texts (golden.h), for the target `golden`.
golden_programs = []
