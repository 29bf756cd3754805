//go:build integration

package scripts

import (
	"strings"
	"syscall"
	"testing"
)

const (
	release = "scripts/tiers.sh release-check"
	status  = "scripts/tiers.sh --status release-check"
	// block keeps a part running until bin/continue exists or the test has ended.
	block = "echo blocked; while [ -d bin ] && [ ! -e bin/continue ]; do sleep 0.05; done"
)

// newTiers returns a repository with the real runner and the parts a and b, which run the ignored scripts bin/a and bin/b.
func newTiers(t *testing.T) *repository {
	t.Helper()
	t.Parallel()
	r := newRepository(t)
	head, rest, _ := strings.Cut(r.original("scripts/tiers.sh"), "\n# make ci\n")
	_, runner, _ := strings.Cut(rest, "\n# The runner\n")
	for path, text := range map[string]string{
		"scripts/tiers.sh": head + `
release_check_a() { step unit ./test/a; true; }
release_check_b() { unit ./test/b ./test/more; }
ci_a() { unit ./test/a ./...; }
explore_a() { unit ./test/a; }
` + runner,
		"test/tiers.txt":     "release-check a 5 | a\nrelease-check b 5 kafka | b more\nci a 5\nexplore a 5\n",
		"scripts/go-test.sh": "#!/bin/sh\necho DONE $1; . bin/${1##*/}",
		"scripts/deps.sh":    "#!/bin/sh\n[ ! -e bin/offline ]",
		"scripts/docker.sh":  "#!/bin/sh\necho docker $1; [ $1 = down ] || [ ! -e /dev/fd/9 ]",
		"bin/docker":         "#!/bin/sh\n[ -e bin/engine ]",
		"bin/go":             "#!/bin/sh\necho go1$VERSION $GOFLAGS",
		"Makefile":           "build:\n\t@[ ! -e bin/broken ]\n",
	} {
		r.write(path, text)
	}
	for _, path := range []string{"bin/a", "bin/b", "main.go", "test/a/a_test.go", "test/b/b_test.go"} {
		r.write(path, "")
	}
	r.run(0, "ln -s one link && git add -A && git commit -qm first")
	return r
}

func TestInterruptedRunResumes(t *testing.T) {
	r := newTiers(t)
	r.write("bin/b", "echo $$ >bin/pid; "+block)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		j := r.start(release)
		j.await("blocked")
		r.check(j.cmd.Process.Signal(signal))
		j.finish(130)
		r.run(0, "! grep -s . /proc/$(cat bin/pid)/cmdline")
		r.run(0, status, "a: passed in", "b: no result", "!DONE")
	}
	r.write("bin/b", "")
	r.run(0, release, "PART=a\nSkipped", "a: passed in", "!DONE ./test/a", "b: passed in")
	r.run(0, `[ -z "$(git status --porcelain)" ]`)
}

func TestChangedInputsMakeResultsStale(t *testing.T) {
	r := newTiers(t)
	r.run(0, release)
	for _, c := range []struct{ change, a, b string }{
		{"echo >main.go", "stale", "stale"},
		{"rm main.go", "stale", "stale"},
		{"mv main.go main2.go", "stale", "stale"},
		{"chmod -x main.go", "stale", "stale"},
		{"ln -sf two link", "stale", "stale"},
		{"touch 'new file'", "stale", "stale"},
		{"touch main_test.go", "stale", "stale"},
		{"touch test/a/helper.go", "stale", "stale"},
		{"mkdir test/a/testdata; touch test/a/testdata/x_test.go", "stale", "stale"},
		{"export VERSION=.99", "stale", "stale"},
		{"export GOFLAGS=-run=One", "stale", "stale"},
		{"export BROLGA_SIM_SEEDS=1", "stale", "stale"},
		{"echo >test/a/a_test.go", "stale", "passed"},
		{"rm test/b/b_test.go", "passed", "stale"},
		{"mkdir test/more; touch test/more/x_test.go", "passed", "stale"},
		{"mkdir test/a/sub; touch test/a/sub/x_test.go", "passed", "passed"},
		{"touch main.go bin/ignored; git commit -q --allow-empty -m next", "passed", "passed"},
	} {
		r.run(0, c.change+"; "+status+" && git reset -q --hard && git clean -qfd", "a: "+c.a, "b: "+c.b)
	}
}

func TestFailureStaysUntilAnInputChanges(t *testing.T) {
	r := newTiers(t)
	r.write("bin/a", "exit 3")
	r.run(1, release, "a: FAILED (exit code 3)", "b: passed")
	r.write("bin/a", "")
	r.run(1, release, "a: FAILED (exit code 3)", "then passed")
	r.run(1, release, "PART=a\nSkipped", "a: FAILED")
	r.run(0, "echo >test/a/a_test.go; "+release, "!FAILED", "PART=b\nSkipped")
}

func TestTimeoutIsAFailure(t *testing.T) {
	r := newTiers(t)
	r.write("test/tiers.txt", "release-check a 0.005\n")
	r.write("bin/a", block)
	r.run(1, release)
	r.run(0, status, "a: FAILED (exit code 124)")
}

