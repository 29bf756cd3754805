package logdir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// testEnv holds the disk, clock and broker configuration for a test.
type testEnv struct {
	t     testing.TB
	mem   *vfstest.Mem
	fs    vfs.FS
	cfg   Config
	nowMs atomic.Int64
	fails []Failure
	ids   atomic.Uint32
}

func newTestEnv(t testing.TB, dirs ...string) *testEnv {
	if len(dirs) == 0 {
		dirs = []string{"data"}
	}
	w := &testEnv{t: t, mem: vfstest.NewMem()}
	w.fs = w.mem
	w.nowMs.Store(1_795_400_000_000)
	lc := commitlog.DefaultConfig()
	w.cfg = Config{Dirs: dirs, NodeID: 1, ClusterID: "AAAAAAAAAAAAAAAAAAAAAQ", Format: true, Log: &lc,
		NewID:        func() UUID { return UUID{0xee, 15: byte(w.ids.Add(1))} },
		JournalBytes: func(string) int64 { return journal.MinBytes },
		OnFailure:    func(f Failure) { w.fails = append(w.fails, f) },
		// Background work runs only when a test triggers it.
		NewTicker: func(time.Duration) (<-chan time.Time, func()) { return nil, func() {} }}
	return w
}

func (w *testEnv) now() int64 { return w.nowMs.Load() }

func (w *testEnv) open() *Dirs {
	w.t.Helper()
	d, err := Open(w.cfg, w.fs, w.now)
	if err != nil {
		w.t.Fatal(err)
	}
	return d
}

// abandon simulates kill -9: it releases the locks and leaves the files unchanged.
func (w *testEnv) abandon(d *Dirs) {
	close(d.stop)
	d.wg.Wait()
	d.closed = true
	for _, dd := range d.dirs {
		dd.lock.Close()
	}
}

// loseUnsynced simulates a power failure that loses all unsynced data.
func (w *testEnv) loseUnsynced() {
	w.mem = w.mem.CrashClone(vfstest.CrashOptions{})
	w.fs = w.mem
}

func tp(topic string, partition int32) commitlog.TopicPartition {
	return commitlog.TopicPartition{Topic: topic, Partition: partition}
}

func id(n byte) UUID { return UUID{1, 15: n} }

func (w *testEnv) create(d *Dirs, p commitlog.TopicPartition, topicID UUID) *commitlog.Log {
	w.t.Helper()
	l, err := d.Create(p, topicID, DirAssignment{}, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	return l
}

func (w *testEnv) get(d *Dirs, p commitlog.TopicPartition) *commitlog.Log {
	w.t.Helper()
	l, err := d.Get(p)
	if err != nil {
		w.t.Fatal(err)
	}
	return l
}

// fill appends n records of 100 bytes, one per batch.
func (w *testEnv) fill(l *commitlog.Log, n int) {
	w.t.Helper()
	for i := range n {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(w.now(), []byte("key"), append(make([]byte, 96), binary.BigEndian.AppendUint32(nil, uint32(i))...))
		if _, err := l.Append(0, b.Build(nil), commitlog.AppendCheck{}); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *testEnv) end(d *Dirs, p commitlog.TopicPartition, want int64) {
	w.t.Helper()
	l := w.get(d, p)
	if err := l.Load(); err != nil {
		w.t.Fatal(err)
	}
	if got := l.EndOffset(); got != want {
		w.t.Errorf("%s ends at %d, want %d", p, got, want)
	}
	if err := l.Check(); err != nil {
		w.t.Error(err)
	}
}

func (w *testEnv) put(name, data string) {
	w.t.Helper()
	if err := vfs.WriteFile(w.mem, name, []byte(data)); err != nil {
		w.t.Fatal(err)
	}
}

func (w *testEnv) readFile(name string) string {
	b, err := vfs.ReadFile(w.mem, name, 1<<20)
	if err != nil {
		return "(" + err.Error() + ")"
	}
	return string(b)
}

func (w *testEnv) exists(name string) bool {
	_, err := w.mem.Stat(name)
	return err == nil
}

func (w *testEnv) close(d *Dirs, clean bool) {
	w.t.Helper()
	if err := d.Close(clean); err != nil {
		w.t.Fatal(err)
	}
}

var errDisk = errors.New("input/output error")

// readRows returns a checkpoint file as Kafka would write it, after verifying its checksum.
func readRows(t testing.TB, fsys vfs.FS, path string) string {
	t.Helper()
	b, err := vfs.ReadFile(fsys, path, maxCheckpointFile)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := parseCheckpoint(b); err != nil || !hasChecksum(b) {
		t.Fatalf("%q: %v", b, err)
	}
	rows := slices.Collect(strings.Lines(string(b)))
	return fmt.Sprintf("0\n%d\n%s", len(rows)-3, strings.Join(rows[2:len(rows)-1], ""))
}
