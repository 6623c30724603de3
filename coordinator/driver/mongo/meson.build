driver_sources += files(
  'driver.c',
  'elect.c',
  'force.c',
  'freeze.c',
  'kept_links.c',
  'promote.c',
  'refusal.c',
  'scan.c',
  'scan_conclusions.c',
  'set_config.c',
  'set_config_change.c',
)
driver_needs_sources += files('needs.c')
driver_by_hand_sources += files('by_hand.c')
