# brolga: what can be made. `make run` needs Go and make, nothing else.

GO ?= go
# What stands in test/ is of two kinds: what runs in the test's own process, and what starts
# bin/brolga beside real clients. test/docker needs an engine and has a target of its own.
IN_PROCESS = $(patsubst %,test/%/,mutation simulator testcluster tidy torture)
ROOMS = $(patsubst %,./%...,bench/ cmd/ internal/ $(IN_PROCESS))
PEERS = $(patsubst %,./%...,$(filter-out test/docker/ $(IN_PROCESS),$(sort $(dir $(wildcard test/*/*.go)))))

.PHONY: run build console test test-rooms test-peers test-apps peers lab-docker dist check race generate bench bench-kafka bench-guard bench-controller bench-rooms churn soak torture torture-long simulate mutants crash-points fuzz clean

## run: build and start one broker on localhost:9092, data in ./brolga-data
run: build
	bin/brolga server

## build: bin/brolga and a link to it for each tool
build:
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags '-s -w' -o bin/brolga ./cmd/brolga
	scripts/link-tools.sh bin

## test: everything, real clients included; with CI=true a missing one is a failure
test: peers build
	scripts/test.sh $(ROOMS) -- $(PEERS)

## test-rooms: the tests beside the code
test-rooms:
	scripts/test.sh $(ROOMS)

## test-peers: real clients and tools against bin/brolga; COMPAT_TARGET=kafka runs them against Kafka
test-peers: peers build
	scripts/test.sh -- $(PEERS)

## test-apps: the programs that use transactions, each while the brokers are killed in turn; TEST=Streams for one, COMPAT_TARGET=kafka
test-apps: build
	scripts/peers.sh java_peers python_peer go_peer app_peers
	BROLGA_APPS=all TIMEOUT=60m scripts/test.sh $(if $(TEST),-run $(TEST)) -- ./test/apps

## lab-docker: the lab in containers; starts Debian's Docker engine where none runs and it may
lab-docker: build
	scripts/test.sh -- ./test/docker/...

## dist: archives for linux and darwin on amd64 and arm64 in dist/
dist:
	scripts/dist.sh

## peers: install the clients and tools that the tests use
peers:
	scripts/peers.sh

## check: format, vet, the rules of the house, the race detector
check:
	scripts/check.sh

## race: every test of the rooms under the race detector; check leaves out what takes longest
race:
	$(GO) test -race -timeout 60m $(ROOMS)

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

## bench-kafka: bin/brolga beside Apache Kafka, ROWS="a1 d" for some rows, REPEATS (5), QUICK=1, REPORT=file
bench-kafka: build
	scripts/peers.sh java_peers python_peer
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

## soak: a mixed load with restarts for HOURS (1), then whether all stayed as it was (docs/evidence/soak.md)
soak: build
	$(GO) build -o bin/soak ./bench/soak
	bin/soak -hours $(or $(HOURS),1)

## churn: 500 members of a group come, leave and crash, CHANGES (200) a minute for MINUTES (2); their offsets stay (docs/evidence/torture.md)
churn: build
	$(GO) build -o bin/churn ./bench/churn
	bin/churn -members $(or $(MEMBERS),500) -changes $(or $(CHANGES),200) -minutes $(or $(MINUTES),2) -seed $(or $(SEED),1)

## bench-rooms: benchmarks of the rooms
bench-rooms:
	$(GO) test -run '^$$' -bench . -benchmem $(ROOMS)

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

## torture-short: a short round of each family of faults, as CI runs it
torture-short: build
	scripts/torture.sh

## simulate: clusters in one goroutine, a seed each: SEEDS=20000 FIRST=1 (docs/evidence/torture-simulator.md)
simulate:
	BROLGA_SIM_SEEDS=$(or $(SEEDS),1000) BROLGA_SIM_FIRST_SEED=$(or $(FIRST),1) \
	  $(GO) test -count 1 -timeout 120m -run '^TestSeeds$$' -v ./test/simulator

## mutants: apply each bug in test/mutation/testdata and check that its test fails; MUTANTS="name..." selects some
mutants:
	$(GO) run ./test/mutation $(MUTANTS)

## crash-points: a log and a data directory killed at every file operation of SCRIPTS (20) random scripts
crash-points:
	BROLGA_CRASH_SCRIPTS=$(or $(SCRIPTS),20) $(GO) test -count 1 -timeout 60m -v -run PowerLossAtEvery ./internal/commitlog ./internal/logdir

## fuzz: each fuzz target for FUZZTIME (10s)
fuzz:
	scripts/fuzz.sh

## clean: what was built
clean:
	rm -rf bin
