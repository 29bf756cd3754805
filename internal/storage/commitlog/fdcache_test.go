package commitlog

import (
	"bytes"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// openWithSegments returns a log with a cache of eight descriptors, and n segments of one record each.
func (w *testEnv) openWithSegments(n int) *Log {
	w.cfg.SegmentBytes = 150
	w.env.FDs = NewFDCache(8)
	l := w.open()
	for range n {
		w.append(l, 0, records(1, 40, w.nowMs))
	}
	return l
}

// park reads and parks the batch at offset until the test ends.
func (w *testEnv) park(l *Log, offset int64, reader Reader) *Slice {
	w.t.Helper()
	s, err := l.Read(offset, 1, l.EndOffset(), true)
	if err != nil {
		w.t.Fatal(err)
	}
	l.Park(&s, reader)
	w.t.Cleanup(s.Release)
	return &s
}

// useUpParking parks slices of the first four segments, which is all that a cache of eight allows.
func (w *testEnv) useUpParking(l *Log) {
	for offset := range int64(4) {
		w.park(l, offset, ClientReader)
	}
}

func TestReadersOfOneFileShareItsParkedDescriptor(t *testing.T) {
	w := newTestEnv(t)
	l := w.openWithSegments(6)
	w.useUpParking(l)
	for range 20 {
		if w.park(l, 2, ClientReader).handle == nil {
			t.Fatal("a slice gave up a file that stays open anyway")
		}
	}
	if w.park(l, 4, ClientReader).handle != nil {
		t.Error("parked slices keep more than half of the cache open")
	}
}

// A slice without a descriptor opens its file by name, and the name may have been reused.
func TestParkedSliceNeverReadsAnotherFile(t *testing.T) {
	w := newTestEnv(t)
	l := w.openWithSegments(8)
	w.useUpParking(l)
	s := w.park(l, 6, ClientReader)
	if got, err := s.Bytes(); err != nil || !bytes.HasPrefix(readAll(t, l, 6, 1), got) {
		t.Fatalf("read %x, %v; want the batch at offset 6", got, err)
	}
	wantRemoved := func(when string) {
		t.Helper()
		if _, err := s.Bytes(); !errors.Is(err, ErrSegmentRemoved) {
			t.Errorf("%s: read returned %v, want ErrSegmentRemoved", when, err)
		}
		if err := l.VerifySlice(s); err != nil {
			t.Errorf("%s: the failed read counts as damage: %v", when, err)
		}
	}
	if err := l.TruncateTo(5); err != nil {
		t.Fatal(err)
	}
	wantRemoved("without the file")
	for range 3 {
		w.append(l, 1, records(1, 40, w.nowMs))
	}
	wantRemoved("with a new file")
	if err := l.Close(false); err != nil {
		t.Fatal(err)
	}
	wantRemoved("after Close")
}

func TestClientsWaitWhileTheCacheOverflowsButFollowersDoNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		l := w.openWithSegments(12)
		w.useUpParking(l)
		client, follower := w.park(l, 10, ClientReader), w.park(l, 11, FollowerReader)
		var running atomic.Int32
		var clients sync.WaitGroup
		diskResponds := make(chan struct{})
		read := func(offset int64) {
			clients.Go(func() {
				l.AwaitDescriptors()
				s, err := l.Read(offset, 1, l.EndOffset(), true)
				if err != nil {
					t.Error(err)
				}
				defer s.Release()
				running.Add(1)
				<-diskResponds
			})
			synctest.Wait()
		}
		for range 100 {
			read(4)
		}
		if n := running.Swap(0); n != 100 {
			t.Errorf("%d operations on one file have begun, want 100", n)
		}
		for offset := range int64(5) {
			read(5 + offset)
		}
		clients.Go(func() {
			if _, err := client.Bytes(); err != nil {
				t.Error(err)
			}
			running.Add(1)
		})
		synctest.Wait()
		if n := running.Load(); n != 4 {
			t.Errorf("%d operations on other files have begun, want 4, the last of which overflows the cache", n)
		}
		if _, err := follower.Bytes(); err != nil {
			t.Error(err)
		}
		close(diskResponds)
		clients.Wait()
	})
}

func TestSyncOfManySegmentsKeepsFewFilesOpen(t *testing.T) {
	const segments = 40
	for name, syncAll := range map[string]func(*Log) error{
		"Sync": (*Log).Sync,
		"before retention": func(l *Log) error {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.journaled.Store(1)
			return l.syncSegmentsLocked()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			var most int32
			synced := map[string]bool{}
			w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
				most = max(most, w.env.FDs.files.Load())
				synced[name] = synced[name] || op == vfstest.OpSync
				return nil
			})
			l := w.openWithSegments(segments)
			if err := syncAll(l); err != nil {
				t.Fatal(err)
			}
			if most > 9 { // a file is opened before another is evicted
				t.Errorf("%d files were open at once in a cache of 8", most)
			}
			for base := range int64(segments) {
				if !synced[l.path(base, logSuffix)] {
					t.Errorf("segment %d was not synced", base)
				}
			}
			if name == "Sync" && l.RecoveryPoint() != segments {
				t.Errorf("the recovery point is %d, want %d", l.RecoveryPoint(), segments)
			}
		})
	}
}
