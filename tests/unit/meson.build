foreach module : [
  'base',
  'core',
  'codec',
  'program',
  'net',
  'mongo',
  'replica',
  'probe',
  'driver',
  'executor',
  'api',
  'main',
  'client',
  'alloc',
]
  if import('fs').exists(module / 'meson.build')
    subdir(module)
  endif
endforeach
