package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestTargetsAreThere: if a declared target has no rule, make reports that nothing has to be
// done, and succeeds.
func TestTargetsAreThere(t *testing.T) {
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