func TestFlagsOfMakeDoNotHideAFailure(t *testing.T) {
	newTiers(t).run(1, "touch bin/broken; MAKEFLAGS=i "+release+" a", "a: FAILED")
}

func TestFailedInstallationIsNotRecorded(t *testing.T) {
	newTiers(t).run(1, "touch bin/offline; "+release+" b", "b: no result\nFAILED to install its dependencies", "!DONE")
}

func TestChangeDuringTheRunIsNotRecorded(t *testing.T) {
	r := newTiers(t)
	for _, change := range []string{"echo >main.go; git checkout -q main.go", "chmod -x main.go", "touch new; exit 1"} {
		r.write("bin/a", change)
		r.run(1, "touch -d yesterday main.go; "+release+" a", "changed during the run", "a: no result")
	}
}

func TestResultThatBecomesStaleFailsTheRun(t *testing.T) {
	r := newTiers(t)
	r.write("bin/b", "echo >test/a/a_test.go")
	r.run(1, "FORCE=1 "+release, "a: stale", "!FAILED")
}

func TestCIAndForcedRunsNeverSkip(t *testing.T) {
	r := newTiers(t)
	for range 2 {
		r.run(0, "scripts/tiers.sh ci", " s\nDONE ./test/a")
		r.run(0, "FORCE=1 "+release+" a", "DONE ./test/a")
	}
	r.run(1, "echo false >bin/a; scripts/tiers.sh ci")
	r.run(0, "echo true >bin/a; scripts/tiers.sh ci", "then FAILED")
	r.run(0, "echo >test/b/b_test.go; scripts/tiers.sh --status ci", "a: stale")
}

func TestSearchIsRecordedWithItsSettings(t *testing.T) {
	r := newTiers(t)
	const state = " scripts/tiers.sh --status explore"
	r.run(0, "SEED=1 SEEDS=5 scripts/tiers.sh explore")
	r.run(0, "SEED=1 SEEDS=5"+state, "a: passed")
	r.run(0, "SEED=2 SEEDS=5"+state, "a: stale")
	r.run(0, "SEED=1"+state, "a: stale")
}

func TestSourceArchiveRunsWithoutRecords(t *testing.T) {
	r := newTiers(t)
	r.run(0, "rm -rf .git; "+release+" a", "a: no result", "NOT RECORDED: passed")
	r.run(1, "echo false >bin/a; "+release+" a", "NOT RECORDED: FAILED")
}

func TestCommittingChangesNoInput(t *testing.T) {
	r := newTiers(t)
	r.run(0, "rm main.go; touch new.go; "+release+" a")
	r.run(0, "git add -A; git commit -qm next; "+status, "a: passed")
}

func TestEditingTheRunnerDoesNotHideAFailure(t *testing.T) {
	r := newTiers(t)
	r.write("bin/a", "echo true >>scripts/tiers.sh; exit 3")
	r.run(1, "scripts/tiers.sh ci", "FAILED (exit code 3)")
}

func TestPartKeepsTheLockIfTheRunnerIsKilled(t *testing.T) {
	r := newTiers(t)
	r.write("bin/a", "kill -9 $RUNNER; "+block)
	r.run(137, "sh -c 'RUNNER=$$ TMPDIR=bin exec "+release+" a'; exit $?")
	next := r.start(release + " b")
	next.await("Waiting for another part")
	r.write("bin/continue", "")
	next.finish(0)
	r.run(0, status, "a: no result")
}

func TestSecondCheckoutWaitsForTheLock(t *testing.T) {
	r := newTiers(t)
	other := t.TempDir()
	r.run(0, "cp -a . "+other)
	r.write("bin/a", block+"; touch "+other+"/bin/finished")
	first := r.start(release + " a")
	first.await("blocked")
	second := r.start("cd " + other + "; echo '[ -e bin/finished ]' >bin/a; " + release + " a")
	second.await("Waiting for another part")
	r.run(0, status, "a: no result")
	r.write("bin/continue", "")
	first.finish(0)
	second.finish(0)
}

func TestDaemonDoesNotKeepTheLock(t *testing.T) {
	r := newTiers(t)
	r.write("bin/a", "setsid sh -c '("+block+") &'")
	r.run(0, release, "!Waiting")
}

func TestRunnerStopsOnlyItsOwnEngine(t *testing.T) {
	r := newTiers(t)
	r.write("test/tiers.txt", "release-check a 5 docker\nrelease-check b 5\n")
	r.run(0, release+" b", "!docker")
	r.run(0, release+" a", "docker engine\nDONE ./test/a\ndocker down")
	r.run(0, "touch bin/engine; FORCE=1 "+release+" a && rm bin/engine", "!docker")
	r.write("bin/a", block)
	j := r.start("FORCE=1 " + release + " a")
	j.await("blocked")
	r.check(j.cmd.Process.Signal(syscall.SIGINT))
	j.finish(130, "docker down")
}
