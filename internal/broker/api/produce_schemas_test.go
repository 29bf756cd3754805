package api

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// scriptedSchemas returns err for every batch.
type scriptedSchemas struct {
	err    error
	calls  int
	turn   sync.Locker // of the last validation
	during func()      // if set, runs during the next validation
}

func (s *scriptedSchemas) Validate(_ string, _ *config.SchemaValidation, _ []byte, turn sync.Locker) error {
	s.turn = turn
	s.calls++
	if f := s.during; f != nil {
		s.during = nil
		f()
	}
	return s.err
}

func TestProduceValidatesSchemasOnlyWhereEnabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("plain", 1)
		b.topic("t", 1, "confluent.value.schema.validation", "true")
		c := b.client()
		if got := c.produce(9, produceTo("t", 0, 1, records("a"))); got.ErrorCode != wire.NotEnoughReplicas {
			t.Errorf("without a registry: %s, want NOT_ENOUGH_REPLICAS", got.ErrorCode.Name())
		}
		schemas := &scriptedSchemas{err: &batch.Error{Kind: batch.InvalidRecord, Message: "no", Records: []batch.RecordError{{Index: 1}}}}
		b.api.Schemas = schemas
		if got := c.produce(9, produceTo("plain", 0, 1, records("a"))); got.ErrorCode != 0 || schemas.calls != 0 {
			t.Errorf("another topic: %s after %d validations", got.ErrorCode.Name(), schemas.calls)
		}
		got := c.produce(9, produceTo("t", 0, 1, records("a", "b")))
		expectEqual(t, got.ErrorCode, wire.InvalidRecord, "invalid record: error")
		expectEqual(t, len(got.RecordErrors), 1, "invalid record: record errors")
		expectEqual(t, b.partition("t", 0).HighWatermark(), 0, "invalid record: high watermark")
	})
}

// A log accepts any first sequence from a new producer, so a later batch must not overtake one that will be retried.
func TestUnavailableRegistryPreservesOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1, "confluent.key.schema.validation", "true")
		schemas := &scriptedSchemas{err: errors.New("dial tcp 10.0.0.1:8081: connection refused")}
		b.api.Schemas = schemas
		c := b.client()
		produce := func(sequence int32) wire.ProduceResponsePartitionProduceResponse {
			o := batch.NewBuilder(batch.BuilderOptions{ProducerID: 7, BaseSequence: sequence})
			o.Append(recordMs, []byte("k"), nil)
			return c.produce(9, produceTo("t", 0, acksAll, o.Build(nil)))
		}
		rejected := produce(0)
		requireEqual(t, rejected.ErrorCode, wire.NotEnoughReplicas, "error")
		switch message := rejected.ErrorMessage; {
		case message == nil:
			t.Fatal("the error has no message")
		case !strings.Contains(*message, "schema registry"):
			t.Fatalf("the message %q does not mention the schema registry", *message)
		case strings.Contains(*message, "10.0.0.1"):
			t.Fatalf("the message %q reveals the address of the registry", *message)
		}
		schemas.err = nil
		if got := produce(1); got.ErrorCode == 0 {
			t.Fatal("the second batch was written before the first")
		}
		schemas.during = func() { // the same leader is elected again
			change := isrChange("t", 0, 1)
			change.Leader = 1
			b.apply(change)
		}
		if got := produce(0); got.ErrorCode != wire.NotLeaderOrFollower {
			t.Fatalf("after an election during the validation: %s, want NOT_LEADER_OR_FOLLOWER", got.ErrorCode.Name())
		}
		for sequence := range int32(2) {
			if got := produce(sequence); got.ErrorCode != 0 || got.BaseOffset != int64(sequence) {
				t.Errorf("retry of batch %d: %+v", sequence, got)
			}
		}
	})
}
