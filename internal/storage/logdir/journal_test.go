package logdir

import (
	"encoding/binary"
	"errors"
	"math"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// commit requests durability for logs and waits for it.
func (w *testEnv) commit(d *Dirs, logs ...*commitlog.Log) {
	w.t.Helper()
	done := make(synced, len(logs))
	for _, l := range logs {
		d.SyncSoon(l, done)
	}
	d.StepCommits()
	for _, l := range logs {
		if err := <-done; err != nil || l.DurableEnd() != l.EndOffset() {
			w.t.Fatalf("%s is durable up to %d of %d: %v", l.Dir(), l.DurableEnd(), l.EndOffset(), err)
		}
	}
}

// openJournaled returns the log of t-0, with one synced record and five that are only in the journal.
func (w *testEnv) openJournaled() (*Dirs, *commitlog.Log) {
	w.t.Helper()
	w.cfg.Stepped = true
	d := w.open()
	d.SetJournal(true)
	d.StepJournals()
	l := w.create(d, tp("t", 0), id(1))
	w.fill(l, 1)
	w.must(l.Sync())
	w.fill(l, 5)
	w.commit(d, l)
	if l.RecoveryPoint() != 1 {
		w.t.Fatalf("the recovery point is %d, want 1", l.RecoveryPoint())
	}
	return d, l
}

func (w *testEnv) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func TestJournalSyncsManyLogsOnce(t *testing.T) {
	w := newTestEnv(t)
	syncs := 0
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
		if op == vfstest.OpSync {
			syncs++
		}
		return nil
	})
	w.cfg.JournalBytes = func(string) int64 { return 1 << 20 }
	d, _ := w.openJournaled()
	for range 2 {
		var logs []*commitlog.Log
		for i := range int32(100) {
			logs = append(logs, w.create(d, tp("many", i), id(2)))
			w.fill(logs[i], 1)
		}
		syncs = 0
		w.commit(d, logs...)
	}
	if syncs != 1 {
		t.Errorf("%d syncs, want 1", syncs)
	}
	w.loseUnsynced()
	d = w.open()
	for i := range int32(100) {
		w.end(d, tp("many", i), 2)
	}
}

func TestPeriodicFlushIsSpreadOverItsInterval(t *testing.T) {
	const count = 25
	w := newTestEnv(t)
	d, first := w.openJournaled()
	logs := []*commitlog.Log{first}
	for i := range int32(count - 1) {
		logs = append(logs, w.create(d, tp("many", i), id(2)))
		w.fill(logs[i+1], 1)
	}
	d.selectDirty(d.dirs[0], flushBudget)
	for tick := 1; tick <= int(d.cfg.FlushInterval/journalTick); tick++ {
		d.StepJournals()
		flushed := 0
		for _, l := range logs {
			if l.UnflushedBytes() == 0 {
				flushed++
			}
		}
		if want := min(count, 1+tick/2); flushed != want {
			t.Fatalf("%d logs were flushed after %d ticks, want %d", flushed, tick, want)
		}
	}
}

func TestJournalIsRemoved(t *testing.T) {
	for name, end := range map[string]func(*testEnv, *Dirs){
		"by a clean shutdown": func(w *testEnv, d *Dirs) { w.close(d, true) },
		"after a file was deleted": func(w *testEnv, d *Dirs) {
			w.must(w.fs.Remove("data/.brolga_journal_0"))
			for range journalProgressTicks {
				d.StepJournals()
			}
		},
		"with log.durability=os": func(_ *testEnv, d *Dirs) { d.SetJournal(false); d.StepJournals() },
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			d, _ := w.openJournaled()
			end(w, d)
			w.loseUnsynced()
			if journal.Exists(w.fs, "data") {
				t.Error("the journal still exists")
			}
			w.end(w.open(), tp("t", 0), 6)
		})
	}
}

func TestJournalRestoresNothingThatWasRemoved(t *testing.T) {
	move := func(w *testEnv, d *Dirs, to string) {
		w.must(d.MoveTo(tp("t", 0), to))
		w.must(d.takeOver(d.futures.claim()))
	}
	for name, shorten := range map[string]func(*testEnv, *Dirs, *commitlog.Log){
		"truncation": func(w *testEnv, _ *Dirs, l *commitlog.Log) { w.must(l.TruncateTo(2)) },
		"re-creation": func(w *testEnv, d *Dirs, _ *commitlog.Log) {
			w.must(d.Delete(tp("t", 0), id(1)))
			l := w.create(d, tp("t", 0), id(2))
			w.fill(l, 2)
			w.commit(d, l)
		},
		"rebuild": func(w *testEnv, d *Dirs, _ *commitlog.Log) {
			l, err := d.BeginRebuild(tp("t", 0))
			w.must(err)
			w.fill(l, 2)
			w.must(d.FinishRebuild(tp("t", 0), l))
		},
		"truncation in another directory": func(w *testEnv, d *Dirs, l *commitlog.Log) {
			move(w, d, "other")
			w.must(l.TruncateTo(2))
			move(w, d, "data")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, "data", "other")
			d, l := w.openJournaled()
			shorten(w, d, l)
			w.loseUnsynced()
			w.end(w.open(), tp("t", 0), 2)
		})
	}
}

