package share

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// TestRetentionDuringReadCommittedShareFetch starts retention while a fetch is reading the segment.
func TestRetentionDuringReadCommittedShareFetch(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.CommittedOnly = true
		log := w.source.log
		conf := *log.Config()
		conf.RetentionBytes = 0
		log.SetConfig(&conf)
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 7, 0, 0, true
		w.append(o, 10)
		w.appendBatch(batch.BuildMarker(7, 0, batch.EndTxnMarker{}, 1000))
		w.produce(1)

		done := make(chan error, 1)
		var retain vfstest.Injector = func(op vfstest.Op, name string) error {
			if op != vfstest.OpRead || !strings.HasSuffix(name, ".log") {
				return nil
			}
			w.inject.Store(nil)
			go func() { _, err := log.EnforceRetention(wallMs(), 12); done <- err }()
			for i := 0; i < 200_000 && len(done) == 0; i++ { // retention completes unless the fetch blocks it
				runtime.Gosched()
			}
			return nil
		}
		w.inject.Store(&retain)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "10-11:1 ")
		if err := <-done; err != nil || log.StartOffset() != 12 {
			t.Errorf("the log starts at %d after retention: %v", log.StartOffset(), err)
		}
	})
}
