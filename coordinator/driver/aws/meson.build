driver_sources += files('scaler.c')
driver_section_sources += files('place.c')
