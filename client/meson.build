subdir('pki')

# How it shows things, which tests look at by itself.
client_include = include_directories('.')
client_render = static_library(
  'client_render',
  'columns.c',
  'render.c',
  'view_alike.c',
  'view_evacuation.c',
  'view_report.c',
  'view_runs.c',
  'view_status.c',
  'view_service.c',
  'views.c',
  dependencies: [base_dep, core_dep, jansson_dep, libyaml_dep],
)

# All but its line to the group, which tests play.
client_command_deps = [
  base_dep,
  proto_dep,
  codec_dep,
  yaml_dep,
  net_dep,
  pki_dep,
  driver_by_hand_dep,
  driver_needs_dep,
  jansson_dep,
  libyaml_dep,
]
client_commands = static_library(
  'client_commands',
  'adopt_command.c',
  'approve_command.c',
  'arguments.c',
  'ask.c',
  'backup_command.c',
  'commands.c',
  'completion.c',
  'evacuate_commands.c',
  'evacuation.c',
  'help.c',
  'init_command.c',
  'init_group.c',
  'init_texts.c',
  'nodes_commands.c',
  'output.c',
  'parse.c',
  'pki_commands.c',
  'plan_shell.c',
  'reference.c',
  'run_commands.c',
  'selftest_command.c',
  'settings.c',
  'spec_commands.c',
  'spec_diff.c',
  'spec_needs.c',
  'spec_source.c',
  'stop_command.c',
  'stop_obstacle.c',
  dependencies: client_command_deps,
)

noctuactl = executable(
  'noctuactl',
  'connection.c',
  'lines.c',
  'noctuactl.c',
  link_with: [client_commands, client_render],
  dependencies: [client_command_deps, uv_dep],
  install: true,
)

subdir('pages')
