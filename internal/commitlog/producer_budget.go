package commitlog

import (
	"path/filepath"
	"sync"

	"github.com/brolga-io/brolga/internal/fair"
)

const (
	// producerBytes is the memory of one producer ID in one log.
	producerBytes = 256
	// guaranteedProducers is the number of producer IDs that a log accepts regardless of what other logs hold.
	guaranteedProducers = 8
)

// ProducerBudget limits the memory of the producer state of all loaded logs, and divides it among topics, because batches do not
// name a user. It rejects new producers instead of evicting known ones, whose retries would then be appended twice.
// It is safe for concurrent use. A nil ProducerBudget has no limit.
type ProducerBudget struct {
	mu             sync.Mutex
	capacity, used int
	topics         map[string]int
}

// NewProducerBudget returns a budget, which is nil if bytes is 0.
func NewProducerBudget(bytes int64) *ProducerBudget {
	if bytes == 0 {
		return nil
	}
	return &ProducerBudget{capacity: int(bytes / producerBytes), topics: map[string]int{}}
}

// producerCharge is what a log has entered in the ProducerBudget.
type producerCharge struct {
	topic     string // the log's directory may be renamed before the charge is released
	producers int
}

// chargeProducersLocked brings the log's part of the budget up to date.
func (l *Log) chargeProducersLocked() {
	b := l.env.Producers
	if b == nil || l.loadedState == nil {
		return
	}
	n := 0
	if !l.closed && l.producers != nil {
		n = len(l.producers.byID)
	}
	if l.charge == nil {
		tp, _ := ParseTopicPartition(filepath.Base(l.Dir())) // logs with other names share the topic ""
		l.charge = &producerCharge{topic: tp.Topic}
	}
	growth := n - l.charge.producers
	if growth == 0 {
		return
	}
	l.charge.producers = n
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used += growth
	b.topics[l.charge.topic] += growth
	if b.topics[l.charge.topic] == 0 {
		delete(b.topics, l.charge.topic)
	}
}

// admitsProducerLocked reports whether a producer is known, or there is memory for it.
func (l *Log) admitsProducerLocked(id int64) bool {
	b := l.env.Producers
	if b == nil || len(l.producers.byID) < guaranteedProducers || l.producers.byID[id] != nil {
		return true
	}
	l.chargeProducersLocked()
	b.mu.Lock()
	defer b.mu.Unlock()
	return fair.Room(b.capacity, b.used, b.topics[l.charge.topic]) > 0
}
