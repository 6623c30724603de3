foreach module : [
  'runner',
  'base',
  'core',
  'codec',
  'yaml',
  'program',
  'net',
  'mongo',
  'replica',
  'probe',
  'http',
  'notify',
  'aws',
  'driver',
  'executor',
  'explain',
  'endpoints',
  'operators',
  'client',
  'alloc',
]
  if import('fs').exists(module / 'meson.build')
    subdir(module)
  endif
endforeach
