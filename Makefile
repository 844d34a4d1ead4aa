# Plain go commands need none of these flags, which make the binary static and smaller. They are
# the same for build, test and lint in all modules, since differing flags compile everything again.
export GOFLAGS = -trimpath -tags=netgo,osusergo,grpcnotrace
export CGO_ENABLED = 1

VERSION := $(shell sed -n 's/^var Version = "\(.*\)"$$/\1/p' internal/version/version.go)
ARCH := $(shell go env GOHOSTARCH 2>/dev/null)
MOLD := $(dir $(firstword $(wildcard /usr/libexec/mold/ld /usr/lib/mold/ld /usr/local/libexec/mold/ld)))
# On arm64, a static glibc can address only the first 4,096 GOT entries, and DuckDB has more. The linker lld
# hands them out in the order in which it meets the symbols, so the system's libraries come first.
LLD := $(dir $(realpath $(shell command -v ld.lld)))
LINKER_arm64 = $(if $(LLD), -B$(LLD) -fuse-ld=lld -Xlinker -z -Xlinker nostart-stop-gc,$(warning if the linker reports too many GOT entries, install lld))
DRIVER_arm64 = $(if $(LLD), -extld "$(if $(filter $(ARCH),$(shell go env GOHOSTARCH)),,$(GNU_arm64)-)g++ -l:libm.a -l:libc.a -lgcc_eh -lgcc")
# macOS has no static binaries.
STATIC = $(if $(filter Linux,$(shell uname -s)),-linkmode external$(DRIVER_$(ARCH)) -extldflags "-static$(LINKER_$(ARCH))")
LDFLAGS = -s -w $(STATIC) -X dorisgo/internal/version.Version=$(VERSION)
# The analyzer cgocall opens sources by the path in cgo's cached output. With -trimpath that may be the
# path of another checkout, which is gone. The runtime checks the same rule at each call.
VET = $(LESS_GC) go vet -cgocall=false
# With half as much memory again, the compiler and the linters take a third less time. Tests do not get it.
LESS_GC = env GOGC=400 GOMEMLIMIT=4GiB
DATA_DIR ?= data
PREFIX ?= /usr/local

.PHONY: run demo help build test race clients bench lint proto compiler clean

## run: build the binary and start one FE and one BE in this shell.
run: build
	@./bin/dorisgo standalone --data-dir $(DATA_DIR) --hints

## demo: build the binary and start a cluster of six processes under a light load.
demo: build
	@./bin/dorisgo demo $(DEMO_FLAGS)

## help: list the targets.
help:
	@awk -v first='run demo build test lint install' -f tools/help.awk Makefile

## build: the static binary bin/dorisgo, and the licences of what is in it.
build: compiler
	$(LESS_GC) go build -o bin/dorisgo -ldflags '$(LDFLAGS)' ./cmd/dorisgo
	@./packaging/licenses >bin/licenses.txt

.PHONY: install uninstall
## install: the binary, man pages, completions and units below DESTDIR/PREFIX (docs/install.md).
## Under sudo it takes what make build has left: root may have no Go.
install: $(if $(and $(SUDO_USER),$(wildcard bin/licenses.txt)),,build)
	./packaging/install '$(DESTDIR)' '$(PREFIX)'

## uninstall: remove what make install has installed.
uninstall:
	cd '$(DESTDIR)$(PREFIX)/' && rm -rf bin/dorisgo lib/systemd/system/dorisgo.service lib/systemd/system/dorisgo@.service \
	  share/doc/dorisgo share/man/man1/dorisgo.1.gz share/man/man1/dorisgo-*.1.gz share/bash-completion/completions/dorisgo \
	  share/zsh/site-functions/_dorisgo share/fish/vendor_completions.d/dorisgo.fish

.PHONY: dist nfpm cross-amd64 cross-arm64 install-test
## dist: tarballs, .deb, .rpm, the chart and checksums in dist/. ARCHS is this machine's processor, and
## the other one if Debian's cross compiler is there: g++-aarch64-linux-gnu with lld, or g++-x86-64-linux-gnu.
GNU_amd64 = x86_64-linux-gnu
GNU_arm64 = aarch64-linux-gnu
ARCHS := $(sort $(ARCH) $(foreach a,amd64 $(if $(LLD),arm64),$(if $(shell command -v $(GNU_$(a))-g++),$(a))))
dist: build nfpm $(addprefix cross-,$(filter-out $(ARCH),$(ARCHS)))
	./packaging/dist $(VERSION) $(ARCHS)

