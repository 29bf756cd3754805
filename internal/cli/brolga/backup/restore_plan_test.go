package backup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog/catalogtest"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// runTool runs a command line, and returns its exit code and all of its output.
func runTool(tool func(*process.Env, []string) int, line string) (int, string) {
	env, stdout, stderr := clitest.Env("")
	env.Getenv = os.Getenv
	code := process.Run(env, func(env *process.Env) int { return tool(env, strings.Fields(line)) })
	return code, stdout.String() + stderr.String()
}

func expectRestore(t *testing.T, line string, code int, texts ...string) {
	t.Helper()
	if got, output := runTool(runRestore, line); got != code ||
		slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(output, text) }) {
		t.Errorf("%s: exit code %d, want %d with %q:\n%s", line, got, code, texts, output)
	}
}

// restoreLine returns the command that restores a cluster from a directory, and the node's log directory, which does not exist.
func restoreLine(t *testing.T, store string) (line, logDir string) {
	logDir = filepath.Join(t.TempDir(), "data")
	file := clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:9092\nlog.dirs="+logDir)
	return "cluster " + file + " --from file://" + store, logDir
}

func TestClusterRestoreShowsItsPlan(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := catalogtest.New(t, objstore.NewDir(dir, 0), wire.UUID{1})
	c.Upload(0, 1)
	c.Backup("old", true)
	c.Defaults = map[string]string{"retention.ms": "-1", "cleanup.policy": "delete"}
	c.Backup("new", true)
	line, logDir := restoreLine(t, dir)
	expectRestore(t, line+" --at=", 2, "is empty")
	full := line + " --override log.dir.reserve.bytes=1000000000000000"
	expectRestore(t, full, 1, "76 bytes needed, 0 bytes available", "too little disk space")
	expectRestore(t, full+" --dry-run --lazy", 0, "nothing to download")
	dry := full + " --dry-run --skip-disk-check"
	expectRestore(t, dry, 0, "Backup:   new", "2026-01-31T11:00:00Z", "in the source: retention.ms=-1.")
	expectRestore(t, dry+" --override process.roles=broker --override controller.listener.names=CONTROLLER --brokers 1 "+
		"--override controller.quorum.voters=2@127.0.0.1:9093", 0, "in the source: cleanup.policy=delete, retention.ms=-1.")
	expectRestore(t, dry+" --at old", 0, "does not record the defaults")
	for _, path := range []string{logDir, filepath.Join(dir, catalog.HoldsPrefix(c.StorageID))} {
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%s was created", path)
		}
	}
}

func TestClusterRestoreDoesNotChooseBetweenHistories(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store := objstore.NewDir(dir, 0)
	c := catalogtest.New(t, store, wire.UUID{1})
	line, _ := restoreLine(t, dir)
	line += " --dry-run"
	expired := c.Backup("", true)
	c.Backup("", true)
	c.Apply(&wire.RemoveBackupRecord{Id: expired.ID}) // a copy keeps it
	snapshot := c.Image
	c.Backup("discarded", true)
	expectRestore(t, line, 0, "discarded")
	c.Image = snapshot
	c.Backup("current", true)
	expectRestore(t, line, 1, "different histories", "discarded, taken 2026-01-31T12", "current, taken 2026-01-31T13")
	expectRestore(t, line+" --at 2026-01-31T12:30", 1, "different histories")
	expectRestore(t, line+" --at current", 0)

	c.Now = c.Now.AddDate(0, 1, 0)
	c.Backup("later", true)
	must(t, store.Put(t.Context(), catalog.OwnerPrefix(c.StorageID)+"token", []byte{1}))
	expectRestore(t, line, 1, "discarded", "later")
}

func TestVerifyValidatesNames(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store := objstore.NewDir(dir, 0)
	c := catalogtest.New(t, store, wire.UUID{1})
	d := c.Backup("nightly", true)
	expectBackup(t, "verify nihgtly --from file://"+dir, 1, "neither a name")
	if env, _, _ := clitest.Env(""); runBackup(env, []string{"verify", "", "--from", "file://" + dir}) == 0 {
		t.Error("an empty name selected a backup")
	}
	c.Apply(&wire.TopicRecord{Name: "../outside", TopicId: wire.UUID{9}})
	for want, change := range map[string]func(*catalog.Descriptor){
		"malformed":      func(d *catalog.Descriptor) { d.Name = "\x1b[2J" },
		"another backup": func(d *catalog.Descriptor) { d.Name = "renamed" },
		"topic name":     func(d *catalog.Descriptor) { d.Image = c.Image },
	} {
		changed := *d
		change(&changed)
		must(t, store.Put(t.Context(), catalog.PublishedName(c.StorageID, d.Backup), catalog.Encode(&changed)))
		expectBackup(t, "verify --from file://"+dir, 1, want)
	}
}

func TestRestoreFinishNamesWhatRetentionDeletes(t *testing.T) {
	t.Parallel()
	c := startStoreCluster(t)
	c.produce("ledger", time.Now().AddDate(0, 0, -30))
	c.produce("recent", time.Now())
	expectBackup(t, "create"+c.server, 0)
	expectRestore(t, "topic recent --as a --dry-run"+c.server, 0, "Taken:", "retention.ms=604800000", "available")
	expectRestore(t, "finish"+c.server, 0, "No topic's retention is suspended")
	expectRestore(t, "topic ledger --as b"+c.server, 0)
	expectRestore(t, "finish"+c.server, 1, "Topic b (retention.ms=604800000, retention.bytes=-1) will lose the records at 1 of its 2", "--yes")
}
