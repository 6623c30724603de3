# Noctua: a thin front to meson. "make help" lists what there is.
#
# Each target first makes sure of the packages and of libraft (deploy/bootstrap), sets up its build
# directory once, and leaves the rest to ninja: a second run installs and rebuilds nothing.

PREFIX ?= /usr/local
DESTDIR ?=

SOURCES = git ls-files -z '*.c' '*.h'
# On a terminal one line shows how far the build is.
NINJA = ninja $(shell [ -t 2 ] || echo --quiet)

.DEFAULT_GOAL := all
.NOTPARALLEL: # the targets share their build directories
SEEDS ?= 1000
JOBS ?= $(shell nproc)
SECONDS_EACH ?= 60
.PHONY: all deb image demo bench sim mutants jepsen coverage fuzz model test test-ci test-release install fmt reference diagrams golden picture release-data clean help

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
	    $(if $(STAGED),--staged $(STAGED)) $(if $(READY),--ready) $(if $(AGREEMENT),--agreement) $(if $(LOSS),--loss) $(if $(RIVALS),--rivals) $(if $(STORY),--story $(STORY)) \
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
	@deploy/bootstrap/install model
	@tests/model/check $(if $(TRACE),--trace) $(NAME)

test: ## every part of the product, in some minutes; `tests/run --list` lists all suites, and `tests/run SUITE` runs one
	@tests/run

test-ci: ## what CI runs after `make test`: slow tests, real servers, linters and sanitizers; about half an hour
	@tests/run --tier $@

test-release: ## every test that CI leaves out, as root; some hours
	@tests/run --tier $@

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

reference: ## write the commands, keys and alarms of docs/reference, and the manual's screens, in some minutes
	@deploy/bootstrap/install test
	@deploy/bootstrap/configure release
	@$(NINJA) -C build/release reference demo
	@NOCTUA_BUILD="$$PWD/build/release" PYTHONDONTWRITEBYTECODE=1 tests/manual/screens

diagrams: ## write state-machines.md and rule.md of docs/internals from the tables in the code
	@deploy/bootstrap/configure release
	@$(NINJA) -C build/release diagrams

golden: ## rewrite the long expected texts of the unit tests
	@deploy/bootstrap/configure debug
	@$(NINJA) -C build/debug golden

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
