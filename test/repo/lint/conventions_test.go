package lint_test

import (
	"go/ast"
	"go/parser"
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

// deliberateDelays lists the functions that may sleep once, because the delay is part of the experiment and not a wait for an event.
var deliberateDelays = []string{
	"internal/cli/stop_test.go awaitIdle",                              // measures CPU time
	"test/e2e/apps/backup_test.go TestBankSurvivesLossOfEveryDisk",     // varies the moment of a kill
	"test/e2e/compat/crash_test.go TestAcknowledgedRecordsSurviveKill", // varies the moment of a kill
	"test/e2e/compat/share_waits_test.go BenchmarkDelayedRecords",      // measures CPU time
	"test/e2e/compat/share_order_test.go doJob",                        // simulates work
	"test/e2e/compat/share_order_test.go TestKeyOrderUnderTorture",     // sets the length of a freeze
	"test/framework/harness/slow_store.go startSlowStore",              // injects latency
	"test/e2e/allfeatures/outage_test.go TestNothingWaitsSilently",     // sets the length of an outage
	"test/e2e/tables/bench_test.go produceP99",                         // paces a load
	"test/e2e/tiering/bench_test.go produceP99",                        // paces a load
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
	unused := slices.Clone(deliberateDelays)
	for _, s := range all {
		if !s.test() || bubbles[filepath.Dir(s.path)] {
			continue
		}
		for _, decl := range s.syntax.Decls {
			name := s.path
			if f, ok := decl.(*ast.FuncDecl); ok {
				name += " " + f.Name.Name
			}
			for _, n := range sleeps(decl) {
				if i := slices.Index(unused, name); i >= 0 {
					unused = slices.Delete(unused, i, i+1)
					continue
				}
				t.Errorf("%s: time.Sleep or a bare <-time.After in a test; use package waittest or synctest", s.at(n))
			}
		}
	}
	for _, name := range unused {
		t.Errorf("remove %q from deliberateDelays", name)
	}
}

// sleeps returns the uses of time.Sleep, and the receives from a new timer that are not one of several cases of a select.
func sleeps(tree ast.Node) (found []ast.Node) {
	alternatives := map[ast.Node]bool{}
	ast.Inspect(tree, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectStmt:
			for _, clause := range n.Body.List {
				alternatives[clause.(*ast.CommClause).Comm] = len(n.Body.List) > 1
			}
		case *ast.SelectorExpr:
			if types.ExprString(n) == "time.Sleep" {
				found = append(found, n)
			}
		case *ast.UnaryExpr:
			switch callee, _, _ := strings.Cut(types.ExprString(n), "("); callee {
			case "<-time.After", "<-time.NewTimer", "<-time.Tick":
				found = append(found, n)
			}
		}
		return !alternatives[n]
	})
	return found
}

func TestSleepsAreRecognized(t *testing.T) {
	for code, want := range map[string]int{
		"time.Sleep(d)":                                  1,
		"<-time.After(d)":                                1,
		"_ = <-time.After(d)":                            1,
		"<-time.NewTimer(d).C":                           1,
		"for ; ; <-time.After(d) {}":                     1,
		"select { case <-time.After(d): }":               1,
		"select { case <-c: <-time.After(d); default: }": 1,
		"select { case <-c: ; case <-time.After(d): }":   0,
		"deadline := time.After(d)":                      0,
	} {
		tree, err := parser.ParseExpr("func() {" + code + "}")
		if err != nil {
			t.Fatal(err)
		}
		if got := len(sleeps(tree)); got != want {
			t.Errorf("%s has %d sleeps, want %d", code, got, want)
		}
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
