# The only ones that use FEATURE_LEVEL_NEWEST (core/features.h).
codec_level_sources = files('backup_codec.c', 'state_codec.c', 'state_tables.c')
codec_sources = codec_level_sources + files(
  'command_codec.c',
  'command_tables.c',
  'incident_codec.c',
  'lease_codec.c',
  'report_codec.c',
  'ruling_tables.c',
  'spec_tables.c',
  'bind/bytes.c',
  'bind/decode.c',
  'bind/encode.c',
)

codec_dep = declare_dependency(
  link_with: static_library(
    'codec',
    codec_sources,
    include_directories: include_directories('.', 'include'),
    dependencies: [base_dep, core_dep, proto_dep, openssl_dep],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep],
)

# What the unit tests may see besides: the tables.
codec_private_dep = declare_dependency(include_directories: include_directories('.'))

# What differs in the version after this one, for a test (main/meson.build): it stands before codec.
codec_next = static_library(
  'codec_next',
  codec_level_sources,
  c_args: '-DNOCTUA_NEXT',
  include_directories: include_directories('.', 'include'),
  dependencies: [base_dep, core_dep, proto_dep, openssl_dep],
)
