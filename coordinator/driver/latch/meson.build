driver_sources += files(
  'checks.c',
  'driver.c',
  'object.c',
  'script.c',
)
driver_needs_sources += files('needs.c')
driver_by_hand_sources += files('by_hand.c', 'object.c')
