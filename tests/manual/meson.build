# What writes the generated pages of docs/reference, and what the tests of the manual run.
alarm_table = executable('alarm-table', 'alarm_table.c', dependencies: [explain_dep, codec_dep])
parse_line = executable(
  'parse-line',
  'parse_line.c',
  objects: noctuactl.extract_objects('cli/connection.c', 'cli/lines.c'),
  link_with: [client_commands, client_render],
  include_directories: client_include,
  dependencies: [client_command_deps, net_dep, uv_dep],
)
parse_config = executable('parse-config', 'parse_config.c', dependencies: config_dep)
manual_tools = [alarm_table, parse_line, parse_config]

run_target(
  'reference',
  command: [files('write'), noctuactl, alarm_table, meson.project_source_root() / 'docs/reference'],
)
