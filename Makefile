# Noctua: a thin front to meson. "make help" lists what there is.
#
# Each target first makes sure of the packages and of libraft (deploy/bootstrap), sets up its build
# directory once, and leaves the rest to ninja: a second run installs and rebuilds nothing.

PREFIX ?= /usr/local
DESTDIR ?=

SOURCES = git ls-files -z '*.c' '*.h'
# On a terminal one line shows how far the build is.
NINJA = ninja $(shell [ -t 2 ] || echo --quiet)
PYTEST = env NOCTUA_BUILD="$$PWD/build/debug" PYTHONDONTWRITEBYTECODE=1 /usr/bin/python3 -m pytest \
    -v --tb=short --durations=10 -p no:cacheprovider
REAL_TARGETS = integration tests/unit/driver/capacity-tool tests/world/kubernetes-console

.DEFAULT_GOAL := all
.NOTPARALLEL: # the targets share their build directories
SEEDS ?= 1000
JOBS ?= $(shell nproc)
SECONDS_EACH ?= 60
.PHONY: all deb image demo bench sim mutants jepsen coverage fuzz model test test-all test-long test-real test-k8s test-kubelet test-arm64 test-moto test-mongo test-postgres test-year test-sweep test-release test-fast install fmt fmt-check tidy reference diagrams picture release-data clean help

all: ## build the product, and the test world of the demo, into build/release (default); outside Debian, RAFT_SOURCE=FOLDER names libraft's source
	@deploy/bootstrap/configure release
	@$(NINJA) -C build/release demo

DEMO_BUILD = $(or $(NOCTUA_BUILD),build/release)
demo: ## three regions on loopback, one dies, the service and its replica set move; KEEP=1 leaves it running, MODE=observe only watches, SICK=40: 40 % of its requests fail instead, CONTROL_PLANE=dead: Route 53 takes no changes, DNS=real: real Knot, Unbound and nginx, REAL=1: real MongoDB and Kubernetes, DB=postgres: real PostgreSQL with Patroni
	@deploy/bootstrap/install $(if $(filter real,$(DNS)),demo-dns,$(if $(filter dead,$(CONTROL_PLANE)),demo-latch,demo))
	@tests/demo/run --check
	@$(if $(filter postgres,$(DB)),deploy/bootstrap/install demo-postgres)
	@$(if $(filter 1,$(REAL)),deploy/bootstrap/servers mongodb kubernetes && deploy/bootstrap/install demo-real)
	@$(if $(NOCTUA_BUILD),,deploy/bootstrap/configure release)
	@$(NINJA) -C '$(DEMO_BUILD)' demo
	@$(if $(filter 1,$(REAL)),deploy/bootstrap/servers mongodb kubernetes --) tests/demo/run

bench: ## durable writes and failover of the log, etcd beside it; real replica sets' moves; about an hour
	@deploy/bootstrap/install bench
	@deploy/bootstrap/configure release
	@$(NINJA) -C build/release bench
	@tests/bench/run

SIM_BUILD = $(if $(filter small,$(LIMITS)),small,release)
sim: ## whole groups on virtual time: SEEDS=1000 from SEED=1 on, JOBS=2; SEED=7 TRACE=1 tells one world's story, SHRINK=1 makes it smaller; LIMITS=small: tables soon full, more worlds a second
	@deploy/bootstrap/configure $(SIM_BUILD)
	@$(NINJA) -C build/$(SIM_BUILD) tests/sim/noctua-sim
	@build/$(SIM_BUILD)/tests/sim/noctua-sim $(if $(SEED),--seed $(SEED)) $(if $(MONTH),--month) \
	    $(if $(SECONDS),--seconds $(SECONDS)) $(if $(WITHOUT),--without $(WITHOUT)) \
	    $(if $(SMALL),--small) $(if $(SET),--set) $(if $(WITH),--with $(WITH)) $(if $(WILD),--wild) $(if $(PAIRS),--all-pairs) $(if $(SALT),--salt $(SALT)) \
	    $(if $(STAGED),--staged $(STAGED)) $(if $(READY),--ready) $(if $(LOSS),--loss) $(if $(RIVALS),--rivals) $(if $(STORY),--story $(STORY)) \
	    $(if $(NIGHTS),--nights) $(if $(PLAIN),--plain) $(if $(ON_CALL),--on-call) $(if $(LONG_LAG),--long-lag) $(if $(TRIES),--tries $(TRIES)) $(if $(COOLDOWN),--cooldown $(COOLDOWN)) $(if $(LEVEL),--level $(LEVEL)) $(if $(filter random,$(RULE)),--random-rule,$(if $(RULE),--bad-rule $(RULE))) \
	    $(if $(TRACE),--trace,$(if $(SHRINK),--shrink,--seeds $(SEEDS) --jobs $(JOBS)$(if $(MONTH), --batch 1)))

