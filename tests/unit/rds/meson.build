foreach name : ['engine', 'promotion']
  test(
    'rds-' + name,
    executable('test-rds-' + name, 'test_' + name + '.c', dependencies: [rds_dep, cmocka_dep]),
    suite: 'unit',
  )
endforeach
