//go:build integration

package backup

import (
	"regexp"
	"testing"
)

func TestExportIncludesLaterUploads(t *testing.T) {
	t.Parallel()
	url := "file://" + t.TempDir()
	settings := []string{"storage.url=" + url, "remote.log.manager.task.interval.ms=100"}
	c := start(t, 1, settings...)
	c.create("t", 1, "remote.storage.enable=true", "local.retention.ms=100")
	c.await("storage status", "Last garbage collection")
	c.produce("t", 100, 100)
	c.await("storage status --topic t --json", `"remoteEndOffset": 100`)
	want := c.contents("t", 100)
	c.kill()

	name := regexp.MustCompile(`\d{8}T\d{6}Z-\w+`).FindString(brolga(t, 0, "export", "backup", "list", "--from", url))
	restored := restore(t, 1, settings, "--from", url, "--at", name)
	restored.awaitDownload()
	restored.expect("t", want)
}
