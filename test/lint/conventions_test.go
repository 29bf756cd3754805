package lint_test

import (
	"go/ast"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestPanicsAreBugs verifies that every panic message identifies the panic as a bug.
func TestPanicsAreBugs(t *testing.T) {
	for _, s := range sources(t) {
		if s.test() {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			if f, ok := call.Fun.(*ast.Ident); ok && f.Name == "panic" && !strings.HasPrefix(firstString(call), "BUG: ") {
				t.Errorf("%s: a panic that does not begin with BUG:", s.at(call))
			}
			return true
		})
	}
}

// firstString returns the first string literal among the arguments of a call.
func firstString(call *ast.CallExpr) string {
	found := ""
	for _, arg := range call.Args {
		ast.Inspect(arg, func(n ast.Node) bool {
			if lit, ok := n.(*ast.BasicLit); ok && found == "" {
				if text, err := strconv.Unquote(lit.Value); err == nil {
					found = text
				}
			}
			return found == ""
		})
	}
	return found
}

// TestNoSleepingTests verifies that tests wait for events instead of sleeping, because a fixed delay is too long on one
// machine and too short on another. Packages that use synctest are exempt, since a sleep in a bubble is exact and takes
// no real time.
func TestNoSleepingTests(t *testing.T) {
	all := sources(t)
	bubbles := map[string]bool{}
	for _, s := range all {
		if s.imports("testing/synctest") {
			bubbles[filepath.Dir(s.path)] = true
		}
	}
	for _, s := range all {
		if !s.test() || bubbles[filepath.Dir(s.path)] {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok && sel.Sel.Name == "Sleep" {
				if pkg, ok := sel.X.(*ast.Ident); ok && pkg.Name == "time" {
					t.Errorf("%s: time.Sleep in a test", s.at(sel))
				}
			}
			return true
		})
	}
}
