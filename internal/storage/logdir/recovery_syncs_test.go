package logdir

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const epochsOfT = "data/t-0/leader-epoch-checkpoint"

// boot makes the next Open see the given boot of the machine.
func (w *testEnv) boot(name string) { w.cfg.Machine = func(string) string { return name } }

// appendInEpoch appends one record.
func (w *testEnv) appendInEpoch(l *commitlog.Log, epoch int32) {
	w.t.Helper()
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(w.now(), nil, nil)
	_, err := l.Append(epoch, b.Build(nil), commitlog.AppendCheck{})
	w.must(err)
}

// cutPowerAfterTwoEpochs leaves t-0 with one record in each of the epochs 1 and 2, of which at most the first is in its segment.
func (w *testEnv) cutPowerAfterTwoEpochs(flushFirst bool) {
	w.t.Helper()
	w.cfg.Stepped = true
	w.boot("first")
	d := w.open()
	w.must(d.Registered(1, true))
	d.SetJournal(true)
	d.StepJournals()

	l := w.create(d, tp("t", 0), id(1))
	w.appendInEpoch(l, 1)
	if flushFirst {
		d.Flush()
	}
	w.appendInEpoch(l, 2)
	w.commit(d, l)
	w.loseUnsynced()
	w.boot("second")
}

func (w *testEnv) mustHaveTopicID(d *Dirs, p commitlog.TopicPartition, want UUID) {
	w.t.Helper()
	if got, err := d.TopicID(p); err != nil || got != want {
		w.t.Errorf("%s has the topic ID %v (error %v), want %v", p, got, err, want)
	}
}

func TestPowerFailureDuringRecoveryKeepsRecordsAndEpochs(t *testing.T) {
	t.Parallel()
	for _, flushFirst := range []bool{false, true} {
		w := newTestEnv(t)
		w.cutPowerAfterTwoEpochs(flushFirst)

		var crashes []*vfstest.Mem
		files := w.mem
		cutPower := func() {
			crashes = append(crashes, files.CrashClone(vfstest.CrashOptions{}), files.CrashClone(vfstest.RandomCrash(uint64(len(crashes)))))
		}
		w.fs = vfstest.NewErrorFS(files, func(op vfstest.Op, _ string) error {
			if op.Changes() {
				cutPower()
			}
			return nil
		})
		w.open()
		cutPower()

		w.boot("third")
		for i, crash := range crashes {
			w.mem, w.fs = crash, crash
			d := w.open()
			w.end(d, tp("t", 0), 2)
			w.mustHaveTopicID(d, tp("t", 0), id(1))
			if epoch, end := w.get(d, tp("t", 0)).EndOffsetForEpoch(1); epoch != 1 || end != 1 {
				t.Errorf("flushed %v, crash %d: epoch %d ends at %d, want epoch 1 to end at 1", flushFirst, i, epoch, end)
			}

			// Kafka does not rebuild the checkpoint of a cleanly closed log.
			w.close(d, true)
			w.loseUnsynced()
			if got, want := w.readFile(epochsOfT), "0\n2\n1 0\n2 1\n"; got != want {
				t.Errorf("flushed %v, crash %d: the epoch checkpoint is %q, want %q", flushFirst, i, got, want)
			}
		}
	}
}

func TestRecoveryLeavesTheFirstEpochCheckpointToTheFlusher(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	d := w.open()
	w.fill(w.create(d, tp("t", 0), id(1)), 3)
	w.abandon(d)

	w.cfg.Stepped = true
	d = w.open()
	w.must(d.SyncAll())
	if w.exists(epochsOfT) {
		t.Error("recovery wrote the epoch checkpoint")
	}

	d.Flush()
	w.loseUnsynced()
	if got, want := w.readFile(epochsOfT), "0\n1\n0 0\n"; got != want {
		t.Errorf("the epoch checkpoint is %q after a flush, want %q", got, want)
	}
}

func TestRecoverySyncsWhatOnlyThePageCacheMayHave(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*testEnv, *Dirs){
		"a killed process": func(*testEnv, *Dirs) {},
		"a fresh copy from another machine": func(w *testEnv, d *Dirs) {
			w.must(d.writeIncarnation(d.dirs[0], incarnation{Version: 1, Machine: "other", Files: "the original"}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestEnv(t)
			w.cfg.Stepped = true
			w.boot("first")
			d := w.open()
			w.must(d.Registered(1, false))
			change(w, d)
			w.fill(w.create(d, tp("t", 0), id(1)), 3)
			w.abandon(d)

			// The power fails as soon as the recovery point is checkpointed, which syncs the parent directory again.
			files := w.mem
			w.fs = vfstest.NewErrorFS(files, func(op vfstest.Op, name string) error {
				if op == vfstest.OpSyncDir && name == "data" {
					w.mem = files.CrashClone(vfstest.CrashOptions{KeepChange: func(c vfstest.Change) bool {
						return strings.Contains(c.Name, recoveryPointName)
					}})
				}
				return nil
			})
			w.must(w.open().SyncAll())

			w.fs = w.mem
			w.boot("second")
			d = w.open()
			w.end(d, tp("t", 0), 3)
			w.mustHaveTopicID(d, tp("t", 0), id(1))
		})
	}
}

func TestRecoverySyncsAsManyLogsAtOnceAsDescriptorsAllow(t *testing.T) {
	t.Parallel()
	for maxOpenFiles, want := range map[int]int64{4096: 64, 256: 32, 16: 8} {
		t.Run(fmt.Sprint(maxOpenFiles), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newTestEnv(t)
				w.cfg.MaxOpenFiles = maxOpenFiles
				d := w.open()
				for i := range int32(100) {
					w.fill(w.create(d, tp("t", i), id(1)), 1)
				}
				w.abandon(d)

				var waiting atomic.Int64
				disk := make(chan struct{})
				w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
					if op == vfstest.OpSync && strings.HasSuffix(name, ".log") {
						waiting.Add(1)
						<-disk
					}
					return nil
				})
				d = w.open()
				defer w.close(d, false)

				var syncing sync.WaitGroup
				syncing.Go(func() {
					if err := d.SyncAll(); err != nil {
						t.Error(err)
					}
				})
				synctest.Wait()
				if got := waiting.Load(); got != want {
					t.Errorf("%d syncs run at once, want %d", got, want)
				}
				close(disk)
				syncing.Wait()
			})
		})
	}
}
