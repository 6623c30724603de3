# Each row of target_kinds.def has a folder below driver/, and aws/ and zone/ have what several kinds share. A folder's
# meson.build adds its files to these lists.
driver_sources = []
driver_needs_sources = []
driver_by_hand_sources = [] # into noctuactl, for `plan --shell`
driver_section_sources = []
driver_folders = ['aws', 'zone']
foreach line : import('fs').read('core/include/core/target_kinds.def').split('\n')
  if line.startswith('X(')
    driver_folders += line.split(',')[2].strip()
  endif
endforeach
foreach folder : driver_folders
  subdir('driver' / folder)
endforeach

# Left may not include right: each module's dependencies are what its include path shows.
subdir('base')
subdir('core')
subdir('codec')
subdir('config')
subdir('readings')
subdir('explain')
subdir('program')
subdir('poller')
subdir('net')
subdir('mongo')
subdir('http')
subdir('aws')
subdir('replica')
subdir('probe')
subdir('notify')
subdir('driver')
subdir('executor')
subdir('watch')
subdir('handover')
subdir('endpoints')
subdir('operators')
subdir('setup')
subdir('main')
