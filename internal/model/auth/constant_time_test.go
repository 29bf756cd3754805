package auth

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"testing"
)

// TestSecretsAreComparedInConstantTime inspects the source code that verifies passwords. It may compare only names
// directly; everything else must use crypto/subtle or crypto/hmac (CVE-2021-38153).
func TestSecretsAreComparedInConstantTime(t *testing.T) {
	files := token.NewFileSet()
	constant := func(e ast.Expr) bool {
		switch e := e.(type) {
		case *ast.BasicLit:
			return true
		case *ast.Ident:
			return e.Name == "nil" || ast.IsExported(e.Name)
		}
		return false
	}
	isName := func(e ast.Expr) bool {
		i, ok := e.(*ast.Ident)
		return ok && (i.Name == "name" || i.Name == "authzID")
	}
	for _, name := range []string{"plain.go", "scram.go"} {
		f, err := parser.ParseFile(files, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.BinaryExpr:
				if (n.Op == token.EQL || n.Op == token.NEQ) && !constant(n.X) && !constant(n.Y) && !(isName(n.X) && isName(n.Y)) {
					t.Errorf("%s: comparison is not constant-time", files.Position(n.Pos()))
				}
			case *ast.SelectorExpr:
				of, _ := n.X.(*ast.Ident)
				if slices.Contains([]string{"Equal", "Compare", "DeepEqual", "EqualFold"}, n.Sel.Name) && (of == nil || of.Name != "hmac") {
					t.Errorf("%s: %s is not constant-time", files.Position(n.Pos()), n.Sel.Name)
				}
			}
			return true
		})
	}
}
