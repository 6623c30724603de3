driver_sources += files('autoscaling.c')
driver_needs_sources += files('needs.c')
driver_section_sources += files('section.c')
driver_by_hand_sources += files('by_hand.c')
