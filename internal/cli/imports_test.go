package cli

import (
	"go/build"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestCommandsDoNotImportEachOther(t *testing.T) {
	shared, err := filepath.Glob("*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	nested, err := filepath.Glob("*/*/*.go")
	if err != nil || len(nested) == 0 {
		t.Fatalf("found no commands: %v", err)
	}
	dirs := map[string]bool{}
	for _, file := range append(shared, nested...) {
		dirs[filepath.Dir(file)] = true
	}
	for dir := range dirs {
		pkg, err := build.ImportDir(dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range slices.Concat(pkg.Imports, pkg.TestImports) {
			_, name, _ := strings.Cut(path, "/internal/cli/")
			if strings.HasPrefix(name, "brolga/") || strings.HasPrefix(name, "kafka/") {
				t.Errorf("%s imports %s, want shared code outside brolga/ and kafka/", dir, name)
			}
		}
	}
}
