replica_test_deps = [
  cmocka_dep,
  base_dep,
  core_dep,
  codec_dep,
  net_dep,
  replica_dep,
  replica_private_dep,
  pki_dep,
  raft_dep,
  uv_dep,
]
replica_scene = static_library('test_replica_scene', ['damage.c', 'group.c', 'mesh.c'], dependencies: replica_test_deps)

foreach name : [
  'wire',
  'storage',
  'log_files',
  'proposals',
  'snapshot',
  'checksums',
  'levels',
  'audit',
  'guards',
  'votes',
  'rollback',
  'outsiders',
  'disk',
  'stall',
  'kill',
  'group',
]
  test(
    'replica-' + name,
    executable(
      'test-replica-' + name,
      'test_' + name + '.c',
      link_with: replica_scene,
      dependencies: replica_test_deps,
    ),
    suite: ('replica-' + name) in lengthy_tests ? 'lengthy' : 'unit',
    timeout: 120,
  )
endforeach

test(
  'replica-released',
  executable(
    'test-replica-released',
    'test_released.c',
    link_with: replica_scene,
    dependencies: replica_test_deps,
  ),
  args: meson.project_source_root() / 'tests' / 'released',
  suite: 'unit',
  timeout: 120,
)

# Prints writes a second and their latencies; not a test.
executable(
  'replica-bench',
  'bench.c',
  link_with: replica_scene,
  dependencies: replica_test_deps,
  build_by_default: false,
)
