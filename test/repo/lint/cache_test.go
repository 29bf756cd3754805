package lint_test

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestCachedTestsHaveNoHiddenInputs verifies what scripts/go-test.sh --cached relies on. A test file that starts programs must
// find one through PATH or proctest. Also, Go records nothing that is read before the first test starts.
func TestCachedTestsHaveNoHiddenInputs(t *testing.T) {
	starts := regexp.MustCompile(`^(exec\.Command(Context)?|os\.StartProcess|syscall\.(Fork)?Exec)\(`)
	readsPath := regexp.MustCompile(`^(exec\.(Command\(|LookPath\(|CommandContext\([^,]+, )"[\w-]+"|(\w+\.)?Binary\(|proctest\.Start)`)
	reads := regexp.MustCompile(`^(os\.(Getenv|LookupEnv|Open|ReadFile|ReadDir|Stat)|filepath\.(Glob|WalkDir)|proctest\.Binary)\(`)
	for _, s := range sources(t) {
		if !strings.HasSuffix(s.path, "_test.go") || strings.HasPrefix(readTracked(t, s.path), "//go:build integration") {
			continue
		}
		if call := findCall(s.syntax, starts); call != nil && findCall(s.syntax, readsPath) == nil {
			t.Errorf("%s: make test may cache %s although it runs a program; use proctest.Start", s.at(call), filepath.Dir(s.path))
		}
		for _, decl := range s.syntax.Decls {
			f, isFunction := decl.(*ast.FuncDecl)
			if isFunction && f.Name.Name != "init" && f.Name.Name != "TestMain" {
				continue
			}
			ast.Inspect(decl, func(n ast.Node) bool {
				if isCall(n, starts) || isCall(n, reads) {
					t.Errorf("%s: Go's test cache cannot see this input; read it in a test, for example with sync.OnceValue", s.at(n))
				}
				_, runsLater := n.(*ast.FuncLit)
				return !runsLater
			})
		}
	}
}

func findCall(tree ast.Node, pattern *regexp.Regexp) ast.Node {
	for n := range ast.Preorder(tree) {
		if isCall(n, pattern) {
			return n
		}
	}
	return nil
}

func isCall(n ast.Node, pattern *regexp.Regexp) bool {
	call, ok := n.(*ast.CallExpr)
	return ok && pattern.MatchString(types.ExprString(call))
}
