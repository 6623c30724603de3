# Manual page and completions, written by the program from its own tables.
noctuactl_pages = []
noctuactl_pages += custom_target(
  'noctuactl.1',
  output: 'noctuactl.1',
  command: [noctuactl, 'reference', 'man'],
  capture: true,
  install: true,
  install_dir: get_option('mandir') / 'man1',
)
noctuactl_pages += custom_target(
  'bash-completion',
  output: 'noctuactl',
  command: [noctuactl, 'completion', 'bash'],
  capture: true,
  install: true,
  install_dir: get_option('datadir') / 'bash-completion' / 'completions',
)
noctuactl_pages += custom_target(
  'zsh-completion',
  output: '_noctuactl',
  command: [noctuactl, 'completion', 'zsh'],
  capture: true,
  install: true,
  install_dir: get_option('datadir') / 'zsh' / 'site-functions',
)
