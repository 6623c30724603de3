foreach name : ['compose', 'messenger', 'pager']
  test(
    'notify-' + name,
    executable(
      'test-notify-' + name,
      'test_' + name + '.c',
      include_directories: [stub_include, include_directories('../../../coordinator/notify')],
      link_with: stub_servers,
      dependencies: [http_test_deps, notify_dep],
    ),
    suite: 'unit',
    timeout: 120,
  )
endforeach

# The real pager, over an HTTP client that the test plays.
test(
  'notify-incidents',
  executable('test-notify-incidents', 'test_incidents.c', dependencies: [notify_dep, cmocka_dep]),
  suite: 'unit',
)

test(
  'notify-urgency',
  executable('test-notify-urgency', 'test_urgency.c', dependencies: [notify_dep, cmocka_dep]),
  suite: 'unit',
)

test(
  'notify-page_machines',
  executable(
    'test-notify-page_machines',
    'test_page_machines.c',
    include_directories: include_directories('../../../coordinator/notify'),
    dependencies: [notify_dep, cmocka_dep],
  ),
  suite: 'unit',
)

test(
  'notify-incident_saver',
  executable(
    'test-notify-incident_saver',
    'test_incident_saver.c',
    dependencies: [notify_dep, cmocka_dep],
  ),
  suite: 'unit',
)
