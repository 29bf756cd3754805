package txn

import (
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func (w *testEnv) setMetadataVersion(level int16) {
	image, _, err := w.image.Apply([]wire.Record{&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: level}}, 2, 1)
	w.want("error", err, nil)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.image = image
}

// A producer can retry its own epoch bump, and a fenced one cannot, whether or not the record has a field for that.
func TestRecordVersionFollowsMetadataVersion(t *testing.T) {
	for level, want := range map[int16]int16{8: 0, 9: 1} {
		withEnv(t, func(w *testEnv) {
			w.setMetadataVersion(level)
			p := w.init("id")
			for range 3 {
				next, code := w.c.InitProducerID(1, "id", 60_000, p)
				w.wantCode("init", code, wire.None)
				w.want("producer", next, Producer{p.ID, 1})
			}
			w.init("id")
			for epoch := range int16(2) {
				_, code := w.c.InitProducerID(1, "id", 60_000, Producer{p.ID, epoch})
				w.wantCode("init by a zombie", code, wire.ProducerFenced)
			}
			for _, records := range w.log.Batches() {
				w.want("version", wire.NewReader(records[0].Value).Int16(), want)
			}
		})
	}
}

// Kafka stores transaction version 2 in open transactions too. That must not let a zombie discard one.
func TestZombieIsFencedInOpenTransactionFromKafka(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		w.put("x", &transaction{
			producer: Producer{7, 5}, previousID: noProducerID, nextID: noProducerID, timeoutMs: 60_000, status: ongoing, bumped: true,
			partitions: []commitlog.TopicPartition{tp("a", 0)},
		})
		_, code := w.c.InitProducerID(1, "x", 60_000, Producer{7, 4})
		w.wantCode("init", code, wire.ProducerFenced)
		w.want("state", w.state("x"), "Ongoing 7/5")
	})
}

// When a new producer initializes, Kafka keeps the transaction version of the one that it fences.
func TestZombieIsFencedInEmptyTransactionFromKafka(t *testing.T) {
	for _, previousID := range []int64{noProducerID, 7} { // Kafka 4.2 and 4.4
		withEnv(t, func(w *testEnv) {
			value := wire.TransactionLogValue{
				ProducerId: 7, ProducerEpoch: 5, PreviousProducerId: previousID, NextProducerId: noProducerID,
				NextProducerEpoch: noProducerEpoch, TransactionTimeoutMs: 60_000, TransactionStartTimestampMs: -1,
				ClientTransactionVersion: 2,
			}
			_, code := shard.Execute(w.c.partitions, "x", func(_ *machine, t *shard.Operation) bool {
				t.Append(shard.Record{Key: tombstone("x").Key, Value: wire.AppendCoordinatorValue(nil, &value, logValueVersion)})
				return true
			})
			w.wantCode("store", code, wire.None)
			_, code = w.c.InitProducerID(1, "x", 60_000, Producer{7, 4})
			w.wantCode("init", code, wire.ProducerFenced)
			w.want("state", w.state("x"), "Empty 7/5")
		})
	}
}
