# malloc is replaced for the whole program, which a sanitizer does as well.
if get_option('b_sanitize') == 'none'
  alloc_includes = include_directories(
    '../../../coordinator/aws',
    '../../../coordinator/driver/mongo',
    '../../../coordinator/driver/route53',
    '../../../coordinator/driver/zone',
    '../codec',
    '../core',
    '../driver',
    '../http',
    '../explain',
    '../endpoints',
    '../../fuzz',
    '../../../coordinator/codec',
    '../../../coordinator/net',
    '../../../coordinator/explain',
    '../../../coordinator/endpoints',
    '../../../coordinator/operators',
    '../../../coordinator/replica',
  )
  failing = static_library('test_failing', 'failing.c', dependencies: cmocka_dep)
  made_replica = static_library('test_made_replica', 'made_replica.c', dependencies: replica_test_deps)
  foreach name, parts : {
    'codec': {
      'sources': files('../codec/fill.c', '../codec/state_scene.c'),
      'link_with': [],
      'dependencies': config_test_deps,
    },
    'net': {'sources': [], 'link_with': [], 'dependencies': [base_dep, net_dep]},
    'peers': {
      'sources': files('../../fuzz/streams.c'),
      'link_with': [],
      'link_args': '-Wl,--wrap=allocate_zeroed',
      'dependencies': [base_dep, net_dep, uv_dep],
    },
    'tls': {
      'sources': [],
      'link_with': [],
      'link_args': '-Wl,--wrap=allocate_zeroed',
      'dependencies': [base_dep, net_dep, pki_dep, openssl_dep],
    },
    'replica': {'sources': [], 'link_with': [], 'dependencies': [base_dep, replica_dep, raft_dep]},
    'machine': {
      'sources': [],
      'link_with': [made_replica, core_group],
      'link_args': '-Wl,--wrap=allocate_zeroed',
      'dependencies': replica_test_deps,
    },
    'guards': {
      'sources': [],
      'link_with': made_replica,
      'dependencies': replica_test_deps,
    },
    'proposals': {
      'sources': [],
      'link_with': made_replica,
      'link_args': '-Wl,--wrap=raft_apply,--wrap=allocate_zeroed',
      'dependencies': replica_test_deps,
    },
    'http': {
      'sources': [],
      'link_with': driver_scene,
      'link_args': '-Wl,--wrap=allocate_zeroed',
      'dependencies': driver_test_deps,
    },
    'driver': {
      'sources': [],
      'link_with': driver_scene,
      'link_args': '-Wl,--wrap=allocate_zeroed',
      'dependencies': [driver_test_deps, expat_dep],
    },
    'api': {
      'sources': [],
      'link_with': [endpoints_client, explain_scene],
      'link_args': '-Wl,--wrap=allocate_zeroed',
      'dependencies': [endpoints_test_deps, openssl_dep],
    },
    'session': {
      'sources': files('../../fuzz/streams.c'),
      'link_with': [endpoints_client, explain_scene],
      'link_args': '-Wl,--wrap=allocate_zeroed',
      'dependencies': [operators_test_deps, openssl_dep],
    },
  }
    test(
      'alloc-' + name,
      executable(
        'test-alloc-' + name,
        'test_' + name + '.c',
        parts['sources'],
        include_directories: alloc_includes,
        link_with: [failing, parts['link_with']],
        link_args: parts.get('link_args', []),
        dependencies: [cmocka_dep, parts['dependencies']],
      ),
      # These two repeat a long job once for each of its thousands of allocations.
      suite: name in ['session', 'tls'] ? 'slow' : 'unit',
      timeout: 120,
    )
  endforeach
endif
