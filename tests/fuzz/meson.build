# One program a decoder of outside bytes. With -Dfuzz=true (build/fuzz) libFuzzer drives it; in
# every other build it runs the files of its corpus, as a unit test.
fuzz_private = include_directories(
  '../../coordinator',
  '../../coordinator/endpoints',
  '../../coordinator/explain',
  '../../coordinator/operators',
  '../../coordinator/codec',
  '../../coordinator/aws',
  '../../coordinator/config',
  '../../coordinator/driver/aws',
  '../../coordinator/driver/kubernetes',
  '../../coordinator/driver/latch',
  '../../coordinator/driver/mongo',
  '../../coordinator/driver/route53',
  '../../coordinator/driver/zone',
  '../../coordinator/net',
  '../../coordinator/probe',
  '../../coordinator/replica',
  '../../coordinator/watch',
  '../../client',
  '../unit/explain',
  '../unit/core',
)
fuzz_deps = [base_dep, core_dep, codec_dep, config_dep, net_dep, notify_dep, aws_dep, driver_dep]
fuzz_support = static_library('fuzz_support', 'fuzz.c', 'scratch.c', dependencies: base_dep)
fuzz_replay = static_library('fuzz_replay', 'replay.c')
fuzz_midlife = static_library(
  'fuzz_midlife',
  'midlife.c',
  include_directories: fuzz_private,
  dependencies: core_dep,
)

fuzz_targets = {
  'apply': {'message': 'batch', 'link_with': [core_group, fuzz_midlife]},
  'aws': {},
  'backup': {'dependencies': openssl_dep},
  'certificate': {'dependencies': openssl_dep},
  'check': {'dependencies': [probe_dep, curl_dep]},
  'command': {'message': 'batch'},
  'config': {},
  'credential': {'dependencies': jansson_dep},
  'database': {'dependencies': watch_dep},
  'entry': {'dependencies': replica_dep},
  'fence': {},
  'frame': {},
  'hello': {},
  'hold': {'sources': '../../hold/answer.c'},
  'http': {'dependencies': [endpoints_dep, http_parser_dep]},
  'incidents': {},
  'kubeconfig': {},
  'kubernetes': {'dependencies': jansson_dep},
  'latch': {},
  'lease': {'message': 'lease_answer'},
  'link': {'sources': 'streams.c', 'dependencies': uv_dep},
  'listing': {'dependencies': watch_dep},
  'log_files': {'dependencies': replica_dep},
  'mark': {'dependencies': replica_dep},
  'meta': {'dependencies': replica_dep},
  'mongo': {'dependencies': [probe_dep, mongo_dep, bson_dep]},
  'mongo_config': {'dependencies': [mongo_dep, bson_dep]},
  'pattern': {},
  'policy': {'message': 'node_report', 'mode_bytes': 1, 'link_with': core_group},
  'program': {'dependencies': program_dep},
  'raft': {'dependencies': [replica_dep, raft_dep]},
  'rds': {'dependencies': rds_dep},
  'reply': {
    'message': 'reply',
    'mode_bytes': 2,
    'sources': [
      '../../client/cli/ask.c',
      '../../client/commands/evacuation.c',
      '../../client/cli/output.c',
      '../../client/cli/settings.c',
      '../../client/commands/spec.c',
      '../../client/commands/spec_diff.c',
      '../../client/commands/spec_source.c',
    ],
    'link_with': client_render,
    'dependencies': [jansson_dep, libyaml_dep],
  },
  'report': {'message': 'node_report'},
  'request': {
    'message': 'request',
    'mode_bytes': 1,
    'sources': ['streams.c', '../unit/explain/scene.c'],
    'link_with': [core_group, fuzz_midlife],
    'dependencies': [operators_dep, proto_dep, jansson_dep],
  },
  'rfc2136': {'dependencies': [ldns_dep, openssl_dep]},
  'route53': {},
  'routes': {'dependencies': endpoints_dep},
  'scaler': {},
  'schedule': {},
  'source': {'dependencies': probe_dep},
  'spec': {},
  'state': {'message': 'snapshot'},
  'text': {'dependencies': [expat_dep, explain_dep]},
  'tsig_key': {'dependencies': ldns_dep},
  'views': {'link_with': client_render, 'dependencies': [jansson_dep, libyaml_dep]},
  'xml': {},
  'yaml': {'dependencies': libyaml_dep},
  'zone': {'also': 'spec'},
}

fuzz_programs = []
foreach name, more : fuzz_targets
  sources = ['fuzz_' + name + '.c', more.get('sources', [])]
  arguments = []
  # Messages are changed as messages (mutator.c); in the other builds nothing is changed.
  if get_option('fuzz') and 'message' in more
    sources += 'mutator.c'
    arguments = [
      '-DFUZZ_MESSAGE=noctua__' + more['message'] + '__descriptor',
      '-DFUZZ_MODE_BYTES=@0@'.format(more.get('mode_bytes', 0)),
    ]
  endif
  program = executable(
    'fuzz-' + name,
    sources,
    c_args: arguments,
    include_directories: fuzz_private,
    link_with: [
      fuzz_support,
      get_option('fuzz') ? [] : fuzz_replay,
      more.get('link_with', []),
    ],
    link_args: get_option('fuzz') ? '-fsanitize=fuzzer' : [],
    dependencies: [fuzz_deps, proto_dep, more.get('dependencies', [])],
  )
  fuzz_programs += program
  if not get_option('fuzz')
    corpora = [meson.current_source_dir() / 'corpus' / name]
    if 'also' in more # inputs of the same form
      corpora += meson.current_source_dir() / 'corpus' / more['also']
    endif
    test(
      'fuzz-' + name,
      program,
      args: corpora,
      suite: 'fuzz',
      timeout: 60,
    )
  endif
endforeach

if get_option('fuzz')
  alias_target('fuzz', fuzz_programs)
endif

# Writes the first inputs of the binary formats (tests/fuzz/seeds), from the encoders.
executable(
  'fuzz-seeds',
  'seeds.c',
  '../unit/codec/fill.c',
  include_directories: [fuzz_private, include_directories('../unit/codec')],
  link_with: [core_group, fuzz_midlife],
  dependencies: [fuzz_deps, replica_dep, raft_dep, proto_dep],
)
