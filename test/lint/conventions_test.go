package lint_test

import (
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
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

// TestStatementsDoOneThing rejects two forms that hide a change of state in production code: a statement in an if header that the
// condition does not use, and an assignment of four or more values.
func TestStatementsDoOneThing(t *testing.T) {
	for _, s := range sources(t) {
		if s.internalPackage() == "" || s.test() || ast.IsGenerated(s.syntax) {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.IfStmt:
				if !conditionUsesHeader(n) {
					t.Errorf("%s: move the statement out of the if header", s.at(n))
				}
			case *ast.AssignStmt:
				if len(n.Rhs) >= 4 {
					t.Errorf("%s: split this assignment of %d values", s.at(n), len(n.Rhs))
				}
			}
			return true
		})
	}
}

func conditionUsesHeader(n *ast.IfStmt) bool {
	used := func(target ast.Expr) bool {
		for part := range ast.Preorder(n.Cond) {
			if e, ok := part.(ast.Expr); ok && types.ExprString(e) == types.ExprString(target) {
				return true
			}
		}
		return false
	}
	switch header := n.Init.(type) {
	case *ast.AssignStmt:
		return header.Tok == token.DEFINE || slices.ContainsFunc(header.Lhs, used)
	case *ast.IncDecStmt:
		return used(header.X)
	}
	return n.Init == nil
}
