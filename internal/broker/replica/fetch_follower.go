package replica

import (
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// replicaOf returns the replica ID of a fetch request: a broker ID for followers, and a negative value for consumers
// and tools.
func replicaOf(req *wire.FetchRequest) int32 {
	if req.ReplicaState.ReplicaId != noReplica {
		return req.ReplicaState.ReplicaId
	}
	return req.ReplicaId
}

// chooseFollowerPartitions creates a session for a follower's full fetch. The session is not cached if the follower did not
// request one or is not a registered broker.
func (f *Fetch) chooseFollowerPartitions(req *wire.FetchRequest, nowMs int64) {
	set := f.set
	delay := watermarkDelay
	if set.opts.Replication.RackAware {
		delay = 0 // consumers wait for the followers' high watermarks
	}

	if req.SessionEpoch == initialSessionEpoch && f.img.Broker(f.replicaID) != nil {
		f.session = set.sessions.createFollower(f.replicaID, f.brokerEpoch, delay, nowMs)
	} else {
		f.session = newFollowerSession(f.replicaID, f.brokerEpoch, delay)
	}

	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			f.session.put(f.img, t, &t.Partitions[j])
		}
	}
}

// runFollower serves a follower's fetch, reading only the partitions that have changed. It returns immediately for
// records, errors and divergence, after a short delay for high watermark updates, and otherwise when the maximum wait
// expires.
func (f *Fetch) runFollower(stop <-chan struct{}) {
	changes := f.session.changes
	changes.lastFetchMs.Store(f.set.monotonicMs())
	begin := time.Now()
	f.delayMs = noDelay

	for expired := false; ; {
		done, updated, left := f.readRound(begin, expired)
		if done {
			break
		}

		if changes.park(left, updated) {
			parked := time.Now()
			select {
			case <-changes.wake:
			case <-changes.timer.C:
				expired = true
			case <-stop:
				expired = true
			}
			f.waited += time.Since(parked)
			changes.unpark()
		}
		f.releaseSlices() // the next round reads the partitions again
	}

	if f.delayMs != noDelay {
		f.set.followers.recordDelay(f.replicaID, f.delayMs, f.set.monotonicMs())
	}
	f.keepChanged()
}

// readRound reads the changed partitions. It returns done if the response should be sent now. Otherwise it reports
// whether there are high watermark updates and how much longer the fetch may wait.
func (f *Fetch) readRound(begin time.Time, expired bool) (done, updated bool, left time.Duration) {
	f.entries = f.session.changes.takeReady(f.entries)
	f.throttleDelay = 0
	f.throttledBytes = 0
	bytes, urgent, updated := f.readChanged()

	if f.throttleDelay > 0 {
		f.set.recordThrottled(f.replicaID, &f.set.leaderThrottle)
	}

	left = f.set.followerWait(f.maxWait) - time.Since(begin)
	if f.throttleDelay > 0 && f.throttleDelay < left {
		left = f.throttleDelay
	}
	noPartitions := !f.incremental && f.session.list.count == 0
	enoughBytes := bytes >= max(f.minBytes, 1)
	timedOut := expired || left <= 0
	done = urgent || enoughBytes || timedOut || noPartitions
	return done, updated, left
}

// newLogsPerResponse limits the partitions whose first records are in one response. The follower creates files for each of them before
// it fetches again, and until then it acknowledges nothing in any partition.
const newLogsPerResponse = 100

// readChanged reads the changed partitions. updated is true if any of them has a new high watermark or log start offset.
func (f *Fetch) readChanged() (bytes int, urgent, updated bool) {
	clear(f.Results)
	f.Results = f.Results[:0]
	newLogs := 0
	for _, entry := range f.entries {
		part := entry.part
		f.Results = append(f.Results, FetchResult{
			Part: part, Preferred: noReplica, HighWatermark: unknownOffset, LastStable: unknownOffset, LogStart: unknownOffset,
		})
		result := &f.Results[len(f.Results)-1]

		limit := f.maxBytes - bytes
		if part.offset == 0 && newLogs == newLogsPerResponse {
			limit = 0
		}
		result.Err = f.readForFollower(result, entry, limit, bytes == 0)
		if part.offset == 0 && result.Bytes > 0 {
			newLogs++
		}

		rejected := result.Err != nil || result.Diverging
		entry.rejected.Store(rejected)
		// A rejected fetch confirms nothing, and its entry may not be attached to a partition.
		if rejected || entry.p.probeFollower(entry, f.replicaID) {
			urgent = true
		}

		updated = updated || result.HighWatermark != part.sentWatermark || result.LogStart != part.sentLogStart
		bytes += result.Bytes
	}
	return bytes, urgent, updated
}

