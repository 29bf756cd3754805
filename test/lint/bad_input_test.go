package lint_test

import (
	"go/ast"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// lastBadInput is the last row of docs/evidence/bad-input.md.
const lastBadInput = 140

// laterBadInput are the rows about features that brolga does not have yet.
var laterBadInput = []int{80}

// TestBadInputRowsAreTested: every row of docs/evidence/bad-input.md exists once. The tests
// listed there exist.
func TestBadInputRowsAreTested(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "docs", "evidence", "bad-input.md"))
	if err != nil {
		t.Fatal(err)
	}
	tests := allTests(t)
	row := regexp.MustCompile(`(?m)^\| ([0-9]+) \| .+ \| .+ \| (.+) \|$`)
	seen := map[int]bool{}
	for _, m := range row.FindAllStringSubmatch(string(text), -1) {
		number, _ := strconv.Atoi(m[1])
		if seen[number] {
			t.Errorf("row %d is there twice", number)
		}
		seen[number] = true
		if m[2] == "later" {
			if !slices.Contains(laterBadInput, number) {
				t.Errorf("row %d has no test", number)
			}
			continue
		}
		for name := range strings.SplitSeq(m[2], ", ") {
			name = strings.Trim(name, "`")
			if !tests[name] {
				t.Errorf("row %d: there is no test %s", number, name)
			}
		}
	}
	for number := 1; number <= lastBadInput; number++ {
		if !seen[number] {
			t.Errorf("row %d is missing", number)
		}
	}
}

// allTests returns the names of all tests as package.TestName.
func allTests(t *testing.T) map[string]bool {
	t.Helper()
	tests := map[string]bool{}
	for _, s := range sources(t) {
		if !strings.HasSuffix(s.path, "_test.go") {
			continue
		}
		room := filepath.Base(filepath.Dir(s.path))
		for _, d := range s.syntax.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") {
				tests[room+"."+f.Name.Name] = true
			}
		}
	}
	return tests
}
