package lint_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// below lists the directories of internal/, and the others that each may import.
var below = map[string][]string{
	"launch":  {"cli", "service", "client", "broker", "storage", "model", "base"},
	"cli":     {"service", "client", "broker", "storage", "model", "base"},
	"service": {"client", "storage", "model", "base"},
	"client":  {"storage", "model", "base"},
	"broker":  {"storage", "model", "base"},
	"storage": {"model", "base"},
	"model":   {"base"},
	"base":    {},
}

// brokerRows lists the directories of internal/broker from the top down.
var brokerRows = [][]string{
	{"node"},
	{"cluster"},
	{"api", "balancer", "backup", "tiering", "mirror"},
	{"controller", "group", "txn", "share", "replica", "quorum"},
	{"server"},
	{"shard", "peer", "memory"},
}

// dependency is an import of a package in internal/ by production code. The paths are relative to internal/, and from is "" for
// code outside it.
type dependency struct{ at, from, to string }

func dependencies(t *testing.T) (all []dependency) {
	for _, s := range sources(t) {
		for _, imp := range s.syntax.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			if to, own := strings.CutPrefix(path, module+"/internal/"); own && !s.test() {
				all = append(all, dependency{s.at(imp), s.internalPackage(), to})
			}
		}
	}
	if len(all) < 1000 {
		t.Fatalf("found only %d imports", len(all))
	}
	return all
}

func within(pkg, dir string) bool { return strings.HasPrefix(pkg+"/", dir+"/") }

func topDirectory(pkg string) string {
	dir, _, _ := strings.Cut(pkg, "/")
	return dir
}

// brokerDirectory returns the directory of internal/broker that contains a package, or "", and its row, or -1.
func brokerDirectory(pkg string) (dir string, row int) {
	if rest, ok := strings.CutPrefix(pkg, "broker/"); ok {
		dir = topDirectory(rest)
	}
	return dir, slices.IndexFunc(brokerRows, func(row []string) bool { return slices.Contains(row, dir) })
}

// pointsDown is rule 1 of ARCHITECTURE.md.
func pointsDown(d dependency) bool {
	from, to := topDirectory(d.from), topDirectory(d.to)
	return from == "" || from == to || slices.Contains(below[from], to)
}

// followsBrokerRows is rule 2.
func followsBrokerRows(d dependency) bool {
	from, fromRow := brokerDirectory(d.from)
	to, toRow := brokerDirectory(d.to)
	return from == "" || to == "" || from == to || fromRow < toRow
}

// avoidsBrokerAndConsole is rule 3.
func avoidsBrokerAndConsole(d dependency) bool {
	switch {
	case within(d.to, "service/console"):
		return within(d.from, "launch") || within(d.from, "service/console")
	case within(d.from, "cli") && within(d.to, "broker"):
		return d.to == "broker/backup/clusterrestore"
	}
	return true
}

// siblingCycle returns directories that break rule 4, or nil. The compiler allows such a cycle: a/x imports b, and b imports a/y.
func siblingCycle(all []dependency) []string {
	imports := map[string][]string{}
	for _, d := range all {
		from, to := strings.Split(d.from, "/"), strings.Split(d.to, "/")
		for i := range min(len(from), len(to)) {
			if from[i] != to[i] {
				dir := strings.Join(from[:i+1], "/")
				imports[dir] = append(imports[dir], strings.Join(to[:i+1], "/"))
				break
			}
		}
	}
	checked := map[string]bool{}
	var search func(chain, dirs []string) []string
	search = func(chain, dirs []string) []string {
		for _, dir := range dirs {
			if i := slices.Index(chain, dir); i >= 0 {
				return append(chain[i:], dir)
			}
			if checked[dir] {
				continue
			}
			if cycle := search(append(chain, dir), imports[dir]); cycle != nil {
				return cycle
			}
			checked[dir] = true
		}
		return nil
	}
	return search(nil, slices.Sorted(maps.Keys(imports)))
}

