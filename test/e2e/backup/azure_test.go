//go:build integration

package backup

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/azurite"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestAzure tiers a topic and takes a backup with a SAS token, and restores the cluster with a shared key. Each of the three begins
// while the store is paused, and continues while it is killed.
func TestAzure(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	const url = azurite.URL + "/production"
	store, token := azurite.Start(t, true), azurite.SASToken("rwdl")
	settings := func(credential string) []string {
		return []string{
			"storage.url=" + url, "storage.azure.endpoint=" + store.Endpoint(), credential, "storage.request.timeout.ms=3000",
			"remote.log.manager.task.interval.ms=200", "remote.log.manager.task.retry.backoff.max.ms=500",
		}
	}
	var output strings.Builder
	outage := func(c cluster, begin func()) {
		t.Helper()
		store.Pause()
		begin()
		output.WriteString(brolga(t, 1, "timed out", c.args("storage check")...))
		store.Kill()
		output.WriteString(brolga(t, 1, "unreachable", c.args("storage check")...))
		output.WriteString(harness.BrolgaTools().Run(t, "", "brolga", c.args("storage status --json")...).Stdout)
		store.Restart()
	}

	c := start(t, 3, settings("storage.azure.sas.token="+token)...)
	c.create("tiered", 1, "remote.storage.enable=true", "segment.bytes=1048576", "local.retention.ms=100")
	c.create("plain", 3)
	c.produce("plain", 3000, 2000)
	c.produce("tiered", 2000, 2000)
	outage(c, func() { c.produce("tiered", 2000, 2000) })
	store.Pause()
	c.produce("tiered", 2000, 2000)
	brolga(t, 1, "timed out", c.args("storage check")...)
	store.Resume() // the requests that have timed out take effect late
	c.await("storage status --topic tiered --json", `"localStartOffset": 6000`)
	tiered, plain := c.contents("tiered", 6000), c.contents("plain", 3000)
	for i := range 6000 {
		if !strings.HasSuffix(tiered[fmt.Sprint("0@", i)], fmt.Sprint(" ", i%2000, " ", strings.Repeat("v", 2000))) {
			t.Fatalf("the record at offset %d is missing or differs", i)
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), 2*waittest.Timeout)
	defer cancel()
	backup := exec.CommandContext(ctx, harness.Binary(t), c.args("backup create")...)
	outage(c, func() {
		if err := backup.Start(); err != nil {
			t.Fatal(err)
		}
	})
	if err := backup.Wait(); err != nil { // a backup may fail, but one that succeeds must be complete
		t.Log("the backup during the outage failed:", err)
		c.await("backup create", "")
	}
	config := c.Node(1).Config(t)
	waittest.Eventually(t, func() error {
		_, err := try(t, 0, "export", "backup", "list", "--config", config)
		return err
	})
	output.WriteString(c.run("configs --describe --all --entity-type brokers --entity-name 1"))
	c.kill()
	brolga(t, 0, "", "backup", "copy", "--config", config, "--to", azurite.URL+"/copy")
	brolga(t, 0, "", "backup", "verify", "--config", config, "--from", azurite.URL+"/copy")
	brolga(t, 1, "invalid Azure endpoint", "backup", "list", "--config", config, "--endpoint", "http://"+store.Address+"/other")

	f := fleet.New(t, 2, withDefaults(settings("storage.azure.account.key="+azurite.Key))...)
	for _, n := range f.Nodes {
		output.WriteString(brolga(t, 0, "", "restore", "cluster", n.Config(t), "--from", url))
	}
	restored := cluster{t, f, f.Admin(t)}
	outage(restored, func() {
		for _, n := range f.Nodes {
			n.Start(t)
		}
		f.AwaitBrokers(t, len(f.Nodes))
	})
	restored.awaitDownload()
	restored.expect("tiered", tiered)
	restored.expect("plain", plain)
	restored.kill()
	store.Kill()

	for _, f := range []*fleet.Fleet{c.Fleet, f} {
		for _, n := range f.Nodes {
			output.WriteString(n.Log())
		}
	}
	err := filepath.WalkDir(store.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		output.Write(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	_, signature, _ := strings.Cut(token, "sig=")
	for _, secret := range []string{azurite.Key, signature} {
		if before, _, found := strings.Cut(output.String(), secret); found {
			t.Errorf("a secret follows %q", before[max(len(before)-200, 0):])
		}
	}
}
