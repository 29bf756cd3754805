package lint_test

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// readsBytes lists the files and directories below internal/ that read something other than a person's text.
var readsBytes = []string{
	"base/textfile/",

	// Stored data, and files that programs write.
	"base/vfs/", "cli/kafka/cluster/storage_info.go", "cli/kafka/dumplog/", "client/monitor/history/", "launch/daemon/seed.go",
	"launch/kubernetes/api.go", "launch/lab/properties.go", "model/wire/gen/", "service/console/clusters.go", "service/console/ui/",

	// AWS's SDK reads these files itself, so a byte order mark must be detected rather than removed.
	"model/auth/awscreds/source.go",

	// The operating system's files.
	"cli/brolga/health/", "cli/kafka/server/server_stop.go", "cli/nodeinfo/local_process.go", "launch/container/host.go",
	"launch/host/container.go", "launch/host/memory_limit.go",
}

// TestSavedFilesAreReadAsText verifies that whole files are read through package textfile, which honors a byte order mark.
func TestSavedFilesAreReadAsText(t *testing.T) {
	for _, s := range sources(t) {
		path, isInternal := strings.CutPrefix(s.path, "internal/")
		isProduct := (isInternal || strings.HasPrefix(path, "embedded/")) && !s.test()
		if !isProduct || slices.ContainsFunc(readsBytes, func(prefix string) bool { return strings.HasPrefix(path, prefix) }) {
			continue
		}

		ast.Inspect(s.syntax, func(n ast.Node) bool {
			if name, ok := n.(*ast.SelectorExpr); ok && slices.Contains([]string{"os.ReadFile", "fs.ReadFile"}, types.ExprString(name)) {
				t.Errorf("%s: use textfile.Read, or add the file to readsBytes if no person saves what it reads", s.at(n))
			}
			return true
		})
	}
}
