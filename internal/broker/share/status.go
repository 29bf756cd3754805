package share

import (
	"slices"
	"sort"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// failureStreak is the number of failures in a row that is unlikely to be chance.
const failureStreak = 10

// Status returns the status of a share partition that this broker leads. An estimate reads a logarithmic number of batch headers.
// It also makes the group pass any deleted records, which nothing else does while no member fetches.
func (l *Leader) Status(topic wire.UUID, queue adminapi.Queue) (*adminapi.QueueStatus, error) {
	source, err := l.opts.Find(topic, queue.Partition)
	if err != nil {
		return nil, err
	}
	key := partitionKey{queue.Group, topic, queue.Partition}
	config := l.opts.Group(queue.Group)
	_, _, watermark, _ := source.Readable(false) // first, so that a later record does not seem to wait for a transaction
	epoch, logStart, end, err := source.Readable(config.CommittedOnly)
	if err != nil {
		return nil, err
	}

	// In a standby, a position is left from when the group ran here, and the group has completed the records elsewhere.
	if queue.Start < logStart && l.existing(key) == nil && !source.IsCopy() {
		l.openOvertaken(key, logStart)
	}

	// Ready and next start out from the stored offsets. The partition's state replaces them below, if it is loaded and current.
	status := &adminapi.QueueStatus{Paced: config.BackoffMs > 0 || config.DelayMs > 0 || config.Ordered, DueEnd: end}
	status.Uncommitted = max(watermark-max(end, queue.Start), 0)
	next := min(max(queue.Start, logStart), end) // the first offset that was never delivered
	status.Ready = end - next
	if queue.Lag != nil {
		status.Ready = min(status.Ready, *queue.Lag)
	}

	// Without the state, only the first job of an ordered group is known to be free.
	status.Workload = &health.Workload{Startable: config.Locks}
	if config.Ordered {
		status.Workload.Startable = 1
	}

	due := delay{ms: config.DelayMs}
	blocked := false // a fetch has found a batch at next that is not due
	if p := l.existing(key); p != nil && p.epoch == epoch {
		p.mu.Lock()
		due.marks = slices.Clone(p.delay.marks)
		// Without members, the offsets may have been altered since the state was loaded.
		if p.records != nil && (p.sessions > 0 || p.records.start == queue.Start) {
			if !p.claimed && !p.verifying {
				p.passDeletedLocked(logStart)
			}

			r := p.records
			from := max(r.start, logStart)
			r.describe(status, &config, from, end)
			p.describeKeysLocked(status, &config, end)
			*status.Workload, status.Oldest = r.workload(&config, from, end), r.jobAt(r.start)
			status.OnlyFails = status.Workload.Failing > 0 && r.failures >= failureStreak
			next = max(r.deliveredEnd(), from)
			if blocker := p.delay.blocker; blocker != nil && blocker.last >= from && p.remainingLocked(blocker) > 0 {
				next, blocked = max(blocker.first, from), true
				hidden, _ := r.countBlocked(next)
				status.Delayed = r.offered(next, end) + hidden
			}
		}
		p.mu.Unlock()
	}

	// Unless a fetch has found the first batch that is not due, the log is searched for it.
	if blocked {
		status.DueEnd = next
	} else if config.DelayMs > 0 && next < end {
		status.DueEnd = l.estimateDueEnd(source, &due, next, end)
		status.Delayed, status.Estimated = end-status.DueEnd, true
	}
	status.Ready = max(status.Ready-status.Delayed, 0)
	status.WindowFull = status.WindowFull && status.Ready > 0
	status.Blocked = min(status.Blocked, status.Ready) // a record that is not due counts as delayed
	status.Ready -= status.Blocked
	status.Workload.Startable = min(status.Workload.Startable, status.Ready)

	if config.DeadLetters {
		letters, _ := l.opts.DeadLetters.Topic(queue.Group) // Problems reports the error once a letter waits
		status.DeadLetterTopic = letters.Name
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	failed := l.failures[key]
	status.DeadLettered, status.Dropped = &failed.deadLettered, &failed.dropped
	status.Expired, status.Deleted = failed.expired, failed.deleted
	status.Dropping = failed.recentReason(l.nowMs()) != ""
	return status, nil
}

// deliveredEnd returns the offset after the last record that may have been delivered.
func (r *records) deliveredEnd() int64 {
	if r.keys != nil {
		return r.keys.deliveredEnd
	}
	return r.end
}

// describe sets the counts that do not depend on the delay. [start, end) are the readable offsets.
func (r *records) describe(s *adminapi.QueueStatus, c *GroupConfig, start, end int64) {
	hidden, shown := r.countBlocked(start) // first, because it may reveal records
	s.Blocked = hidden + shown
	s.Ready = r.offered(start, end) + hidden
	s.InFlight = r.count(acquired)
	s.Retrying = r.count(waiting)
	s.Archiving = r.count(archiving)

	// A full window is reported only if it holds back records, and mainly because of the retry backoff.
	holdsBack := end > r.end && r.end-r.start >= r.window(c)
	s.WindowFull = holdsBack && s.Retrying > s.InFlight+r.count(available)
}

// workload describes the readable offsets [start, end), without regard to the delay. describe must have updated the keys.
func (r *records) workload(c *GroupConfig, start, end int64) health.Workload {
	w := health.Workload{Busy: int64(r.countHolders()), Accepted: r.accepted}
	for i := range r.ranges {
		if s := &r.ranges[i]; !s.state.terminal() && s.state != archiving && s.lastFailure() != "" {
			w.Failing += s.last - s.first + 1
		}
	}

	if r.keys == nil {
		w.Startable = r.offered(start, min(end, r.start+r.window(c)))
		return w
	}
	for _, e := range r.keys.window(c.Locks) {
		if e.state == available {
			w.Startable++
		}
	}
	return w
}

// jobAt describes an offset, or returns the zero value if it is complete or has never been reached.
func (r *records) jobAt(offset int64) health.OldestJob {
	s := offsetRange{first: offset, last: offset}
	if i := r.find(offset); i < len(r.ranges) {
		s = r.ranges[i]
		s.first = offset
	}
	if offset < r.start || s.state.terminal() {
		return health.OldestJob{}
	}
	span := r.firstSpan(&s, 0)
	return health.OldestJob{Running: s.state == acquired, Failure: span.Failure, Behind: span.Behind}
}

// describeKeysLocked completes a status from describe for an ordered group. end is the end of the readable offsets.
func (p *partition) describeKeysLocked(s *adminapi.QueueStatus, c *GroupConfig, end int64) {
	index := p.records.keys
	if index == nil {
		return
	}

	blocker, _ := index.worstBlocker()
	if blocker.blocks() > 0 {
		s.BlockingOffset = new(blocker.offset)
	}

	// A limit is also reached whenever a healthy group has a large backlog. That is a problem only if a member gets nothing, or if one key
	// is to blame.
	harmful := p.records.countHolders() < max(p.sessions, 1) || blocker.blocks() > (len(index.entries)+index.blocked.records)/2
	mostlyStuck := s.Blocked+s.Retrying > s.InFlight
	s.WindowFull = harmful && mostlyStuck && index.exhausted(c, end)
}

// worstBlocker returns the first of the heads with the most successors, or the zero entry if no record is blocked. stuck is the number of
// records that wait for that head or for a failing one.
func (x *keyIndex) worstBlocker() (worst keyEntry, stuck int) {
	for _, e := range x.entries {
		if e.blocks() > worst.blocks() {
			worst = e
		}
		if e.failing() {
			stuck += e.blocks()
		}
	}
	return worst, max(stuck, worst.blocks())
}

// countHolders returns the number of members that have acquired records.
func (r *records) countHolders() int {
	holders := map[*member]bool{}
	for _, s := range r.ranges {
		if s.state == acquired {
			holders[s.owner] = true
		}
	}
	return len(holders)
}

// exhausted reports whether the window has no head to deliver, and holds back records before end.
func (x *keyIndex) exhausted(c *GroupConfig, end int64) bool {
	window := x.window(c.Locks)
	atLimit := x.room(c) == 0 || x.starved
	full := len(window) < len(x.entries) || (atLimit && x.next < end)
	return full && !slices.ContainsFunc(window, func(e keyEntry) bool { return e.state == available })
}

// offered returns the number of records in [from, end) that are available or were never delivered.
func (r *records) offered(from, end int64) int64 {
	n := max(end-max(from, r.end), 0)
	for _, s := range r.ranges[r.find(from):] {
		if s.state == available && s.first < end {
			n += min(s.last+1, end) - max(s.first, from)
		}
	}
	return n
}

// estimateDueEnd searches [from, end) for the first batch that is not due. The time index alone would keep finding the same future
// timestamp, so it is used only for remote records, which a binary search would have to download.
func (l *Leader) estimateDueEnd(source Source, d *delay, from, end int64) int64 {
	nowMs, wallMs := l.nowMs(), l.opts.Runtime.WallMs()
	local := min(max(from, source.Log().LocalStartOffset()), end)
	// A batch that cannot be read counts as not due.
	due := sort.Search(int(end-local), func(i int) bool {
		records, _, err := source.Read(local+int64(i), 1, end, false)
		if err != nil {
			return true
		}
		defer records.Release()
		batches := records.Batches()
		defer batches.Close()
		header, _, err := batches.Next()
		if err != nil {
			return true
		}
		return d.remaining(&batchSpan{last: header.LastOffset(), timestamp: header.MaxTimestamp}, nowMs, wallMs) > 0
	})

	if due > 0 || local == from {
		return local + int64(due)
	}

	// No local record is due, so the boundary may be among the remote ones.
	offset, err := source.OffsetAt(wallMs-d.ms+1, false)
	if err != nil {
		return from
	}
	return min(max(offset, from), local)
}