// Recovery would otherwise take the lost tail of a compacted segment for another gap.
func TestJournalFillsTheTailOfACompactedSegment(t *testing.T) {
	w := newTestEnv(t)
	d, l := w.openJournaled()
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(w.now(), nil, nil)
	raw := b.Build(nil)
	binary.BigEndian.PutUint64(raw, 10)
	binary.BigEndian.PutUint32(raw[12:], 0)
	_, err := l.AppendAsFollower(raw)
	w.must(err)
	w.commit(d, l)
	w.fill(l, 4)
	w.commit(d, l)
	w.loseUnsynced()
	w.put("data/t-0/00000000000000000015.log", "")
	s, err := w.get(w.open(), tp("t", 0)).Read(11, 1<<20, 15, true)
	if err != nil || s.Len() == 0 {
		t.Errorf("offsets 11 to 14 are missing: %v", err)
	}
}

func TestRecordsThatTheJournalRestoresAreNotReportedAsLost(t *testing.T) {
	w := newTestEnv(t)
	w.openJournaled()
	w.fs = w.mem.CrashClone(vfstest.CrashOptions{KeepSector: func(_ string, sector int64) bool { return sector > 0 }})
	d := w.open()
	w.end(d, tp("t", 0), 6)
	if lost, err := w.get(d, tp("t", 0)).ReleaseSalvaged(true); len(lost) > 0 || err != nil {
		t.Error(lost, err)
	}
}

func TestDamagedJournalNeedsTheOperator(t *testing.T) {
	for name, damage := range map[string]func(*testEnv){
		"deleted":    func(w *testEnv) { w.must(journal.Remove(w.fs, "data")) },
		"incomplete": func(w *testEnv) { w.put("data/.brolga_journal_1", "") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			d, _ := w.openJournaled()
			w.must(d.Registered(7, true))
			w.loseUnsynced()
			w.must(AcceptJournalLoss(w.fs, "data", func(error) bool {
				t.Fatal("an intact journal was given up")
				return true
			}))
			damage(w)
			for _, accept := range []bool{false, true} {
				if _, err := Open(w.cfg, w.fs, w.now); err == nil || !strings.Contains(err.Error(), "brolga log accept-loss") {
					t.Fatalf("Open: %v", err)
				}
				w.must(AcceptJournalLoss(w.fs, "data", func(error) bool { return accept }))
			}
			d = w.open()
			w.end(d, tp("t", 0), 1)
			if d.PreviousBrokerEpoch() != UnknownBrokerEpoch {
				t.Error("the broker claims to have all its records")
			}
		})
	}
}

func TestReplayWaitsForTheRepairOfADamagedLog(t *testing.T) {
	const segment = "data/t-0/00000000000000000000.log"
	for _, repair := range []string{"restore", "accept", "salvage"} {
		t.Run(repair, func(t *testing.T) {
			w := newTestEnv(t)
			w.openJournaled()
			w.loseUnsynced()
			intact := w.readFile(segment)
			w.flip(segment, 100)
			w.close(w.open(), true)
			want := int64(6)
			switch repair {
			case "restore":
				w.put(segment, intact)
			case "accept":
				w.must(AcceptLoss(w.fs, "data/t-0", w.now, func(*commitlog.LossPlan) bool { return true }))
			default:
				d := w.open()
				l, _, err := d.Salvage(tp("t", 0))
				w.must(err)
				want = 2
				w.fill(l, 2)
				w.close(d, false)
			}
			w.end(w.open(), tp("t", 0), want)
		})
	}
}

