# `make test` runs every unit test, apart from those in two suites of meson (tests/suites/catalogue.py). CI runs the
# suite "lengthy" only under the sanitizers, and the suite "slow" only without them.
#
# Each of these tests takes over 7 s.
lengthy_tests = [
  'codec-state',
  'core_random',
  'core_random_moves',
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
  'readings',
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
