driver_sources += files(
  'answers.c',
  'compare.c',
  'desired.c',
  'fence.c',
  'name_query.c',
  'record.c',
  'state.c',
  'value.c',
)
driver_by_hand_sources += files('record.c', 'value.c')