// readForFollower reads one partition for a follower, up to the log end offset. Before the first read at a new fetch offset, it
// records the follower's position. first is set while the response has no records; the first batch may then exceed limit (KIP-74).
func (f *Fetch) readForFollower(result *FetchResult, entry *changeEntry, limit int, first bool) error {
	part := entry.part
	p, err := f.resolve(part)
	if err != nil {
		return err
	}

	// Attaching precedes the reads of the role and the offsets, so that every change is either seen here or queued in the
	// change queue.
	entry.attach(p)
	leader, err := p.leaderFor(part.leaderEpoch)
	if err != nil {
		return err
	}
	if err := p.load(); err != nil {
		return err
	}

	result.LogStart = p.log.StartOffset()
	if part.fresh {
		if err := f.checkFollowerPosition(result, p, leader); err != nil || result.Diverging {
			result.leader.start = p.log.Start() // the follower may have to restart its log there
			return err
		}
		part.fresh = false
	}

	// This is read after the position has been recorded, so that the response includes any advance that this fetch has caused.
	result.HighWatermark = p.HighWatermark()
	end := p.log.EndOffset()
	if part.offset >= end || (limit <= 0 && !first) {
		return nil
	}

	throttled := p.throttles(f.replicaID)
	if throttled {
		if delay := f.set.leaderThrottle.delay(); delay > 0 {
			f.throttleDelay = delay
			return nil
		}
		if f.throttledBytes > f.set.leaderThrottle.limiter.Available() {
			return nil // this response has used up the throttle quota
		}
	}

	limit = max(min(limit, int(part.maxBytes)), 0)
	result.source = p
	result.Records, result.leader.purges, err = p.log.ReadForReplica(part.offset, limit, end, first)
	if err == nil && !part.sequential && !p.verifyOnDemand(&result.Records, true) {
		result.Records, result.leader.purges, err = p.log.ReadForReplica(part.offset, limit, end, first)
	}
	if errors.Is(err, commitlog.ErrNotLocal) {
		result.leader.localStart = p.log.LocalStartOffset()
		return wire.OffsetMovedToTieredStorage
	}
	if err != nil {
		return p.readError(err)
	}

	p.log.Park(&result.Records, commitlog.FollowerReader)
	if part.condition&wire.ReplicaRebuilding != 0 {
		result.leader.logBytes = p.log.BytesFrom(&result.Records) // the follower claims disk space for the rest of its copy
	}

	part.recordRead(&result.Records)
	result.Bytes = result.Records.Len()
	if throttled {
		f.throttledBytes += result.Bytes
	}
	return nil
}

// checkFollowerPosition compares the follower's position with the leader's log and, if the logs do not diverge,
// records it.
func (f *Fetch) checkFollowerPosition(result *FetchResult, p *Partition, leader *leadership) error {
	part := result.Part
	if f.brokerEpoch < f.set.brokerEpochOf(f.replicaID) {
		return wire.StaleBrokerEpoch // the request is from a previous incarnation of the broker (KIP-903)
	}
	if !p.hasFollower(f.replicaID) {
		// The follower may learn about its assignment before this leader does.
		return ErrUnknownEpoch
	}

	end := p.log.EndOffset()
	if part.offset < result.LogStart {
		return ErrOffsetOutOfRange
	}
	// This precedes the comparison with the end offset, so that a follower with a longer log learns where to truncate it.
	if err := result.checkFollowerDivergence(p); err != nil || result.Diverging {
		return err
	}
	if part.offset > end {
		return ErrOffsetOutOfRange
	}

	// An empty log without a stored epoch cannot be compared. If it is from a lost history, it would hide this leader's records below
	// its start once it is elected, so it starts again unless it is known to have this history.
	emptyWithoutEpoch := part.lastEpoch < 0 && part.logStart >= part.offset
	if emptyWithoutEpoch && part.offset > result.LogStart && !p.sharesHistory(leader, f.replicaID) {
		result.setDiverging(batch.NoLeaderEpoch, result.LogStart)
		return nil
	}

	// The offset counts toward the high watermark only now that the follower is known to have this leader's records below it.
	delayMs := p.recordFollowerFetch(leader, &fetchReport{
		replica:     f.replicaID,
		brokerEpoch: f.brokerEpoch,
		endOffset:   part.offset,
		durable:     part.durable,
		logStart:    part.logStart,
		condition:   part.condition,
		changes:     f.session.changes,
	})
	f.delayMs = max(f.delayMs, delayMs)
	return nil
}

