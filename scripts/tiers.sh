#!/usr/bin/env bash
# Runs the parts of make ci, make release-check or make explore, which test/tiers.txt lists. Each part first installs its
# dependencies, and runs even if an earlier one has failed.
#
#   scripts/tiers.sh TARGET [PART…]   run the parts, or all of them, and print a summary
#   scripts/tiers.sh --list TARGET    print the names of the parts
#
# Run it through make, which sets up the environment of the go command.
set -uo pipefail
cd "$(dirname "$0")/.."
export BROLGA=$PWD/bin/brolga

unit() { scripts/go-test.sh "$@"; }
external() { scripts/go-test.sh "$@" -tags integration; }
browser() { scripts/go-test.sh --rerun ./test/console -tags integration "$@"; }

# packages_with PATTERN prints the packages whose Go files match the pattern.
packages_with() { grep -rlE --include '*.go' "$1" ./embedded ./internal ./test | xargs -n 1 dirname | sort -u; }

# Tests that start external processes. CI runs their samples, and the release check all their cases.
clients=(./test/compat ./test/ephemeral ./test/httpproxy ./internal/cli)
operations=(./test/cluster ./test/tasks ./test/guide ./test/stores ./test/tiering ./test/backup ./test/monitoring)
migration=(./test/mirror ./test/takeover ./test/upgrade ./test/differential)

browser_flows='^(TestPartBOfTheLab|TestLab|TestSecured|TestDailyWork|TestSchemaFlow|TestDenialsAndPresets)$'

# make ci

ci_test() { make test FORCE=1; }

ci_lint() {
  step make lint
  step make site
}

ci_race() {
  local concurrent=(api auth/oauth backup balancer cluster/membership commitlog connectors console controller fault group mirror httpproxy
    launch/container launch/daemon launch/lab logdir logging manage monitor node peer quorum quota records registry remote replica
    server shard share tables telemetry tiering txn)
  CGO_ENABLED=1 unit $(printf './internal/%s/... ' "${concurrent[@]}") ./test/testcluster ./embedded -race -short -p 3 -timeout 30m
}

ci_integration() {
  step external "${clients[@]}" "${operations[@]}" "${migration[@]}" ./test/harness ./test/torture/cluster ./test/torture/disk \
    ./test/tables -parallel 4 -timeout 30m
  step unit ./internal/launch/daemon -tags faults -run '^(TestFaultyClock|TestFaultyDisk)'
  step browser -timeout 20m -run "$browser_flows"
}

ci_smoke() {
  step scripts/torture.sh 1
  step external ./test/docker -timeout 15m -run '^TestOneBroker$'
}

# make release-check

release_check_matrices() {
  BROLGA_TEST_FULL=1 unit $(packages_with 'testing\.Short\(\)|"BROLGA_TEST_FULL"' | grep -vx -e ./test/simulator -e ./internal/tables) \
    -p 3 -parallel 4 -timeout 55m
}

release_check_simulator() {
  # These two repeat the first seeds of TestSeeds, for the mutants.
  BROLGA_TEST_FULL=1 unit ./test/simulator -timeout 55m -skip '^(TestBackupPinned|TestMirrorPinned)$'
}

release_check_clients() { BROLGA_TEST_FULL=1 external "${clients[@]}" ./test/lab -parallel 3 -timeout 55m; }
release_check_operations() { BROLGA_TEST_FULL=1 external "${operations[@]}" -parallel 3 -timeout 55m; }
release_check_migration() { BROLGA_TEST_FULL=1 external "${migration[@]}" -parallel 3 -timeout 55m; }
release_check_browser() { browser -timeout 55m; }

release_check_profiles() {
  step external ./test/profile -timeout 15m
  BROLGA_TEST_PROFILE=everything step external ./test/compat ./test/lab -p 1 -parallel 3 -timeout 40m
  BROLGA_TEST_PROFILE=everything step browser -timeout 20m -run "$browser_flows"
  BROLGA_TEST_PROFILE=restored step external ./test/compat -timeout 15m -run '^(TestConsole|TestKcatCodecs)$'
}

release_check_apps() { external ./test/apps -timeout 55m; }
release_check_tables() { BROLGA_TEST_FULL=1 external ./internal/tables ./test/tables -parallel 2 -timeout 85m; }
release_check_images() { external ./test/docker -timeout 55m; }
release_check_helm() { external ./test/helm -timeout 55m; }

release_check_packages() {
  make dist || return
  step external ./test/release -timeout 30m
  BROLGA_TEST_PACKAGES=$PWD/dist step external ./test/ephemeral -run '^TestPackages$'
  step scripts/test-arm64.sh
}

release_check_models() { external ./test/models -parallel 2 -timeout 55m; }

# Ordinary workloads, and the limits that SECURITY.md guarantees. The second step has the requests that need no account.
release_check_limits() {
  local -x BROLGA_TEST_FULL=1
  step external ./test/amplification -timeout 45m -skip '^(TestAmplification$|TestFilledNodeServesAndRestarts$|TestConcurrent)'
  step external ./test/amplification -timeout 10m -run '^TestAmplification$/^(ApiVersions|SaslHandshake|SaslAuthenticate|console_login)$'
}

release_check_backstop() { BROLGA_TEST_FULL=1 external ./test/amplification -timeout 55m -run '^TestConcurrent.'; }
release_check_torture() { scripts/torture.sh; }

