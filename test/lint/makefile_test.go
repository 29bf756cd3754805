package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestMakeTargetsHaveRules verifies that every declared target has a rule. Without one, make would report that there is
// nothing to do, and succeed.
func TestMakeTargetsHaveRules(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		t.Fatal(err)
	}
	nightly := regexp.MustCompile(`(?m)^NIGHTLY = (.*)$`)
	makefile := strings.ReplaceAll(string(text), "\\\n", " ")
	makefile = strings.ReplaceAll(makefile, "$(NIGHTLY)", nightly.FindStringSubmatch(makefile)[1])
	var declared []string
	rules := map[string]bool{}
	for line := range strings.Lines(makefile) {
		name, rest, ok := strings.Cut(line, ":")
		switch {
		case name == ".PHONY":
			declared = strings.Fields(rest)
		case ok && !strings.ContainsAny(name, " \t#="):
			rules[name] = true
		}
	}
	if len(declared) == 0 {
		t.Fatal("no targets are declared")
	}
	for _, name := range declared {
		if !rules[name] {
			t.Errorf("there is no rule for %s", name)
		}
	}
}

// TestMakefileNamesExistingTests verifies that the tests named in the Makefile exist. go test succeeds if -run matches
// nothing, so a renamed test would silently stop running.
func TestMakefileNamesExistingTests(t *testing.T) {
	var tests []string
	for name := range allTests(t) {
		_, name, _ = strings.Cut(name, ".")
		tests = append(tests, name)
	}
	for _, name := range regexp.MustCompile(`\bTest[A-Z]\w*`).FindAllString(readTracked(t, "Makefile"), -1) {
		if !slices.Contains(tests, name) {
			t.Errorf("the Makefile names %s, which does not exist", name)
		}
	}
}
