#!/usr/bin/env bash
# Runs the parts of make ci, make release-check or make explore, which test/tiers.txt lists. Each part first installs its
# dependencies, and runs even if an earlier one has failed. "Recorded results" in test/README.md says when a part is skipped.
#
#   scripts/tiers.sh TARGET [PART…]            run the parts, or all of them, and print a summary; FORCE=1 skips none
#   scripts/tiers.sh --status TARGET [PART…]   print the recorded results, and run nothing
#   scripts/tiers.sh --list TARGET             print the names of the parts
set -uo pipefail
cd "$(dirname "$0")/.."
export BROLGA=$PWD/bin/brolga

unit() { scripts/go-test.sh "$@"; }
external() { scripts/go-test.sh "$@" -tags integration; }
race() { unit "$@" -race -short -p 3 -timeout 50m; }
browser() { scripts/go-test.sh --rerun ./test/e2e/console -tags integration "$@"; }

# packages_with PATTERN prints the packages whose Go files match the pattern.
packages_with() { grep -rlE --include '*.go' "$1" ./embedded ./internal ./test | xargs -n 1 dirname | sort -u; }

# Tests that start external processes. CI runs samples of most, and the release check all their cases.
clients=(./test/e2e/compat ./test/packaging/testbrokers ./test/e2e/httpproxy ./internal/cli)
operations=(./test/e2e/cluster ./test/e2e/commands ./test/e2e/runbook ./test/e2e/objectstores ./test/e2e/tiering ./test/e2e/backup
  ./test/e2e/monitoring)
migration=(./test/e2e/mirror ./test/e2e/takeover ./test/e2e/upgrade ./test/e2e/differential)

browser_flows='^(TestPartBOfTheLab|TestLab|TestSecured|TestDailyWork|TestSchemaFlow|TestDenialsAndPresets|TestFields)$'

# make ci

ci_test() { make test FORCE=1 PKG= RUN= TAGS= ARGS=; }

ci_lint() {
  step make lint
  step make site
}

ci_race() {
  race ./internal/broker/{api,controller,group,node,peer,quorum,replica,server,shard,share,txn} ./internal/storage/{commitlog,logdir/...}
}

ci_integration() {
  # These start many JVMs, and would take a quarter of an hour on a slow machine. The release check runs them.
  local slow=(TestAcknowledgedRecordsSurviveKill TestAutoCreation TestAvroAgreesWithJava TestBigRecords TestClientsAuthenticate
    TestClientsUnderQuotas TestConsumerBeforeTopic TestConsumerTimeout TestEveryToolStops TestNoRequestExhaustsMemory TestNullHeader
    TestOneFileWorksForEveryProgram TestQueueGuideRunsEachJobOnce TestStandaloneRegistriesOnApacheKafka TestStaticMembers
    TestStreamsWordCount)
  step external "${clients[@]}" ./test/e2e/{cluster,commands,runbook,tiering,backup,takeover} ./test/framework/harness \
    ./test/fault/torture/cluster ./test/fault/torture/disk ./test/repo/scripts \
    -skip "^($(IFS='|' && echo "${slow[*]}"))\$" -parallel 4 -timeout 30m
  step unit ./internal/launch/daemon -tags faults -run '^(TestFaultyClock|TestFaultyDisk)'
  step browser -timeout 20m -run "$browser_flows"
}

ci_smoke() { scripts/torture.sh 1; }

# make release-check

release_check_matrices() {
  BROLGA_TEST_FULL=1 unit $(packages_with 'testing\.Short\(\)|"BROLGA_TEST_FULL"' |
    grep -vx -e ./test/fault/simulator -e ./internal/service/tables) -p 3 -parallel 4 -timeout 55m
}

release_check_race() {
  local concurrent=(launch/{container,daemon,lab,services} service client/{connectors,connpool,manage,monitor,records}
    broker/{api,backup,balancer,cluster/membership,controller,group,mirror,node,peer,quorum,replica,server,shard,share,tiering,txn}
    storage model/{auth/oauth,quota} base/logging)
  race $(printf './internal/%s/... ' "${concurrent[@]}") ./test/fault/inprocess ./embedded
}

release_check_simulator() {
  # These two repeat the first seeds of TestSeeds, for the mutants.
  BROLGA_TEST_FULL=1 unit ./test/fault/simulator -timeout 55m -skip '^(TestBackupPinned|TestMirrorPinned)$'
}

