# `make run` and `make test` need Go and make, nothing else. `make help` lists all targets.

GO ?= go

# The tests are compiled like the binary, so that they share the build cache and need no C compiler.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath
# The compiler spends a fifth of its time on garbage collection unless it gets a larger heap. This does not change its output.
COMPILE = -toolexec 'env GOGC=400'
# make lint runs go vet, with more checks than go test would.
GOTEST = $(GO) tool gotestsum --format-hide-empty-pkg --hide-summary skipped -- $(COMPILE) -vet=off -count=1
WITH_BINARY = BROLGA="$(CURDIR)/bin/brolga"
EXTERNAL = $(WITH_BINARY) scripts/test-external.sh

RACE_PACKAGES = $(patsubst %,./internal/%/...,api auth/oauth backup balancer cluster/membership commitlog console controller fault group mirror \
	httpproxy launch/container launch/daemon launch/lab logdir logging node peer quorum quota remote replica schema/registry schema/validation \
	server shard share telemetry tiering txn) ./test/testcluster ./embedded
# Every package that does less with -short.
MATRIX_PACKAGES = $(sort $(dir $(shell grep -rlF --include '*.go' --exclude-dir bin --exclude-dir node_modules 'testing.Short()' .)))
INTEGRATION_PACKAGES = ./test/compat ./test/cluster ./internal/cli ./test/upgrade ./test/takeover ./test/harness ./test/tasks \
	./test/torture/cluster ./test/torture/disk ./test/ephemeral ./test/guide ./test/tiering ./test/backup ./test/monitoring ./test/mirror \
	./test/differential ./test/httpproxy
BROWSER_FLOWS = TestPartBOfTheLab|TestLab|TestSecured|TestDailyWork|TestSchemaFlow|TestDenialsAndPresets
PROFILE_SAMPLE = TestExactlyOnce|TestGroupAdmin|TestSerializersEvolveAndReadEachOthersRecords
PROFILE_SUITES = BROLGA_TEST_FULL=1 $(EXTERNAL) './test/profile ./test/compat ./test/lab ./test/console' -p 1 -parallel 2 -timeout 90m
NIGHTLY = test-full test-race-full test-integration-full differential test-browser test-apps test-images test-helm torture-short \
	models mutants mutants-keys amplification fuzz simulate-new bench-guard test-release vulncheck test-profile-full

.PHONY: run build help deps test lint test-race test-integration test-profile smoke nightly $(NIGHTLY) dist packages generate console screenshots \
	bench bench-kafka bench-workload bench-tiered bench-backup bench-mirror bench-controller bench-packages soak churn build-torture torture torture-long torture-tiered simulate crash-points clean \
	sweep sweep-kafka ordinary-faults site docs test-matrices

## run: build and start a broker on localhost:9092, with data in ./brolga-data
run: build
	bin/brolga server

## build: build bin/brolga and the tool symlinks
build:
	@echo "Building bin/brolga. The first build compiles about 600 packages, which takes two minutes on two cores."
	@$(GO) build -v $(COMPILE) -ldflags "-s -w $$(scripts/version.sh ldflags)" -o bin/brolga ./cmd/brolga
	@scripts/link-tools.sh bin

## help: list the targets
help:
	@sed -n 's/^## //p' Makefile

## test: run the in-process tests, with samples of the long matrices, and the lab; needs only Go
test: build
	@echo "Compiling and running the tests. Each package is listed as it finishes; the first run takes about five minutes on two cores."
	$(WITH_BINARY) $(GOTEST) -short -p 4 -parallel 4 -timeout 15m ./...

## test-matrices: run the crash, corruption and simulation matrices, which make test shortens
test-matrices: build
	$(WITH_BINARY) $(GOTEST) -p 4 -parallel 4 -timeout 15m $(MATRIX_PACKAGES)

## deps: install the dependencies of the other test tiers; DEPS="lint apps" selects groups (see scripts/deps.sh)
deps:
	scripts/deps.sh $(DEPS)

## lint: run the linters and check import rules, generated files and all build tags
lint:
	scripts/lint.sh

## test-race: run the short tests of the concurrent packages with the race detector
test-race: build
	CGO_ENABLED=1 $(WITH_BINARY) $(GOTEST) -race -short -p 3 -timeout 15m $(RACE_PACKAGES)

