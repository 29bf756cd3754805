# `make run` and `make test` need Go and make, nothing else. `make help` lists all targets, and CONTRIBUTING.md has the workflow.

# The tests are compiled like the binary, so that they share the build cache and need no C compiler.
export CGO_ENABLED := $(shell . scripts/go-env.sh && echo "$$CGO_ENABLED")
export GOFLAGS := $(shell . scripts/go-env.sh && echo "$$GOFLAGS")
# Property tests use the same inputs in every run, except in make explore.
export RAPID_SEED ?= 1
MAKEFLAGS += --no-print-directory

.PHONY: run build clean help test ci release-check explore status stress lint deps simulate torture soak churn fuzz mutants bench \
	vulncheck console generate docs site screenshots packages dist

### Build and run

## run: build and start a broker on localhost:9092, with data in ./brolga-data
run: build
	bin/brolga server

## build: build bin/brolga and the tool symlinks
build:
	@[ -e bin/brolga ] || echo "Building bin/brolga. The first build takes about four minutes on two idle 2 GHz cores, longer if busy."
	@# The compiler spends a fifth of its time on garbage collection unless it gets a larger heap. This does not change its output.
	@go build -v -toolexec 'env GOGC=400' -ldflags "-s -w $$(scripts/version.sh ldflags)" -o bin/brolga ./cmd/brolga
	@scripts/link-tools.sh bin

## clean: remove bin/
clean:
	rm -rf bin

## help: list the targets
help:
	@awk -F ': ' '/^### / { print "\n" substr($$0, 5) } /^## / { printf "  %-14s %s\n", substr($$1, 4), $$2 }' Makefile

### Test

# Make would take a directory for another target, and ignore a variable in lowercase, so it would run the wrong tests without a warning.
ifneq ($(filter test,$(MAKECMDGOALS)),)
targets := $(shell sed -n 's/^.. \([a-z-]*\): .*/\1/p' Makefile)
stray := $(filter-out $(targets),$(MAKECMDGOALS))
lowercase := $(strip $(foreach name,pkg run tags args,$(if $(filter command,$(origin $(name))),$(name)=)))
$(if $(stray),$(error $(stray): not a target; name directories in PKG, and quote several: make test PKG='dir1 dir2'))
$(if $(lowercase),$(error $(lowercase): use uppercase: PKG, RUN, TAGS and ARGS))
endif

## test: run the quick tests of every package; needs only Go; FORCE=1 ignores cached results
## : PKG=internal/broker/group RUN=Static selects tests; TAGS=integration adds those with external programs; ARGS="go test flags"
ifeq ($(value PKG)$(value RUN)$(value TAGS)$(value ARGS),)
test: build
	@echo "Compiling and running the tests. Each package is listed as it finishes; the first run takes 5 to 15 minutes on two cores."
	@BROLGA="$(CURDIR)/bin/brolga" scripts/go-test.sh $(if $(filter 1,$(FORCE)),,--cached) ./... -short -p 4 -parallel 4 -timeout 25m
else
# quoted passes a variable to the shell as it was typed. Otherwise make would expand the $ of a regular expression.
quoted = '$(subst ','\'',$(value $1))'
test:
	@scripts/test-selected.sh $(call quoted,PKG) $(call quoted,RUN) $(call quoted,TAGS) $(value ARGS)
endif

## ci: run the checks that every change must pass, and install what they need; PART=name (see test/tiers.txt)
## release-check: run the checks that a release must also pass, except those that have passed on the same inputs; PART=name, FORCE=1
## explore: search for bugs with new seeds, fuzzing and mutants; PART=name, and SEED=n FORCE=1 to repeat a search
ci release-check explore:
	@scripts/tiers.sh $@ $(PART)

## status: print the recorded results of the release check, and run nothing; TARGET=ci or TARGET=explore selects another target
status:
	@scripts/tiers.sh --status $(or $(TARGET),release-check) $(PART)