release_check_clients() { BROLGA_TEST_FULL=1 external "${clients[@]}" ./test/e2e/lab -parallel 3 -timeout 55m; }
release_check_operations() { BROLGA_TEST_FULL=1 external "${operations[@]}" -parallel 3 -timeout 55m; }
release_check_migration() { BROLGA_TEST_FULL=1 external "${migration[@]}" -parallel 3 -timeout 55m; }
release_check_browser() { browser -timeout 55m; }

release_check_profiles() {
  step external ./test/e2e/allfeatures -timeout 15m
  BROLGA_TEST_PROFILE=everything step external ./test/e2e/compat ./test/e2e/lab -p 1 -parallel 3 -timeout 40m
  BROLGA_TEST_PROFILE=everything step browser -timeout 20m -run "$browser_flows"
  BROLGA_TEST_PROFILE=restored step external ./test/e2e/compat -timeout 15m -run '^(TestConsole|TestKcatCodecs)$'
}

release_check_apps() { external ./test/e2e/apps -timeout 55m; }
release_check_tables() { BROLGA_TEST_FULL=1 external ./internal/service/tables ./test/e2e/tables -parallel 2 -timeout 85m; }
release_check_images() { external ./test/packaging/docker -timeout 55m; }
release_check_helm() { external ./test/packaging/helm -exec "'$PWD/scripts/kubernetes.sh'" -parallel 3 -timeout 55m; }

release_check_packages() {
  make dist || return
  step external ./test/packaging/release -timeout 30m
  BROLGA_TEST_PACKAGES=$PWD/dist step external ./test/packaging/testbrokers -run '^TestPackages$'
  step scripts/test-arm64.sh
}

release_check_models() { external ./test/fault/models -parallel 2 -timeout 55m; }

# Ordinary workloads, and the limits that the security model guarantees. The second step has the requests that need no account.
release_check_limits() {
  local -x BROLGA_TEST_FULL=1
  step external ./test/fault/resourcelimits -timeout 45m -skip '^(TestAmplification$|TestFilledNodeServesAndRestarts$|TestConcurrent)'
  step external ./test/fault/resourcelimits -timeout 10m \
    -run '^TestAmplification$/^(ApiVersions|SaslHandshake|SaslAuthenticate|console_login)$'
}

release_check_backstop() { BROLGA_TEST_FULL=1 external ./test/fault/resourcelimits -timeout 55m -run '^TestConcurrent.'; }
release_check_torture() { scripts/torture.sh; }

# make explore

explore_simulator() { make simulate FIRST="$SEED"; }

explore_properties() {
  step unit $(packages_with '"pgregory.net/rapid"' | grep -vx ./test/e2e/differential) -timeout 60m
  BROLGA_CRASH_SCRIPTS=${SCRIPTS:-20} step unit ./internal/storage/commitlog ./internal/storage/logdir -timeout 60m -run PowerLossAtEvery
  BROLGA_CLUSTER_FIRST_SEED=$SEED step unit ./test/fault/inprocess -timeout 60m
  BROLGA_ORACLE_SEED=$SEED step external ./test/e2e/compat -run '^(TestACLOracle|TestNameOracle)$'
}

explore_differential() {
  BROLGA_TEST_FULL=1 go test ./test/e2e/differential -tags integration -count 1 -v -parallel 6 -timeout 280m \
    -rapid.seed "$SEED" -rapid.checks "${SEQUENCES:-50}"
}

explore_torture() {
  step make torture SEED="$SEED" ROUNDS="${ROUNDS:-20}"
  step make torture SEED="$SEED" ROUNDS="${ROUNDS:-20}" SECONDS=30 ARGS='-rate 500 -members' \
    FAULTS=store,kill/store,pause/store,kill,partition/store,reassign,kill
}

explore_amplification() {
  BROLGA_TEST_FULL=1 BROLGA_AMPLIFICATION_SEED=$SEED external ./test/fault/resourcelimits -timeout 120m \
    -run '^(TestAmplification|TestFilledNodeServesAndRestarts)$'
}

explore_floods() { BROLGA_TEST_FULL=1 external ./test/fault/resourcelimits -timeout 120m -run '^TestConcurrent$'; }

explore_profiles() {
  local -x BROLGA_TEST_FULL=1 BROLGA_TEST_PROFILE
  for BROLGA_TEST_PROFILE in everything restored; do
    step external ./test/e2e/allfeatures ./test/e2e/compat ./test/e2e/lab -p 1 -parallel 2 -timeout 90m
    step browser -parallel 2 -timeout 90m
  done
}

