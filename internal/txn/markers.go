package txn

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// Pauses before refused markers are sent again.
const (
	firstMarkerPauseMs = 20
	lastMarkerPauseMs  = 1_000
)

// Marker is the end of a transaction, as it is written to each of its partitions.
type Marker struct {
	Producer Producer
	Commit   bool
	// CoordinatorEpoch is the leader epoch of the coordinator's partition.
	CoordinatorEpoch int32
	// Bumped is set if the marker's epoch is higher than that of the records it ends. Records with
	// the marker's own epoch belong to the next transaction (KIP-1228).
	Bumped bool
}

// ending is a transaction whose markers are being written. It is soft state: a new coordinator
// starts over, and partitions that already have the marker say so.
type ending struct {
	marker    Marker
	remaining []Partition // ordered
	// inFlight are the remaining partitions that wait for a response. They are not sent again: a
	// duplicate could arrive after the transaction is complete, and end the next one.
	inFlight map[Partition]bool
	pauseMs  int64
}

// markerJob is the part of a transaction's markers that goes to one broker.
type markerJob struct {
	marker     Marker
	partitions []Partition
	// done gets a code for each partition, on any goroutine.
	done func(partitions []Partition, codes []wire.ErrorCode)
}

// writeMarkers starts to write the markers of an ended transaction.
func (m *machine) writeMarkers(id string) {
	tx := m.ids[id]
	if tx == nil || !tx.status.ending() {
		return
	}
	e := &ending{
		marker:    Marker{tx.producer, tx.status.commits(), m.Shard.Epoch(), tx.bumped},
		remaining: slices.Clone(tx.partitions), inFlight: map[Partition]bool{}, pauseMs: firstMarkerPauseMs,
	}
	m.softStateOf(id).ending = e
	m.sendMarkers(id, e)
}

// sendMarkers sends the remaining markers to the current partition leaders. Deleted partitions
// need none.
func (m *machine) sendMarkers(id string, e *ending) {
	byLeader, image := map[int32][]Partition{}, m.o.Image()
	e.remaining = slices.DeleteFunc(e.remaining, func(p Partition) bool {
		if e.inFlight[p] {
			return false
		}
		t := image.TopicByName(p.Topic)
		if t == nil || t.Partition(p.Number) == nil {
			return true
		}
		leader := t.Partition(p.Number).Leader
		byLeader[leader] = append(byLeader[leader], p)
		return false
	})
	homeless := len(byLeader[noLeader]) > 0
	delete(byLeader, noLeader)
	for _, leader := range slices.Sorted(maps.Keys(byLeader)) {
		for _, p := range byLeader[leader] {
			e.inFlight[p] = true
		}
		m.markers.add(leader, e.marker, byLeader[leader], func(partitions []Partition, codes []wire.ErrorCode) {
			m.Shard.Submit(m.Decision(nil, func(t *shard.Turn) { m.markersWritten(t, id, e, partitions, codes) }), nil)
		})
	}
	if homeless {
		m.retryMarkers(id, e)
	}
	if len(e.remaining) == 0 {
		m.Submit(nil, func(t *shard.Turn) { m.complete(t, id, e) })
	}
}

// noLeader is the leader of a partition without one.
const noLeader = -1

// retryKey is the timer key of refused markers.
type retryKey string

// retryMarkers sends the remaining markers again after a pause.
func (m *machine) retryMarkers(id string, e *ending) {
	m.Shard.Schedule(retryKey(id), e.pauseMs, func(int64) shard.Result {
		if a := m.active[id]; a != nil && a.ending == e {
			m.sendMarkers(id, e)
		}
		return shard.Result{}
	})
	e.pauseMs = min(2*e.pauseMs, lastMarkerPauseMs)
}

// markersWritten handles the response of one broker.
func (m *machine) markersWritten(t *shard.Turn, id string, e *ending, partitions []Partition, codes []wire.ErrorCode) {
	a := m.active[id]
	if a == nil || a.ending != e {
		return
	}
	again, written := false, map[Partition]bool{}
	for i, p := range partitions {
		delete(e.inFlight, p)
		switch codes[i] {
		case wire.None:
		case wire.TransactionCoordinatorFenced:
			a.ending = nil // a newer coordinator writes them
			return
		case wire.InvalidProducerEpoch:
			m.log.Error("a partition has a newer producer than the transaction that ends", "transactionalId", id,
				"producerId", e.marker.Producer.ID, "producerEpoch", e.marker.Producer.Epoch, "of", p.Topic, "number", p.Number)
		default:
			again = true
			continue
		}
		written[p] = true
	}
	e.remaining = slices.DeleteFunc(e.remaining, func(p Partition) bool { return written[p] })
	switch {
	case len(e.remaining) == 0:
		m.complete(t, id, e)
	case again:
		m.retryMarkers(id, e)
	}
}

// complete records that all partitions have their marker, so that the next transaction can
// begin.
func (m *machine) complete(t *shard.Turn, id string, e *ending) {
	a, tx := m.active[id], m.ids[id]
	if a == nil || a.ending != e || len(e.remaining) > 0 || tx == nil || !tx.status.ending() {
		return
	}
	t.Append(tx.complete(t.NowMs).record(id))
	t.Then(func(err error) {
		if err != nil {
			m.retryMarkers(id, e)
		} else if a.ending == e {
			a.ending = nil
		}
	})
	m.wake(id) // they run after this decision and wait for its commit
}

func markerCode(result *wire.WriteTxnMarkersResponseWritableTxnMarkerResult, p Partition) wire.ErrorCode {
	for i := range result.Topics {
		if t := &result.Topics[i]; t.Name == p.Topic {
			for _, r := range t.Partitions {
				if r.PartitionIndex == p.Number {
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
func byTopic(partitions []Partition) []topicPartitions {
	var topics []topicPartitions
	place := map[string]int{}
	for _, p := range partitions {
		i, known := place[p.Topic]
		if !known {
			i = len(topics)
			place[p.Topic], topics = i, append(topics, topicPartitions{name: p.Topic})
		}
		topics[i].numbers = append(topics[i].numbers, p.Number)
	}
	return topics
}
