# The real pager, over an HTTP client that the test plays.
test(
  'main-incidents',
  executable(
    'test-main-incidents',
    'test_incidents.c',
    '../../../coordinator/main/incidents.c',
    include_directories: include_directories('../../../coordinator/main'),
    dependencies: [base_dep, notify_dep, uv_dep, jansson_dep, cmocka_dep],
  ),
  suite: 'unit',
)

test(
  'main-restart',
  executable(
    'test-main-restart',
    'test_restart.c',
    '../../../coordinator/main/restart.c',
    '../../../coordinator/endpoints/routes.c',
    include_directories: include_directories('../../../coordinator/main'),
    dependencies: [noctuad_headers, base_dep, cmocka_dep],
  ),
  suite: 'unit',
)

test(
  'main-waiting-steps',
  executable(
    'test-main-waiting-steps',
    'test_waiting_steps.c',
    '../../../coordinator/main/waiting_steps.c',
    include_directories: include_directories('../../../coordinator/main'),
    dependencies: [noctuad_headers, explain_dep, cmocka_dep],
  ),
  suite: 'unit',
)
