# `make run` and `make test` need Go and make, nothing else. `make help` lists all targets.

GO ?= go

# The tests are compiled like the binary, so that they share the build cache and need no C compiler.
export CGO_ENABLED := 0
GOTEST = $(GO) tool gotestsum --format-hide-empty-pkg --hide-summary skipped -- -trimpath -count=1
WITH_BINARY = BROLGA="$(CURDIR)/bin/brolga"
EXTERNAL = $(WITH_BINARY) scripts/test-external.sh

RACE_PACKAGES = $(patsubst %,./internal/%/...,api commitlog console container controller daemon group lab logdir logging \
	membership node oauth peer quorum replica security server shard share txn) ./test/testcluster
INTEGRATION_PACKAGES = ./test/compat ./test/cluster ./internal/cli ./test/upgrade ./test/harness \
	./test/torture/cluster ./test/torture/disk
BROWSER_FLOWS = TestPartBOfTheLab|TestLab|TestSecured|TestDailyWork
NIGHTLY = test-full test-race-full test-integration-full test-browser test-apps test-images torture-short \
	mutants mutants-keys fuzz simulate-new bench-guard vulncheck

.PHONY: run build help deps test lint test-race test-integration smoke nightly $(NIGHTLY) dist generate console \
	bench bench-kafka bench-controller bench-packages soak churn build-torture torture torture-long simulate crash-points clean

## run: build and start one broker on localhost:9092, data in ./brolga-data
run: build
	bin/brolga server

## build: bin/brolga and a link to it for each tool
build:
	$(GO) build -trimpath -ldflags '-s -w' -o bin/brolga ./cmd/brolga
	scripts/link-tools.sh bin

## help: this list
help:
	@sed -n 's/^## //p' Makefile

## test: all in-process tests, and the lab through bin/brolga; needs only Go
test: build
	$(WITH_BINARY) $(GOTEST) -p 4 -parallel 4 -timeout 15m ./...

## deps: install what the other tiers need; DEPS="lint apps" for some groups of scripts/deps.sh
deps:
	scripts/deps.sh $(DEPS)

## lint: linters, import rules, generated files, all build tags
lint:
	scripts/lint.sh

## test-race: the short tests of the concurrent packages under the race detector
test-race: build
	CGO_ENABLED=1 $(WITH_BINARY) $(GOTEST) -race -short -p 3 -timeout 15m $(RACE_PACKAGES)

## test-integration: clusters, upgrades, real clients, the tools' golden output, four browser flows
test-integration: build
	$(EXTERNAL) '$(INTEGRATION_PACKAGES)' -parallel 4 -timeout 20m
	$(GOTEST) -tags faults ./internal/daemon
	$(EXTERNAL) ./test/console -timeout 10m -run '^($(BROWSER_FLOWS))$$'

## smoke: one torture round and one Compose file
smoke: build
	scripts/torture.sh 1
	$(EXTERNAL) ./test/docker -timeout 10m -run '^TestOneBroker$$'

## nightly: everything that is too slow for CI; each of the following parts can be run alone
nightly:
	$(MAKE) deps
	$(MAKE) deps DEPS=apps
	$(MAKE) -j 1 --keep-going $(NIGHTLY)

## test-full: make test with full matrices instead of samples
test-full: build
	BROLGA_TEST_FULL=1 $(WITH_BINARY) $(GOTEST) -timeout 60m ./...

## test-race-full: all in-process tests under the race detector
test-race-full: build
	CGO_ENABLED=1 $(WITH_BINARY) $(GOTEST) -race -timeout 120m ./...

## test-integration-full: the integration tests with all clients, releases and comparisons with Kafka; COMPAT_TARGET=kafka runs them against Kafka
test-integration-full: build
	BROLGA_TEST_FULL=1 $(EXTERNAL) '$(INTEGRATION_PACKAGES) ./test/lab' -parallel 3 -timeout 60m

## test-browser: all browser tests of the console
test-browser: build
	$(EXTERNAL) ./test/console -timeout 30m

## test-apps: Streams, Connect, MirrorMaker, Spring and Flink while brokers are killed (make deps DEPS=apps); TEST=Streams for one
test-apps: build
	$(EXTERNAL) ./test/apps -timeout 60m $(if $(TEST),-run $(TEST))

## test-images: the image with all Compose files, Testcontainers and the Kubernetes manifest
test-images: build
	$(EXTERNAL) ./test/docker -timeout 30m

## simulate-new: SEEDS (1000) simulator seeds that depend on the date
simulate-new:
	$(MAKE) simulate FIRST=$$(date -u +%Y%m%d)00000

