# These files use the node of main/, and main.c calls them. So main/meson.build compiles them.
setup_sources = files(
  'check.c',
  'install.c',
  'install_start.c',
  'own_process.c',
  'recover.c',
  'recover_report.c',
)
setup_include = include_directories('include')
