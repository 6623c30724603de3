# The floors, from the bottom. Each is a library that sees the facts and the headers of the floors below it, so a
# call upwards doesn't compile.
explain_dep = declare_dependency(
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, config_dep, readings_dep, jansson_dep],
)
foreach floor : ['words', 'judge', 'ready', 'outlook', 'concerns', 'documents']
  subdir(floor)
  explain_dep = declare_dependency(
    link_with: static_library(
      'explain_' + floor,
      get_variable('explain_' + floor + '_sources'),
      include_directories: include_directories(floor / 'include'),
      implicit_include_directories: false,
      dependencies: [explain_dep, codec_dep, openssl_dep],
    ),
    include_directories: include_directories(floor / 'include'),
    dependencies: explain_dep,
  )
endforeach

# For tests.
explain_private_include = include_directories('.')
