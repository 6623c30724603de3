driver_sources += files('scaler.c')
driver_section_sources += files('place.c')
driver_by_hand_sources += files('by_hand.c')