# make explore

explore_simulator() { make simulate FIRST="$SEED"; }

explore_properties() {
  step unit $(packages_with '"pgregory.net/rapid"' | grep -vx ./test/differential) -timeout 60m
  BROLGA_CRASH_SCRIPTS=${SCRIPTS:-20} step unit ./internal/commitlog ./internal/logdir -timeout 60m -run PowerLossAtEvery
  BROLGA_CLUSTER_FIRST_SEED=$SEED step unit ./test/testcluster -timeout 60m
  BROLGA_ORACLE_SEED=$SEED step external ./test/compat -run '^(TestACLOracle|TestNameOracle)$'
}

explore_differential() {
  BROLGA_TEST_FULL=1 go test ./test/differential -tags integration -count 1 -v -parallel 6 -timeout 280m \
    -rapid.seed "$SEED" -rapid.checks "${SEQUENCES:-50}"
}

explore_torture() {
  step make torture SEED="$SEED" ROUNDS="${ROUNDS:-20}"
  step make torture SEED="$SEED" ROUNDS="${ROUNDS:-20}" SECONDS=30 ARGS='-rate 500 -members' \
    FAULTS=store,kill/store,pause/store,kill,partition/store,reassign,kill
}

explore_amplification() {
  BROLGA_TEST_FULL=1 BROLGA_AMPLIFICATION_SEED=$SEED external ./test/amplification -timeout 120m \
    -run '^(TestAmplification|TestFilledNodeServesAndRestarts)$'
}

explore_floods() { BROLGA_TEST_FULL=1 external ./test/amplification -timeout 120m -run '^TestConcurrent$'; }

explore_profiles() {
  local -x BROLGA_TEST_FULL=1 BROLGA_TEST_PROFILE
  for BROLGA_TEST_PROFILE in everything restored; do
    step external ./test/profile ./test/compat ./test/lab -p 1 -parallel 2 -timeout 90m
    step browser -parallel 2 -timeout 90m
  done
}

explore_fuzz() { make fuzz; }
explore_mutants() { make mutants; }
explore_keys() { go run ./test/mutation -keys ${KEYS:-}; }
explore_race() { CGO_ENABLED=1 unit ./... -race -timeout 280m; }
explore_guard() { make bench NAME=guard; }
explore_soak() { scripts/bench.sh soak -hours "${HOURS:-1}"; }
explore_churn() { scripts/bench.sh churn -seed "$SEED"; }
explore_vulncheck() { make vulncheck; }

# The runner

# step runs one of several commands of a part. If it fails, the part continues and fails at the end.
step() { "$@" || failed_step=$?; }

# rows TARGET prints the name, the limit and the dependencies of each part.
rows() { sed -n "s/^$1  *//p" test/tiers.txt; }
names() { rows "$1" | cut -d ' ' -f 1; }

# run_part TARGET PART DEPENDENCY… is the process to which the time limit applies.
run_part() {
  local function=${1//-/_}_$2 failed_step=0
  shift 2
  if [ $# -gt 0 ]; then
    scripts/deps.sh "$@" || return
  fi
  make build || return
  "$function" || return
  return $failed_step
}

# with_limit MINUTES COMMAND… forwards Ctrl-C, which does not reach the process group that timeout creates.
with_limit() {
  timeout --kill-after=20 "$1m" "${@:2}" </dev/null &
  trap 'kill $!' HUP INT TERM
  wait $!
}

run_target() { # target part…
  local target=$1 part limit dependencies started result status=0 summary=()
  shift
  for part in "$@"; do
    if ! grep -qxF -- "$part" <<<"$(names "$target")"; then
      echo "make $target has no part named $part. Its parts are:" $(names "$target") >&2
      return 2
    fi
  done
  log=$(mktemp)
  trap 'rm -f "$log"' EXIT
  trap 'exit 130' HUP INT TERM
  while read -r -u 3 part limit dependencies; do
    [[ $# = 0 || " $* " = *" $part "* ]] || continue
    printf '\n==== make %s PART=%s\n' "$target" "$part"
    started=$SECONDS
    result=passed
    with_limit "$limit" "$0" --part "$target" "$part" $dependencies 2>&1 | tee "$log" ||
      { result="FAILED (exit code $?)"; status=1; }
    summary+=("$part: $result in $((SECONDS - started)) s")
    mapfile -t -O ${#summary[@]} summary < <(grep -E '^(DONE|FLAKY)' "$log")
  done 3< <(rows "$target")
  printf '\n==== summary of make %s, %s s\n' "$target" "$SECONDS"
  printf '%s\n' "${summary[@]}"
  return $status
}

case ${1:-} in
  --list) names "$2" ;;
  --part) run_part "${@:2}" ;;
  ci | release-check)
    export CI=true RAPID_SEED=1 # with CI, the tests of network and disk faults fail if they cannot run
    run_target "$@"
    ;;
  explore)
    export SEED=${SEED:-$(date -u +%Y%m%d)00000}
    export RAPID_SEED=$SEED
    echo "Searching with SEED=$SEED"
    run_target "$@"
    ;;
  *)
    sed -n '2,8s/^# \{0,1\}//p' "$0" >&2
    exit 2
    ;;
esac
