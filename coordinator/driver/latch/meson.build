driver_sources += files(
  'checks.c',
  'driver.c',
  'object.c',
  'script.c',
)
driver_needs_sources += files('needs.c')