nfpm:
	cd tools/package && $(LESS_GC) go build -o ../../bin/nfpm github.com/goreleaser/nfpm/v2/cmd/nfpm

cross-%: ARCH = $*
cross-amd64 cross-arm64: cross-%:
	export GOARCH=$* CC=$(GNU_$*)-gcc CXX=$(GNU_$*)-g++ && \
	  go build -o bin/$*/dorisgo -ldflags '$(LDFLAGS)' ./cmd/dorisgo && ./packaging/licenses >bin/$*/licenses.txt

## install-test: installs the .deb, the tarball and a clone, and each runs the README's first job; the .deb also runs the demo. Needs root.
install-test:
	$(MAKE) dist ARCHS=$(ARCH)
	./packaging/test

# DuckDB needs a C++ compiler; on Debian it is installed when missing.
compiler:
	@command -v g++ >/dev/null 2>&1 || command -v c++ >/dev/null 2>&1 || { \
	  if [ -f /etc/debian_version ] && [ "$$(id -u)" = 0 ]; then \
	    echo "installing g++"; apt-get update -q && apt-get install -y -q g++; \
	  else echo "dorisgo needs a C++ compiler: install g++ (Debian: apt-get install g++) and run make again" >&2; exit 1; fi; }

.PHONY: image image-files image-test
## image: the container image IMAGE, of a binary that this Linux machine builds. Its /data, /config and /tmp belong to every user.
IMAGE ?= dorisgo
BINARY = bin/dorisgo
# The root certificates of the image are this machine's, from where Debian, Red Hat, SUSE or Alpine keep them.
CA_BUNDLE ?= $(firstword $(wildcard /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem))
image: image-files
	docker build -q -t $(IMAGE) --build-arg VERSION=$(VERSION) --build-arg REVISION=$$(git rev-parse HEAD) --target prebuilt -f Dockerfile bin/image

