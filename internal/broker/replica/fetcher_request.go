package replica

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// fetcherSession is the follower's side of its fetch session (KIP-227).
type fetcherSession struct {
	id    int32
	epoch int32
	count int // number of partitions in the session
}

func (s *fetcherSession) reset() { *s = fetcherSession{} }

// update updates the session from the leader's response. If the leader could not create a session, all fetches are
// full fetches.
func (s *fetcherSession) update(resp *wire.FetchResponse) {
	if s.epoch == initialSessionEpoch {
		s.id = resp.SessionId
	}
	s.epoch = nextSessionEpoch(s.epoch)
	if s.id == 0 {
		s.epoch = initialSessionEpoch
	}
}

// buildRequest builds the next request of the session for the due partitions. Its maximum wait is capped at nextWork, the
// time until the fetcher has other work to do, unless that is 0.
func (f *fetcher) buildRequest(nextWork time.Duration) {
	cfg, req := &f.set.opts.Replication, &f.req
	wait := cfg.WaitMax
	if nextWork > 0 {
		wait = min(wait, max(nextWork, time.Millisecond))
	}

	// If the leader has not created a session, every request must list all partitions.
	if f.session.id == 0 && f.session.count > 0 {
		f.session.reset()
		f.markAllDue()
	}

	req.SetDefaults()
	req.ReplicaState = wire.FetchRequestReplicaState{ReplicaId: f.set.opts.BrokerID, ReplicaEpoch: f.set.opts.BrokerEpoch()}
	req.MaxWaitMs = int32(wait.Milliseconds())
	req.MinBytes, req.MaxBytes = cfg.FetchMinBytes, cfg.ResponseMaxBytes
	req.SessionId, req.SessionEpoch = f.session.id, f.session.epoch
	req.Topics, req.ForgottenTopicsData = req.Topics[:0], req.ForgottenTopicsData[:0]

	// A restarted partition may be in both lists. The leader removes the forgotten partitions first, and then adds it again.
	for _, followed := range f.forget {
		f.forgetPart(followed)
	}
	clear(f.forget)
	f.forget = f.forget[:0]

	for _, followed := range f.due {
		f.addToRequest(followed)
	}
	clear(f.due)
	f.due = f.due[:0]
}

// addToRequest adds a partition to the request.
func (f *fetcher) addToRequest(followed *followedPartition) {
	followed.queue = queueNone
	if !followed.inSession {
		followed.inSession = true
		f.session.count++
	}
	followed.reportedStart = followed.p.log.StartOffset()

	req := &f.req
	if n := len(req.Topics); n == 0 || req.Topics[n-1].TopicId != followed.p.topic.ID {
		req.Topics = extend(req.Topics)
		t := &req.Topics[n]
		t.TopicId, t.Partitions = followed.p.topic.ID, t.Partitions[:0]
	}

	t := &req.Topics[len(req.Topics)-1]
	t.Partitions = append(t.Partitions, wire.FetchRequestFetchPartition{
		Partition:          followed.p.number,
		CurrentLeaderEpoch: followed.role.epoch,
		FetchOffset:        followed.offset,
		LastFetchedEpoch:   followed.lastEpoch,
		LogStartOffset:     followed.reportedStart,
		PartitionMaxBytes:  f.set.opts.Replication.FetchMaxBytes,
		HighWatermark:      noHighWatermark,
		DurableEndOffset:   f.durableEnd(followed),
		ReplicaCondition:   followed.condition(),
	})
}

// noHighWatermark is the default of a field that only the metadata quorum uses (KIP-1166).
const noHighWatermark = math.MaxInt64

// forgetPart adds a partition to the request's forgotten topics.
func (f *fetcher) forgetPart(followed *followedPartition) {
	req := &f.req
	if req.SessionEpoch == initialSessionEpoch {
		return // a full fetch implicitly drops all partitions that it omits
	}

	if n := len(req.ForgottenTopicsData); n == 0 || req.ForgottenTopicsData[n-1].TopicId != followed.p.topic.ID {
		req.ForgottenTopicsData = extend(req.ForgottenTopicsData)
		t := &req.ForgottenTopicsData[n]
		t.TopicId, t.Partitions = followed.p.topic.ID, t.Partitions[:0]
	}
	t := &req.ForgottenTopicsData[len(req.ForgottenTopicsData)-1]
	t.Partitions = append(t.Partitions, followed.p.number)
}

// extend returns s with one more element, and reuses that element's memory.
func extend[T any](s []T) []T {
	if len(s) < cap(s) {
		return s[:len(s)+1]
	}
	var zero T
	return append(s, zero)
}

// markDue makes the next request report the partition's position, unless it is paused or throttled.
func (f *fetcher) markDue(followed *followedPartition) {
	if followed.queue == queueNone {
		followed.queue = queueDue
		f.due = append(f.due, followed)
	}
}

// markAllDue marks all partitions as due after the session was lost.
func (f *fetcher) markAllDue() {
	f.forget = f.forget[:0]
	for _, followed := range f.parts {
		if followed.inSession {
			followed.inSession = false
			f.markDue(followed)
		}
	}
	slices.SortFunc(f.due, func(a, b *followedPartition) int { return comparePartitions(a.p, b.p) })
}

// comparePartitions orders partitions by topic ID and number, so that a sorted list is grouped by topic and does not depend
// on map order.
func comparePartitions(a, b *Partition) int {
	return cmp.Or(bytes.Compare(a.topic.ID[:], b.topic.ID[:]), cmp.Compare(a.number, b.number))
}

// drop removes a partition from the fetcher's queues and from the session.
func (f *fetcher) drop(followed *followedPartition) {
	switch followed.queue {
	case queueDue:
		f.due = without(f.due, followed)
	case queuePaused:
		f.paused = without(f.paused, followed)
	case queueThrottled:
		f.throttled = without(f.throttled, followed)
	}
	followed.queue, followed.awaitsSync = queueNone, false
	f.leaveSession(followed)
}

// leaveSession removes a partition from the leader's session with the next request.
func (f *fetcher) leaveSession(followed *followedPartition) {
	if followed.inSession {
		followed.inSession = false
		f.session.count--
		f.forget = append(f.forget, followed)
	}
}

// without removes a partition from list, in place. It does not preserve the order.
func without(list []*followedPartition, followed *followedPartition) []*followedPartition {
	for i := range list {
		if list[i] == followed {
			list[i] = list[len(list)-1]
			list[len(list)-1] = nil
			return list[:len(list)-1]
		}
	}
	return list
}
