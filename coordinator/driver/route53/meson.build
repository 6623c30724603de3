driver_sources += files(
  'api_xml.c',
  'budget.c',
  'driver.c',
  'in_force.c',
  'pair.c',
  'reader.c',
  'request.c',
)
driver_needs_sources += files('needs.c')
driver_by_hand_sources += files('by_hand.c')