mutants: ## deliberate bugs, each of which the simulator must find; some minutes to half an hour
	@deploy/bootstrap/install test
	@deploy/bootstrap/configure debug
	@tests/sim/mutants

TIME ?= 60
NEMESIS ?= mixed
jepsen: ## the daemons under real faults, as root: TIME=60 NEMESIS=kill,cut SEED=7; NEMESIS=matrix: all of them; NEMESIS=figure: the time until users are served; REAL=1 installs MongoDB
	@deploy/bootstrap/install jepsen
	@$(if $(filter figure,$(NEMESIS)),deploy/bootstrap/install demo-postgres)
	@$(if $(NOCTUA_BUILD),,deploy/bootstrap/configure release)
	@$(NINJA) -C '$(DEMO_BUILD)' demo
	@NOCTUA_BUILD='$(DEMO_BUILD)' $(if $(filter 1,$(REAL)),deploy/bootstrap/servers mongodb --) \
	    jepsen/run --time '$(TIME)' --nemesis '$(NEMESIS)' $(if $(SEED),--seed '$(SEED)') \
	    $(if $(ROWS),--rows '$(ROWS)') $(if $(RUNS),--runs '$(RUNS)') $(if $(AT_ONCE),--at-once '$(AT_ONCE)')

coverage: ## lines and branches of coordinator/core that its unit tests run, with those they don't
	@deploy/bootstrap/install test
	@tests/coverage --missed

fuzz: ## every decoder of outside bytes, by libFuzzer: SECONDS_EACH=60, or RUNS=n; TARGET=xml for one
	@SECONDS_EACH='$(SECONDS_EACH)' RUNS='$(RUNS)' TARGET='$(TARGET)' tests/fuzz/run

model: ## every reachable state of the protocol's models; NAME=move-no-burn TRACE=1 tells a counterexample
	@deploy/bootstrap/install test-all
	@tests/model/check $(if $(TRACE),--trace) $(NAME)

test: ## every part of the product, in some minutes: format, unit, simulator, integration
	@tests/run

test-all: ## about 20 minutes: slow tests, linters, coverage and sanitizers
	@tests/run --rest
test-long: ## what doesn't fit into CI, one to two hours: rare faults, the package, real servers, the image, long simulations, the models, a fresh Debian 13
	@tests/run --long

test-real: ## a selection of tests on real MongoDB, Kubernetes, moto and OpenTofu, about half an hour; installs them from conda-forge, and mongosh from npm; LONG=1 adds the Terraform module, with the AWS provider (1.3 GB)
	@tests/run real $(if $(filter 1,$(LONG)),real-long package-aws)

test-mongo: ## all tests with replica sets, the test world's and real ones; MONGO="7.0 8.0 8.3" chooses versions (8.0)
	@deploy/bootstrap/install test
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug integration
	@NOCTUA_MONGO=all deploy/bootstrap/servers mongodb mongosh -- $(PYTEST) \
	    tests/integration/mongo/test_mongo_*.py tests/integration/world/test_world_mongo.py -n 2

test-postgres: ## all tests on real Patroni, with 20 switchovers under load, as root; half an hour
	@deploy/bootstrap/install test-real
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug integration
	@NOCTUA_SWITCHOVERS=20 $(PYTEST) -rP -n 2 tests/integration/databases/test_patroni.py \
	    tests/integration/databases/test_patroni_*.py

test-year: ## the events of an ordinary year, in a shop of real programs, as root; within 40 minutes
	@deploy/bootstrap/install test-year
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug integration
	@$(PYTEST) tests/year -n 2

test-k8s: ## all tests of the driver of Kubernetes, and of the test world's clusters, on a real control plane
	@deploy/bootstrap/install test-real
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug $(REAL_TARGETS)
	@deploy/bootstrap/servers kubernetes helm -- $(PYTEST) tests/k8s

test-kubelet: ## the Helm chart under a real kubelet, as root: install, renewal, failover, lost volume, upgrade
	@tests/run kubelet