func TestJournalKeepsTheProducersOfDeletedRecords(t *testing.T) {
	for _, retention := range []bool{false, true} {
		w := newTestEnv(t)
		w.cfg.Log.SegmentBytes = 1500
		d, l := w.openJournaled()
		send := func(l *commitlog.Log) {
			h := batch.NoProducer()
			h.ProducerID, h.ProducerEpoch, h.BaseSequence = 7, 0, 0
			b := batch.NewBuilder(h)
			b.Append(w.now(), nil, nil)
			_, _ = l.Append(0, b.Build(nil), commitlog.AppendCheck{}) // the end offset shows the result
		}
		send(l)
		for range 5 {
			w.commit(d, l)
			w.fill(l, 1)
		}
		w.commit(d, l)
		w.must(l.AdvanceStartOffset(11))
		if retention {
			_, err := l.EnforceRetention(w.now(), 12)
			w.must(err)
		}
		w.must(d.checkpointOffsets(d.dirs[0]))
		w.loseUnsynced()
		d = w.open()
		send(w.get(d, tp("t", 0)))
		w.end(d, tp("t", 0), 12)
	}
}

func TestJournalFailureAcknowledgesNothing(t *testing.T) {
	for _, op := range []vfstest.Op{vfstest.OpWrite, vfstest.OpSync} {
		w := newTestEnv(t)
		armed := false
		w.failUnder("data/.brolga_journal", op, &armed)
		d, l := w.openJournaled()
		armed = true
		w.fill(l, 1)
		done := make(synced, 1)
		d.SyncSoon(l, done)
		d.StepCommits()
		if err := <-done; !errors.Is(err, commitlog.ErrStorage) {
			t.Errorf("%v: the sync returned %v, want a storage error", op, err)
		}
		if len(w.fails) != 1 {
			t.Errorf("%v: got the failures %v, want one", op, w.fails)
		}
		if end := l.DurableEnd(); end > 6 {
			t.Errorf("%v: the log is durable up to %d, want at most 6", op, end)
		}
		w.close(d, true)
		w.loseUnsynced()
		w.end(w.open(), tp("t", 0), 6)
	}
}

// Both sync paths and the release of journal files race with truncations.
func TestJournalRacesWithTruncation(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.NewTicker = func(time.Duration) (<-chan time.Time, func()) {
		ticker := time.NewTicker(time.Millisecond)
		return ticker.C, ticker.Stop
	}
	w.cfg.Log.SegmentBytes = 2000
	d := w.open()
	defer w.close(d, false)
	var logs []*commitlog.Log
	for i := range int32(8) {
		logs = append(logs, w.create(d, tp("t", i), id(1)))
	}
	d.SetJournal(true)
	for range 40 {
		w.must(sched.Scheduler{}.Parallel(len(logs), len(logs), func(i int) error {
			l, done := logs[i], make(synced, 2)
			w.fill(l, 4)
			d.SyncSoon(l, done)
			runtime.Gosched()
			err := l.TruncateTo(l.EndOffset() - 3)
			w.fill(l, 1)
			d.SyncSoon(l, done)
			return errors.Join(err, <-done, <-done)
		}))
		after, err := Open(w.cfg, w.mem.CrashClone(vfstest.CrashOptions{}), w.now)
		w.must(err)
		for i, l := range logs {
			w.end(after, tp("t", int32(i)), l.EndOffset())
		}
		w.close(after, false)
	}
}

// The high watermark checkpoint, which also reveals a missing directory, is written only every few seconds.
func TestJournalRevealsAMissingPartition(t *testing.T) {
	remove := func(w *testEnv) { w.must(errors.Join(w.mem.RemoveAll("data/t-0"), w.mem.SyncDir("data"))) }
	deleteNow := func(w *testEnv, d *Dirs) {
		w.must(d.Delete(tp("t", 0), id(1)))
		for _, dd := range d.dirs {
			d.removeDeletedPartitions(dd, math.MaxInt64)
			w.must(w.mem.SyncDir(dd.path))
		}
	}
	for name, c := range map[string]struct {
		missing bool
		change  func(*testEnv, *Dirs)
	}{
		"lost": {true, func(w *testEnv, _ *Dirs) { remove(w) }},
		"flushed and lost": {true, func(w *testEnv, d *Dirs) {
			d.Flush()
			remove(w)
		}},
		"deleted": {false, deleteNow},
		"stray":   {false, func(w *testEnv, d *Dirs) { w.must(d.MarkStray(tp("t", 0))) }},
		"moved and deleted": {false, func(w *testEnv, d *Dirs) {
			w.must(d.MoveTo(tp("t", 0), "other"))
			w.must(d.takeOver(d.futures.claim()))
			deleteNow(w, d)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, "data", "other")
			d, _ := w.openJournaled()
			c.change(w, d)
			w.loseUnsynced()
			l, err := w.open().Create(tp("t", 0), id(1), DirAssignment{OnlyReplica: true}, nil)
			if opened := err == nil && l.Load() == nil; opened == c.missing {
				t.Errorf("opened: %v, error: %v", opened, err)
			}
		})
	}
}
