package commitlog

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// TestReadCommittedWithoutAbortsOpensNoIndex verifies that a read_committed reader opens no index files if no transaction was
// aborted, and that it still sees the first abort.
func TestReadCommittedWithoutAbortsOpensNoIndex(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.SegmentBytes = 400
	opened := 0
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpOpen && strings.HasSuffix(name, txnSuffix) {
			opened++
		}
		return nil
	})
	l := w.open(recoveryPoint(0))
	for range 20 {
		w.append(l, 0, records(1, 100, w.nowMs))
	}
	query := func() int {
		t.Helper()
		got, err := l.AbortedTxns(0, l.EndOffset())
		if err != nil {
			t.Fatal(err)
		}
		return len(got)
	}
	if query(); opened < 2 {
		t.Fatalf("examined %d segments", opened)
	}
	opened = 0
	if n := query(); n != 0 || opened != 0 {
		t.Errorf("found %d aborted transactions in %d files", n, opened)
	}
	w.append(l, 0, txnBatch(1, 0, 0, 1, true))
	if _, err := l.Append(0, batch.BuildMarker(1, 0, batch.EndTxnMarker{CoordinatorEpoch: 1}, w.nowMs),
		AppendCheck{Origin: Coordinator}); err != nil {
		t.Fatal(err)
	}
	if n := query(); n != 1 {
		t.Errorf("found %d aborted transactions of 1", n)
	}
}

// TestTransactionIndexesAreRebuiltOnLoad verifies that damaged transaction indexes are rebuilt even if another
// transaction aborts before the first read.
func TestTransactionIndexesAreRebuiltOnLoad(t *testing.T) {
	damages := map[string]func(fsys vfs.FS, path string) error{
		"truncated": func(fsys vfs.FS, path string) error {
			if !strings.HasSuffix(path, txnSuffix) {
				return nil
			}
			b, err := vfs.ReadFile(fsys, path, maxTxnIndex)
			return errors.Join(err, vfs.WriteFile(fsys, path, b[:txnEntrySize/2]))
		},
		"all indexes deleted": func(fsys vfs.FS, path string) error {
			if !strings.HasSuffix(path, "index") {
				return nil
			}
			return fsys.Remove(path)
		},
	}
	for name, damage := range damages {
		for start, option := range map[string]func(int64) func(*Options){"clean": cleanAt, "unclean": recoveryPoint, "unverified": cleanAt} {
			t.Run(name+"/"+start, func(t *testing.T) {
				w := newTestEnv(t)
				w.env.VerifyFiles = start != "unverified" // otherwise the checksums reveal the damage
				w.cfg.SegmentBytes = 800
				abort := func(l *Log, producer int64) {
					w.append(l, 0, txnBatch(producer, 0, 0, 1, true))
					marker := batch.BuildMarker(producer, 0, batch.EndTxnMarker{CoordinatorEpoch: 1}, w.nowMs)
					if _, err := l.Append(0, marker, AppendCheck{Origin: Coordinator}); err != nil {
						t.Fatal(err)
					}
				}
				const before = 12
				l := w.open(recoveryPoint(0))
				for producer := range int64(before) {
					abort(l, producer)
				}
				end := l.EndOffset()
				err := l.Close(true)
				entries, listErr := w.mem.ReadDir(testDir)
				for _, e := range entries {
					err = errors.Join(err, damage(w.mem, filepath.Join(testDir, e.Name())))
				}
				if err := errors.Join(err, listErr); err != nil {
					t.Fatal(err)
				}
				l = w.open(option(end))
				abort(l, before)
				if got, err := l.AbortedTxns(0, l.EndOffset()); err != nil || len(got) != before+1 {
					t.Errorf("found %d aborted transactions of %d: %v", len(got), before+1, err)
				}
			})
		}
	}
}

func TestAbortsSurviveWhenOnlyTheLogFileIsKept(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 0, transactionalBatch(0, w.nowMs))
	_, err := l.Append(0, batch.BuildMarker(9, 0, batch.EndTxnMarker{}, w.nowMs), AppendCheck{Origin: Coordinator})
	w.must(errors.Join(err, l.Close(true)))
	for name := range w.contents() {
		if !strings.HasSuffix(name, logSuffix) {
			w.must(w.mem.Remove(l.join(name)))
		}
	}
	for range 2 {
		l = w.open(recoveryPoint(2), func(o *Options) { o.CleanShutdown = true })
		if got, err := committedView(l, 0); len(got) > 0 || err != nil {
			t.Errorf("%d aborted batches are visible: %v", len(got), err)
		}
		w.must(l.Close(true))
	}
}
