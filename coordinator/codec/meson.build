# The only ones that use FEATURE_LEVEL_NEWEST (core/state.h).
codec_level_sources = files('state_codec.c', 'state_tables.c')
codec_sources = codec_level_sources + files(
  'alias_zone.c',
  'arena.c',
  'bind_bytes.c',
  'bind_decode.c',
  'bind_encode.c',
  'command_codec.c',
  'command_tables.c',
  'config.c',
  'control.c',
  'findings.c',
  'incident_codec.c',
  'lease_codec.c',
  'mongo_uri.c',
  'notify.c',
  'notify_text.c',
  'report_codec.c',
  'secret.c',
  'spec_capacity.c',
  'spec_check.c',
  'spec_cross.c',
  'spec_dns.c',
  'spec_errors.c',
  'spec_headers.c',
  'spec_latch.c',
  'spec_mongo.c',
  'spec_policy.c',
  'spec_reader.c',
  'schedule_text.c',
  'spec_runbooks.c',
  'spec_settings.c',
  'spec_sources.c',
  'spec_tables.c',
  'spec_yaml.c',
  'value_document.c',
  'value_parse.c',
  'value_table.c',
  'yaml_lookalike.c',
  'yaml_syntax.c',
  'yaml_tree.c',
  # What a kind of target has of its own in the spec: `noctuactl spec validate` reads it, too.
  '../target/autoscaling/section.c',
  '../target/aws/place.c',
  '../target/ecs/section.c',
  '../target/kubernetes/section.c',
  '../target/kubernetes/settings.c',
)

codec_dep = declare_dependency(
  link_with: static_library(
    'codec',
    codec_sources,
    include_directories: include_directories('.', 'include', '../target/aws'),
    dependencies: [base_dep, core_dep, proto_dep, openssl_dep, yaml_dep],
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
  dependencies: [base_dep, core_dep, proto_dep, openssl_dep, yaml_dep],
)
