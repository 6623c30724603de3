project(
  'noctua',
  'c',
  version: '0.3.0',
  license: 'Apache-2.0',
  meson_version: '>= 1.0.0',
  default_options: [
    'c_std=gnu11',
    'warning_level=3',
    'buildtype=debugoptimized',
    'b_ndebug=false',
  ],
)

cc = meson.get_compiler('c')
add_project_arguments(
  '-D_GNU_SOURCE',
  '-DNOCTUA_VERSION="@0@"'.format(meson.project_version()),
  cc.get_supported_arguments(
    '-Wshadow',
    '-Wstrict-prototypes',
    '-Wmissing-prototypes',
    '-Wvla',
    '-Wimplicit-fallthrough',
    '-Wno-gnu-zero-variadic-macro-arguments',
    '-fno-common',
    '-fstack-protector-strong',
  ),
  language: 'c',
)

if get_option('small_limits')
  add_project_arguments('-DNOCTUA_SMALL_LIMITS', language: 'c')
endif

thread_dep = dependency('threads')
uv_dep = dependency('libuv')
openssl_dep = dependency('openssl', version: '>= 3.0')
curl_dep = dependency('libcurl')
cares_dep = dependency('libcares', version: '>= 1.18')
libyaml_dep = dependency('yaml-0.1')
jansson_dep = dependency('jansson')
expat_dep = dependency('expat')
protobuf_c_dep = dependency('libprotobuf-c')
mongoc_dep = dependency('libmongoc-1.0', version: '>= 1.23')
bson_dep = dependency('libbson-1.0', version: '>= 1.23')
http_parser_dep = cc.find_library('http_parser')
bson_dep = dependency('libbson-1.0', include_type: 'system')
# Made by deploy/bootstrap/raft. Not by pkg-config, which garbles a tree's path with an accent or a quote.
raft_dep = declare_dependency(
  include_directories: include_directories('build/deps/include', is_system: true),
  dependencies: [
    cc.find_library('raft', dirs: meson.project_source_root() / 'build/deps/lib', static: true),
    dependency('liblz4'),
    uv_dep,
  ],
)
cmocka_dep = dependency('cmocka')

# Left may not include right: a module's dependency list is what its include path shows.
subdir('proto')
subdir('coordinator')
subdir('client')
subdir('deploy')
subdir('tests')

# What the Makefile builds; ninja without a target builds every test as well.
product = [noctuad, noctuad_manual, noctuactl, noctuactl_pages]
alias_target('product', product)
alias_target('demo', product, world_exe, demo_replica_set, route53_tool)
# What most integration tests run.
alias_target(
  'integration',
  noctuad,
  noctuad_test_points,
  noctuactl,
  world_exe,
  route53_tool,
  aws_tools,
  hang,
)
alias_target('bench', product, world_exe, bench_tools)