image-files: build
	@grep -qs 'BEGIN CERTIFICATE' '$(CA_BUNDLE)' || { echo "the image needs root certificates: install the package ca-certificates, or name a PEM file with CA_BUNDLE=" >&2; exit 1; }
	rm -rf bin/image && mkdir -p bin/image/data bin/image/config bin/image/tmp && chmod 1777 bin/image/* && ln $(BINARY) bin/image/dorisgo
	umask 022 && mkdir -p bin/image/etc/ssl/certs && cat '$(CA_BUNDLE)' >bin/image/etc/ssl/certs/ca-certificates.crt
	install -m 644 bin/licenses.txt bin/image

## image-test: docker build and docker compose up --build in a fresh clone; needs Debian and Docker.
image-test: build
	./packaging/test-image

# Mold links a test binary that contains DuckDB in little more than half of the default
# linker's CPU time, and gold, which Debian's binutils have, in two thirds.
GOLD_amd64 = $(wildcard /usr/lib/gold-ld)
FAST_LINKER = $(if $(STATIC),$(or $(MOLD),$(GOLD_$(ARCH))))
# Nothing loads DuckDB's extensions, for which it exports all its symbols. Test binaries have no
# DWARF, yet each link would compile a program to learn whether that can be compressed.
TEST_LDFLAGS = -compressdwarf=false$(if $(STATIC), -extldflags=-Wl$(COMMA)--no-export-dynamic)
COMMA = ,
TEST_TIMEOUT = 30m
# make lint has all checks of go vet. CI adds -json by TEST_FLAGS.
GO_TEST = $(if $(FAST_LINKER),COMPILER_PATH=$(FAST_LINKER) )go test -vet=off -timeout $(TEST_TIMEOUT) -toolexec '$(LESS_GC)' -ldflags '$(TEST_LDFLAGS)' $(TEST_FLAGS)
# Go's monitor thread polls every 20 us in each process that has just woken up. Letting Linux fire
# the timers of a shell and its children up to 1 ms late saves test/e2e a tenth of its CPU time.
TIMER_SLACK = { echo 1000000 >/proc/self/timerslack_ns; } 2>/dev/null;
# RETRY is a command that runs the tests which can tell lateness from failure: .ci/retry-if-late in CI.
RETRY ?=
E2E_TEST = $(GO_TEST) -exec '$(RETRY)' ./test/e2e -dorisgo ../../bin/dorisgo
# Property tests draw the same cases each time, so that only a change fails them. 0 draws new ones.
export RAPID_SEED ?= 1
# Each slow test says how much of it runs with -short (test/effort).
SHORT = -short

# The tests of these packages run frontends or backends on the real clock, so each package runs alone.
CLUSTER_PACKAGES = be standalone test/testcluster
# The rigs in test/ take longest, so they start first.
UNIT_PACKAGES = $(filter-out $(addprefix dorisgo/,$(CLUSTER_PACKAGES) test/e2e),$(shell GOFLAGS='$(GOFLAGS)' go list ./test/... ./...))

# Compiling and linking take most of a first run, so make test has few packages, and only one that links DuckDB.
CORE_PACKAGES = $(addprefix dorisgo/,test/sqltest storage groupcommit groupcommit/wal groupcommit/witness raftfsm txnmgr meta meta/txn)
CORE_E2E = ^Test(Manual|Demo)\b

.PHONY: test-all test-one test-unit test-cluster test-e2e sweeps faults contract
## test: the core packages, SQL, the manual's examples and a failover. Needs Go, a C++ compiler, curl and openssl.
test: compiler
	@$(TIMER_SLACK) $(MAKE) --no-print-directory --keep-going --jobs=1 test-unit test-e2e UNIT_PACKAGES='$(CORE_PACKAGES)' E2E_FLAGS="-run '$(CORE_E2E)'"

## test-all: test, and then the rest of test-unit, test-cluster and test-e2e, with a sample of each sweep.
## SLOW_TESTS=1 adds the slow tests, as CI does.
test-all: test
	@$(TIMER_SLACK) $(MAKE) --no-print-directory --keep-going --jobs=1 test-unit test-cluster test-e2e \
	  UNIT_PACKAGES='$(filter-out $(CORE_PACKAGES),$(UNIT_PACKAGES))' E2E_FLAGS="-skip '$(CORE_E2E)'"

## test-one: the tests of package PKG that match TEST, in full: make test-one PKG=./meta TEST=TestRecordedLogs.
test-one: compiler
	@$(GO_TEST) -run '$(value TEST)' $(or $(PKG),$(error name a package, as in PKG=./meta))

## test-unit: the tests that start no real cluster, the simulation among them.
test-unit: compiler
	@$(GO_TEST) $(SHORT) $(UNIT_PACKAGES)

## test-cluster: the tests that run frontends and backends in their own process.
test-cluster: compiler
	$(GO_TEST) $(SHORT) -p 1 $(addprefix ./,$(CLUSTER_PACKAGES))

## test-e2e: the tests of the real binary, except the slowest.
# The static binary is slow to link, so without SLOW_TESTS the tests build a dynamic one.
test-e2e: $(if $(SLOW_TESTS),build,compiler)
	$(E2E_TEST) $(SHORT) $(E2E_FLAGS) $(if $(SLOW_TESTS),,-dorisgo=)

## sweeps: test-unit and test-cluster with all their tests, and every case of each sweep.
sweeps:
	@$(MAKE) --no-print-directory --keep-going --jobs=1 test-unit test-cluster SHORT= TEST_TIMEOUT=2h

## contract: 500 clients check the write contract while a backend and the leader are killed.
contract: build
	$(RETRY) ./examples/contract.sh

## faults: all tests of the real binary, also those that kill, pause and restart the nodes of real clusters under load.
faults: build
	E2E_CRASH_ROUNDS=4 $(E2E_TEST) -timeout 1h

# The race detector runs where code or tests have goroutines, locks or unsafe pointers, which it checks too.
RACY = ^[[:space:]]*go [a-zA-Z(]|\.(Go|AfterFunc|Parallel)\(|"(sync|sync/atomic|testing/synctest|unsafe|C)"$$
RACY_PACKAGES = $$(for dir in $(filter-out ./internal/lint,$(UNIT_PACKAGES:dorisgo/%=./%)); do ! grep -qE '$(RACY)' $$dir/*.go || echo $$dir; done)
RACE_TEST = $(GO_TEST) -race -timeout 2h

.PHONY: race-core race-unit race-cluster
## race: race-unit and race-cluster, with the slow tests and the samples of make test-all.
race:
	@$(MAKE) --no-print-directory --keep-going --jobs=1 race-unit race-cluster

## race-core: under the race detector, one random run of the simulation, and small samples of the packages of make test except storage.
# The tests of storage would take a third of the time. The simulation and the SQL tests run its code too.
race-core: compiler
	@$(RACE_TEST) $(SHORT) ./test/sim $(filter-out dorisgo/storage,$(CORE_PACKAGES))

## race-unit: test-unit under the race detector.
race-unit: compiler
	@$(RACE_TEST) $(RACY_PACKAGES)

## race-cluster: test-cluster under the race detector.
race-cluster: compiler
	$(RACE_TEST) -p 1 -parallel $$(getconf _NPROCESSORS_ONLN) $(addprefix ./,$(CLUSTER_PACKAGES))

.PHONY: release-check
## release-check: every check that .ci/run leaves out; needs root on Debian (docs/internals/testing.md).
## ONLY='faults chaos' runs some checks, and RESUME=1 skips those that have passed.
release-check:
	@./tools/release-check $(if $(filter-out 0,$(RESUME)),--resume) $(ONLY)

## clients: the stock drivers and tools of examples/clients; as root on Debian it installs them.
clients: build
	$(RETRY) ./examples/clients/run.sh

.PHONY: browser
## browser: the web page in a headless Chromium; pictures go to test/browser/screenshots.
browser: build
	cd test/browser && $(GO_TEST) -exec ./isolated -count=1 .

.PHONY: lakehouse iceberg-spec bench-lakehouse
## lakehouse: Apache's clients of Iceberg and Flight SQL against real processes.
lakehouse: build
	cd test/lakehouse && $(GO_TEST) -count=1 .

## iceberg-spec: the catalog's traffic against ICEBERG_SPEC, a copy of open-api/rest-catalog-open-api.yaml of apache/iceberg.
iceberg-spec: build
	cd test/lakehouse && ICEBERG_SPEC='$(abspath $(ICEBERG_SPEC))' go test -tags spec -count=1 -run Specification .

## bench-lakehouse: how soon and at what cost to writers those clients read. BENCH=Writers runs one benchmark, PAIRS=1 fewer rounds.
bench-lakehouse: build
	cd test/lakehouse && go test -run '^$$' -bench '$(or $(BENCH),.)' -benchtime 1x -timeout 30m . $(if $(PAIRS),-pairs $(PAIRS))

.PHONY: promql
## promql: Prometheus' own PromQL suite on dorisgo's storage. It also lints test/promql, which would take CI minutes.
promql: compiler
	cd test/promql && $(GO_TEST) -count=1 .
	$(MAKE) lint-promql

.PHONY: engines
## engines: other makers' engines, connectors and drivers at pinned versions; needs Java, Maven and Python.
## ONLY=spark runs some.
engines: build
	./test/engines/run $(ONLY)

.PHONY: docs
## docs: the manual as a site in bin/site, with search and diagrams; needs Python and npm.
docs:
	./tools/docs/build

.PHONY: pages
## pages: what docs/compose.md and docs/three-machines.md have a reader type; needs root and Docker.
PAGES = docs/compose.md docs/three-machines.md
pages: build
	./examples/pages.sh $(PAGES)

## bench: the benchmarks behind docs/benchmarks.md.
bench: build
	go test -run '^$$' -bench . -benchtime 1s ./value/... ./block/... ./sql/insert/... ./load/... ./groupcommit/... ./storage/... ./txnmgr/ ./fe/mysql/... ./bench/
	$(MAKE) bench-peers
	$(MAKE) bench-queries

.PHONY: bench-peers bench-small
## bench-peers: ours beside pinned peers, as Markdown. DURATION=10s is that of each measurement, and ONLY='^inserts|MySQL'
## chooses some of those that ARGS=-list names. ONLY=^dashboards ARGS='-hosts 400 -hours 2' runs the dashboard queries on a small table,
## and ONLY=^logs ARGS='-lines 100000' the searches in logs.
## Needs micromamba, Maven, Java, Python, and Debian's mariadb-server, galera-4 and influxdb.
bench-peers: build
	@go run ./bench/peers -duration $(or $(DURATION),30s) -only '$(ONLY)' $(ARGS)

## bench-small: every `dorisgo bench` at a small scale, as a test. Needs sysbench.
bench-small: build
	./bench/small.sh

.PHONY: bench-queries
## bench-queries: traffic and CPU time of queries. BENCH=TPCHBytes runs one benchmark, SCALE=0.1 on less data.
bench-queries: compiler
	go test ./test/testcluster -run '^$$' -bench '$(or $(BENCH),.)' -benchtime 1x -timeout 0 -scale $(or $(SCALE),1)

lint lint-promql: export GOLANGCI_LINT_CACHE = $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/dorisgo-lint
# golangci-lint opens sources by the paths in cgo's cached output, which may be those of another
# checkout (see VET). So each checkout has a flag that only changes cgo's cache key.
lint lint-promql: GOFLAGS += $(foreach package,dorisgo/query/duck/... dorisgo/cmd/dorisgo,-gcflags=$(package)=-D=$(shell pwd | cksum | cut -d' ' -f1))
## lint: golangci-lint, ruff, mypy, tsc and eslint at the versions pinned in tools/lint, shellcheck and javac.
lint:
	./tools/provide golangci-lint
	./tools/lint/prune-cache.sh
	$(LESS_GC) ./bin/golangci-lint run
	$(LESS_GC) ./tools/lint/new.sh
	./tools/lint/js/check.sh

.PHONY: lint-promql
lint-promql:
	./tools/provide golangci-lint
	cd test/promql && $(LESS_GC) ../../bin/golangci-lint run --config ../../.golangci.yml

.PHONY: smalldisk
## smalldisk: fills a real file system to the last block; needs root and a loop device.
smalldisk: export GOFLAGS = -trimpath -tags=netgo,osusergo,grpcnotrace,smalldisk
smalldisk:
	$(VET) ./storage
	go test -count=1 -run TestSmallDisk ./storage

.PHONY: powercut
## powercut: a standalone on ext4, whose drive fails for a while and loses power; needs root, FUSE and a loop device.
## E2E_CRASH_ROUNDS=40 runs ten times as long, and E2E_SEED draws the same faults again.
# In a mount namespace of their own, no container that starts meanwhile keeps the tests' mounts busy.
powercut: export E2E_CRASH_ROUNDS ?= 4
powercut: build
	@unshare --mount true || { echo "make powercut needs root on Linux" >&2; exit 1; }
	$(E2E_TEST) -tags netgo,osusergo,grpcnotrace,powercut -exec '$(RETRY) unshare --mount' -count 1 -v -run TestPowerCut

## proto: generate rpc/*/*.pb.go from the .proto files.
proto:
	$(MAKE) -C tools/proto

