package vfs_test

import (
	"os"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestWatchDetectsBlockedOperation verifies that a blocked operation is reported for as long as it blocks, regardless of other
// operations.
func TestWatchDetectsBlockedOperation(t *testing.T) {
	held := make(chan struct{})
	entered := make(chan struct{})
	w := vfs.NewWatch(vfstest.NewErrorFS(vfstest.NewMem(), func(op vfstest.Op, name string) error {
		if name == "slow" && (op == vfstest.OpWrite || op == vfstest.OpSync) {
			entered <- struct{}{}
			<-held
		}
		return nil
	}))
	open := func(name string) vfs.File {
		f, err := w.Open(name, os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	slow, quick := open("slow"), open("quick")
	work := func() {
		if _, err := quick.WriteAt([]byte("x"), 0); err != nil {
			t.Fatal(err)
		}
		if err := quick.Datasync(); err != nil {
			t.Fatal(err)
		}
	}
	poll := func() (syncs, others int) {
		work()
		return w.Poll()
	}
	for range 10 {
		if syncs, others := poll(); syncs+others != 0 {
			t.Fatalf("ages are %d and %d polls with no operation in progress", syncs, others)
		}
	}
	for _, sync := range []bool{false, true} {
		done := make(chan struct{})
		go func() {
			defer close(done)
			if sync {
				_ = slow.Sync()
			} else {
				_, _ = slow.WriteAt([]byte("x"), 0)
			}
		}()
		<-entered
		var syncs, others int
		for range 20 {
			syncs, others = poll()
		}
		hangs, not := others, syncs
		if sync {
			hangs, not = syncs, others
		}
		if hangs < 18 || hangs > 20 {
			t.Errorf("sync %v: after 20 polls, the kind of operation that hangs has the age %d, want 18 to 20", sync, hangs)
		}
		if not != 0 {
			t.Errorf("sync %v: after 20 polls, the other kind of operation has the age %d, want 0", sync, not)
		}
		held <- struct{}{}
		<-done
		poll()
		if syncs, others := poll(); syncs+others != 0 {
			t.Errorf("sync %v: ages are %d and %d polls after the operation ended", sync, syncs, others)
		}
	}
}

// TestWatchAllocatesNothing verifies that Watch adds no allocations to the append path.
func TestWatchAllocatesNothing(t *testing.T) {
	w := vfs.NewWatch(vfs.OS)
	f, err := w.Open(t.TempDir()+"/f", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	bufs := [][]byte{[]byte("ab"), []byte("cd")}
	if n := testing.AllocsPerRun(100, func() {
		if _, err := vfs.WriteAtv(f, bufs, 0); err != nil {
			t.Fatal(err)
		}
	}); n > 0 {
		t.Errorf("%v allocations for a write", n)
	}
}
