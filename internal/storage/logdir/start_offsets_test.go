package logdir

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestStartOffsetsSurviveKill verifies that deleted records do not reappear after a kill or power loss, even if the
// housekeeper has not run since.
func TestStartOffsetsSurviveKill(t *testing.T) {
	for _, power := range []bool{false, true} {
		w := newTestEnv(t, "d1", "d2")
		d := w.open()
		var logs []*commitlog.Log
		for i := range int32(6) {
			l := w.create(d, tp("a", i), id(1))
			w.fill(l, 10)
			logs = append(logs, l)
		}
		d.Flush()
		for i, l := range logs {
			if err := l.AdvanceStartOffset(int64(i + 1)); err != nil {
				t.Fatal(err)
			}
		}
		if err := d.SaveStartOffsets(logs); err != nil {
			t.Fatal(err)
		}
		w.abandon(d)
		if power {
			w.loseUnsynced()
		}
		d = w.open()
		for i := range int32(6) {
			w.end(d, tp("a", i), 10)
			if s := w.get(d, tp("a", i)).StartOffset(); s != int64(i+1) {
				t.Errorf("power %v: partition %d starts at %d", power, i, s)
			}
		}
		w.close(d, true)
	}
}

// TestStartOffsetsAreSavedInOneFile verifies that the start offsets of many partitions are saved with one write per directory,
// or none if they are unchanged.
func TestStartOffsetsAreSavedInOneFile(t *testing.T) {
	w := newTestEnv(t, "d1", "d2")
	renames := 0
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpRename && strings.Contains(name, logStartName) {
			renames++
		}
		return nil
	})
	d := w.open()
	defer d.Close(false)
	var logs []*commitlog.Log
	for i := range int32(40) {
		l := w.create(d, tp("a", i), id(1))
		w.fill(l, 3)
		if err := l.AdvanceStartOffset(2); err != nil {
			t.Fatal(err)
		}
		logs = append(logs, l)
	}
	for range 3 {
		if err := d.SaveStartOffsets(logs); err != nil {
			t.Fatal(err)
		}
	}
	if renames != 2 {
		t.Errorf("%d files were written", renames)
	}
	if err := d.Delete(tp("a", 0), id(1)); err != nil {
		t.Fatal(err)
	}
	if err := d.SaveStartOffsets(logs[:1]); err != nil || renames != 2 {
		t.Errorf("for a deleted partition: %v, %d files", err, renames)
	}
}

// TestStartOffsetCheckpointFails verifies that a failed checkpoint write fails the request and takes the directory
// offline.
func TestStartOffsetCheckpointFails(t *testing.T) {
	w := newTestEnv(t)
	broken := false
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if broken && op == vfstest.OpSync && strings.Contains(name, logStartName) {
			return errDisk
		}
		return nil
	})
	d := w.open()
	defer d.Close(false)
	l := w.create(d, tp("a", 0), id(1))
	w.fill(l, 3)
	if err := l.AdvanceStartOffset(2); err != nil {
		t.Fatal(err)
	}
	broken = true
	for range 2 {
		if err := d.SaveStartOffsets([]*commitlog.Log{l}); !errors.Is(err, commitlog.ErrStorage) {
			t.Errorf("saved: %v", err)
		}
	}
	if len(w.fails) != 1 {
		t.Errorf("notified of %d failures", len(w.fails))
	}
}
