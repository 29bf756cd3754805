package share

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Nothing tells a leader that a group was deleted or that its offsets were altered, so it compares what it holds with the coordinator's
// state: whenever a session joins a partition, and periodically, because waits, failures and idle sessions outlast a group's members.

const (
	verifyInterval = time.Minute
	verifyBackoff  = 100 * time.Millisecond
)

// storedBounds summarizes the state that the coordinator is known to have.
type storedBounds struct {
	start int64
	end   int64 // the offset after the last state batch; at most start if there is none
}

// verify closes the partition if the coordinator's state is no longer the one that it has loaded and written. It returns false if the
// coordinator is unavailable.
func (p *partition) verify() (done bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.records == nil {
		return true
	}

	var found *wire.ReadShareGroupStateResponsePartitionResult
	var err error
	was := p.stored // writes may advance the state during the read
	p.withoutLock(func() { found, err = p.readState() })

	switch {
	case p.closed != nil: // it was closed during the read
	case err == wire.CoordinatorNotAvailable:
		return false
	case err != nil:
		p.closeLocked(err)
	case !p.continuesLocked(was, found):
		p.leader.forgetFailures(p.key, p.stateEpoch, noOffset)
		p.closeLocked(errStateReset)
	}
	return true
}

// continuesLocked reports whether found can have resulted from was and this leader's later writes. The state epoch alone does not tell,
// because the coordinator eventually forgets a deleted state, and a new group with the same name may then get the same epoch.
func (p *partition) continuesLocked(was storedBounds, found *wire.ReadShareGroupStateResponsePartitionResult) bool {
	if found.StateEpoch != p.stateEpoch {
		return false
	}

	startInRange := was.start <= found.StartOffset && found.StartOffset <= p.records.start
	lostBatches := len(found.StateBatches) == 0 && was.end > found.StartOffset
	return startInRange && !lostBatches
}

// verifyAndResume retries verify until the coordinator responds, and then lets fetches continue. They are held back until then,
// because their writes could move the start offset of a new group.
func (p *partition) verifyAndResume() {
	for !p.verify() && p.leader.opts.Runtime.SleepUnless(p.ended, verifyBackoff) {
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.verifying = false
	for _, w := range p.waiters {
		w.wake()
	}
}

// verifyAll discards the partitions and failures of deleted groups and topics. It sends one request at a time, in a fixed order so that
// simulations can be replayed.
func (l *Leader) verifyAll() {
	l.mu.Lock()
	open, failed := maps.Clone(l.partitions), maps.Clone(l.failures)
	l.mu.Unlock()

	for _, key := range slices.SortedFunc(maps.Keys(open), partitionKey.compare) {
		open[key].verify()
	}

	for _, key := range slices.SortedFunc(maps.Keys(failed), partitionKey.compare) {
		resp := l.opts.States.ReadSummary(summaryRequest(key.group, []item{{topic: key.topic, partition: key.number}}))
		for _, found := range summarizedItems(resp) {
			switch found.code {
			case wire.None:
				l.forgetFailures(key, found.stateEpoch, found.start)
			case wire.UnknownTopicOrPartition:
				l.forgetFailures(key, 0, noOffset)
			}
		}
	}

	l.scheduleVerification()
}

func (l *Leader) scheduleVerification() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.verification = l.opts.Runtime.AfterFunc(verifyInterval, func() { l.spawn(l.verifyAll) })
	}
}

func (k partitionKey) compare(o partitionKey) int {
	return cmp.Or(cmp.Compare(k.group, o.group), bytes.Compare(k.topic[:], o.topic[:]), cmp.Compare(k.number, o.number))
}
