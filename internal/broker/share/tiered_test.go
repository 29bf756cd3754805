package share

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// failReads makes the source return err, and notifies its watchers when the records become readable.
func (s *fakeSource) failReads(err error) {
	s.mu.Lock()
	s.readErr = err
	s.mu.Unlock()
	if err == nil {
		s.moved()
	}
}

func TestFetchWaitsForADownload(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(3)
		w.source.failReads(errDownloading)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "")
		a.wait = time.Hour
		time.AfterFunc(time.Minute, func() { w.source.failReads(nil) })
		begin := time.Now()
		if w.expect(a.poll(), "0-2:1 "); time.Since(begin) != time.Minute {
			t.Errorf("the fetch took %v", time.Since(begin))
		}
	})
}

func TestStoreFailureKeepsLocksAndSkipsNothing(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters, w.dead.topic.Copy = true, true
		w.produce(2)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-1:1 ")
		w.produce(1)
		for _, err := range []error{errDownloading, errRemoteStorage} {
			w.source.failReads(err)
			if got := a.poll(); strings.HasPrefix(got, "error") != (err == errRemoteStorage) {
				t.Errorf("a fetch returned %q after %v", got, err)
			}
		}
		w.expect(a.ack(ackRange{1, 1, reject}), "")
		time.Sleep(10 * time.Second)
		w.source.failReads(commitlog.ErrClosed)
		time.Sleep(2 * time.Second)
		w.source.failReads(nil)
		w.expect(a.poll(), "2-2:1 ")
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if w.dead.count() != 1 || !strings.Contains(w.dead.letters[0], "value 1") {
			t.Errorf("dead letters: %q", w.dead.letters)
		}
	})
}
