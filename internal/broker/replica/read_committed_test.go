package replica

import (
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// consume sends a consumer's fetch for partition 0 of a topic and passes the result to check.
func consume(t testing.TB, s *Set, topic string, offset int64, isolation int8, check func(r *FetchResult)) {
	t.Helper()
	req := &wire.FetchRequest{}
	req.SetDefaults()
	req.MaxBytes, req.IsolationLevel = 1<<20, isolation
	p := wire.FetchRequestFetchPartition{}
	p.SetDefaults()
	p.FetchOffset, p.PartitionMaxBytes = offset, 1<<20
	req.Topics = []wire.FetchRequestFetchTopic{{Topic: topic, Partitions: []wire.FetchRequestFetchPartition{p}}}
	f, err := s.BeginFetch(s.image.Load(), 12, req, testNowMs, nil)
	if err != nil {
		t.Fatal(err)
	}
	f.Run(nil)
	check(&f.Results[0])
	f.Finish(testNowMs)
}

// TestRetentionDuringReadCommittedFetch starts retention while a fetch is reading the segment.
func TestRetentionDuringReadCommittedFetch(t *testing.T) {
	w := newTestEnv(t)
	var during atomic.Pointer[func()]
	w.logs.env.FS = vfstest.NewErrorFS(w.logs.env.FS, func(op vfstest.Op, name string) error {
		if op == vfstest.OpRead && strings.HasSuffix(name, ".log") {
			if fn := during.Swap(nil); fn != nil {
				(*fn)()
			}
		}
		return nil
	})
	p := w.topic("t", 1)
	w.config("t", "retention.bytes", "0")
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 7, 0, 0, true
	b := batch.NewBuilder(o)
	b.Append(testNowMs, []byte("k"), []byte("aborted"))
	if _, err := p.log.Append(0, b.Build(nil), commitlog.AppendCheck{Origin: commitlog.Coordinator}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := p.AppendMarker(Marker{ProducerID: 7}, testNowMs); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	retain := func() {
		go func() { _, err := p.log.EnforceRetention(testNowMs, 2); done <- err }()
		for i := 0; i < 200_000 && len(done) == 0; i++ { // retention completes unless the fetch blocks it
			runtime.Gosched()
		}
	}
	during.Store(&retain)
	consume(t, w.set, "t", 0, 1, func(r *FetchResult) {
		if r.Err != nil {
			t.Errorf("fetch: %v", r.Err)
		}
		if r.Bytes == 0 {
			t.Error("the fetch returned no records")
		}
		if len(r.Aborted) != 1 {
			t.Errorf("got the aborted transactions %v, want one", r.Aborted)
		}
	})
	if err := <-done; err != nil || p.log.StartOffset() != 2 {
		t.Errorf("the log starts at %d after retention: %v", p.log.StartOffset(), err)
	}
}
