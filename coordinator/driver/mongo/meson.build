driver_sources += files(
  'kept_links.c',
  'mongo.c',
  'mongo_config.c',
  'mongo_config_change.c',
  'mongo_elect.c',
  'mongo_force.c',
  'mongo_freeze.c',
  'mongo_promote.c',
  'mongo_refusal.c',
  'mongo_scan.c',
)
driver_needs_sources += files('needs.c')
driver_by_hand_sources += files('by_hand.c')
