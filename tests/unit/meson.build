foreach module : [
  'runner',
  'base',
  'core',
  'codec',
  'config',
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
  'watch',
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