// checkFollowerDivergence is like checkDivergence, but also compares a log that ends at this one's start offset, which the epoch
// history does not cover. Such a follower would otherwise store the epoch of a diverged record, and dispute a later leader with it.
func (r *FetchResult) checkFollowerDivergence(p *Partition) error {
	part := r.Part
	if part.offset != r.LogStart || part.lastEpoch < 0 {
		return r.checkDivergence(p)
	}

	start := p.log.Start()
	if start.Offset != part.offset || start.Epoch < 0 {
		return r.checkDivergence(p)
	}

	if part.lastEpoch != start.Epoch {
		r.setDiverging(part.lastEpoch, part.offset-1) // the follower's last record is from another history
	}
	return nil
}

// keepChanged drops unchanged partitions from the results, and requeues those whose records were not read.
func (f *Fetch) keepChanged() {
	kept := f.Results[:0]
	for i := range f.Results {
		result := &f.Results[i]
		entry := result.Part.changeEntry
		entry.taken = false
		if result.Bytes > 0 && result.Part.replica.throttles(f.replicaID) {
			f.set.leaderThrottle.record(result.Bytes)
		}

		// If a response limit or the throttle has held records back, there may be no further append to queue the partition again.
		acceptedButEmpty := result.Err == nil && !result.Diverging && result.Bytes == 0
		if acceptedButEmpty && result.Part.offset < result.Part.replica.log.EndOffset() {
			entry.changes.requeue(entry)
		}
		// recordResult comes first, because the session must also record what a full response sends.
		if f.session.recordResult(result) || !f.incremental {
			kept = append(kept, *result)
		}
	}

	clear(f.Results[len(kept):])
	f.Results = kept
}

// hasFollower reports whether this leader knows the broker as a follower.
func (p *Partition) hasFollower(id int32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return findRemote(p.remotes, id) != nil
}

// For shortWaitPeriod after this broker becomes the leader of a partition, follower fetches wait at most
// shortFollowerWait. A follower cannot request its new partitions while its fetch is parked here, which would delay the
// acknowledgment of their records.
const (
	shortWaitPeriod   = time.Second
	shortFollowerWait = 20 * time.Millisecond
)

// followerWait returns how long a follower's fetch may wait.
func (s *Set) followerWait(wait time.Duration) time.Duration {
	if s.monotonicMs() < s.shortWaitsUntilMs.Load() {
		return min(wait, shortFollowerWait)
	}
	if limit := s.opts.Replication.SessionTimeout / 3; wait > limit && !s.Alive() {
		return limit // the partitions are served only while the followers' fetches are recent
	}
	return wait
}

// shortenFollowerWaits completes waiting follower fetches and starts a period of short waits.
func (s *Set) shortenFollowerWaits() {
	now := s.monotonicMs()
	previousEnd := s.shortWaitsUntilMs.Swap(now + shortWaitPeriod.Milliseconds())

	// While the previous period lasts, the waiting fetches are short ones already.
	if previousEnd < now+shortFollowerWait.Milliseconds() {
		s.sessions.followers(func(session *Session) { session.changes.shortenWait() })
	}
}

// sharesHistory reports whether a follower is in the ISR or the ELR, or has already matched this leader and may be about to join.
func (p *Partition) sharesHistory(leader *leadership, id int32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	follower := findRemote(p.remotes, id)
	matched := follower != nil && follower.endOffset != unknownOffset
	return slices.Contains(leader.isr, id) || slices.Contains(leader.elr, id) || matched
}
