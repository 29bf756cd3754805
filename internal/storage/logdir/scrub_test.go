package logdir

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// fakeReplicas forwards corruption reports to a channel.
type fakeReplicas struct {
	corrupt    chan commitlog.TopicPartition
	catchingUp bool
}

func (r *fakeReplicas) ReportCorrupt(tp commitlog.TopicPartition, _ error) { r.corrupt <- tp }
func (r *fakeReplicas) OnlyReplica(tp commitlog.TopicPartition) bool       { return tp.Topic == "solo" }
func (r *fakeReplicas) CatchingUp(commitlog.TopicPartition, int64) bool    { return r.catchingUp }

// flip changes a bit of a file in place.
func (w *testEnv) flip(name string, at int64) {
	w.t.Helper()
	f, err := w.mem.Open(name, os.O_RDWR, 0)
	if err != nil {
		w.t.Fatal(err)
	}
	defer f.Close()
	b := make([]byte, 1)
	if _, err := f.ReadAt(b, at); err != nil {
		w.t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte{b[0] ^ 1}, at); err != nil {
		w.t.Fatal(err)
	}
}

// TestScrubberRepeatsAtItsRate verifies that a bit flipped after one pass is found by the next, and that each pass is
// throttled. Intact logs are neither reported nor loaded.
func TestScrubberRepeatsAtItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		d := w.open()
		w.fill(w.create(d, tp("t", 0), id(1)), 5)
		w.fill(w.create(d, tp("t", 1), id(1)), 2000)
		w.close(d, true)
		const rate = 10_000
		w.cfg.ScrubInterval, w.cfg.ScrubBytesPerSecond = time.Hour, rate
		w.cfg.NewTicker, w.cfg.Stepped = nil, true
		d, err := Open(w.cfg, w.fs, func() int64 { return time.Now().UnixMilli() })
		if err != nil {
			t.Fatal(err)
		}
		defer w.close(d, true)
		r := &fakeReplicas{corrupt: make(chan commitlog.TopicPartition, 10)}
		d.SetReplicas(r)
		d.StartScrubber()
		<-time.After(time.Hour - time.Second)
		if len(r.corrupt) > 0 {
			t.Fatalf("%d intact logs were reported as corrupt", len(r.corrupt))
		}
		for i := range int32(2) {
			if w.get(d, tp("t", i)).Loaded() {
				t.Fatalf("the intact log t-%d was loaded", i)
			}
		}
		name := "data/t-1/" + firstLog
		size := int64(len(w.readFile(name)))
		w.flip(name, 70)
		w.flip("data/t-0/"+firstLog, 70)
		begin := time.Now()
		if a, b := <-r.corrupt, <-r.corrupt; a == b {
			t.Errorf("%v was reported twice", a)
		}
		if took := time.Since(begin); took < 2*scrubBytesPerLog/rate*time.Second || took > time.Minute {
			t.Errorf("the second pass took %v", took)
		}

		w.flip(name, 70)
		w.flip("data/t-0/"+firstLog, 70)
		w.fill(w.get(d, tp("t", 1)), 6000) // requires more than one read
		w.flip(name, 4*size-1)
		<-time.After(time.Until(begin.Add(time.Hour)))
		begin = time.Now()
		if p := <-r.corrupt; p != tp("t", 1) || time.Since(begin) < 100*time.Second {
			t.Errorf("%v was reported after %v; reading 1 MiB takes 105 s", p, time.Since(begin))
		}
	})
}

// TestMarkIncomplete verifies that after MarkIncomplete, no file remains that would let the next process report a previous
// epoch.
func TestMarkIncomplete(t *testing.T) {
	for _, orderly := range []bool{true, false} {
		w := newTestEnv(t)
		w.cfg.Machine = func(string) string { return "m" }
		d := w.open()
		if err := d.Registered(7, true); err != nil {
			t.Fatal(err)
		}
		if err := d.MarkIncomplete(); err != nil {
			t.Fatal(err)
		}
		if orderly {
			w.close(d, true)
		} else {
			w.abandon(d)
		}
		if d = w.open(); d.PreviousBrokerEpoch() != UnknownBrokerEpoch {
			t.Errorf("clean=%v: previous broker epoch is %d", orderly, d.PreviousBrokerEpoch())
		}
		w.abandon(d)
	}
}

// An incarnation file that cannot be removed still claims that the directory is complete, so the directory must not be used.
func TestMarkIncompleteReportsFailedRemoval(t *testing.T) {
	w := newTestEnv(t)
	isIncarnation := func(name string) bool { return filepath.Base(name) == incarnationName }
	w.fs = vfstest.NewErrorFS(w.mem, vfstest.FailNth(vfstest.OpRemove, 1, isIncarnation, syscall.EIO))
	d := w.open()
	defer w.abandon(d)
	w.must(d.Registered(7, true))

	if err := d.MarkIncomplete(); !errors.Is(err, syscall.EIO) {
		t.Errorf("got error %v, want EIO", err)
	}
	if len(w.fails) != 1 {
		t.Errorf("%d directories went offline, want 1", len(w.fails))
	}
}
