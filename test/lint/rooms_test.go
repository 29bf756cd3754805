package lint_test

import (
	"go/ast"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// The doc.go of each package in internal/ has four paragraphs: its purpose, its invariants,
// its concurrency and what it does not do. Packages in test/ must at least describe their
// purpose.
func TestRoomsAreDocumented(t *testing.T) {
	docs := map[string]string{} // by directory
	for _, s := range sources(t) {
		parts := strings.SplitN(s.path, "/", 3)
		if len(parts) < 3 || parts[0] != "internal" && parts[0] != "test" {
			continue
		}
		dir := parts[0] + "/" + parts[1]
		docs[dir] += "" // so that packages without it are found too
		if parts[2] == "doc.go" {
			docs[dir] = s.syntax.Doc.Text()
		}
	}
	for dir, doc := range docs {
		parent, name, _ := strings.Cut(dir, "/")
		paragraphs := strings.Split(strings.TrimSpace(doc), "\n\n")
		switch {
		case doc == "":
			t.Errorf("%s has no doc.go", dir)
		case !strings.HasPrefix(doc, "Package "+name+" ") && !strings.HasPrefix(doc, "Command "+name+" "):
			t.Errorf("doc.go of %s does not begin with Package %s", dir, name)
		case parent == "internal" && len(paragraphs) < 4:
			t.Errorf("doc.go of %s has %d paragraphs, not four", dir, len(paragraphs))
		}
	}
}

// Packages with generic names attract unrelated code.
func TestNoRoomForEverything(t *testing.T) {
	for _, path := range tracked(t) {
		for part := range strings.SplitSeq(strings.TrimSuffix(path, ".go"), "/") {
			switch part {
			case "util", "utils", "common", "helper", "helpers", "manager", "misc":
				t.Errorf("%s: name it after what it does", path)
			}
		}
	}
}

// Packages must not have side effects when they are imported, because several nodes run in one
// process.
func TestNoInit(t *testing.T) {
	for _, s := range sources(t) {
		for _, d := range s.syntax.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "init" {
				t.Errorf("%s: init()", s.at(f))
			}
		}
	}
}

// A panic always means a bug of ours, and its message must say so.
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

// Tests must wait for events. A fixed pause is too long on one machine and too short on
// another. In a synctest bubble it is exact and takes no time, so packages with such tests may
// use it.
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

// cmd/brolga only selects what to run; the code is in other packages.
func TestMainIsSmall(t *testing.T) {
	lines := 0
	for _, s := range sources(t) {
		if strings.HasPrefix(s.path, "cmd/brolga/") && !s.test() {
			lines += strings.Count(s.text, "\n")
		}
	}
	if lines == 0 || lines >= 80 {
		t.Errorf("cmd/brolga has %d lines; it must have some, and fewer than 80", lines)
	}
}
