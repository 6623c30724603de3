# The pollers read the same targets that the executor changes, so their tests use its scene.
foreach name : ['backup_history', 'database_lag', 'dns_watch', 'fence_watch', 'inspector', 'name_watch', 'reach_watch', 'selftest', 'url_watch']
  test(
    'watch_' + name,
    executable(
      'test_watch_' + name,
      'test_' + name + '.c',
      link_with: [executor_scene, core_play, core_group, stub_servers],
      include_directories: [
        driver_private_include,
        watch_private_include,
        include_directories('../core', '../driver', '../executor', '../http'),
      ],
      dependencies: [executor_dep, watch_dep, cmocka_dep],
    ),
    suite: 'unit',
    timeout: 60,
  )
endforeach