test-arm64: ## the package and the image for arm64, as root: a failover on an emulated machine; half an hour
	@deploy/bootstrap/install test-arm64
	@tests/arm64/run

test-moto: ## all tests of ECS, Auto Scaling, CloudWatch and the recovery plan's AWS programs, on moto_server
	@deploy/bootstrap/install test-real
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug $(REAL_TARGETS)
	@deploy/bootstrap/servers moto tofu -- $(PYTEST) tests/moto

test-sweep: ## the tests of crashes, damage, stalls and recovery at full length, on ext4 and on XFS; needs root
	@[ "$$(id -u)" = 0 ] || { echo "These tests mount disks: run them as root" >&2; exit 1; }
	@deploy/bootstrap/install test-all
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug integration
	@NOCTUA_SWEEP=ext4 NOCTUA_STALLS=all $(PYTEST) -n 2 tests/integration/disks/test_crashes.py \
	    tests/integration/disks/test_damage.py tests/integration/disks/test_disk_stall.py \
	    tests/integration/group/test_adopt_all.py tests/integration/group/test_recover.py
	@NOCTUA_SWEEP=xfs $(PYTEST) -n 2 tests/integration/disks/test_crashes.py tests/integration/group/test_recover.py

test-release: test-sweep test-long mutants test-mongo test-postgres test-year test-k8s test-moto test-kubelet test-arm64 ## every test that CI leaves out, as root; some hours
	@tests/run real-long package-aws

test-fast: ## format and unit tests only
	@tests/run format unit

install: ## install below $(DESTDIR)$(PREFIX) (PREFIX=/usr/local)
	@deploy/bootstrap/configure release
	@grep -qsxF '$(PREFIX)' build/release/.prefix || { \
	    meson configure build/release --prefix='$(PREFIX)' && echo '$(PREFIX)' >build/release/.prefix; }
	@$(NINJA) -C build/release product >build/install.log || { tail -n 40 build/install.log; exit 1; }
	@meson install -C build/release --no-rebuild --quiet $(if $(DESTDIR),--destdir="$$(realpath -m '$(DESTDIR)')")
	@echo "Installed below $(DESTDIR)$(PREFIX). The daemon's user and folders, as root: systemd-sysusers; systemd-tmpfiles --create"

deb: ## the Debian package for this release of Debian: build/noctua_VERSION_ARCH.deb; ARCH=arm64 cross-compiles it, as root, into build/arm64
	@deploy/debian/build

image: ## the container image noctua:VERSION, with podman or docker on any Linux; IMAGE= names it, BASE= its base (debian:13-slim); ARCH=arm64 cross-compiles noctua:VERSION-arm64
	@deploy/image

fmt: ## format all C files with clang-format
	@deploy/bootstrap/install test
	@$(SOURCES) | xargs -0 -r clang-format-22 -i

fmt-check: ## fail if a C file isn't formatted
	@tests/run format

tidy: ## clang-tidy over all C files (cached by content)
	@tests/run tidy

reference: ## write the commands, keys and alarms of docs/reference, and the manual's screens, in some minutes
	@deploy/bootstrap/install test
	@deploy/bootstrap/configure release
	@$(NINJA) -C build/release reference demo
	@NOCTUA_BUILD="$$PWD/build/release" PYTHONDONTWRITEBYTECODE=1 tests/manual/screens

diagrams: ## write state-machines.md and rule.md of docs/internals from the tables in the code
	@deploy/bootstrap/configure release
	@$(NINJA) -C build/release diagrams

picture: ## play a failover, and write the README's picture of the web page
	@deploy/bootstrap/install picture
	@deploy/bootstrap/configure release
	@$(NINJA) -C build/release demo
	@NOCTUA_BUILD="$$PWD/build/release" PYTHONDONTWRITEBYTECODE=1 tests/page/picture

release-data: ## keep what this version writes to disk, for the tests of later ones: tests/released
	@deploy/bootstrap/install test
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug
	@NOCTUA_BUILD="$$PWD/build/debug" PYTHONDONTWRITEBYTECODE=1 /usr/bin/python3 -m pytest \
	    tests/released/record.py -q -s --tb=short -p no:cacheprovider -W ignore

clean: ## remove what was built; keeps libraft and the real servers (build/deps, build/servers)
	@find build -mindepth 1 -maxdepth 1 ! -name deps ! -name servers -exec rm -rf {} + 2>/dev/null || true

help: ## this list
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-12s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