## stress: repeat the new and changed tests under the race detector; SECONDS=300 BASE=origin/main
stress: build
	@BROLGA="$(CURDIR)/bin/brolga" scripts/stress.sh $(or $(SECONDS),300) $(BASE)

## lint: run the linters, and check import rules, generated files and all build tags
lint:
	scripts/lint.sh

## deps: install the dependencies of the tests; DEPS="lint apps" selects groups (see scripts/deps.sh)
deps:
	scripts/deps.sh $(DEPS)

### Investigate

## simulate: run the deterministic simulator; SEEDS=1000 FIRST=1 VARIANT=tiered (default all)
simulate:
	BROLGA_SIM_SEEDS=$(or $(SEEDS),1000) BROLGA_SIM_FIRST_SEED=$(or $(FIRST),1) BROLGA_SIM_VARIANT=$(VARIANT) \
	  go test ./test/fault/simulator -count 1 -timeout 280m -v -run '^TestSeeds$$'

## torture: inject faults into a real cluster and verify every record; SECONDS=60 SEED=1 ROUNDS=1 FAULTS=kill,pause
torture: build
	go build -o bin/torture ./test/fault/torture
	go build -tags faults -o bin/brolga-faults ./cmd/brolga
	bin/torture -tagged bin/brolga-faults -seconds $(or $(SECONDS),60) -seed $(or $(SEED),1) -faults "$(FAULTS)" \
	  $(if $(ROUNDS),-rounds $(ROUNDS) -parallel 2 -tries 2) $(ARGS)

## soak: run a mixed load with restarts, and check for lost records and resource leaks; HOURS=1
soak: build
	go build -o bin/soak ./test/fault/soak
	bin/soak -hours $(or $(HOURS),1) $(ARGS)

## churn: check a large consumer group whose members join, leave and crash; SEED=1 ARGS="-members 500 -changes 200 -minutes 2"
churn: build
	go build -o bin/churn ./test/fault/churn
	bin/churn -seed $(or $(SEED),1) $(ARGS)

## fuzz: run each fuzz target; FUZZTIME=10s
fuzz:
	scripts/fuzz.sh

## mutants: apply each bug in test/repo/mutation/testdata and check that its test fails; MUTANTS="name..." selects some
mutants:
	go run ./test/repo/mutation $(MUTANTS)

## bench: run the benchmark NAME, such as NAME=guard, with the options in ARGS; without NAME, list the benchmarks
bench: $(if $(NAME),build)
	@scripts/bench.sh $(NAME) $(ARGS)

## vulncheck: check for known vulnerabilities, also in the installed Go release; VULNDB=url selects a copy of the database
vulncheck:
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 $(if $(VULNDB),-db $(VULNDB)) ./cmd/...

### Generate

## console: rebuild the embedded console UI
console:
	scripts/console.sh

## generate: regenerate internal/model/wire from Kafka's message definitions; KAFKA_VERSION selects the release
generate:
	scripts/generate.sh $(KAFKA_VERSION)

## docs: build the documentation site and serve it at http://localhost:8000
docs:
	scripts/site.sh serve

## site: build the documentation site in bin/site/html, and check its links; needs Python 3 and Node.js
site:
	scripts/site.sh

## screenshots: regenerate the console screenshots in docs/use (make deps DEPS=browser)
screenshots: build
	BROLGA="$(CURDIR)/bin/brolga" scripts/screenshots.sh

### Package

## packages: build the Python wheel, the npm package and the jar for this machine in bin/packages; needs Node.js and JDK 17 or later
packages: build
	rm -rf bin/packages
	scripts/licenses.sh >bin/THIRD_PARTY_LICENSES
	go run ./deploy/testbroker -version $$(scripts/version.sh version) -notices bin/THIRD_PARTY_LICENSES -out bin/packages

## dist: build archives for Linux and macOS, deb, rpm, test brokers (amd64 and arm64) and checksums in dist/; needs Node.js and a JDK
dist:
	scripts/goreleaser.sh release --clean --snapshot --skip=docker
