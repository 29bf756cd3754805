package commitlog

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

const testDir = "data/t-0"

// testEnv holds the file system, clock and configuration for the logs in a test.
type testEnv struct {
	t     testing.TB
	mem   *vfstest.Mem
	env   *Env
	cfg   Config
	nowMs int64
}

func newTestEnv(t testing.TB) *testEnv {
	w := &testEnv{t: t, mem: vfstest.NewMem(), cfg: DefaultConfig(), nowMs: 1_700_000_000_000}
	if err := w.mem.MkdirAll(testDir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := w.mem.SyncDir(""); err != nil {
		t.Fatal(err)
	}
	if err := w.mem.SyncDir("data"); err != nil {
		t.Fatal(err)
	}
	w.env = &Env{VerifyFiles: true, FS: w.mem, Now: func() int64 { return w.nowMs }, FDs: NewFDCache(64)}
	return w
}

func (w *testEnv) options() Options {
	cfg := w.cfg
	return Options{Env: w.env, Config: &cfg, RecoveryPoint: Unknown, LogStartOffset: Unknown}
}

func (w *testEnv) open(change ...func(*Options)) *Log {
	w.t.Helper()
	l, err := w.tryOpen(change...)
	if err != nil {
		w.t.Fatal(err)
	}
	return l
}

func (w *testEnv) tryOpen(change ...func(*Options)) (*Log, error) {
	o := w.options()
	for _, c := range change {
		c(&o)
	}
	return Open(testDir, o)
}

func recoveryPoint(p int64) func(*Options) { return func(o *Options) { o.RecoveryPoint = p } }

func cleanAt(p int64) func(*Options) {
	return func(o *Options) { o.CleanShutdown, o.RecoveryPoint = true, p }
}

// records builds a batch of n records with values of size bytes.
func records(n, size int, timestampMs int64) []byte {
	b := batch.NewBuilder(batch.NoProducer())
	for i := range n {
		b.Append(timestampMs, fmt.Appendf(nil, "k%d", i), make([]byte, size))
	}
	return b.Build(nil)
}

// produced builds a batch of an idempotent producer.
func produced(id int64, epoch int16, seq int32, n int, timestampMs int64) []byte {
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = id, epoch, seq
	b := batch.NewBuilder(o)
	for i := range n {
		b.Append(timestampMs, fmt.Appendf(nil, "k%d", i), []byte("v"))
	}
	return b.Build(nil)
}

func (w *testEnv) append(l *Log, epoch int32, b []byte) AppendInfo {
	w.t.Helper()
	info, err := l.Append(epoch, b, AppendCheck{})
	if err != nil {
		w.t.Fatal(err)
	}
	return info
}

// readAll returns all batches from offset on.
func readAll(t testing.TB, l *Log, offset int64, maxBytes int) []byte {
	t.Helper()
	var out []byte
	for offset < l.EndOffset() {
		s, err := l.Read(offset, maxBytes, l.EndOffset(), true)
		if err != nil {
			t.Fatalf("read at %d: %v", offset, err)
		}
		if s.Len() == 0 {
			t.Fatalf("empty read at %d below end %d", offset, l.EndOffset())
		}
		b, err := s.Bytes()
		if err != nil {
			t.Fatal(err)
		}
		s.Release()
		out = append(out, b...)
		offset = s.NextOffset
	}
	return out
}

// crashNothingKept simulates a crash that discards all unsynced data.
var crashNothingKept vfstest.CrashOptions

// epochsOf returns the leader epochs of a Log or a Pin.
func epochsOf(t testing.TB, l interface{ Epochs() ([]EpochEntry, error) }) []EpochEntry {
	t.Helper()
	epochs, err := l.Epochs()
	if err != nil {
		t.Fatal(err)
	}
	return epochs
}