func checkImports(t *testing.T, allowed func(dependency) bool, advice string) {
	for _, d := range dependencies(t) {
		if !allowed(d) {
			t.Errorf("%s: must not import %s; %s (see the import rules in ARCHITECTURE.md)", d.at, d.to, advice)
		}
	}
}

func TestImportsPointDown(t *testing.T) {
	checkImports(t, pointsDown, "move the shared code to a directory below both")
}

func TestBrokerImportsOnlyLowerRows(t *testing.T) {
	checkImports(t, followsBrokerRows, "declare an interface, and let package node connect the two")
}

func TestBrokerAndConsoleAreNotLibraries(t *testing.T) {
	checkImports(t, avoidsBrokerAndConsole, "move the shared code to client or model")
}

func TestSiblingDirectoriesFormNoCycle(t *testing.T) {
	if cycle := siblingCycle(dependencies(t)); cycle != nil {
		t.Errorf("these directories import each other: %s", strings.Join(cycle, " -> "))
	}
}

func TestImportRulesRejectViolations(t *testing.T) {
	for _, c := range []struct {
		allowed  func(dependency) bool
		from, to string
	}{
		{pointsDown, "base/web", "model/auth"},
		{pointsDown, "broker/mirror", "client/records"},
		{pointsDown, "service/tables", "broker/peer"},
		{followsBrokerRows, "broker/group", "broker/txn"},
		{followsBrokerRows, "broker/server/security", "broker/api/fault"},
		{avoidsBrokerAndConsole, "cli/native", "broker/backup"},
		{avoidsBrokerAndConsole, "service/httpproxy", "service/console/view"},
		{avoidsBrokerAndConsole, "", "service/console"},
	} {
		if c.allowed(dependency{from: c.from, to: c.to}) {
			t.Errorf("%q may import %s", c.from, c.to)
		}
	}
	cycle := siblingCycle([]dependency{{from: "model/a/x", to: "model/b"}, {from: "model/b", to: "model/a/y"}})
	if want := []string{"model/a", "model/b", "model/a"}; !slices.Equal(cycle, want) {
		t.Errorf("got the cycle %v, want %v", cycle, want)
	}
}

// TestRulesAndDiagramMatchTheTree keeps a new directory from escaping the rules, and the diagram in ARCHITECTURE.md complete.
func TestRulesAndDiagramMatchTheTree(t *testing.T) {
	inTree := map[string]bool{}
	for _, s := range sources(t) {
		pkg := s.internalPackage()
		if pkg == "" {
			continue
		}
		top, rest, _ := strings.Cut(pkg, "/")
		if dir, row := brokerDirectory(pkg); below[top] == nil || (dir != "" && row < 0) {
			t.Errorf("%s: the import rules do not know this directory", s.path)
		}
		if top != "cli" && rest != "" && !s.test() {
			inTree[top+"/"+topDirectory(rest)] = true
		}
	}
	for _, dir := range directoriesInDiagram(t) {
		if !inTree[dir] {
			t.Errorf("the diagram shows %s, which does not exist", dir)
		}
		delete(inTree, dir)
	}
	for dir := range inTree {
		t.Errorf("the diagram does not show %s", dir)
	}
}

// directoriesInDiagram parses the boxes: each has a heading that starts with "directory/", and then lists the subdirectories.
func directoriesInDiagram(t *testing.T) (dirs []string) {
	headings := map[int]string{} // by column
	for line := range strings.Lines(fencedCode.FindString(readTracked(t, "ARCHITECTURE.md"))) {
		for column, cell := range regexp.MustCompile(`[│├]([^│├─]*)`).FindAllStringSubmatch(line, -1) {
			if dir, _, isHeading := strings.Cut(cell[1], "/"); isHeading {
				headings[column] = strings.TrimSpace(dir)
				continue
			}
			for name := range strings.FieldsSeq(cell[1]) {
				dirs = append(dirs, headings[column]+"/"+name)
			}
		}
	}
	return dirs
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