explore_fuzz() { make fuzz; }
explore_mutants() { make mutants; }
explore_keys() { go run ./test/repo/mutation -keys ${KEYS:-}; }
explore_race() { unit ./... -race -timeout 280m; }
explore_guard() { make bench NAME=guard; }
explore_soak() { make soak; }
explore_churn() { make churn SEED="$SEED"; }
explore_vulncheck() { make vulncheck; }

# The runner

# step runs one of several commands of a part. If it fails, the part continues and fails at the end.
step() { "$@" || failed_step=$?; }

# rows TARGET prints the name, the limit, the dependencies and the packages of each part.
rows() { sed -n "s/^$1  *//p" test/tiers.txt; }
names() { rows "$1" | cut -d ' ' -f 1; }
row() { rows "$target" | grep "^$1 "; }

# files PATHSPEC… lists files that Git does not ignore. Naming .git keeps Git from finding a repository above a source archive.
files() { [ -e .git ] && git --git-dir=.git ls-files -z --cached --others --exclude-standard -- "$@"; }

# input_files PART lists all files except the tests of the packages under test/ that the part does not run.
input_files() {
  local package tested=()
  [[ $(row "$1") = *'|'* ]] || tested=(test)
  for package in $(row "$1" | cut -s -d '|' -f 2); do
    tested+=(":(glob)test/$package/*_test.go")
  done
  files ':!test/*_test.go' && files 'test/*/testdata/*' "${tested[@]}"
}

# hash_inputs PART [TAR OPTION] includes the variables that change what a part does, so that a narrowed run never counts as a full one.
hash_inputs() {
  local variables='(BROLGA|COMPAT|CONSOLE|KAFKA|RAPID)_\w+|HELM|IMAGE|BROKERS|PARTITIONS|GO(DEBUG|GC|MAXPROCS|MEMLIMIT|RACE)'
  [ "$target" != explore ] || variables+='|SEEDS|VARIANT|SCRIPTS|SEQUENCES|ROUNDS|SECONDS|FAULTS|ARGS|FUZZTIME|MUTANTS|KEYS|HOURS|VULNDB'
  {
    env | grep -E "^($variables)=" | grep -vE '^BROLGA_(TEST_EVENTS|TIERS_LOCK)=' | LC_ALL=C sort
    go env GOVERSION GOOS GOARCH GOEXPERIMENT GOFLAGS
    # An archive covers names, contents, links and executable bits. Git also lists deleted files, which tar cannot read.
    input_files "$1" | LC_ALL=C sort -zu |
      tar -cf - --format=gnu --owner=0 --group=0 --mode=go= --ignore-failed-read --warning=none "${@:2}" --null -T -
  } | b2sum --length 128 | cut -d ' ' -f 1
}

# record_of PART prints the path of the file that has a line for each attempt on the current inputs. It fails outside a checkout.
record_of() { hash_inputs "$1" --mtime=@0 | sed "s,^,.test-results/$target/$1/,"; }

# summarize PART… prints the recorded attempts and the notes of this run. It fails unless each part has passed and never failed.
summarize() {
  local part record state status=0
  for part; do
    state="no result"
    if record=$(record_of "$part") && [ -s "$record" ]; then
      state=$(sed '2,$s/^/ then /' "$record" | paste -sd ,)
    elif [ -d "${record%/*}" ]; then
      state="stale (the inputs have changed)"
    fi
    echo "$part: $state"
    [ -z "${notes[$part]:-}" ] || echo "${notes[$part]}"
    [[ $state = passed* && $state != *FAILED* ]] || status=1
  done
  return $status
}

# run_part TARGET PART is the process to which the time limit applies.
run_part() {
  local failed_step=0
  export MAKEFLAGS=--no-print-directory # an inherited flag such as --ignore-errors would turn a failure into a pass
  make build || return
  "${1//-/_}_$2" || return
  return $failed_step
}

# with_limit MINUTES COMMAND… runs a command in the background, so that the runner can handle signals. The timeout process keeps the
# lock even if the runner is killed. The command gets neither the lock nor a pipe, because a daemon would hold them open.
with_limit() {
  : >"$log"
  timeout --kill-after=20 "$1m" sh -c 'exec "$@" 9<&-' sh "${@:2}" </dev/null >>"$log" 2>&1 &
  group=$!
  tail -n +1 -f -s 0.1 --pid $group "$log" 9<&- &
  wait $! $group
}

