foreach name : ['post_mortem', 'prose', 'render', 'views', 'yaml']
  program = executable(
    'test_client_' + name,
    'test_' + name + '.c',
    link_with: client_render,
    include_directories: client_include,
    dependencies: [base_dep, jansson_dep, libyaml_dep, cmocka_dep],
  )
  test('client_' + name, program, suite: 'unit', timeout: 30)
  golden_programs += program
endforeach

foreach name : ['advice', 'approve', 'evacuate', 'lost_answer', 'stop']
  program = executable(
    'test_client_' + name,
    'test_' + name + '.c',
    name in ['approve', 'lost_answer'] ? '../operators/typed.c' : [],
    link_with: [client_commands, client_render],
    include_directories: client_include,
    dependencies: [client_command_deps, cmocka_dep],
  )
  test('client_' + name, program, suite: 'unit', timeout: 60)
  golden_programs += program
endforeach
