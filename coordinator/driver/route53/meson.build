driver_sources += files(
  'name_query.c',
  'route53.c',
  'route53_answers.c',
  'route53_budget.c',
  'route53_desired.c',
  'route53_fence.c',
  'route53_health.c',
  'route53_pair.c',
  'route53_reader.c',
  'route53_record.c',
  'route53_request.c',
  'route53_servers.c',
  'route53_state.c',
  'route53_value.c',
  'route53_wire.c',
  'route53_zone.c',
)
driver_needs_sources += files('needs.c')
driver_by_hand_sources += files('by_hand.c', 'route53_record.c', 'route53_value.c')
