driver_sources += files('balancer.c', 'queue.c', 'scaler.c', 'scaler_reading.c')
driver_needs_sources += files('needs.c')
driver_section_sources += files('place.c')
driver_by_hand_sources += files('by_hand.c')
