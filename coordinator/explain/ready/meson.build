explain_ready_sources = files(
  'capacity.c',
  'check_alarms.c',
  'check_answers.c',
  'checks.c',
  'databases.c',
  'gates.c',
  'public_url.c',
  'reach.c',
  'ready.c',
  'set.c',
  'targets.c',
  'tries.c',
)
