subdir('unit')
subdir('world')
subdir('bench')
subdir('demo')
subdir('sim')
subdir('fuzz')
subdir('manual')

# What integration tests put in front of the C library.
hang = shared_module('hang', 'support/hang.c')
stopper = shared_module('stopper', 'support/stopper.c')