.PHONY: add-release check-proto
## add-release: freezes what release RELEASE, built from COMMIT, stores (docs/internals/releasing.md).
add-release: compiler
	./tools/release add $(RELEASE) $(COMMIT)

## check-proto: the .proto files have all that the last release had.
check-proto:
	./tools/release check-proto

## clean: remove bin/ and dist/.
clean:
	rm -rf bin dist

.PHONY: crash
## crash: 100 rounds of kill -9 under load for a standalone, a backend and a frontend; as many
## orderly stops, and 2,000 races for a label.
crash: build
	E2E_CRASH_ROUNDS=100 $(E2E_TEST) -count 1 -timeout 30m -v -run 'TestCrash|TestStopUnderLoad|TestOneLabel'

.PHONY: next
## next: the binary that the chaos test upgrades to: it knows one feature level more.
next: compiler
	go build -o bin/dorisgo-next -ldflags '$(LDFLAGS) -X dorisgo/meta.trial=+' ./cmd/dorisgo

.PHONY: chaos
## chaos: three FEs and three BEs in containers under load and faults for DURATION (docs/internals/testing.md).
## FROM=last starts them on the last release.
chaos: build next
	$(if $(FROM),./tools/release build $(FROM) bin/dorisgo-released)
	cd cluster-test && $(if $(FROM),CHAOS_BINARY=../bin/dorisgo-released) $(GO_TEST) -exec '$(RETRY)' -count=1 -timeout 0 -v .

