package logdir

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// openWithJournaledTail returns the log of t-0, with two flushed records and eight that only the journal has made durable.
func (w *testEnv) openWithJournaledTail() (*Dirs, *commitlog.Log) {
	w.t.Helper()
	w.cfg.Stepped = true
	d := w.open()
	d.SetJournal(true)
	d.StepJournals()
	w.must(d.Registered(7, true))

	log := w.create(d, tp("t", 0), id(1))
	w.fill(log, 2)
	d.Flush()
	for range 2 {
		w.fill(log, 4)
		w.commit(d, log)
	}
	if got := log.RecoveryPoint(); got != 2 {
		w.t.Fatalf("the recovery point is %d, want 2", got)
	}
	return d, log
}

// runKafka changes t-0 without regard to the journal, and leaves the checkpoints in Kafka's format.
func (w *testEnv) runKafka(change func(*commitlog.Log)) {
	w.t.Helper()
	w.nowMs.Add(1000) // so that new records differ from the old ones
	log, err := commitlog.Open("data/t-0", commitlog.Options{
		Env: &commitlog.Env{FS: w.fs, Now: w.now, FDs: commitlog.NewFDCache(0)}, Config: w.cfg.Log,
	})
	w.must(err)
	change(log)

	w.must(writeForeignCheckpoint(w.fs, "data/"+recoveryPointName, offsets{tp("t", 0): log.EndOffset()}))
	w.must(log.Close(true))
	w.must(writeCleanShutdown(w.fs, "data", 9))
	w.must(MarkForeign(w.fs, "data"))
}

func TestJournalIsComparedWithTheLogsAfterKafka(t *testing.T) {
	t.Parallel()
	const damaged = -1
	truncateAndFill := func(offset int64, records int) func(*testEnv, *commitlog.Log) {
		return func(w *testEnv, log *commitlog.Log) {
			w.must(log.TruncateTo(offset))
			w.fill(log, records)
		}
	}
	compact := func(w *testEnv, log *commitlog.Log) {
		truncateAndFill(2, 4)(w, log)
		w.must(writeForeignCheckpoint(w.fs, "data/"+cleanerOffsetName, offsets{tp("t", 0): 6}))
	}

	for name, c := range map[string]struct {
		change func(*testEnv, *commitlog.Log)
		end    int64
	}{
		"the whole tail was lost":       {truncateAndFill(2, 0), 10},
		"a part of the tail was lost":   {truncateAndFill(5, 0), 10},
		"nothing was lost":              {truncateAndFill(10, 0), 10},
		"records follow the journal's":  {truncateAndFill(10, 3), 13},
		"compaction rewrote batches":    {compact, 10},
		"another record took an offset": {truncateAndFill(5, 1), damaged},
		"others took all offsets":       {truncateAndFill(2, 20), damaged},
		"flushed records were removed":  {truncateAndFill(1, 0), damaged},
		"the log was replaced":          {truncateAndFill(0, 10), damaged},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestEnv(t)
			d, _ := w.openWithJournaledTail()
			w.abandon(d)
			w.runKafka(func(log *commitlog.Log) { c.change(w, log) })

			offered := false
			w.must(AcceptJournalLoss(w.fs, "data", func(error) bool {
				offered = true
				return false
			}))
			if want := c.end == damaged; offered != want {
				t.Errorf("accept-loss offers to give up the journal: %v, want %v", offered, want)
			}
			if c.end != damaged {
				w.end(w.open(), tp("t", 0), c.end)
				return
			}

			const segment = "data/t-0/00000000000000000000.log"
			before := w.readFile(segment)
			_, err := Open(w.cfg, w.fs, w.now)
			if !errors.Is(err, journal.ErrDamaged) || !strings.Contains(err.Error(), "t-0") {
				t.Errorf("Open returned %v, want a damaged journal that names t-0", err)
			}
			if w.readFile(segment) != before {
				t.Error("the damaged journal was replayed")
			}
		})
	}
}

// An import would otherwise take the lost tail of a compacted segment for a gap, and declare it flushed.
func TestImportKeepsTheRecoveryPointsOfAJournal(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.openWithJournaledTail()
	w.loseUnsynced()
	w.put("data/t-0/00000000000000000010.log", "")

	w.must(RaiseRecoveryPoints(w.fs, "data", func(commitlog.TopicPartition, int64, bool) (int64, error) { return 10, nil }))
	w.must(MarkForeign(w.fs, "data"))

	slice, err := w.get(w.open(), tp("t", 0)).Read(2, 1<<20, 10, true)
	w.must(err)
	defer slice.Release()
	if slice.NextOffset != 10 {
		t.Errorf("read up to offset %d, want 10", slice.NextOffset)
	}
}

func TestTornTailIsNoContradiction(t *testing.T) {
	t.Parallel()
	for seed := range uint64(50) {
		w := newTestEnv(t)
		w.openWithJournaledTail()
		w.fs = w.mem.CrashClone(vfstest.RandomCrash(seed))
		w.must(MarkForeign(w.fs, "data"))
		w.end(w.open(), tp("t", 0), 10)
	}
}
