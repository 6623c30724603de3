explain_words_sources = files(
  'concern.c',
  'gates.c',
  'json.c',
  'memory.c',
  'text.c',
)
