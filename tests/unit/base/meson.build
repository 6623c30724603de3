foreach name : [
  'advice',
  'backoff',
  'buffer',
  'checksum',
  'clock',
  'entropy',
  'error',
  'file',
  'guess',
  'host',
  'json',
  'log',
  'log_queue',
  'marked_text',
  'saved_text',
  'shell_words',
  'text',
]
  test(
    'base_' + name,
    executable(
      'test_base_' + name,
      'test_' + name + '.c',
      # Log lines are read back as the JSON that they claim to be.
      dependencies: [base_dep, jansson_dep, cmocka_dep],
    ),
    suite: 'unit',
    timeout: 30,
  )
endforeach
