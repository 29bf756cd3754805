package mirror_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Messages are searched in these files, relative to internal.
var (
	mirrorFiles = []string{
		"mirror/*.go", "cli/brolga/mirror/*.go", "controller/mirror*.go", "api/mirror.go", "adminapi/mirror*.go", "health/mirrors.go",
		"group/mirrored_offsets.go", "replica/mirror*.go",
	}
	// Of the messages in sharedFiles, only those that mention mirrors count.
	sharedFiles = []string{"tiering/repair.go", "schema/registry/topiclog/log.go"}
)

// imperative matches a clause that tells the reader to do something, or that names a command.
var imperative = regexp.MustCompile(`(?i)(^|[.;:,\n] ?|\b(and|or|so|then) )(abort|add|allow|bring|change|check|choose|compare|` +
	`confirm|copy|create|delete|disable|drop|enable|end|exclude|fail|fix|give|grant|install|keep|let|lower|make|move|narrow|omit|pause|` +
	`produce|promote|provide|raise|remove|repeat|replace|reset|restart|resume|revoke|run|save|set|specify|start|stop|try|update|upgrade|` +
	`use|verify|wait|write) \S|\bbrolga [a-z]+ [a-z]|\bkafka-[a-z]`)

// stringOf returns the text of a literal or a concatenation, with … for each other operand.
func stringOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return text
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return stringOf(e.X) + stringOf(e.Y)
		}
	}
	return "…"
}

// messages returns the strings of the files by position, except the help of commands and the names of actions that have failed.
func messages(t *testing.T, patterns []string) map[string]string {
	found, positions := map[string]string{}, token.NewFileSet()
	var visit func(n ast.Node) bool
	visit = func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			key, _ := n.Key.(*ast.Ident)
			return key == nil || !slices.Contains([]string{"Use", "Short", "Long", "Example"}, key.Name)
		case *ast.BasicLit, *ast.BinaryExpr:
			text := stringOf(n.(ast.Expr))
			if strings.Trim(text, "…") != "" {
				found[positions.Position(n.Pos()).String()] = text
				return false
			}
		case *ast.CallExpr:
			name, _ := n.Fun.(*ast.Ident)
			if method, ok := n.Fun.(*ast.SelectorExpr); ok {
				name = method.Sel
			}
			if name != nil && regexp.MustCompile(`^(call|do|failedTo|report|simple|Confirm|.*Var)$`).MatchString(name.Name) {
				for _, argument := range n.Args {
					if body, ok := argument.(*ast.FuncLit); ok {
						ast.Inspect(body, visit)
					}
				}
				return false
			}
		}
		return true
	}
	for _, pattern := range patterns {
		files, err := filepath.Glob(filepath.Join("..", pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s matches no file: %v", pattern, err)
		}
		for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			file, err := parser.ParseFile(positions, name, nil, 0)
			check(t, err)
			ast.Inspect(file, visit)
		}
	}
	return found
}

// A row covers only its own words, so a clause that is added to a listed message needs a row too.
func TestEveryRemedyHasARow(t *testing.T) {
	t.Parallel()
	all := messages(t, mirrorFiles)
	for position, text := range messages(t, sharedFiles) {
		if strings.Contains(text, "mirror") {
			all[position] = text
		}
	}
	listed := slices.Concat(harmlessRemedies, manualRemedies, notRemedies)
	for _, r := range remedies {
		listed = slices.Concat(listed, r.advice, r.variants)
	}
	slices.SortFunc(listed, func(a, b string) int { return len(b) - len(a) })
	used := map[string]bool{}
	for position, text := range all {
		rest := text
		for _, advice := range listed {
			used[advice] = used[advice] || strings.Contains(text, advice)
			rest = strings.ReplaceAll(rest, advice, "…")
		}
		if imperative.MatchString(rest) {
			t.Errorf("%s: add a row to remedies_test.go that follows this advice: %q", position, rest)
		}
	}
	for _, advice := range listed {
		if !used[advice] {
			t.Errorf("no message has the advice %q", advice)
		}
	}
}
