core_sources = files(
  'capacity.c',
  'clocks.c',
  'execution.c',
  'fence.c',
  'lease.c',
  'message.c',
  'names.c',
  'pending.c',
  'plan.c',
  'report.c',
  'runs.c',
  'schedule.c',
  'spec.c',
  'spec_equal.c',
  'state.c',
  'apply/apply.c',
  'apply/decide.c',
  'apply/end.c',
  'apply/facts.c',
  'apply/people.c',
  'apply/spec.c',
  'apply/step.c',
  'mongo/count.c',
  'mongo/judge.c',
  'mongo/loss.c',
  'mongo/mongo.c',
  'mongo/view.c',
  'verdict/errors.c',
  'verdict/gates.c',
  'verdict/policy.c',
  'verdict/steady.c',
  'verdict/votes.c',
)

core_dep = declare_dependency(
  link_with: static_library(
    'core',
    core_sources,
    include_directories: include_directories('.', 'include'),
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
  include_directories: include_directories('.', 'include'),
  dependencies: base_dep,
)