## test-integration: test clusters, upgrades, real clients, tool output and the main browser flows
test-integration: build
	$(EXTERNAL) '$(INTEGRATION_PACKAGES)' -parallel 4 -timeout 20m
	$(GOTEST) -tags faults ./internal/launch/daemon -run 'TestFaultyClock|TestFaultyDisk'
	$(GOTEST) -tags integration ./test/amplification
	$(EXTERNAL) ./test/console -timeout 10m -run '^($(BROWSER_FLOWS))$$'

## test-profile: run a sample of the client, tool, console and registry tests on a cluster with every feature enabled
test-profile: build
	$(EXTERNAL) ./test/profile -timeout 6m
	BROLGA_TEST_PROFILE=everything $(EXTERNAL) ./test/compat -parallel 3 -timeout 6m -run '^($(PROFILE_SAMPLE))$$'
	BROLGA_TEST_PROFILE=restored $(EXTERNAL) ./test/compat -timeout 6m -run '^(TestConsole|TestKcatCodecs)$$'

## test-profile-full: run all those tests on that cluster, and on one that was restored from a backup
test-profile-full: build
	BROLGA_TEST_PROFILE=everything $(PROFILE_SUITES)
	BROLGA_TEST_PROFILE=restored $(PROFILE_SUITES)

## smoke: run one torture round and one Compose file
smoke: build
	scripts/torture.sh 1
	$(EXTERNAL) ./test/docker -timeout 10m -run '^TestOneBroker$$'

## nightly: run everything that is too slow for CI; each part is also a target
nightly:
	$(MAKE) deps
	$(MAKE) deps DEPS="apps brokers compose helm prometheus release spin spring versions"
	$(MAKE) -j 1 --keep-going $(NIGHTLY)

## test-full: run all in-process tests with the complete matrices
test-full: build
	BROLGA_TEST_FULL=1 $(WITH_BINARY) $(GOTEST) -timeout 60m ./...

## sweep: run the complete file fault sweep, which is also part of test-full, and print its results
sweep:
	BROLGA_TEST_FULL=1 $(GO) test ./test/testcluster -count 1 -v -timeout 30m -run '^TestFileFaults$$'

## ordinary-faults: inject 300 ordinary faults and check that no protection reacts; also part of test-full
ordinary-faults:
	BROLGA_TEST_FULL=1 $(GO) test ./test/testcluster -count 1 -v -timeout 30m -run '^TestOrdinaryFaults$$'

## models: check the models of the replication protocol with Spin (make deps DEPS=spin)
models:
	$(GO) test -tags integration ./test/models -count 1 -v -parallel 2 -timeout 30m

## sweep-kafka: measure Apache Kafka with the segment, index and checkpoint faults of the sweep
sweep-kafka:
	$(GO) test -tags integration ./test/faultsweep -count 1 -v -timeout 45m

## test-race-full: run all in-process tests with the race detector
test-race-full: build
	CGO_ENABLED=1 $(WITH_BINARY) $(GOTEST) -race -timeout 120m ./...

## test-integration-full: run the integration tests with all clients and releases; COMPAT_TARGET=kafka runs them against Kafka
test-integration-full: build
	BROLGA_TEST_FULL=1 $(EXTERNAL) '$(INTEGRATION_PACKAGES) ./test/lab' -parallel 3 -timeout 60m

## differential: compare brolga with Kafka on new sequences of requests, and report what they reached (make deps); SEED=n SEQUENCES=50
differential: build
	$(WITH_BINARY) BROLGA_TEST_FULL=1 $(GO) test -tags integration ./test/differential -count 1 -v -parallel 6 -timeout 120m \
	  -rapid.seed $(or $(SEED),$$(date -u +%Y%m%d)00000) -rapid.checks $(or $(SEQUENCES),50)

## test-browser: run all browser tests of the console
test-browser: build
	$(EXTERNAL) ./test/console -timeout 45m

## test-apps: test Streams, Connect, MirrorMaker, Spring and Flink while brokers are killed (make deps DEPS=apps); TEST=Streams selects one
test-apps: build
	$(EXTERNAL) ./test/apps -timeout 60m $(if $(TEST),-run $(TEST))

## test-images: test the image with the Compose files and Testcontainers (make deps DEPS=compose)
test-images: build
	$(EXTERNAL) ./test/docker -timeout 30m

## test-helm: test the Helm chart with a Kubernetes control plane and Docker, and the alerting rules (make deps DEPS=helm)
test-helm: build
	$(EXTERNAL) ./test/helm -timeout 30m

