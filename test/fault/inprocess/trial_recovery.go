package inprocess

import (
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/test/framework/dump"
	"github.com/brolga-io/brolga/test/framework/history"
)

// trialRecovery runs recovery on a copy of a member's files, as the next process will on the originals. It adds the
// resulting end offset of each log to the history.
func (w *Workload) trialRecovery(m *Member, when string) {
	all, err := dump.Recover(copyOf(m.files), dataDir, clusterID, m.ID, when, w.topic)
	if err != nil {
		w.c.failf("%v", err)
	}
	w.h.Record(func(h *history.History) { h.Recoveries = append(h.Recoveries, all...) })
}

// copyOf copies all written data, synced or not, as it would survive a process crash.
func copyOf(files *vfstest.Mem) *vfstest.Mem {
	return files.CrashClone(vfstest.CrashOptions{
		KeepChange:   func(vfstest.Change) bool { return true },
		KeepWrite:    func(_ string, _ int64, n int) int { return n },
		KeepTruncate: func(string, int64) bool { return true },
	})
}
