explain_outlook_sources = files(
  'advice.c',
  'course_words.c',
  'decision.c',
  'held_move.c',
  'next.c',
  'obstacle_words.c',
  'outlook.c',
  'outlook_words.c',
)