## simulate-new: run the simulator with seeds derived from today's date; SEEDS=1000
simulate-new:
	$(MAKE) simulate FIRST=$$(date -u +%Y%m%d)00000

## vulncheck: check for known vulnerabilities, also in the installed Go release; VULNDB=url selects a copy of the database
vulncheck:
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 $(if $(VULNDB),-db $(VULNDB)) ./cmd/...

## dist: build archives for Linux and macOS, deb, rpm, test brokers (amd64 and arm64) and checksums in dist/; needs Node.js and a JDK
dist:
	scripts/goreleaser.sh release --clean --snapshot --skip=docker

## packages: build the Python wheel, the npm package and the jar for this machine in bin/packages; needs Node.js and JDK 17 or later
packages: build
	rm -rf bin/packages
	scripts/licenses.sh >bin/THIRD_PARTY_LICENSES
	$(GO) run ./deploy/testbroker -version $$(scripts/version.sh version) -notices bin/THIRD_PARTY_LICENSES -out bin/packages

## test-release: test the archives and packages of make dist, and the lab on arm64 (make deps DEPS=release)
test-release: dist
	scripts/test-external.sh ./test/release -timeout 30m
	BROLGA_TEST_PACKAGES="$(CURDIR)/dist" scripts/test-external.sh ./test/ephemeral -run '^TestPackages$$'
	scripts/test-arm64.sh

## generate: regenerate internal/wire from Kafka's message definitions; KAFKA_VERSION selects the release
generate:
	scripts/generate.sh $(KAFKA_VERSION)

## console: rebuild the embedded console UI
console:
	scripts/console.sh

## site: build the documentation site in bin/site/html, and check its links; needs Python 3 and Node.js
site:
	scripts/site.sh

## docs: build the documentation site and serve it at http://localhost:8000
docs:
	scripts/site.sh serve

## screenshots: regenerate the console screenshots in docs/use (make deps DEPS=browser)
screenshots: build
	$(WITH_BINARY) scripts/screenshots.sh

## bench: compare brolga with a minimal baseline broker; BENCHMARKS="produce fetch-tail" selects by name or prefix
bench: build
	$(GO) build -o bin/bench ./bench
	bin/bench $(BENCHMARKS)

## bench-kafka: compare brolga with Apache Kafka (make deps); BENCHMARKS="produce startup" REPEATS=5 QUICK=1 REPORT=file
bench-kafka: build
	$(GO) build -o bin/bench ./bench
	bin/bench kafka -pairs $(or $(REPEATS),5) $(if $(QUICK),-quick) $(if $(REPORT),-report $(REPORT)) $(BENCHMARKS)

## bench-workload: compare brolga and Kafka under real clients (45 minutes); REPORT=directory ARGS="-bootstrap-server host:9092"
bench-workload: build
	$(GO) build -o bin/bench ./bench
	bin/bench workload $(if $(REPORT),-report $(REPORT)) $(ARGS)

## bench-scale: time a probe's writes while three nodes create, restart, expire and delete 50,000 partitions; ARGS="-partitions 10000"
bench-scale: build
	$(GO) build -o bin/bench ./bench
	bin/bench scale $(ARGS)

## bench-steady: chart latency, memory and descriptors of brolga and Kafka over 30 minutes each (make deps); REPORT=directory
bench-steady: build
	$(GO) build -o bin/bench ./bench
	bin/bench steady -report $(or $(REPORT),bin) $(ARGS)

## bench-guard: fail if a benchmark has regressed against bench/baseline.json
bench-guard: build
	$(GO) build -o bin/bench ./bench
	bin/bench guard

## bench-tiered: measure tiered storage against its targets and against Kafka (make deps DEPS="s3 kafka brokers")
bench-tiered: build
	$(WITH_BINARY) $(GO) test -tags integration -p 1 -run '^$$' -bench . -benchtime 1x -timeout 20m ./test/tiering ./internal/remote/remotelog
	$(GO) test -run '^$$' -bench Pointers -benchtime 1x ./internal/controller

## bench-backup: measure backup and restore against their targets (make deps DEPS=s3)
bench-backup: build
	$(WITH_BINARY) $(GO) test -tags integration -run '^$$' -bench . -benchtime 1x -timeout 20m ./test/backup

