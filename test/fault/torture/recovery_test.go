package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/framework/history"
)

// crashedDataDir returns the data directory of a killed node, with three synced records and one unsynced record.
func crashedDataDir(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	dirs, err := logdir.Open(logdir.Config{
		Dirs: []string{dir}, NodeID: 1, ClusterID: proctest.ClusterID, Format: true, NewID: func() logdir.UUID { return logdir.UUID{9} },
	},
		vfs.OS, func() int64 { return time.Now().UnixMilli() })
	if err != nil {
		t.Fatal(err)
	}
	log, err := dirs.Create(commitlog.TopicPartition{Topic: topic}, [16]byte{1}, logdir.DirAssignment{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		if i == 3 {
			dirs.Flush()
		}
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(time.Now().UnixMilli(), nil, []byte("value"))
		if _, err := log.Append(0, b.Build(nil), commitlog.AppendCheck{}); err != nil {
			t.Fatal(err)
		}
	}
	if err := dirs.Close(false); err != nil {
		t.Fatal(err)
	}
	return dir
}

func runDryRun(t *testing.T, data string) *round {
	t.Helper()
	r := &round{options: &options{dir: t.TempDir()}, begin: time.Now(), h: &history.History{}}
	r.dryRunRecovery(&cluster.Node{ID: 1, Data: data})
	return r
}

// TestDryRunRecovery verifies that the dry run records the log end offsets and leaves the original files unchanged.
func TestDryRunRecovery(t *testing.T) {
	data := crashedDataDir(t)
	r := runDryRun(t, data)
	if len(r.violations) > 0 {
		t.Fatalf("got the violations %v, want none", r.violations)
	}
	if len(r.h.Recoveries) != 1 {
		t.Fatalf("got the recoveries %+v, want one", r.h.Recoveries)
	}
	if end := r.h.Recoveries[0].End; end != 4 {
		t.Fatalf("the recovered log ends at %d, want 4", end)
	}
	if synced := r.h.Recoveries[0].Synced; synced != 3 {
		t.Fatalf("the log was synced up to %d, want 3", synced)
	}
	if found := history.RecoverySafety(r.h); len(found) > 0 {
		t.Error(found)
	}
	segment := filepath.Join(data, topic+"-0", "00000000000000000000.log")
	b, err := os.ReadFile(segment)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(segment, b[:len(b)/2], 0o644); err != nil {
		t.Fatal(err)
	}
	r = runDryRun(t, data)
	if len(r.h.Recoveries) != 1 || !r.h.Recoveries[0].Refused {
		t.Errorf("log with lost synced data: %+v, %v", r.h.Recoveries, r.violations)
	}
	if after, err := os.ReadFile(segment); err != nil || len(after) != len(b)/2 {
		t.Errorf("the dry run changed the log to %d bytes: %v", len(after), err)
	}
	if err := os.WriteFile(filepath.Join(data, "meta.properties"), []byte("version=1\nnode.id=7\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if r = runDryRun(t, data); len(r.violations) != 1 || !strings.HasPrefix(r.violations[0], "I19") {
		t.Errorf("a directory of another node: %v", r.violations)
	}
	if left, err := os.ReadDir(r.dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
