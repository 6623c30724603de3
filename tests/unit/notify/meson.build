foreach name : ['messenger', 'pager']
  test(
    'notify-' + name,
    executable(
      'test-notify-' + name,
      'test_' + name + '.c',
      include_directories: stub_include,
      link_with: stub_servers,
      dependencies: [http_test_deps, notify_dep],
    ),
    suite: 'unit',
    timeout: 60,
  )
endforeach