## bench-mirror: measure mirroring against its targets and against MirrorMaker 2 (make deps DEPS="kafka apps")
bench-mirror: build
	$(WITH_BINARY) $(GO) test -tags integration -run '^$$' -bench . -benchtime 1x -timeout 30m ./test/mirror

## bench-controller: benchmark the controller; BROKERS=1000 PARTITIONS=1000000
bench-controller:
	BROKERS=$(or $(BROKERS),1000) PARTITIONS=$(or $(PARTITIONS),1000000) \
	  $(GO) test -count 1 -timeout 10m -run '^TestScale$$' -v ./internal/controller

## soak: run a mixed load with restarts and check for data loss and resource leaks; HOURS=1
soak: build
	$(GO) build -o bin/soak ./bench/soak
	bin/soak -hours $(or $(HOURS),1)

## churn: stress a large consumer group with membership changes; MEMBERS=500 CHANGES=200 (per minute) MINUTES=2
churn: build
	$(GO) build -o bin/churn ./bench/churn
	bin/churn -members $(or $(MEMBERS),500) -changes $(or $(CHANGES),200) -minutes $(or $(MINUTES),2) -seed $(or $(SEED),1)

## bench-packages: run the Go benchmarks of all packages
bench-packages:
	$(GO) test -run '^$$' -bench . -benchmem ./...

# Builds the torture harness and a broker binary with fault injection hooks.
build-torture: build
	$(GO) build -o bin/torture ./test/torture
	CGO_ENABLED=0 $(GO) build -tags faults -o bin/brolga-faults ./cmd/brolga

TORTURE = bin/torture -tagged bin/brolga-faults -seconds $(or $(SECONDS),60) -seed $(or $(SEED),1) -faults "$(FAULTS)" \
	$(if $(NODES),-nodes $(NODES)) $(if $(RESULTS),-results $(RESULTS))

## torture: inject faults into a real cluster and verify every record; SECONDS=60 SEED=1 FAULTS=kill,pause
torture: build-torture
	$(TORTURE)

## torture-long: run torture rounds with consecutive seeds; ROUNDS=200 PARALLEL=2 SECONDS=60 SEED=1 RESULTS=file
torture-long: build-torture
	$(TORTURE) -rounds $(or $(ROUNDS),200) -parallel $(or $(PARALLEL),2) -tries 2

## torture-tiered: run torture rounds on tiered topics, killing and pausing a real S3 server; ROUNDS=20 SECONDS=30
torture-tiered: build
	$(GO) build -o bin/torture ./test/torture
	bin/torture -seconds $(or $(SECONDS),30) -seed $(or $(SEED),1) -rounds $(or $(ROUNDS),20) -parallel $(or $(PARALLEL),2) -tries 2 \
	  -rate 500 -members -faults store,kill/store,pause/store,kill,partition/store,reassign,kill

## torture-short: run five short torture rounds with different faults
torture-short: build
	scripts/torture.sh

## simulate: run the deterministic simulator, plain, with tiered storage and with backups; SEEDS=1000 FIRST=1
simulate:
	BROLGA_SIM_SEEDS=$(or $(SEEDS),1000) BROLGA_SIM_FIRST_SEED=$(or $(FIRST),1) \
	  $(GO) test -count 1 -timeout 120m -run '^Test(Tiered|Backup|Mirror)?Seeds$$' -v ./test/simulator

## mutants: apply each bug in test/mutation/testdata and check that its test fails; MUTANTS="name..." selects some
mutants:
	$(GO) run ./test/mutation $(MUTANTS)

## amplification: search every API and route for small inputs that use much memory; SEED=n selects other inputs
amplification: build
	BROLGA_TEST_FULL=1 BROLGA_AMPLIFICATION_SEED=$(SEED) $(GO) test -tags integration -count 1 -timeout 120m ./test/amplification

## mutants-keys: ignore each configuration key in turn and check that its tests fail; KEYS="key..." selects some
mutants-keys:
	$(GO) run ./test/mutation -keys $(KEYS)

## crash-points: simulate a power failure at every file operation of random workloads; SCRIPTS=20
crash-points:
	BROLGA_CRASH_SCRIPTS=$(or $(SCRIPTS),20) $(GO) test -count 1 -timeout 60m -v -run PowerLossAtEvery ./internal/commitlog ./internal/logdir

## fuzz: run each fuzz target; FUZZTIME=10s
fuzz:
	scripts/fuzz.sh

## clean: remove bin/
clean:
	rm -rf bin