.PHONY: mutations
## mutations: break rules on purpose, one by one, and expect a test to fail; RULE=write-order takes those of one rule.
mutations: compiler
	$(GO_TEST) -count 1 -timeout 0 -v -run 'TestMutations/($(RULE))' ./internal/lint -mutations

.PHONY: chart kube-images kube-test
## chart: renders the Helm chart for many values and checks every object.
chart:
	cd helm/test && $(GO_TEST) -count=1 .

## kube-images: the images of kube-test; needs Debian. Number 2 stands for the next release.
## KUBE_LOAD='kind load docker-image' is a command that hands them to the cluster.
kube-images: next
	$(MAKE) image IMAGE=registry.example/dorisgo:1
	$(MAKE) image IMAGE=registry.example/dorisgo:2 BINARY=bin/dorisgo-next
	root=$$(tools/pinned deb busybox-static) && "$$root/bin/busybox" --install "$$root/bin" && \
	  tar -C "$$root" -c bin | docker import - registry.example/busybox:1
	$(if $(KUBE_LOAD),$(KUBE_LOAD) $(addprefix registry.example/,dorisgo:1 dorisgo:2 busybox:1))

## kube-test: the chart under load in the cluster that KUBECONFIG names, and what
## docs/kubernetes.md has a reader type. The cluster needs the images of make kube-images.
## TEST=TestDrain runs one test alone, TEST=page the page.
kube-test:
ifneq ($(TEST),page)
	cd helm/test && go test -count=1 -timeout 0 -v -run '$(or $(TEST),.)' ./cluster
