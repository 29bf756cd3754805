package lint_test

import (
	"go/ast"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// lastBadInput is the last row of testdata/bad-input.md.
const lastBadInput = 140

// untestedBadInput lists the rows that depend on features that brolga does not have yet.
var untestedBadInput = []int{80}

// TestBadInputRowsAreTested verifies that every row of testdata/bad-input.md appears exactly once and names existing
// tests.
func TestBadInputRowsAreTested(t *testing.T) {
	text := readTracked(t, "test/repo/lint/testdata/bad-input.md")
	tests := allTests(t)
	row := regexp.MustCompile(`(?m)^\| ([0-9]+) \| .+ \| .+ \| (.+) \|$`)
	seen := map[int]bool{}
	for _, m := range row.FindAllStringSubmatch(text, -1) {
		number, _ := strconv.Atoi(m[1])
		if seen[number] {
			t.Errorf("row %d is duplicated", number)
		}
		seen[number] = true
		if m[2] == "none" {
			if !slices.Contains(untestedBadInput, number) {
				t.Errorf("row %d has no test", number)
			}
			continue
		}
		for name := range strings.SplitSeq(m[2], ", ") {
			name = strings.Trim(name, "`")
			if !tests[name] {
				t.Errorf("row %d: test %s does not exist", number, name)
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
		pkg := filepath.Base(filepath.Dir(s.path))
		for _, d := range s.syntax.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") {
				tests[pkg+"."+f.Name.Name] = true
			}
		}
	}
	return tests
}
