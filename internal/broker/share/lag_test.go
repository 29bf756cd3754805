package share

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// The lag is the distance from the stored start offset to the end of the log.
func TestEmptiedQueueStoresItsStartOffset(t *testing.T) {
	t.Parallel()
	for name, empty := range map[string]func(*leaderEnv, *consumer){
		"deleted records": func(w *leaderEnv, _ *consumer) {
			w.produceKeys("abc")
			w.deleteBefore(4)
		},
		"deleted records that wait for a retry": func(w *leaderEnv, c *consumer) {
			w.produceKeys("abc")
			w.expect(c.tries(), "1-3:1 ")
			w.expect(c.ack(ackRange{1, 3, release}), "")
			w.deleteBefore(4)
		},
		"compacted records": func(w *leaderEnv, _ *consumer) {
			header, _ := batch.ParseHeader(keyed(batch.NoProducer(), "abc"))
			header.Count = 0
			w.appendBatch(batch.AppendBatch(nil, header, nil, batch.DefaultLevel))
		},
		"an aborted transaction whose marker is not acknowledged": func(w *leaderEnv, c *consumer) {
			w.produceTransaction(0, "ab", false)
			w.expect(c.tries(), "3-3:1 ")
			time.Sleep(2 * time.Minute) // the lock and the backoff end
		},
	} {
		for _, ordered := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", ordered=", ordered), func(t *testing.T) {
				withLeader(t, func(w *leaderEnv) {
					w.c.Ordered, w.c.CommittedOnly, w.c.BackoffMs = ordered, true, 60_000
					w.produceKeys("a")
					a := w.consumer("a")
					w.expect(a.tries(), "0-0:1 ")
					w.expect(a.ack(accepts(0)), "")

					empty(w, a)
					w.expect(a.tries(), "")
					synctest.Wait()
					if w.states.start != 4 {
						t.Errorf("the stored start offset is %d, want 4", w.states.start)
					}

					writes := w.states.writeCount()
					w.expect(a.tries(), "")
					if n := w.states.writeCount() - writes; n != 0 {
						t.Errorf("polling the empty queue caused %d writes", n)
					}
				})
			})
		}
	}
}
