package txn

import (
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Bounds of the backoff for retrying failed markers.
const (
	minMarkerBackoff = 20 * time.Millisecond
	maxMarkerBackoff = time.Second
)

// Marker is a transaction's commit or abort marker, which is written to each of its partitions.
type Marker struct {
	Producer Producer
	Commit   bool
	// CoordinatorEpoch is the leader epoch of the coordinator's partition.
	CoordinatorEpoch int32
	// Bumped is set if the marker's epoch is higher than that of the records it ends. Records with
	// the marker's own epoch belong to the next transaction (KIP-1228).
	Bumped bool
}

// pendingMarkers is a transaction whose markers are being written. It is soft state: a new coordinator resends all markers, and
// partitions that already have one report success.
type pendingMarkers struct {
	marker    Marker
	remaining []commitlog.TopicPartition // sorted
	// inFlight holds the remaining partitions whose marker is awaiting a response. They are not resent, because a
	// duplicate could arrive after the transaction is complete and end the next one.
	inFlight map[commitlog.TopicPartition]bool
	backoff  sched.Backoff
	// awaited is set once the producer has tried to begin its next transaction. held is set while all markers are written, and the
	// completion is left to that addition.
	awaited, held bool
}

// markerJob is the part of a transaction's markers that goes to one broker.
type markerJob struct {
	marker     Marker
	partitions []commitlog.TopicPartition
	// done is called with a code for each partition, on any goroutine.
	done func(partitions []commitlog.TopicPartition, codes []wire.ErrorCode)
}

// writeMarkers starts writing the markers of a prepared transaction.
func (m *machine) writeMarkers(id string) {
	tx := m.ids[id]
	if tx == nil || !tx.status.isPreparing() {
		return
	}

	pending := &pendingMarkers{
		marker:    Marker{Producer: tx.producer, Commit: tx.status.commits(), CoordinatorEpoch: m.Shard.Epoch(), Bumped: tx.bumped},
		remaining: slices.Clone(tx.partitions), inFlight: map[commitlog.TopicPartition]bool{},
		backoff: sched.Backoff{Min: minMarkerBackoff, Max: maxMarkerBackoff},
	}
	m.softStateOf(id).pendingMarkers = pending
	m.sendMarkers(id, pending)
}

// sendMarkers sends the remaining markers to the current partition leaders. Deleted partitions
// need none.
func (m *machine) sendMarkers(id string, pending *pendingMarkers) {
	image := m.opts.Image()
	byLeader := map[int32][]commitlog.TopicPartition{}
	pending.remaining = slices.DeleteFunc(pending.remaining, func(p commitlog.TopicPartition) bool {
		if pending.inFlight[p] {
			return false
		}

		topic := image.TopicByName(p.Topic)
		if topic == nil || topic.Partition(p.Partition) == nil {
			return true
		}
		leader := topic.Partition(p.Partition).Leader
		byLeader[leader] = append(byLeader[leader], p)
		return false
	})

	leaderless := len(byLeader[noLeader]) > 0
	delete(byLeader, noLeader)
	for _, leader := range slices.Sorted(maps.Keys(byLeader)) {
		for _, p := range byLeader[leader] {
			pending.inFlight[p] = true
		}
		m.markers.add(leader, pending.marker, byLeader[leader], func(partitions []commitlog.TopicPartition, codes []wire.ErrorCode) {
			// This may run on any goroutine, so the results are handed over to the loop.
			decide := m.Decision(nil, func(op *shard.Operation) { m.markersWritten(op, id, pending, partitions, codes) })
			m.Shard.Submit(decide, nil)
		})
	}

	if leaderless {
		m.retryMarkers(id, pending)
	}
	if len(pending.remaining) == 0 {
		m.Submit(nil, func(op *shard.Operation) { m.complete(op, id, pending) })
	}
}

// noLeader is the leader ID of an offline partition.
const noLeader = -1

// retryKey is the timer key for retrying failed markers.
type retryKey string

// retryMarkers resends the remaining markers after a backoff.
func (m *machine) retryMarkers(id string, pending *pendingMarkers) {
	m.Shard.Schedule(retryKey(id), pending.backoff.Next().Milliseconds(), func(int64) shard.Result {
		if soft := m.softStates[id]; soft != nil && soft.pendingMarkers == pending {
			m.sendMarkers(id, pending)
		}
		return shard.Result{}
	})
}

// markersWritten handles the response of one broker.
func (m *machine) markersWritten(
	op *shard.Operation, id string, pending *pendingMarkers, partitions []commitlog.TopicPartition, codes []wire.ErrorCode,
) {
	soft := m.softStates[id]
	if soft == nil || soft.pendingMarkers != pending {
		return
	}

	retry, written := false, map[commitlog.TopicPartition]bool{}
	for i, p := range partitions {
		delete(pending.inFlight, p)
		switch codes[i] {
		case wire.None: // written
		case wire.TransactionCoordinatorFenced:
			soft.pendingMarkers = nil // a newer coordinator has taken over
			return
		case wire.InvalidProducerEpoch:
			// A retry would be rejected again, so the partition counts as done and the transaction can complete.
			m.log.Error("Transaction marker rejected because the partition has a newer producer epoch", "transactionalId", id,
				"producerId", pending.marker.Producer.ID, "producerEpoch", pending.marker.Producer.Epoch,
				"markerTopic", p.Topic, "markerPartition", p.Partition)
		default:
			retry = true
			continue
		}
		written[p] = true
	}

	pending.remaining = slices.DeleteFunc(pending.remaining, func(p commitlog.TopicPartition) bool { return written[p] })
	switch {
	case len(pending.remaining) == 0 && pending.awaited:
		m.holdCompletion(id, pending)
	case len(pending.remaining) == 0:
		m.complete(op, id, pending)
	case retry:
		m.retryMarkers(id, pending)
	}
}

// holdMs is how long a completion waits for the next addition. A partition leader retries one within 20 ms by default.
const holdMs = 50

// holdCompletion lets the next addition complete the transaction in its own batch. A separate record would start a sync, which that
// addition would have to wait out before its own.
func (m *machine) holdCompletion(id string, pending *pendingMarkers) {
	pending.held = true
	m.Shard.Schedule(retryKey(id), holdMs, m.Decision(nil, func(op *shard.Operation) { m.complete(op, id, pending) }))
	m.wake(id)
}

// complete records that all partitions have their marker, so that the next transaction can
// begin.
func (m *machine) complete(op *shard.Operation, id string, pending *pendingMarkers) {
	soft, tx := m.softStates[id], m.ids[id]
	if soft == nil || soft.pendingMarkers != pending || len(pending.remaining) > 0 {
		return
	}
	if tx == nil || !tx.status.isPreparing() {
		return
	}

	// pending stays in the soft state until the commit, and must not complete the next transaction meanwhile.
	pending.held = false
	m.Shard.Cancel(retryKey(id))

	m.store(op, id, tx.complete(op.NowMs))
	op.Then(func(err error) {
		if err != nil {
			m.retryMarkers(id, pending) // no markers remain, so this only repeats the completion
		} else if soft.pendingMarkers == pending {
			soft.pendingMarkers = nil
		}
	})
	m.wake(id) // the woken requests run after this decision and wait for its commit
}

// markerCode returns the result for a partition. One that the response omits counts as timed out.
func markerCode(result *wire.WriteTxnMarkersResponseWritableTxnMarkerResult, p commitlog.TopicPartition) wire.ErrorCode {
	for i := range result.Topics {
		if t := &result.Topics[i]; t.Name == p.Topic {
			for _, r := range t.Partitions {
				if r.PartitionIndex == p.Partition {
					return r.ErrorCode
				}
			}
		}
	}
	return wire.RequestTimedOut
}

// topicPartitions are the partitions of one topic.
type topicPartitions struct {
	name    string
	numbers []int32
}

// byTopic groups partitions by topic, in the order in which the topics first occur.
func byTopic(partitions []commitlog.TopicPartition) []topicPartitions {
	var topics []topicPartitions
	indexes := map[string]int{}
	for _, p := range partitions {
		i, known := indexes[p.Topic]
		if !known {
			i = len(topics)
			indexes[p.Topic] = i
			topics = append(topics, topicPartitions{name: p.Topic})
		}
		topics[i].numbers = append(topics[i].numbers, p.Partition)
	}
	return topics
}
