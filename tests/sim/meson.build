# The whole group in one process on virtual time (sim.h). What is defined here stands before the
# archives that it replaces parts of: of those only what is missing is taken. Core and codec are
# those of the version after this one, which a node runs from its upgrade on; until then what it
# applies is this version's (versions.c).
sim_sources = files(
  'asking.c',
  'chance.c',
  'clusters.c',
  'disk.c',
  'disk_copy.c',
  'faults.c',
  'fiber.c',
  'files.c',
  'http.c',
  'judge.c',
  'judge_capacity.c',
  'judge_effects.c',
  'judge_endpoints.c',
  'judge_evidence.c',
  'judge_group.c',
  'judge_lease.c',
  'judge_order.c',
  'judge_outages.c',
  'judge_overrides.c',
  'judge_repairs.c',
  'judge_runs.c',
  'judge_set.c',
  'judge_slots.c',
  'judge_votes.c',
  'last_failure.c',
  'lasting.c',
  'latch.c',
  'long_outage.c',
  'loop.c',
  'main.c',
  'members.c',
  'mongo.c',
  'month.c',
  'node.c',
  'old_records.c',
  'paces.c',
  'pages.c',
  'parts.c',
  'people.c',
  'pollers.c',
  'probes.c',
  'programs.c',
  'queue.c',
  'ready.c',
  'receiver_routes.c',
  'recovery.c',
  'regions.c',
  'rerun.c',
  'runbooks.c',
  'set.c',
  'set_faults.c',
  'set_forced.c',
  'set_handover.c',
  'set_people.c',
  'set_sides.c',
  'set_watch.c',
  'set_world.c',
  'shrink.c',
  'stagings.c',
  'storage_faults.c',
  'story.c',
  'target.c',
  'transport.c',
  'versions.c',
  'world.c',
)

# The same names twice in one program: of this version's core only one is kept.
core_of_sim = {'first': [], 'next': ['-DNOCTUA_NEXT']}
foreach version, arguments : core_of_sim
  core_of_sim += {
    version: static_library(
      'core_' + version + '_of_sim',
      core_sources,
      c_args: [arguments, '-fno-lto', '-Dstate_apply=core_' + version + '_apply'],
      include_directories: include_directories('../../coordinator/core', '../../coordinator/core/include'),
      dependencies: base_dep,
    ),
  }
endforeach
core_first_whole = custom_target(
  'core-first-whole.o',
  input: core_of_sim['first'],
  output: 'core-first-whole.o',
  command: ['ld', '-r', '--whole-archive', '@INPUT@', '-o', '@OUTPUT@'],
)
core_first = custom_target(
  'core-first.o',
  input: core_first_whole,
  output: 'core-first.o',
  command: ['objcopy', '--keep-global-symbol=core_first_apply', '@INPUT@', '@OUTPUT@'],
)

sim = executable(
  'noctua-sim',
  sim_sources,
  core_first,
  include_directories: [
    include_directories(
      '../../coordinator',
      '../../coordinator/endpoints',
      '../../coordinator/driver/kubernetes',
      '../../coordinator/driver/route53',
      '../../coordinator/replica',
    ),
  ],
  c_args: '-DNOCTUA_NEXT',
  link_whole: [core_of_sim['next'], codec_next, noctuad_simulated],
  dependencies: [world_dep, noctuad_dependencies, executor_dep, raft_dep],
)
