//go:build integration

package docker

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestTablesExample runs deploy/tables.yml, and queries a table from the host as the README and the guide say.
func TestTablesExample(t *testing.T) {
	const python = "test/e2e/tables/python/venv/bin/python"
	needFile(t, python)
	useLocalS3Image(t)
	up(t, "docker-compose.yml", "deploy/tables.yml")
	awaitHealthy(t, "kafka1")
	blocks := slices.Concat(harness.CodeBlocks(t, "README.md"), harness.CodeBlocks(t, "docs/use/tables.md"))
	block := func(prefix string) string {
		return blocks[slices.IndexFunc(blocks, func(b harness.CodeBlock) bool { return strings.HasPrefix(b.Text, prefix) })].Text
	}
	var commands []string
	for _, c := range harness.Readme(t, "Produce and consume") {
		commands = append(commands, strings.Join(c.Words, " "))
	}
	commands = append(commands, block("brolga table create"))
	if r := runInContainer(t, "kafka1", "", "sh", "-ec", strings.Join(commands, "\n")); r.code != 0 {
		t.Fatal(r.stdout, r.stderr)
	}
	if r := run(t, block("CREATE SECRET")+block("ATTACH"), python, "test/e2e/tables/python/sql.py"); r.stdout != "| margherita | 18.5 |\n" {
		t.Error(r.stdout, r.stderr)
	}
	for _, path := range []string{"/lake/tables/file", "/lake/tables/kafka/takeout/metadata/version-hint.text"} {
		preflight, _ := http.NewRequestWithContext(t.Context(), http.MethodOptions, "http://127.0.0.1:8333"+path, nil)
		preflight.Header = http.Header{"Origin": {"https://attacker.example"}, "Access-Control-Request-Method": {"PUT"}}
		resp, err := http.DefaultClient.Do(preflight)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if origin := resp.Header.Get("Access-Control-Allow-Origin"); origin != "" && resp.StatusCode < 300 {
			t.Errorf("the store lets %s access %s", origin, path)
		}
	}
}
