package replica

import (
	"slices"
	"time"
)

// values returns all record values in a broker's local log.
func (l *lab) values(broker int32, topic string) (all []string) {
	l.t.Helper()
	log := l.part(broker, topic).log
	for next := log.LocalStartOffset(); next < log.EndOffset(); {
		slice, err := log.Read(next, 1<<20, log.EndOffset(), true)
		if err != nil {
			l.t.Fatal(err)
		}
		b, err := slice.Bytes()
		if err != nil {
			l.t.Fatal(err)
		}
		next = slice.NextOffset
		slice.Release()
		all = append(all, valuesOf(l.t, b)...)
	}
	return all
}

// awaitIdle waits until all replicas of a topic are identical and in the ISR.
func (l *lab) awaitIdle(topic string) {
	l.t.Helper()
	time.Sleep(60 * time.Second) // simulated time
	p := l.state(topic)
	if len(p.ISR) != len(p.Replicas) {
		l.t.Errorf("the ISR of %s is %v of %v", topic, p.ISR, p.Replicas)
	}
	want := l.values(p.Leader, topic)
	hw := l.part(p.Leader, topic).HighWatermark()
	for _, id := range p.Replicas {
		if got := l.values(id, topic); !slices.Equal(got, want) {
			l.t.Errorf("broker %d has %v, leader has %v", id, got, want)
		}
		if got := l.part(id, topic).HighWatermark(); got != hw {
			l.t.Errorf("high watermark of broker %d is %d, leader's is %d", id, got, hw)
		}
	}
}
