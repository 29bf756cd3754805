package commitlog

import (
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/fair"
)

const (
	// producerBytes is the memory of one producer ID in one log.
	producerBytes = 208
	// guaranteedProducers is the number of producer IDs that a log accepts regardless of what other logs hold.
	guaranteedProducers = 8
)

// producerCharge is what a log has entered in Env.Stored. Producer state counts against the topic, because batches do not name a user.
type producerCharge struct {
	topic     fair.StateOwner // the log's directory may be renamed before the charge is released
	producers int
}

// chargeProducersLocked brings the log's part of the budget up to date.
func (l *Log) chargeProducersLocked() {
	if l.env.Stored == nil || l.loadedState == nil {
		return
	}

	n := 0
	if !l.closed && l.producers != nil {
		n = len(l.producers.byID)
	}

	if l.charge == nil {
		tp, _ := ParseTopicPartition(filepath.Base(l.Dir())) // logs with other names share the topic ""
		l.charge = &producerCharge{topic: fair.ByTopic(tp.Topic)}
	}

	if growth := n - l.charge.producers; growth != 0 {
		l.env.Stored.Add(l.charge.topic, int64(growth)*producerBytes)
		l.charge.producers = n
	}
}

// admitsProducerLocked reports whether a producer is known, or there is memory for it. Evicting another one instead would let
// its retries be appended twice.
func (l *Log) admitsProducerLocked(id int64) bool {
	if l.env.Stored == nil || len(l.producers.byID) < guaranteedProducers || l.producers.byID[id] != nil {
		return true
	}
	l.chargeProducersLocked()
	return l.env.Stored.Admit(l.charge.topic, producerBytes, fair.Create)
}
