package cli

import (
	"go/build"
	"slices"
	"strings"
	"testing"
)

func TestToolFamiliesDoNotImportEachOther(t *testing.T) {
	families := []string{
		"acls", "backup", "balance", "clientmetrics", "cluster", "configs", "doctor", "dumplog", "groups", "messages", "mirror", "ops",
		"reassign", "roles", "schemas", "tasks", "tokens", "topics", "transactions",
	}
	for _, dir := range append([]string{"admin", "inspect", "native"}, families...) {
		pkg, err := build.ImportDir(dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range slices.Concat(pkg.Imports, pkg.TestImports) {
			if _, name, _ := strings.Cut(path, "/internal/cli/"); slices.Contains(families, name) {
				t.Errorf("%s imports %s, want shared code in admin or inspect", dir, name)
			}
		}
	}
}
