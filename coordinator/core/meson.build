# The floors, from the bottom. A file calls only its own floor and those below it. Below `apply`, no
# files call each other in a circle either. The test core_floors reads the objects to check that.
core_floors = {
  # Tables, the spec, and look-ups in the state and in reports.
  'data': [
    'adoption.c',
    'calendar.c',
    'database.c',
    'epoch.c',
    'execution.c',
    'fence.c',
    'gate.c',
    'names.c',
    'public_url.c',
    'report.c',
    'ruling.c',
    'ruling_fields.c',
    'run_inputs.c',
    'run_nodes.c',
    'spec.c',
    'spec_equal.c',
    'spec_levels.c',
    'spec_rules.c',
    'state.c',
    'mongo/count.c',
    'mongo/judge.c',
    'mongo/mongo.c',
    'mongo/region.c',
    'mongo/steer.c',
    'mongo/view.c',
    'past/entries.c',
    'past/old_rulings.c',
    'past/rules.c',
    'past/spec_values.c',
    'rule/recorded_rows.c',
  ],
  # What committed state says about a service's regions and its move.
  'questions': [
    'before_switch.c',
    'capacity.c',
    'clocks.c',
    'debts.c',
    'destination.c',
    'errors.c',
    'move.c',
    'move_progress.c',
    'recent_moves.c',
    'service_databases.c',
    'standing.c',
    'steady.c',
    'votes.c',
    'past/level4_moves.c',
    'past/old_moves.c',
  ],
  # The steps of operations, what is due next, and how long it takes.
  'plans': [
    'early_raise.c',
    'lease.c',
    'pace.c',
    'pending.c',
    'plan.c',
    'promise.c',
    'schedule.c',
    'tries.c',
  ],
  # Checks each entry, and changes the state.
  'apply': [
    'message.c',
    'run_table.c',
    'apply/apply.c',
    'apply/before_switch.c',
    'apply/bounds.c',
    'apply/capacity.c',
    'apply/decide.c',
    'apply/end.c',
    'apply/facts.c',
    'apply/ledger.c',
    'apply/left_out.c',
    'apply/operator_commands.c',
    'apply/recover.c',
    'apply/repair.c',
    'apply/run_slots.c',
    'apply/runs.c',
    'apply/spec.c',
    'apply/step.c',
    'apply/tries.c',
    'apply/turn.c',
    'past/apply_moves.c',
    'past/rise.c',
  ],
  # The leader's judgement. Apply never calls it, so it may change without a feature level.
  'leader': [
    'rule/allowance.c',
    'rule/candidates.c',
    'rule/notes.c',
    'rule/regions.c',
    'rule/row_words.c',
    'rule/rule.c',
    'rule/turn.c',
    'verdict/choice.c',
    'verdict/evidence.c',
    'verdict/gates.c',
    'verdict/node_facts.c',
    'verdict/order.c',
    'verdict/policy.c',
    'verdict/situation.c',
    'verdict/slots.c',
  ],
}

core_sources = []
foreach floor, names : core_floors
  core_sources += files(names)
endforeach

core_library = static_library(
  'core',
  core_sources,
  include_directories: include_directories('.', 'include'),
  dependencies: base_dep,
)
core_dep = declare_dependency(
  link_with: core_library,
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
