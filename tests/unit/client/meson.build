foreach name : ['post_mortem', 'prose', 'render', 'views', 'yaml']
  test(
    'client_' + name,
    executable(
      'test_client_' + name,
      'test_' + name + '.c',
      link_with: client_render,
      include_directories: client_include,
      dependencies: [base_dep, jansson_dep, libyaml_dep, cmocka_dep],
    ),
    suite: 'unit',
    timeout: 30,
  )
endforeach

foreach name : ['advice', 'approve', 'evacuate', 'lost_answer', 'stop']
  test(
    'client_' + name,
    executable(
      'test_client_' + name,
      'test_' + name + '.c',
      name in ['approve', 'lost_answer'] ? '../operators/typed.c' : [],
      link_with: [client_commands, client_render],
      include_directories: client_include,
      dependencies: [client_command_deps, cmocka_dep],
    ),
    suite: 'unit',
    timeout: 60,
  )
endforeach