## vulncheck: known vulnerabilities in the code that the binary calls; needs Go's vulnerability database
vulncheck:
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...

## dist: archives for linux and darwin on amd64 and arm64 in dist/
dist:
	scripts/dist.sh

## generate: internal/wire from Kafka's message definitions, KAFKA_VERSION=… for another release
generate:
	scripts/generate.sh $(KAFKA_VERSION)

## console: the console's pages, built into what is embedded
console:
	scripts/console.sh

## bench: bin/brolga beside the least that a broker can do, ROWS="a1 b1" for some rows
bench: build
	$(GO) build -o bin/bench ./bench
	bin/bench $(ROWS)

## bench-kafka: bin/brolga beside Apache Kafka (make deps), ROWS="a1 d" for some rows, REPEATS (5), QUICK=1, REPORT=file
bench-kafka: build
	$(GO) build -o bin/bench ./bench
	bin/bench kafka -pairs $(or $(REPEATS),5) $(if $(QUICK),-quick) $(if $(REPORT),-report $(REPORT)) $(ROWS)

## bench-guard: fails when a row of bench/baseline.json got clearly worse
bench-guard: build
	$(GO) build -o bin/bench ./bench
	bin/bench guard

## bench-controller: the controller with 1,000 brokers and 1,000,000 partitions, step by step
bench-controller:
	BROKERS=$(or $(BROKERS),1000) PARTITIONS=$(or $(PARTITIONS),1000000) \
	  $(GO) test -count 1 -timeout 10m -run '^TestScale$$' -v ./internal/controller

## soak: a mixed load with restarts for HOURS (1), then whether all stayed as it was (docs/testing.md)
soak: build
	$(GO) build -o bin/soak ./bench/soak
	bin/soak -hours $(or $(HOURS),1)

## churn: 500 members of a group come, leave and crash, CHANGES (200) a minute for MINUTES (2); their offsets stay (docs/testing.md)
churn: build
	$(GO) build -o bin/churn ./bench/churn
	bin/churn -members $(or $(MEMBERS),500) -changes $(or $(CHANGES),200) -minutes $(or $(MINUTES),2) -seed $(or $(SEED),1)

## bench-packages: the Go benchmarks of all packages
bench-packages:
	$(GO) test -run '^$$' -bench . -benchmem ./...

# The programs that torture runs: this one, and the one whose clock can be set.
build-torture: build
	$(GO) build -o bin/torture ./test/torture
	CGO_ENABLED=0 $(GO) build -trimpath -tags faults -o bin/brolga-faults ./cmd/brolga

TORTURE = bin/torture -tagged bin/brolga-faults -seconds $(or $(SECONDS),60) -seed $(or $(SEED),1) -faults "$(FAULTS)" \
	$(if $(NODES),-nodes $(NODES)) $(if $(OLDER),-older $(OLDER)) $(if $(RESULTS),-results $(RESULTS))

## torture: real processes, faults, and what became of every record: SECONDS=60 SEED=1 FAULTS=kill,pause
torture: build-torture
	$(TORTURE)

## torture-long: many rounds, each with the next seed: ROUNDS=200 PARALLEL=2 SECONDS=60 SEED=1 RESULTS=file OLDER=program
torture-long: build-torture
	$(TORTURE) -rounds $(or $(ROUNDS),200) -parallel $(or $(PARALLEL),2) -tries 2

## torture-short: a short round of each family of faults
torture-short: build
	scripts/torture.sh

## simulate: clusters in one goroutine, a seed each: SEEDS=20000 FIRST=1 (docs/testing.md)
simulate:
	BROLGA_SIM_SEEDS=$(or $(SEEDS),1000) BROLGA_SIM_FIRST_SEED=$(or $(FIRST),1) \
	  $(GO) test -count 1 -timeout 120m -run '^TestSeeds$$' -v ./test/simulator

## mutants: apply each bug in test/mutation/testdata and check that its test fails; MUTANTS="name..." selects some
mutants:
	$(GO) run ./test/mutation $(MUTANTS)

## mutants-keys: ignore each configuration key in turn and check that its tests fail; KEYS="key..." selects some
mutants-keys:
	$(GO) run ./test/mutation -keys $(KEYS)

## crash-points: a log and a data directory killed at every file operation of SCRIPTS (20) random scripts
crash-points:
	BROLGA_CRASH_SCRIPTS=$(or $(SCRIPTS),20) $(GO) test -count 1 -timeout 60m -v -run PowerLossAtEvery ./internal/commitlog ./internal/logdir

## fuzz: each fuzz target for FUZZTIME (10s)
fuzz:
	scripts/fuzz.sh

## clean: what was built
clean:
	rm -rf bin
