package flow

import (
	"sync"
	"sync/atomic"
)

// The rate window consists of the current slot and the complete ones before it, which makes it 15 to 20 seconds long.
const (
	slotMs = 5000
	slots  = 4
)

// removed is the lastMs of a counter that is no longer in the tracker.
const removed = -1

// positionAgeMs is how long a consumer may fetch only other partitions before it is taken to have given one up.
const positionAgeMs = 60_000

// Counter holds the traffic between one client and one topic. Its times are relative to the start of the tracker.
type Counter struct {
	key     key
	firstMs int64

	lastMs         atomic.Int64
	records, bytes atomic.Int64
	positions      atomic.Pointer[[]position] // by partition

	slot  atomic.Int64 // the latest slot in marks
	mu    sync.Mutex
	marks [slots]totals // the totals at the start of each slot, as a ring
}

type totals struct{ records, bytes int64 }

// position is the offset after the last record that a consumer has received from a partition.
type position struct {
	offset      atomic.Int64
	expiresMs   atomic.Int64
	leaderEpoch atomic.Int32
	session     atomic.Uint32
}

// Add counts records. It does nothing if they have no bytes.
func (c *Counter) Add(records, bytes int64) {
	if bytes > 0 {
		c.records.Add(records)
		c.bytes.Add(bytes)
	}
}

// touch marks the counter as used. It returns false if the counter has been removed.
func (c *Counter) touch(nowMs int64) bool {
	for {
		last := c.lastMs.Load()
		if last == removed {
			return false
		}
		if last >= nowMs || c.lastMs.CompareAndSwap(last, nowMs) {
			break
		}
	}

	if nowMs/slotMs > c.slot.Load() {
		c.advance(nowMs)
	}
	return true
}

// advance moves the window to nowMs and returns the traffic in it.
func (c *Counter) advance(nowMs int64) totals {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := totals{c.records.Load(), c.bytes.Load()}
	slot := max(nowMs/slotMs, c.slot.Load()) // a caller's time may be older than the latest slot
	// Each slot that has begun since the last call starts with the current totals, because touch advances the window before traffic is added.
	for s := max(c.slot.Load(), slot-slots) + 1; s <= slot; s++ {
		c.marks[s%slots] = now
	}
	c.slot.Store(slot)

	oldest := c.marks[(slot+1)%slots]
	return totals{now.records - oldest.records, now.bytes - oldest.bytes}
}

func (c *Counter) loadPositions() []position {
	if p := c.positions.Load(); p != nil {
		return *p
	}
	return nil
}

// lag returns the number of offsets after the consumer's positions, or -1 if they are not tracked, and how many are current.
func (c *Counter) lag(v *Viewer) (lag int64, partitions int) {
	positions := c.loadPositions()
	if positions == nil {
		return -1, 0
	}

	for i := range positions {
		p := &positions[i]
		if p.expiresMs.Load() <= c.lastMs.Load() { // the consumer has stopped reading this partition, or never has
			continue
		}
		// After an election the consumer may continue on another broker, which then reports the partition.
		if end, epoch := v.End(c.key.topic, int32(i)); epoch == p.leaderEpoch.Load() {
			lag += max(0, end-p.offset.Load())
			partitions++
		}
	}
	return lag, partitions
}
