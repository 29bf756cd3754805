package logdir

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// failUnder makes every operation of the given type below path fail while *armed is true.
func (w *testEnv) failUnder(path string, op vfstest.Op, armed *bool) {
	w.fs = vfstest.NewErrorFS(w.mem, func(got vfstest.Op, name string) error {
		if *armed && got == op && strings.HasPrefix(name, path) {
			return errDisk
		}
		return nil
	})
}

// TestDirectoryFailure verifies that a single failed fsync takes the whole directory offline, is reported once, and
// does not affect other directories.
func TestDirectoryFailure(t *testing.T) {
	w := newTestEnv(t, "one", "two")
	armed := false
	w.failUnder("one", vfstest.OpSync, &armed)
	d := w.open()
	logs := map[string]*commitlog.Log{}
	for i := range int32(4) {
		l := w.create(d, tp("a", i), id(1))
		w.fill(l, 3)
		info, _ := d.Describe(tp("a", i))
		logs[info.Dir] = l
	}
	armed = true
	d.Flush()
	d.Flush()
	if len(w.fails) != 1 || w.fails[0].Dir != "one" {
		t.Fatalf(`got the failures %+v, want only that of directory "one"`, w.fails)
	}
	if err := w.fails[0].Err; !errors.Is(err, errDisk) {
		t.Fatalf("the directory failed with %v, want %v", err, errDisk)
	}
	if got := w.fails[0].Partitions; len(got) != 2 {
		t.Fatalf("the failure has the partitions %v, want 2", got)
	}
	if _, err := logs["one"].Append(0, nil, commitlog.AppendCheck{}); !errors.Is(err, commitlog.ErrStorage) {
		t.Errorf("append to the failed directory: %v", err)
	}
	w.fill(logs["two"], 1)
	offline := 0
	for i := range int32(4) {
		if _, err := d.Get(tp("a", i)); errors.Is(err, ErrOffline) {
			offline++
		} else if err != nil {
			t.Error(err)
		}
	}
	if offline != 2 {
		t.Errorf("%d partitions are offline", offline)
	}
	for _, info := range d.Dirs() {
		if info.Offline != (info.Path == "one") {
			t.Errorf("%+v", info)
		}
	}
	w.create(d, tp("b", 0), id(2))
	if info, _ := d.Describe(tp("b", 0)); info.Dir != "two" {
		t.Errorf("placed in %s", info.Dir)
	}
	if err := d.Delete(tp("a", 0), id(1)); err != nil && !errors.Is(err, ErrOffline) {
		t.Error(err)
	}
	d.Close(true)
	if w.exists("one/.kafka_cleanshutdown") || !w.exists("two/.kafka_cleanshutdown") {
		t.Error("clean marks")
	}
	w.fs = w.mem
	d = w.open()
	if d.PreviousBrokerEpoch() != UnknownBrokerEpoch {
		t.Error("failed directory was marked as cleanly shut down")
	}
	w.close(d, true)
}

// TestReport verifies that reporting a storage error takes the directory offline, and that other errors are ignored.
func TestReport(t *testing.T) {
	w := newTestEnv(t)
	armed := false
	w.failUnder("data/a-0/", vfstest.OpWrite, &armed)
	d := w.open()
	l := w.create(d, tp("a", 0), id(1))
	w.fill(l, 1)
	d.Report(l, commitlog.ErrOffsetOutOfRange)
	if len(w.fails) != 0 {
		t.Fatal(w.fails)
	}
	armed = true
	_, err := l.Append(0, oneBatch(), commitlog.AppendCheck{})
	d.Report(l, err)
	d.Report(l, err)
	if len(w.fails) != 1 {
		t.Errorf("%v: %+v", err, w.fails)
	}
	d.Close(false)
}

// TestUnreadableDirectory verifies that the broker starts with an unreadable directory if another one is usable.
func TestUnreadableDirectory(t *testing.T) {
	w := newTestEnv(t, "one", "two")
	d := w.open()
	w.fill(w.create(d, tp("a", 0), id(1)), 3)
	w.fill(w.create(d, tp("a", 1), id(1)), 3)
	w.close(d, true)
	armed := true
	w.failUnder("one", vfstest.OpReadDir, &armed)
	d = w.open()
	if len(w.fails) != 1 || w.fails[0].Dir != "one" {
		t.Fatalf("%+v", w.fails)
	}
	d.Close(true)
	w.cfg.Dirs = w.cfg.Dirs[:1]
	if _, err := Open(w.cfg, w.fs, w.now); !errors.Is(err, errDisk) {
		t.Errorf("no directory left: %v", err)
	}
}

// TestNamesThatAreTooLong verifies that a partition whose name is too long for the file system does not affect other
// partitions.
func TestNamesThatAreTooLong(t *testing.T) {
	w := newTestEnv(t, "one")
	long := strings.Repeat("x", 249)
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpMkdir && strings.Contains(name, "short-limit") {
			return syscall.ENAMETOOLONG
		}
		return nil
	})
	d := w.open()
	if _, err := d.Create(tp(long, 100_000), id(1), DirAssignment{}, nil); !errors.Is(err, ErrNameTooLong) {
		t.Errorf("a name of 256 characters: %v", err)
	}
	if _, err := d.Create(tp("short-limit", 0), id(2), DirAssignment{}, nil); !errors.Is(err, syscall.ENAMETOOLONG) {
		t.Errorf("name that the file system rejects: %v", err)
	}
	w.fill(w.create(d, tp(long, 99_999), id(1)), 1)
	if len(w.fails) != 0 {
		t.Errorf("the directory failed: %+v", w.fails)
	}
	w.close(d, true)
}
