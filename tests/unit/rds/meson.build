test(
  'rds-promotion',
  executable('test-rds-promotion', 'test_promotion.c', dependencies: [rds_dep, cmocka_dep]),
  suite: 'unit',
)