endif
ifeq ($(or $(TEST),page),page)
	./examples/pages.sh docs/kubernetes.md
endif

.PHONY: model
## model: half an hour of random replication in one process against a model of it.
## REPLICATEST_FOR and REPLICATEST_SEED change the time and the seed.
model: compiler
	REPLICATEST_FOR=$${REPLICATEST_FOR:-30m} go test -count 1 -timeout 0 -v -run TestReplication ./test/replicatest

.PHONY: sim
## sim: half an hour of random faults in a simulated cluster. SIM_FOR changes the time; SIM_SEED repeats one seed.
sim: compiler
	SIM_FOR=$${SIM_FOR:-30m} go test -count 1 -timeout 0 -v -run TestRandomFaults ./test/sim

.PHONY: sim-years
## sim-years: two years of a cold table in a simulated cluster, with a DELETE and late rows each day. Takes about 15 minutes.
sim-years: compiler
	SIM_DAYS=730 go test -count 1 -timeout 0 -v -run TestAColdTableGrowsOld ./test/sim

.PHONY: random
## random: random queries and values against DuckDB and MariaDB, and then against plain scans, each for 15 minutes.
## RANDTEST_FOR and RANDTEST_SEED change that time and the seed; RANDTEST_MARIADB= leaves MariaDB out,
## and RANDTEST_MYSQL=mysqld asks MySQL too.
random: export RANDTEST_FOR ?= 15m
random: build
	RANDTEST_MARIADB=$${RANDTEST_MARIADB-mariadbd} go test -count 1 -timeout 0 -failfast -v -parallel 2 -run TestRandom ./test/randtest
	go test -count 1 -timeout 0 -v -run 'TestRandom(Scans|Views|Instants|Preaggregation)' ./test/testcluster
	$(E2E_TEST) -count 1 -run TestReleasedData

.PHONY: soak
## soak: model, sim, random, the property tests and the fuzzers side by side, with fresh seeds, for DURATION.
## ONLY='sim fuzz' takes some of them.
soak: compiler
	$(if $(FAST_LINKER),COMPILER_PATH=$(FAST_LINKER) )./tools/soak $(or $(DURATION),30m) $(ONLY)
