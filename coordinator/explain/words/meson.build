explain_words_sources = files(
  'concern.c',
  'gates.c',
  'json.c',
  'memory.c',
  'own_words.c',
  'text.c',
)
