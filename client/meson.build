subdir('pki')

# How it shows things, which tests look at by itself.
client_include = include_directories('.')
client_render = static_library(
  'client_render',
  'views/alike.c',
  'views/columns.c',
  'views/evacuation.c',
  'views/prose.c',
  'views/render.c',
  'views/report.c',
  'views/runs.c',
  'views/service.c',
  'views/status.c',
  'views/views.c',
  include_directories: client_include,
  dependencies: [base_dep, core_dep, jansson_dep, libyaml_dep],
)

# All but its line to the group, which tests play.
client_command_deps = [
  base_dep,
  proto_dep,
  codec_dep,
  config_dep,
  net_dep,
  pki_dep,
  driver_by_hand_dep,
  driver_needs_dep,
  jansson_dep,
  libyaml_dep,
]
client_commands = static_library(
  'client_commands',
  'cli/arguments.c',
  'cli/ask.c',
  'cli/completion.c',
  'cli/help.c',
  'cli/output.c',
  'cli/parse.c',
  'cli/reference.c',
  'cli/settings.c',
  'commands/adopt.c',
  'commands/alarm_test.c',
  'commands/approve.c',
  'commands/backup.c',
  'commands/commands.c',
  'commands/evacuate.c',
  'commands/evacuation.c',
  'commands/init.c',
  'commands/init_group.c',
  'commands/init_texts.c',
  'commands/nodes.c',
  'commands/override.c',
  'commands/pki.c',
  'commands/plan_shell.c',
  'commands/run.c',
  'commands/selftest.c',
  'commands/spec.c',
  'commands/spec_diff.c',
  'commands/spec_needs.c',
  'commands/spec_source.c',
  'commands/stop.c',
  'commands/stop_obstacle.c',
  include_directories: client_include,
  dependencies: client_command_deps,
)

noctuactl = executable(
  'noctuactl',
  'cli/connection.c',
  'cli/lines.c',
  'noctuactl.c',
  link_with: [client_commands, client_render],
  dependencies: [client_command_deps, uv_dep],
  install: true,
)

subdir('pages')
