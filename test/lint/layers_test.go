package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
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
	row := regexp.MustCompile("(?m)^\\| ([0-9]) \\| `([a-z/]+)` \\| .+ \\| ([a-z/ ]*)\\|$")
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

// ruleFor returns the row that applies to a package: the one with the longest matching path, or "" if there is none.
func ruleFor(rules map[string]packageRule, pkg string) string {
	for ; pkg != "."; pkg = filepath.Dir(pkg) {
		if _, ok := rules[pkg]; ok {
			return pkg
		}
	}
	return ""
}

func TestLongestMatchingRuleApplies(t *testing.T) {
	rules := map[string]packageRule{"schema": {}, "schema/registry": {}, "remote/gc": {}}
	for pkg, want := range map[string]string{
		"schema/avro":           "schema",
		"schema/registry":       "schema/registry",
		"schema/registry/store": "schema/registry",
		"schema/registryclient": "schema",
		"remote/other":          "",
	} {
		if got := ruleFor(rules, pkg); got != want {
			t.Errorf("the rule for %s is %q, want %q", pkg, got, want)
		}
	}
}

// TestTopLevelDirectoriesFormNoCycle covers what the compiler allows: a/x imports b, and b imports a/y.
func TestTopLevelDirectoriesFormNoCycle(t *testing.T) {
	imports := map[string][]string{}
	for name, r := range packageRules(t) {
		from, _, _ := strings.Cut(name, "/")
		for other := range r.allowed {
			if to, _, _ := strings.Cut(other, "/"); to != from {
				imports[from] = append(imports[from], to)
			}
		}
	}
	checked := map[string]bool{}
	var visit func(chain []string, dir string)
	visit = func(chain []string, dir string) {
		if i := slices.Index(chain, dir); i >= 0 {
			t.Fatalf("top-level directories import each other: %s -> %s", strings.Join(chain[i:], " -> "), dir)
		}
		if checked[dir] {
			return
		}
		for _, next := range imports[dir] {
			visit(append(chain, dir), next)
		}
		checked[dir] = true
	}
	for dir := range imports {
		visit(nil, dir)
	}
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
		pkg := s.internalPackage()
		if pkg == "" || s.test() {
			continue
		}
		name := ruleFor(rules, pkg)
		r, ok := rules[name]
		if !ok {
			t.Errorf("package %s is not in ARCHITECTURE.md", pkg)
			continue
		}
		for _, imp := range s.syntax.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			rest, own := strings.CutPrefix(path, module+"/internal/")
			if !own {
				continue
			}
			other := ruleFor(rules, rest)
			if other != name && !r.allowed[other] {
				t.Errorf("%s: %s may not import %s", s.at(imp), name, rest)
			}
		}
	}
}

// TestOnlyLaunchImportsTheConsole keeps the console a leaf, whatever the table in ARCHITECTURE.md allows. The brolga console command
// is part of launch/daemon.
func TestOnlyLaunchImportsTheConsole(t *testing.T) {
	for _, s := range sources(t) {
		if s.test() || strings.HasPrefix(s.path, "internal/launch/") || strings.HasPrefix(s.path, "internal/service/console/") {
			continue
		}
		for _, imp := range s.syntax.Imports {
			if path, _ := strconv.Unquote(imp.Path.Value); strings.HasPrefix(path+"/", module+"/internal/service/console/") {
				t.Errorf("%s: imports the console; move the shared code to records, monitor or manage", s.at(imp))
			}
		}
	}
}

// TestProductImportsNoTests verifies that nothing under cmd/ or internal/ imports test/, not even a test file, and that
// test helpers under internal/, such as shard/shardtest, are imported only by tests and by the build with fault injection.
func TestProductImportsNoTests(t *testing.T) {
	for _, s := range sources(t) {
		if !strings.HasPrefix(s.path, "cmd/") && !strings.HasPrefix(s.path, "internal/") {
			continue
		}
		faultsOnly := len(s.syntax.Comments) > 0 && s.syntax.Comments[0].List[0].Text == "//go:build faults"
		for _, imp := range s.syntax.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			switch other, own := strings.CutPrefix(path, module+"/"); {
			case own && strings.HasPrefix(other, "test/"):
				t.Errorf("%s: imports %s; move the helper under internal/", s.at(imp), other)
			case own && strings.HasSuffix(other, "test") && !s.test() && !faultsOnly:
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
