driver_sources += files(
  'access.c',
  'base64.c',
  'cautions.c',
  'driver.c',
  'eks.c',
  'eks_cluster.c',
  'eks_files.c',
  'exec_plugin.c',
  'kubeconfig.c',
  'quota.c',
  'refusal.c',
  'want.c',
)
driver_needs_sources += files('needs.c')
driver_section_sources += files('section.c', 'settings.c')
driver_by_hand_sources += files('by_hand.c')
