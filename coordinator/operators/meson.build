operators_dep = declare_dependency(
  link_with: static_library(
    'operators',
    'command.c',
    'declared.c',
    'member.c',
    'notify.c',
    'outcome.c',
    'pass.c',
    'prepare.c',
    'query.c',
    'result.c',
    'rights.c',
    'runs.c',
    'server.c',
    'session.c',
    'spec.c',
    'transfer.c',
    'watch.c',
    include_directories: include_directories('include'),
    dependencies: [
      base_dep,
      core_dep,
      codec_dep,
      yaml_dep,
      net_dep,
      explain_dep,
      proto_dep,
      jansson_dep,
      openssl_dep,
      uv_dep,
    ],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, codec_dep, net_dep, explain_dep, uv_dep, openssl_dep],
)

# For tests.
operators_private_include = include_directories('.')