acquire_lock() {
  local lock=${BROLGA_TIERS_LOCK:-/tmp/brolga-tiers.lock} # a directory, which every user can open; TMPDIR differs between users
  mkdir -p -m 755 "$lock" && exec 9<"$lock" || return
  flock --nonblock 9 || echo "Waiting for another part on this machine to finish ($lock)"
  until flock --wait 1 9; do
    [ $? = 1 ] || return # the timeout only lets the runner handle signals
  done
}

# release_lock first ends what the part has left. Ctrl-C does not reach the process group that timeout creates.
release_lock() {
  if [ -n "$group" ] && kill -- "-$group" 2>/dev/null; then
    timeout 20 bash -c "while kill -0 -- -$group; do sleep 0.1; done" 2>/dev/null || kill -KILL -- "-$group" 2>/dev/null
  fi
  ! $own_engine || scripts/docker.sh down
  group= own_engine=false
  exec 9<&-
}

install_dependencies() { # limit dependency…
  [ $# = 1 ] || with_limit "$1" scripts/deps.sh "${@:2}" || return
  if [[ " $* " = *" docker "* ]] && ! docker info >/dev/null 2>&1; then
    own_engine=true
    with_limit "$1" scripts/docker.sh engine
  fi
}

# attempt PART LIMIT DEPENDENCY… runs a part unless it has passed, and records the result.
attempt() {
  local part=$1 before after record result=passed started=$SECONDS
  before=$(hash_inputs "$part") # with modification times, which reveal a change that is undone before the part ends
  if record=$(record_of "$part") && [[ $target != ci && ${FORCE:-} != 1 && -f $record && $(tail -n 1 "$record") = passed* ]]; then
    echo "Skipped, because it has passed on the same inputs."
    return
  fi
  if ! install_dependencies "${@:2}"; then
    notes[$part]="FAILED to install its dependencies"
    return 1
  fi
  with_limit "$2" scripts/tiers.sh --part "$target" "$part" || result="FAILED (exit code $?)"
  result+=" in $((SECONDS - started)) s"
  if after=$(hash_inputs "$part") && [ "$after" = "$before" ]; then
    mkdir -p "${record%/*}" && echo "$result" >>"$record"
  else
    printf '\nNOT RECORDED: %s, but the inputs changed during the run or are not in a Git checkout\n' "$result" >>"$log"
  fi
  notes[$part]=$(grep -aE '^(DONE|FLAKY|NOT RECORDED)' "$log")
  [[ $result = passed* ]]
}

run_parts() {
  local part status=0
  group= own_engine=false # what release_lock has to stop
  log=$(mktemp) || return
  trap 'release_lock; rm -f "$log"' EXIT
  trap 'trap "" HUP INT TERM; exit 130' HUP INT TERM
  for part; do
    printf '\n==== make %s PART=%s\n' "$target" "$part"
    acquire_lock || return
    attempt $(row "$part" | cut -d '|' -f 1) || status=1
    release_lock
  done
  printf '\n==== summary of make %s, %s s\n' "$target" "$SECONDS"
  summarize "$@" || [[ $target = ci || ! -e .git ]] || status=1 # in make ci and in a source archive, only this run counts
  exit $status # after a return, bash would read on in this file, which may have been edited since
}

# main FUNCTION TARGET [PART…] calls the function with the parts, in the environment of the target.
main() {
  local target=${2:-} part parts=${*:3}
  local -A notes
  . scripts/go-env.sh
  case $target in
    ci | release-check) export CI=true RAPID_SEED=1 ;; # with CI, the tests of network and disk faults fail if they cannot run
    explore)
      export SEED=${SEED:-$(date -u +%Y%m%d)00000}
      export RAPID_SEED=$SEED
      echo "The search uses SEED=$SEED"
      ;;
    *)
      sed -n '2,7s/^# \{0,1\}//p' scripts/tiers.sh >&2
      exit 2
      ;;
  esac
  for part in "${@:3}"; do
    if ! grep -qxF -- "$part" <<<"$(names "$target")"; then
      echo "make $target has no part named $part. Its parts are:" $(names "$target") >&2
      exit 2
    fi
  done
  "$1" ${parts:-$(names "$target")}
}

case ${1:-} in
  --list) names "$2" ;;
  --part) run_part "${@:2}"; exit ;;
  --status) main summarize "${@:2}" || true ;;
  *) main run_parts "$@" ;;
esac
