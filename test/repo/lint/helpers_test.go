package lint_test

import (
	"go/ast"
	"go/types"
	"strings"
	"testing"
)

// TestWaitingIsNotReimplemented rejects test helpers that take a condition and call it in a loop with a timer.
func TestWaitingIsNotReimplemented(t *testing.T) {
	for _, s := range sources(t) {
		if !s.test() || s.internalPackage() == "base/sched/waittest" {
			continue
		}
		for _, decl := range s.syntax.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && (f.Name.Name == "eventually" || (takesCondition(f) && polls(f))) {
				t.Errorf("%s: use package waittest instead of %s", s.at(f), f.Name.Name)
			}
		}
	}
}

func takesCondition(f *ast.FuncDecl) bool {
	for _, param := range f.Type.Params.List {
		switch types.ExprString(param.Type) {
		case "func() bool", "func() error", "func() string":
			return true
		}
	}
	return false
}

func polls(f *ast.FuncDecl) bool {
	loops, pauses := false, false
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			loops = true
		case *ast.SelectorExpr:
			switch types.ExprString(n) {
			case "time.After", "time.NewTicker", "time.Sleep", "time.Tick", "runtime.Gosched":
				pauses = true
			}
		}
	}
	return loops && pauses
}

// TestProcessesAreStartedByProctest verifies that no test or benchmark has its own way to tie a process to its parent.
func TestProcessesAreStartedByProctest(t *testing.T) {
	for _, s := range sources(t) {
		// torture is exempt because it also starts its rounds, in namespaces of their own.
		startsProcesses := strings.HasPrefix(s.path, "bench/") ||
			(strings.HasPrefix(s.path, "test/") && !strings.HasPrefix(s.path, "test/fault/torture/"))
		if (!s.test() && !startsProcesses) || s.internalPackage() == "launch/proctest" {
			continue
		}
		for n := range ast.Preorder(s.syntax) {
			if name, ok := n.(*ast.Ident); ok && name.Name == "Pdeathsig" {
				t.Errorf("%s: use proctest.Start", s.at(n))
			}
		}
	}
}
