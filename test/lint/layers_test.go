package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// packageRule is a row of the package table in ARCHITECTURE.md.
type packageRule struct {
	layer   int
	allowed map[string]bool
}

// packageRules parses the package table: | layer | `package` | responsibility | allowed imports |
func packageRules(t *testing.T) map[string]packageRule {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md"))
	if err != nil {
		t.Fatal(err)
	}
	row := regexp.MustCompile("(?m)^\\| ([0-9]) \\| `([a-z]+)` \\| .+ \\| ([a-z ]*)\\|$")
	rules := map[string]packageRule{}
	for _, m := range row.FindAllStringSubmatch(string(text), -1) {
		layer, _ := strconv.Atoi(m[1])
		r := packageRule{layer, map[string]bool{}}
		for name := range strings.FieldsSeq(m[3]) {
			r.allowed[name] = true
		}
		rules[m[2]] = r
	}
	if len(rules) < 10 {
		t.Fatalf("found only %d packages in ARCHITECTURE.md", len(rules))
	}
	return rules
}

func TestAllowedImportsAreInLowerLayers(t *testing.T) {
	rules := packageRules(t)
	for name, r := range rules {
		for other := range r.allowed {
			lower, ok := rules[other]
			if !ok {
				t.Errorf("%s may import %s, which is not in the table", name, other)
			} else if lower.layer >= r.layer {
				t.Errorf("%s in layer %d may not import %s in layer %d", name, r.layer, other, lower.layer)
			}
		}
	}
}

func TestImportsMatchArchitecture(t *testing.T) {
	rules := packageRules(t)
	for _, s := range sources(t) {
		name := s.internalPackage()
		if name == "" || s.test() {
			continue
		}
		r, ok := rules[name]
		if !ok {
			t.Errorf("package %s is not in ARCHITECTURE.md", name)
			continue
		}
		for _, imp := range s.syntax.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			rest, own := strings.CutPrefix(path, module+"/internal/")
			if !own {
				continue
			}
			other, _, _ := strings.Cut(rest, "/")
			if other != name && !r.allowed[other] {
				t.Errorf("%s: %s may not import %s", s.at(imp), name, other)
			}
		}
	}
}

// TestProductImportsNoTests verifies that nothing under cmd/ or internal/ imports test/, not even a test file, and that
// test helpers under internal/, such as shard/shardtest, are imported only by tests.
func TestProductImportsNoTests(t *testing.T) {
	for _, s := range sources(t) {
		if !strings.HasPrefix(s.path, "cmd/") && !strings.HasPrefix(s.path, "internal/") {
			continue
		}
		for _, imp := range s.syntax.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			switch other, own := strings.CutPrefix(path, module+"/"); {
			case own && strings.HasPrefix(other, "test/"):
				t.Errorf("%s: imports %s; move the helper under internal/", s.at(imp), other)
			case own && strings.HasSuffix(other, "test") && !s.test():
				t.Errorf("%s: production code imports the test helper %s", s.at(imp), other)
			}
		}
	}
}

// TestDependenciesAreListed verifies that every module in use has its purpose explained in ARCHITECTURE.md.
func TestDependenciesAreListed(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, list, ok := strings.Cut(string(text), "## Dependencies")
	if !ok {
		t.Fatal("ARCHITECTURE.md lists no dependencies")
	}
	var allowed []string
	for _, m := range regexp.MustCompile("`([a-z]+\\.[a-z]+[^` ]*)`").FindAllStringSubmatch(list, -1) {
		allowed = append(allowed, m[1])
	}
	for _, s := range sources(t) {
		for _, imp := range s.syntax.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			first, _, _ := strings.Cut(path, "/")
			if !strings.Contains(first, ".") || strings.HasPrefix(path, module) || listed(allowed, path) {
				continue
			}
			t.Errorf("%s: %s is not listed as a dependency in ARCHITECTURE.md", s.at(imp), path)
		}
	}
}

func listed(allowed []string, path string) bool {
	for _, a := range allowed {
		if path == a || strings.HasPrefix(path, a+"/") {
			return true
		}
	}
	return false
}
