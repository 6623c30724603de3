# The unit finds the daemon where it is installed.
noctuad_unit = configure_file(
  input: 'systemd/noctuad.service.in',
  output: 'noctuad.service',
  configuration: {'sbindir': get_option('prefix') / get_option('sbindir')},
  install: true,
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system',
)
install_data('systemd/noctua.sysusers', rename: 'noctua.conf', install_dir: 'lib' / 'sysusers.d')
install_data('systemd/noctua.tmpfiles', rename: 'noctua.conf', install_dir: 'lib' / 'tmpfiles.d')

manual_dir = get_option('datadir') / 'doc' / 'noctua'
install_data(
  'aws/autoscaling.json',
  'aws/ecs.json',
  'aws/eks.json',
  'aws/health-checks.json',
  'aws/latch.json',
  'aws/route53.json',
  'aws/vcpu-quota.json',
  'examples/cert-manager.yaml',
  'examples/haproxy.cfg',
  'examples/helm-values.yaml',
  'examples/lease_holder.c',
  'examples/lease_holder.py',
  'examples/nginx.conf',
  'examples/noctuad.yaml',
  'examples/nocturnal.yaml',
  'examples/worker.service',
  'kubernetes/rbac.yaml',
  'prometheus/alerts.yml',
  install_dir: manual_dir / 'examples',
  install_tag: 'doc',
)
foreach folder : ['helm', 'knot', 'nocturnal', 'patroni', 'rds', 'redis']
  install_subdir(folder, install_dir: manual_dir / 'examples', install_tag: 'doc')
endforeach
# File by file, because a folder in which Terraform has run also holds its state and a group's keys.
install_data(
  'terraform/example/.gitignore',
  'terraform/example/main.tf',
  'terraform/example/needs.json',
  'terraform/example/network.tf',
  'terraform/install.sh.tftpl',
  'terraform/install.tf',
  'terraform/main.tf',
  'terraform/node/main.tf',
  'terraform/outputs.tf',
  'terraform/variables.tf',
  preserve_path: true,
  install_dir: manual_dir / 'examples',
  install_tag: 'doc',
)

# Messages name pages of the manual, as in "docs/topics/dns.md".
install_subdir('../docs', install_dir: manual_dir, install_tag: 'doc')
install_data('../README.md', '../CHANGELOG.md', install_dir: manual_dir, install_tag: 'doc')
