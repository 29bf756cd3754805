package share

import (
	"iter"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// item is one share partition in a state request or response. Each message type uses a subset of the fields.
type item struct {
	topic     wire.UUID
	partition int32

	stateEpoch, leaderEpoch int32
	start                   int64
	complete                int32 // DeliveryCompleteCount, or -1 if unknown
	batches                 stateBatches

	code    wire.ErrorCode
	message *string
}

// failed returns an error response for the item's partition.
func (it *item) failed(code wire.ErrorCode, message string) item {
	return item{topic: it.topic, partition: it.partition, code: code, message: &message}
}

// byTopic iterates over runs of items with the same topic, matching the structure of the messages.
func byTopic(items []item) iter.Seq2[wire.UUID, []item] {
	return func(yield func(wire.UUID, []item) bool) {
		for from := 0; from < len(items); {
			to := from + 1
			for to < len(items) && items[to].topic == items[from].topic {
				to++
			}
			if !yield(items[from].topic, items[from:to]) {
				return
			}
			from = to
		}
	}
}

// each maps items to message rows.
func each[R any](items []item, row func(it *item) R) []R {
	rows := make([]R, len(items))
	for i := range items {
		rows[i] = row(&items[i])
	}
	return rows
}
