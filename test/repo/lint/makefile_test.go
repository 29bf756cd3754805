package lint_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// makeTargets returns the targets that the Makefile declares.
func makeTargets(t *testing.T) []string {
	t.Helper()
	makefile := strings.ReplaceAll(readTracked(t, "Makefile"), "\\\n", " ")
	declared := regexp.MustCompile(`(?m)^\.PHONY:(.*)$`).FindStringSubmatch(makefile)
	if declared == nil {
		t.Fatal("no targets are declared")
	}
	return strings.Fields(declared[1])
}

// tiers returns the parts of each target in test/tiers.txt.
func tiers(t *testing.T) map[string][]string {
	t.Helper()
	parts := map[string][]string{}
	for line := range strings.Lines(readTracked(t, "test/tiers.txt")) {
		if fields := strings.Fields(line); len(fields) > 0 && !strings.HasPrefix(line, "#") {
			parts[fields[0]] = append(parts[fields[0]], fields[1])
		}
	}
	return parts
}

// TestMakeTargetsHaveRules verifies that every declared target has a rule and a line in make help. Without a rule, make would
// report that there is nothing to do, and succeed.
func TestMakeTargetsHaveRules(t *testing.T) {
	makefile := readTracked(t, "Makefile")
	for _, name := range makeTargets(t) {
		if !regexp.MustCompile(`(?m)^([\w-]+ )*` + name + `( [\w-]+)*:`).MatchString(makefile) {
			t.Errorf("there is no rule for %s", name)
		}
		if !strings.Contains(makefile, "\n## "+name+": ") {
			t.Errorf("make help does not list %s", name)
		}
	}
}

// TestTiersAreListed verifies that test/tiers.txt lists exactly the parts that scripts/tiers.sh defines.
func TestTiersAreListed(t *testing.T) {
	var listed, defined []string
	for target, parts := range tiers(t) {
		for _, part := range parts {
			listed = append(listed, strings.ReplaceAll(target, "-", "_")+"_"+part)
		}
	}
	function := regexp.MustCompile(`(?m)^((?:ci|release_check|explore)_\w+)\(\)`)
	for _, m := range function.FindAllStringSubmatch(readTracked(t, "scripts/tiers.sh"), -1) {
		defined = append(defined, m[1])
	}
	slices.Sort(listed)
	slices.Sort(defined)
	if !slices.Equal(listed, defined) {
		t.Errorf("test/tiers.txt lists\n%v\nbut scripts/tiers.sh defines\n%v", listed, defined)
	}
	if first := tiers(t)["ci"][0]; first != "test" {
		t.Errorf("CI starts with %s, so it does not show that make test needs only Go", first)
	}
}

// TestTiersNameExistingTests verifies that the tests that are selected by name exist. Otherwise a renamed test would silently
// stop running.
func TestTiersNameExistingTests(t *testing.T) {
	var tests []string
	for name := range allTests(t) {
		_, name, _ = strings.Cut(name, ".")
		tests = append(tests, name)
	}
	for _, path := range []string{"Makefile", "scripts/tiers.sh", "scripts/bench.sh"} {
		for _, name := range regexp.MustCompile(`\bTest[A-Z]\w*`).FindAllString(readTracked(t, path), -1) {
			if !slices.Contains(tests, name) {
				t.Errorf("%s names %s, which does not exist", path, name)
			}
		}
	}
}

// TestEveryIntegrationPackageIsChecked verifies that make ci or make release-check names every package whose tests go test ./... omits.
func TestEveryIntegrationPackageIsChecked(t *testing.T) {
	checks, _, _ := strings.Cut(readTracked(t, "scripts/tiers.sh"), "\n# make explore\n")
	words := strings.FieldsFunc(checks, func(r rune) bool { return strings.ContainsRune(" \n();", r) })
	words = append(words, "./test/fault/faultsweep") // it measures Apache Kafka, not brolga
	for _, path := range tracked(t) {
		if !strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/testdata/") || slices.Contains(words, "./"+filepath.Dir(path)) {
			continue
		}
		if first, _, _ := strings.Cut(readTracked(t, path), "\n"); strings.HasPrefix(first, "//go:build integration") {
			t.Errorf("no part of make ci or make release-check runs %s", path)
		}
	}
}

// TestMentionedTargetsExist verifies the make commands in documents, comments and messages.
func TestMentionedTargetsExist(t *testing.T) {
	targets, parts, benchmarks := makeTargets(t), tiers(t), readTracked(t, "scripts/bench.sh")
	// A word after "make" is a target if it has a hyphen or an argument, or if it is formatted as code.
	command := regexp.MustCompile("(`|^ {4}|)make ([a-z][a-z-]*)(?: (PART|NAME)=([a-z-]+))?")
	for _, path := range tracked(t) {
		if !slices.Contains([]string{".md", ".go", ".sh", ".yml", ".txt"}, filepath.Ext(path)) || path == "test/repo/lint/makefile_test.go" {
			continue
		}
		for line := range strings.Lines(readTracked(t, path)) {
			if !strings.Contains(line, "make ") {
				continue
			}
			for _, m := range command.FindAllStringSubmatch(line, -1) {
				isCode, target, variable, value := m[1] != "", m[2], m[3], m[4]
				switch {
				case (isCode || variable != "" || strings.Contains(target, "-")) && !slices.Contains(targets, target),
					variable == "PART" && value != "name" && !slices.Contains(parts[target], value),
					variable == "NAME" && !strings.Contains(benchmarks, "\n#   "+value+" "):
					t.Errorf("%s mentions %q, which does not exist", path, m[0])
				}
			}
		}
	}
}
