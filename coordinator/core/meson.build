core_sources = files(
  'apply.c',
  'apply_decide.c',
  'apply_end.c',
  'apply_facts.c',
  'apply_people.c',
  'apply_step.c',
  'capacity.c',
  'clocks.c',
  'errors.c',
  'execution.c',
  'fence.c',
  'gates.c',
  'lease.c',
  'message.c',
  'mongo.c',
  'mongo_count.c',
  'mongo_judge.c',
  'mongo_loss.c',
  'mongo_view.c',
  'names.c',
  'pending.c',
  'plan.c',
  'policy.c',
  'report.c',
  'runs.c',
  'schedule.c',
  'spec.c',
  'spec_apply.c',
  'spec_equal.c',
  'state.c',
  'steady.c',
  'votes.c',
)

core_dep = declare_dependency(
  link_with: static_library(
    'core',
    core_sources,
    include_directories: include_directories('include'),
    dependencies: base_dep,
  ),
  include_directories: include_directories('include'),
  dependencies: base_dep,
)

# The same in the version after this one, for a test (main/meson.build).
core_next = static_library(
  'core_next',
  core_sources,
  c_args: '-DNOCTUA_NEXT',
  include_directories: include_directories('include'),
  dependencies: base_dep,
)
