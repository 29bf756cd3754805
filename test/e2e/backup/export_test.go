//go:build integration

package backup

import (
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

func TestExportIncludesLaterUploads(t *testing.T) {
	t.Parallel()
	url := "file://" + t.TempDir()
	settings := []string{"storage.url=" + url, "remote.log.manager.task.interval.ms=100"}
	c := start(t, 1, settings...)
	c.create("first", 1, "remote.storage.enable=true")
	c.await("storage status", "Last garbage collection")
	exports := func() []string {
		out, _ := try(t, 0, "export", "backup", "list", "--from", url)
		return regexp.MustCompile(`\d{8}T\d{6}Z-\w+`).FindAllString(out, -1)
	}
	first := exports()[0]
	c.create("t", 1, "remote.storage.enable=true", "local.retention.ms=100")
	waittest.Until(t, "the export is replaced", func() bool {
		names := exports()
		return len(names) == 1 && names[0] != first
	})
	c.produce("t", 100, 100)
	c.await("storage status --topic t --json", `"remoteEndOffset": 100`)
	want := c.contents("t", 100)
	c.kill()

	restored := restore(t, 1, settings, "--from", url, "--at", exports()[0])
	restored.awaitDownload()
	restored.expect("t", want)
}
