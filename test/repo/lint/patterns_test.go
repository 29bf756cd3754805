package lint_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestPatternsUseTheCostModel verifies that servers parse regular expressions only through package pattern. Constant patterns use
// MustCompile.
func TestPatternsUseTheCostModel(t *testing.T) {
	exempt := []string{
		"base/pattern/",
		"cli/",                                             // the user's own process
		"model/auth/rules.go", "model/config/providers.go", // the configuration file
		"client/schema/jsonschema/ecma.go", // after Budget.ChargeBacktracking
	}
	call := regexp.MustCompile(`\b(regexp2?\.(Compile|Match)\w*|syntax\.Parse)\(`)
	internal := os.DirFS(filepath.Join(root, "internal"))
	err := fs.WalkDir(internal, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") ||
			slices.ContainsFunc(exempt, func(prefix string) bool { return strings.HasPrefix(path, prefix) }) {
			return err
		}
		text, err := fs.ReadFile(internal, path)
		if found := call.Find(text); found != nil {
			t.Errorf("internal/%s calls %s): use package pattern", path, found)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
