# Static, so that it runs in a container without a C library. Sanitizers can't be linked that way, nor can gold link it.
# The linker warns of getaddrinfo, but addresses.c uses only the sources of names that are built in.
hold_is_static = get_option('b_sanitize') == 'none' and not get_option('fuzz')
noctua_hold = executable(
  'noctua-hold',
  'addresses.c',
  'answer.c',
  'family.c',
  'log.c',
  'main.c',
  'nodes.c',
  'options.c',
  'processes.c',
  'signals.c',
  'sockets.c',
  'systemd.c',
  'terminal.c',
  c_args: '-fPIE',
  link_args: hold_is_static ? ['-fuse-ld=bfd', '-static-pie', cc.get_supported_link_arguments('-Wl,--no-warnings')] : [],
  dependencies: dependency('threads'),
  install: true,
)
