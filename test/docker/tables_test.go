//go:build integration

package docker

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/harness"
)

// TestTablesExample runs deploy/tables.yml, and queries a table from the host as the guide says.
func TestTablesExample(t *testing.T) {
	const python = "test/tables/python/venv/bin/python"
	needFile(t, python)
	useLocalS3Image(t)
	up(t, "docker-compose.yml", "deploy/tables.yml")
	awaitHealthy(t, "kafka1")
	const commands = "brolga topic create orders && brolga produce orders --value margherita && brolga table create orders"
	if r := runInContainer(t, "kafka1", "", "sh", "-c", commands); r.code != 0 {
		t.Fatal(r.stdout, r.stderr)
	}
	blocks := harness.CodeBlocks(t, "docs/use/tables.md")
	block := func(prefix string) string {
		return blocks[slices.IndexFunc(blocks, func(b harness.CodeBlock) bool { return strings.HasPrefix(b.Text, prefix) })].Text
	}
	if r := run(t, block("CREATE SECRET")+block("ATTACH"), python, "test/tables/python/sql.py"); !strings.Contains(r.stdout, "margherita") {
		t.Error(r.stdout, r.stderr)
	}
}
