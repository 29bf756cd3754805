package api

import (
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// occupy takes all the decoders that the test clients can use, and returns their number. After a second, it calls then and releases them.
func occupy(decoders *fair.Semaphore[memory.Owner], then func()) (taken int) {
	for decoders.TryAcquire(memory.Owner{}, 1) {
		taken++
	}
	time.AfterFunc(time.Second, func() {
		then()
		decoders.Release(memory.Owner{}, int64(taken))
	})
	return taken
}

func TestOrdinaryBatchesDoNotQueueBehindHeavyOnes(t *testing.T) {
	for name, codec := range everyCodec {
		for topic, size := range map[string]int{"t": batch.OrdinaryOutput, "recompressed": 1} {
			synctest.Test(t, func(t *testing.T) {
				b := newDataBroker(t)
				b.topic("t", 1)
				b.topic("recompressed", 1, "compression.type", "uncompressed")
				occupy(b.api.heavyDecoders, func() {})
				begin := time.Now()
				produce := func(topic string, size int, wait time.Duration) {
					got := b.client().produce(9, produceTo(topic, 0, acksAll, compressed(codec, make([]byte, size))))
					if got.ErrorCode != wire.None || time.Since(begin) != wait {
						t.Errorf("%s, %d bytes to %s: %v after %v", name, size, topic, got.ErrorCode.Name(), time.Since(begin))
					}
				}
				time.AfterFunc(time.Millisecond, func() {
					if b.api.lightDecoders.Used() != 0 {
						t.Errorf("%s: a waiting batch for %s holds a decoder", name, topic)
					}
					produce("t", batch.OrdinaryOutput-100, time.Millisecond)
				})
				produce(topic, size, time.Second)
			})
		}
	}
}

func TestOrdinaryBatchesUseAllCoresAndNoPartitionLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		n := occupy(b.api.lightDecoders, func() { b.client().produce(9, produceTo("t", 0, acksAll, records("overtakes"))) })
		if got := b.client().produce(9, produceTo("t", 0, acksAll, compressed(batch.Gzip, nil))); got.BaseOffset != 1 {
			t.Errorf("%+v, want offset 1", got)
		}
		if n != runtime.GOMAXPROCS(0) {
			t.Errorf("%d decoders", n)
		}
	})
}

func TestSchemaValidationTakesItsOwnTurn(t *testing.T) {
	b := newDataBroker(t)
	b.topic("t", 1, "confluent.value.schema.validation", "true")
	schemas := &scriptedSchemas{}
	b.api.Schemas = schemas
	for size, want := range map[int][2]int64{1: {1, 0}, batch.OrdinaryOutput: {0, 1}} {
		var got [2]int64
		schemas.during = func() {
			schemas.turn.Lock()
			defer schemas.turn.Unlock()
			got = [2]int64{b.api.lightDecoders.Used(), b.api.heavyDecoders.Used()}
		}
		b.client().produce(9, produceTo("t", 0, acksAll, compressed(batch.LZ4, make([]byte, size))))
		if got != want {
			t.Errorf("%d bytes: %v light and heavy decoders are in use, want %v", size, got, want)
		}
	}
}

// TestProduceChecksTheLeaderAgainAfterAWait sends two batches with acks=1. The first is staged before the second waits.
func TestProduceChecksTheLeaderAgainAfterAWait(t *testing.T) {
	for _, event := range []string{"fencing", "election", "ISR change"} {
		synctest.Test(t, func(t *testing.T) {
			var fenced atomic.Bool
			b := newDataBrokerWith(t, vfstest.NewMem(), replica.FetchLimits{}, func(o *replica.Options) {
				o.Alive = func() bool { return !fenced.Load() }
				o.Fenced = fenced.Load
			})
			topics := []string{"staged", "waiting"}
			for _, name := range topics {
				b.topicOf(name, &wire.PartitionRecord{TopicId: topicID(name), Replicas: []int32{1, 2}, Isr: []int32{1, 2}, Leader: 1})
			}
			occupy(b.api.lightDecoders, func() {
				if event == "fencing" {
					fenced.Store(true)
					return
				}
				for _, name := range topics {
					change := isrChange(name, 0, 1)
					if event == "election" {
						change.Leader = 1
					}
					b.apply(change)
				}
			})
			req := produceTo("staged", 0, acksOne, records("a"))
			req.TopicData = append(req.TopicData, produceTo("waiting", 0, acksOne, compressed(batch.Gzip, nil)).TopicData...)
			var resp wire.ProduceResponse
			b.client().roundTrip(req, 9, &resp)
			harmless := event == "ISR change"
			for i, name := range topics {
				if code := resp.Responses[i].PartitionResponses[0].ErrorCode; (code == wire.None) != harmless {
					t.Errorf("%s, the %s batch: %v", event, name, code.Name())
				}
			}
			if written := b.partition("waiting", 0).Log().EndOffset() > 0; written != harmless {
				t.Errorf("%s: the waiting batch was written: %v", event, written)
			}
		})
	}
}
