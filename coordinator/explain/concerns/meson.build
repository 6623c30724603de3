explain_concerns_sources = files(
  'concerns.c',
  'databases.c',
  'early_raise.c',
  'errors.c',
  'group.c',
  'known_outage.c',
  'moves.c',
  'outage.c',
  'runs.c',
  'targets.c',
  'turns.c',
  'writes.c',
)
