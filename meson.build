project(
  'noctua',
  'c',
  version: '0.7.0',
  license: 'Apache-2.0',
  meson_version: '>= 1.0.0',
  default_options: [
    'warning_level=3',
    'buildtype=debugoptimized',
    'b_ndebug=false',
  ],
)

cc = meson.get_compiler('c')
least_compilers = {'gcc': '16', 'clang': '22'}
is_known_compiler = cc.get_id() in least_compilers
if not is_known_compiler or cc.version().version_compare('< ' + least_compilers[cc.get_id()])
  error(
    'Noctua needs GCC 16 or Clang 22, or a later version, but the compiler is @0@ @1@.'.format(
      cc.get_id(),
      cc.version(),
    )
    + '\nInstall one of them, and name it in CC, such as: make CC=gcc-16'
    + '\nOr build the container image, which needs only podman or docker: make image',
  )
endif

add_project_arguments(
  '-std=gnu23', # Debian 12's meson doesn't know this value of c_std
  '-D_GNU_SOURCE',
  '-DHAVE_STDBOOL_H', # without this, ldns's headers redefine bool as signed char
  '-DNOCTUA_VERSION="@0@"'.format(meson.project_version()),
  cc.get_supported_arguments(
    '-Wshadow',
    '-Wstrict-prototypes',
    '-Wmissing-prototypes',
    '-Wvla',
    '-Wimplicit-fallthrough',
    '-fno-common',
    '-fstack-protector-strong',
    # An initializer clears the whole of a union, and padding too. Clang does so by itself.
    '-fzero-init-padding-bits=all',
  ),
  language: 'c',
)

# Not every GCC asks for this, and a package's debug symbols are found by it.
add_project_link_arguments('-Wl,--build-id', language: 'c')

if get_option('small_limits')
  add_project_arguments('-DNOCTUA_SMALL_LIMITS', language: 'c')
endif

# What the build needs. One run names everything that is missing or too old.
lacking = []
found = {}
foreach name, least : {
  'cmocka': '',
  'expat': '',
  'jansson': '',
  'ldns': '1.8',
  'libcares': '1.18',
  'libcurl': '7.87',
  'liblz4': '',
  'libprotobuf-c': '',
  'libuv': '1.43',
  'openssl': '3.0',
  'yaml-0.1': '',
}
  library = dependency(name, required: false)
  if not library.found()
    lacking += name + ' is missing'
  elif least != '' and library.version().version_compare('< ' + least)
    lacking += '@0@ @1@ is older than @2@'.format(name, library.version(), least)
  endif
  found += {name: library}
endforeach

# Version 2 of MongoDB's driver has new names.
mongoc_dep = dependency('libmongoc-1.0', version: '>= 1.23', required: false)
bson_name = 'libbson-1.0'
if not mongoc_dep.found()
  mongoc_dep = dependency('mongoc2', required: false)
  bson_name = 'bson2'
endif
bson_dep = dependency(bson_name, include_type: 'system', required: false)
if not mongoc_dep.found() or not bson_dep.found()
  lacking += 'mongo-c-driver is missing (libmongoc-1.0 or mongoc2), or older than 1.23'
endif

http_parser_dep = cc.find_library('http_parser', has_headers: 'http_parser.h', required: false)
if not http_parser_dep.found()
  lacking += 'http-parser is missing'
endif

glibc_minor = cc.get_define('__GLIBC_MINOR__', prefix: '#include <features.h>')
if glibc_minor == ''
  lacking += 'the C library is not glibc'
elif glibc_minor.to_int() < 36
  lacking += 'glibc 2.@0@ is older than 2.36'.format(glibc_minor)
endif

foreach name : ['pkg-config', 'protoc', 'protoc-gen-c']
  if not find_program(name, required: false).found()
    lacking += 'the program ' + name + ' is missing'
  endif
endforeach

if lacking.length() == 0 and get_option('raft_source') != ''
  run_command(
    'deploy/bootstrap/raft',
    env: {'RAFT_SOURCE': meson.project_source_root() / get_option('raft_source')},
    check: true,
  )
endif
# deploy/bootstrap/raft writes this file last. Its number is that script's RECIPE.
if get_option('raft_source') == '' and not import('fs').exists('build/deps/lib/recipe-2')
  lacking += 'libraft is not built: add -Draft_source=FOLDER, with the source of libraft 0.22.1'
endif

if lacking.length() > 0
  error(
    '\n  '.join(['this system lacks what Noctua is built with:'] + lacking)
    + '\nInstall the development packages (CONTRIBUTING.md, "Other Linuxes").'
    + '\nOr build the container image, which needs only podman or docker: make image',
  )
endif

thread_dep = dependency('threads')
uv_dep = found['libuv']
openssl_dep = found['openssl']
curl_dep = found['libcurl']
ldns_dep = found['ldns']
cares_dep = found['libcares']
libyaml_dep = found['yaml-0.1']
jansson_dep = found['jansson']
expat_dep = found['expat']
protobuf_c_dep = found['libprotobuf-c']
# Made by deploy/bootstrap/raft. Not by pkg-config, which garbles a tree's path with an accent or a quote.
raft_dep = declare_dependency(
  include_directories: include_directories('build/deps/include', is_system: true),
  dependencies: [
    cc.find_library('raft', dirs: meson.project_source_root() / 'build/deps/lib', static: true),
    found['liblz4'],
    uv_dep,
  ],
)

# Left may not include right: a module's dependency list is what its include path shows.
subdir('proto')
subdir('coordinator')
subdir('client')
subdir('hold')
subdir('rds')
subdir('deploy')
subdir('tests')

# What the Makefile builds; ninja without a target builds every test as well.
product = [noctuad, noctuad_manual, noctuactl, noctuactl_pages, noctua_hold, noctua_rds]
alias_target('product', product)
alias_target('demo', product, world_exe, demo_replica_set, route53_tool)
# What most integration tests run.
alias_target(
  'integration',
  noctuad,
  noctuad_test_points,
  noctuactl,
  noctua_hold,
  noctua_rds,
  world_exe,
  route53_tool,
  aws_tools,
  manual_tools,
  hang,
  stopper,
)
alias_target('bench', product, world_exe, bench_tools)
