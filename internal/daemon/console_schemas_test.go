package daemon

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
)

func TestConsoleUsesConfiguredSchemaRegistry(t *testing.T) {
	t.Parallel()
	external := srfake.New(srfake.WithAuth("Basic YWRhOmh1bnRlcjI=")) // ada:hunter2
	defer external.Close()
	external.SeedSchema("external-value", 1, 1, sr.Schema{Schema: `"string"`})
	n := start(t, t.TempDir(), withConsole, "console.schema.registry.url="+strings.Replace(external.URL(), "//", "//ada:hunter2@", 1))
	defer n.stop()
	got := fetchText(t, consoleAddress(t, n.text.String())+"/api/v1/clusters/brolga/subjects")
	if !strings.Contains(got, `"external-value"`) || strings.Contains(got+n.text.String(), "hunter2") {
		t.Errorf("subjects = %s, want external-value and no password", got)
	}
}
