package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/framework/dump"
	"github.com/brolga-io/brolga/test/framework/history"
)

// dryRunRecovery runs log recovery on a copy of a node's files and records each resulting log end offset in the history. This
// is the only way to observe recovery in isolation, because a restarted follower may truncate its log immediately
// afterwards.
func (r *round) dryRunRecovery(n *cluster.Node) {
	copied := filepath.Join(r.dir, fmt.Sprint("rehearsal", n.ID))
	if err := copyLogs(n.Data, copied); err != nil {
		r.logf("skipping the recovery dry run for node %d: %v", n.ID, err)
		return
	}
	when := fmt.Sprintf("before start %d at %.1fs", n.Starts()+1, time.Since(r.begin).Seconds())
	all, err := dump.Recover(vfs.OS, copied, proctest.ClusterID, int32(n.ID), when, topic)
	if err != nil {
		r.reportViolation("I19 recovery safety: %v", err)
	}
	r.h.Record(func(h *history.History) { h.Recoveries = append(h.Recoveries, all...) })
	if err := os.RemoveAll(copied); err != nil {
		r.logf("%v", err)
	}
}

// copyLogs copies the topic's logs and the checkpoints of a data directory.
func copyLogs(from, to string) error {
	if err := errors.Join(os.RemoveAll(to), os.Mkdir(to, 0o755)); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := e.Name()
		switch {
		case e.IsDir() && !strings.HasPrefix(name, topic+"-"):
			continue
		case e.IsDir():
			err = os.CopyFS(filepath.Join(to, name), os.DirFS(filepath.Join(from, name)))
		default:
			var b []byte
			if b, err = os.ReadFile(filepath.Join(from, name)); err == nil {
				err = os.WriteFile(filepath.Join(to, name), b, 0o644)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
