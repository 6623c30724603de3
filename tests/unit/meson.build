# Each of these tests takes over 8 s. `make test` leaves them to the suite "sanitizers", which runs
# all unit tests.
lengthy_tests = [
  'codec-state',
  'core_random',
  'net_hostile',
  'net_peers',
  'operators-screens',
  'replica-audit',
  'replica-disk',
  'replica-guards',
  'replica-proposals',
  'replica-rollback',
  'replica-snapshot',
]

foreach module : [
  'runner',
  'base',
  'core',
  'codec',
  'released',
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
  'rds',
  'alloc',
]
  if import('fs').exists(module / 'meson.build')
    subdir(module)
  endif
endforeach

run_target('golden', command: [files('runner/rewrite-golden'), golden_programs])
