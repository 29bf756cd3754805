package lint_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestMixedConditionsHaveParentheses requires (a && b) || c instead of a && b || c.
func TestMixedConditionsHaveParentheses(t *testing.T) {
	for _, s := range sources(t) {
		for _, operand := range bareConjunctions(s.syntax) {
			t.Errorf("%s: put parentheses around && inside ||", s.at(operand))
		}
	}
}

// bareConjunctions returns the && expressions that are operands of || and have no parentheses.
func bareConjunctions(tree ast.Node) (found []ast.Expr) {
	for n := range ast.Preorder(tree) {
		or, ok := n.(*ast.BinaryExpr)
		if !ok || or.Op != token.LOR {
			continue
		}
		for _, operand := range []ast.Expr{or.X, or.Y} {
			if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
				found = append(found, and)
			}
		}
	}
	return found
}

func TestBareConjunctionsAreRecognized(t *testing.T) {
	for code, want := range map[string]int{
		"a && b || c":           1,
		"a || b && c":           1,
		"a && b || c || d && e": 2,
		"f(!(a || b && c))":     1,
		"(a && b) || c":         0,
		"a && (b || c)":         0,
		"a || b || c":           0,
	} {
		tree, err := parser.ParseExpr(code)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(bareConjunctions(tree)); got != want {
			t.Errorf("%s lacks %d pairs of parentheses, want %d", code, got, want)
		}
	}
}

// maxFunctionLines is the most lines of code in the body of a function.
const maxFunctionLines = 120

// longTables lists the functions that may exceed maxFunctionLines, because they only return a table.
var longTables = []string{
	"internal/broker/api/dispatch_table.go table",
}

// TestFunctionLength limits the code in a function. It replaces the linter funlen, which also counts blank lines and so
// discourages paragraphs.
func TestFunctionLength(t *testing.T) {
	for _, s := range sources(t) {
		if ast.IsGenerated(s.syntax) {
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, s.path))
		if err != nil {
			t.Fatal(err)
		}

		for _, decl := range s.syntax.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || f.Body == nil || slices.Contains(longTables, s.path+" "+f.Name.Name) {
				continue
			}
			body := text[s.files.Position(f.Body.Lbrace).Offset+1 : s.files.Position(f.Body.Rbrace).Offset]
			if n := codeLines(string(body)); n > maxFunctionLines {
				t.Errorf("%s: %s has %d lines of code, and the limit is %d", s.at(f), f.Name.Name, n, maxFunctionLines)
			}
		}
	}
}

// codeLines counts the lines that are neither blank nor only a comment.
func codeLines(text string) (count int) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
			count++
		}
	}
	return count
}

func TestCommentsAndBlankLinesAreNotCode(t *testing.T) {
	const body = "\n\ta := 1\n\n\t// The reason.\n\treturn a // another reason\n"
	if got := codeLines(body); got != 2 {
		t.Errorf("codeLines(%q) = %d, want 2", body, got)
	}
}
