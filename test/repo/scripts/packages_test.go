//go:build integration

package scripts

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestPartsListTheirPackages compares test/tiers.txt with a dry run of each part. If a package were missing from a list, the part
// would be skipped although its tests have changed.
func TestPartsListTheirPackages(t *testing.T) {
	t.Parallel()
	r := newDryRun(t)
	for line := range strings.Lines(r.original("test/tiers.txt")) {
		row, list, hasList := strings.Cut(line, "|")
		if !hasList || strings.HasPrefix(line, "#") {
			continue
		}
		part := strings.Join(strings.Fields(row)[:2], " ")
		j := r.start("SEED=1 scripts/tiers.sh --part " + part)
		j.finish(0)
		listed := slices.Sorted(strings.FieldsSeq(list))
		if tested := testedPackages(j.output()); !slices.Equal(tested, listed) {
			t.Errorf("%s runs the tests of %q, but test/tiers.txt lists %q", part, tested, listed)
		}
	}
}

// testCommand matches the lines that run tests.
var testCommand = regexp.MustCompile(`(?m)^[^#\n]*(go test|go-test\.sh|go run \./test/repo/mutation).*`)

// newDryRun returns a repository with the real parts, in which programs only print their arguments, and scripts their test commands.
func newDryRun(t *testing.T) *repository {
	t.Helper()
	r := newRepository(t)
	scripts, err := filepath.Glob("../../../scripts/*.sh")
	r.check(err)
	for _, path := range scripts {
		path = strings.TrimPrefix(path, "../../../")
		commands := testCommand.FindAllString(strings.ReplaceAll(r.original(path), "\\\n", ""), -1)
		r.write(path, "#!/bin/sh\ncat <<'END'\n"+strings.Join(commands, "\n")+"\nEND\n")
	}
	for _, path := range []string{"scripts/go-test.sh", "bin/go", "bin/brolga", "bin/torture", "bin/bench", "bin/soak", "bin/churn"} {
		r.write(path, "#!/bin/sh\n"+`echo "$0" "$@"`)
	}
	for _, path := range []string{"Makefile", "scripts/tiers.sh", "scripts/bench.sh"} {
		r.write(path, r.original(path))
	}
	for _, dir := range []string{"embedded", "internal", "test"} { // some parts search these for their packages
		source, err := filepath.Abs("../../../" + dir)
		r.check(err)
		r.check(os.Symlink(source, filepath.Join(r.dir, dir)))
	}
	return r
}

// testedPackages returns the packages under test/ that a dry run has tested. It keeps wildcards and variables, which match no list.
func testedPackages(output string) (packages []string) {
	argument := regexp.MustCompile(`\./(test/|\.\.\.|\$)\S*`)
	for _, command := range testCommand.FindAllString(output, -1) {
		for _, path := range argument.FindAllString(command, -1) {
			packages = append(packages, strings.TrimPrefix(path, "./test/"))
		}
	}
	slices.Sort(packages)
	return slices.Compact(packages)
}
