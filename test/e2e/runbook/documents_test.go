package runbook

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	guidePath   = "docs/operate/guide.md"
	runbookPath = "docs/operate/runbook.md"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root(t), path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEveryAlertHasARunbookEntry(t *testing.T) {
	var alerts, entries []string
	for _, rule := range strings.Split(read(t, "deploy/monitoring/alerts.yml"), "- alert: ")[1:] {
		name, _, _ := strings.Cut(rule, "\n")
		alerts = append(alerts, name)
		if link := `runbook: "` + runbookPath + "#" + strings.ToLower(name) + `"`; !strings.Contains(rule, link) {
			t.Errorf("%s lacks the annotation %s", name, link)
		}
	}
	for _, entry := range regexp.MustCompile(`(?m)^### (.*)\n\n[^#]`).FindAllStringSubmatch(read(t, runbookPath), -1) {
		entries = append(entries, entry[1])
		if !slices.Contains(alerts, entry[1]) {
			t.Errorf("%s has an entry for %s, which is not an alert", runbookPath, entry[1])
		}
	}
	for _, name := range alerts {
		if !slices.Contains(entries, name) {
			t.Errorf("%s has no entry for %s", runbookPath, name)
		}
	}
}
