driver_private_include = include_directories(driver_folders)
driver_dep = declare_dependency(
  link_with: static_library(
    'driver',
    'driver.c',
    'target_of.c',
    'url_request.c',
    driver_sources,
    include_directories: include_directories('include', 'aws', 'zone'),
    dependencies: [
      base_dep,
      core_dep,
      config_dep,
      net_dep,
      mongo_dep,
      aws_dep,
      cares_dep,
      expat_dep,
      jansson_dep,
      ldns_dep,
      openssl_dep,
    ],
  ),
  include_directories: include_directories('include'),
  dependencies: [base_dep, core_dep, config_dep, mongo_dep, aws_dep],
)

# What each kind of target needs, for `noctuactl spec needs`.
driver_needs_dep = declare_dependency(
  link_with: static_library(
    'driver_needs',
    'needs.c',
    'secret_variables.c',
    driver_needs_sources,
    include_directories: [include_directories('include', 'aws'), config_private_include],
    dependencies: [base_dep, core_dep, config_dep, aws_dep],
  ),
  include_directories: include_directories('include'),
)

# A move as a shell script, for `noctuactl plan --shell`. It has the pure files of the drivers that it uses.
driver_by_hand_dep = declare_dependency(
  link_with: static_library(
    'driver_by_hand',
    'by_hand.c',
    'driver.c',
    driver_by_hand_sources,
    include_directories: include_directories('include', 'aws', 'zone'),
    dependencies: [base_dep, core_dep, config_dep, aws_dep, jansson_dep],
  ),
  include_directories: include_directories('include'),
)
