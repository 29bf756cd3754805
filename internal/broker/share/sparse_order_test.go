package share

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// sent returns the offset, timestamp and value of each record in the response to a fetch.
func (c *consumer) sent() (all []string) {
	c.wait = time.Second
	got, err := c.fetch()
	if err != nil {
		c.w.t.Fatal(err)
	}
	defer got.Release()

	b, _ := got.Parts[0].Records.Bytes()
	err = batch.ForEach(b, func(_ batch.Header, raw []byte) error {
		if !batch.CheckCRC(raw) {
			c.w.t.Error("a batch has the wrong CRC")
		}
		reader, _ := batch.NewReader(raw, 64<<20)
		for reader.Next() {
			r := reader.Record()
			all = append(all, fmt.Sprintf("%d %d %.8s", r.Offset, r.Timestamp, r.Value))
		}
		return reader.Err()
	})
	if err != nil {
		c.w.t.Error(err)
	}
	return all
}

func TestOnlyAcquiredRecordsAreSent(t *testing.T) {
	for codec := range batch.Zstd + 1 {
		t.Run(codec.String(), func(t *testing.T) {
			withOrder(t, func(w *leaderEnv) {
				o := batch.NoProducer()
				o.Codec, o.Level = codec, batch.DefaultLevel
				for _, keys := range []string{"aaaaaaaaab", "aaaaaaaaaa", "aaaaacaaaa"} {
					w.appendBatch(keyed(o, keys))
				}
				w.expect(strings.Join(w.consumer("a").sent(), ", "), "0 1000 value 0, 9 1009 value 9, 25 1005 value 5")
			})
		})
	}
}

func TestBatchThatIsMostlyAcquiredIsSentFromTheLog(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		w.produceKeys("abcdefghia")
		if sent := w.consumer("a").sent(); len(sent) != 10 {
			t.Errorf("%d records were sent, want the whole batch", len(sent))
		}
	})
}

func TestAcquiredRecordsAreSentIfTheOrderEndsDuringAFetch(t *testing.T) {
	withOrder(t, func(w *leaderEnv) {
		// The batches are so large that their headers need several reads, between which the fetch does not hold the mutex.
		for _, key := range strings.Repeat("a", 2*minOrderedRound) + "b" {
			b := batch.NewBuilder(batch.NoProducer())
			b.Append(1000, []byte{byte(key)}, make([]byte, 4000))
			w.appendBatch(b.Build(nil))
		}
		w.inject.Store(new(vfstest.Injector(func(vfstest.Op, string) error {
			if held, _, _ := w.l.openPartitions()[0].recordCounts(); held > 0 && w.c.Ordered {
				w.configure(func(c *GroupConfig) { c.Ordered = false })
				w.l.Reconfigure("g")
			}
			return nil
		})))
		defer w.inject.Store(nil)

		a := w.waiter("a")
		a.max = 10
		w.expect(a.poll(), "0-0:1 64-64:1 ") // poll checks that the response has these records
	})
}
