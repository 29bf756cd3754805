//go:build integration

package backup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// The only backup of a topic has lost its oldest object. Both kinds of restore recover the other records.
func TestRestoreFromADamagedBackup(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	dir := t.TempDir()
	url := "file://" + dir
	c := start(t, 1, "storage.url="+url)
	c.create("t", 1)
	c.produce("t", 10, 10)
	c.run("backup create first")
	oldest, _ := filepath.Glob(dir + "/*/data/*")
	c.produce("t", 10, 10)
	c.run("backup create second")
	c.run("backup delete first --yes")
	for _, path := range oldest {
		os.Remove(path)
	}
	salvage := func(c cluster, topic string) {
		c.await("storage accept-loss "+topic+"-0 --yes", "")
		if records := poll(t, c.Client(t, kgo.ConsumeTopics(topic)), 10); records[0].Offset != 10 {
			t.Errorf("%s starts at offset %d", topic, records[0].Offset)
		}
		c.awaitDownload()
		c.run("backup create")
		c.run("backup verify")
	}
	brolga(t, 1, "--allow-damaged", c.args("restore topic t --as copy")...)
	c.run("restore topic t --as copy --allow-damaged")
	salvage(c, "copy")
	c.kill()
	salvage(restore(t, 1, []string{"storage.url=" + url}, "--from", url, "--at", "second", "--allow-damaged"), "t")
}
