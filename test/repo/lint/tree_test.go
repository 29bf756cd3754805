package lint_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// root is the root of the repository, relative to this package.
const root = "../../.."

// module is the path of the module.
const module = "github.com/brolga-io/brolga"

// source is a Go file.
type source struct {
	path   string // relative to the root, with slashes
	syntax *ast.File
	files  *token.FileSet
}

// test reports whether a file is a test or only used by tests, such as package
// shard/shardtest. torture, soak and churn are programs with tests of their own.
func (s source) test() bool {
	isProgram := slices.ContainsFunc([]string{"torture", "soak", "churn"}, func(name string) bool {
		return strings.HasPrefix(s.path, "test/fault/"+name+"/")
	})
	return strings.HasSuffix(s.path, "_test.go") || strings.HasSuffix(filepath.Dir(s.path), "test") ||
		(strings.HasPrefix(s.path, "test/") && !isProgram)
}

// imports reports whether the file imports a package.
func (s source) imports(path string) bool {
	for _, imp := range s.syntax.Imports {
		if imp.Path.Value == strconv.Quote(path) {
			return true
		}
	}
	return false
}

// internalPackage returns the path of the file's package relative to internal/, or "" if it is elsewhere.
func (s source) internalPackage() string {
	pkg, ok := strings.CutPrefix(filepath.Dir(s.path), "internal/")
	if !ok {
		return ""
	}
	return pkg
}

// at returns the file and line of a node.
func (s source) at(n ast.Node) string {
	return s.files.Position(n.Pos()).String()
}

// tracked returns the files that git tracks or would add.
func tracked(t *testing.T) []string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "git", "-C", root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	if err != nil {
		t.Skipf("needs a git checkout: git ls-files: %v", err) // make lint fails in this case
	}
	var files []string
	for path := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00"), "\x00") {
		if _, err := os.Stat(filepath.Join(root, path)); err == nil {
			files = append(files, path)
		}
	}
	return files
}

// parsed caches the result of sources. It needs no lock, because the callers do not run in parallel.
var parsed []source

// sources parses all Go files, once.
func sources(t *testing.T) []source {
	t.Helper()
	if parsed != nil {
		return parsed
	}
	var all []source
	files := token.NewFileSet()
	for _, path := range tracked(t) {
		if !strings.HasSuffix(path, ".go") || strings.Contains(path, "/testdata/") {
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			t.Fatal(err)
		}
		syntax, err := parser.ParseFile(files, path, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, source{path, syntax, files})
	}
	if len(all) < 50 {
		t.Fatalf("only %d Go files found", len(all))
	}
	parsed = all
	return all
}
