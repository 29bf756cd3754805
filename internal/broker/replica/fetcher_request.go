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

// buildRequest builds the next request of the session for the due partitions. Its maximum wait is capped at rest, the
// time until a paused partition must be retried.
func (f *fetcher) buildRequest(rest time.Duration) {
	f.checkDurability()
	c, req := &f.s.o.Replication, &f.req
	wait := c.WaitMax
	if rest > 0 {
		wait = min(wait, max(rest, time.Millisecond))
	}

	// If the leader has not created a session, every request must list all partitions.
	if f.session.id == 0 && f.session.count > 0 {
		f.session.reset()
		f.markAllDue()
	}

	req.SetDefaults()
	req.ReplicaState = wire.FetchRequestReplicaState{ReplicaId: f.s.o.BrokerID, ReplicaEpoch: f.s.o.BrokerEpoch()}
	req.MaxWaitMs = int32(wait.Milliseconds())
	req.MinBytes, req.MaxBytes = c.FetchMinBytes, c.ResponseMaxBytes
	req.SessionId, req.SessionEpoch = f.session.id, f.session.epoch
	req.Topics, req.ForgottenTopicsData = req.Topics[:0], req.ForgottenTopicsData[:0]

	// A restarted partition is in both lists. The leader removes the forgotten partitions first, and then adds it again.
	for _, fp := range f.forget {
		f.forgetPart(fp)
	}
	clear(f.forget)
	f.forget = f.forget[:0]

	for _, fp := range f.due {
		f.addToRequest(fp)
	}
	clear(f.due)
	f.due = f.due[:0]
}

// addToRequest adds a partition to the request.
func (f *fetcher) addToRequest(fp *followedPartition) {
	fp.queue = queueNone
	if !fp.inSession {
		fp.inSession = true
		f.session.count++
	}
	fp.reportedStart = fp.p.log.StartOffset()

	req := &f.req
	if n := len(req.Topics); n == 0 || req.Topics[n-1].TopicId != fp.p.topic.ID {
		req.Topics = extend(req.Topics)
		t := &req.Topics[n]
		t.TopicId, t.Partitions = fp.p.topic.ID, t.Partitions[:0]
	}

	t := &req.Topics[len(req.Topics)-1]
	t.Partitions = append(t.Partitions, wire.FetchRequestFetchPartition{
		Partition: fp.p.number, CurrentLeaderEpoch: fp.role.epoch, FetchOffset: fp.offset, LastFetchedEpoch: fp.lastEpoch,
		LogStartOffset: fp.reportedStart, PartitionMaxBytes: f.s.o.Replication.FetchMaxBytes,
		HighWatermark: noHighWatermark, DurableEndOffset: f.durableEnd(fp), ReplicaCondition: fp.condition(),
	})
}

// noHighWatermark is the default of a field that only the metadata quorum uses (KIP-1166).
const noHighWatermark = math.MaxInt64

// forgetPart adds a partition to the request's forgotten topics.
func (f *fetcher) forgetPart(fp *followedPartition) {
	req := &f.req
	if req.SessionEpoch == initialSessionEpoch {
		return // a full fetch implicitly drops all partitions that it omits
	}

	if n := len(req.ForgottenTopicsData); n == 0 || req.ForgottenTopicsData[n-1].TopicId != fp.p.topic.ID {
		req.ForgottenTopicsData = extend(req.ForgottenTopicsData)
		t := &req.ForgottenTopicsData[n]
		t.TopicId, t.Partitions = fp.p.topic.ID, t.Partitions[:0]
	}
	t := &req.ForgottenTopicsData[len(req.ForgottenTopicsData)-1]
	t.Partitions = append(t.Partitions, fp.p.number)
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
func (f *fetcher) markDue(fp *followedPartition) {
	if fp.queue == queueNone {
		fp.queue = queueDue
		f.due = append(f.due, fp)
	}
}

// markAllDue marks all partitions as due after the session was lost.
func (f *fetcher) markAllDue() {
	f.forget = f.forget[:0]
	for _, fp := range f.parts {
		if fp.inSession {
			fp.inSession = false
			f.markDue(fp)
		}
	}
	slices.SortFunc(f.due, func(a, b *followedPartition) int { return comparePartitions(a.p, b.p) })
}

// comparePartitions sorts partitions by topic id, so that a request names each topic once and
// does not depend on map order.
func comparePartitions(a, b *Partition) int {
	return cmp.Or(bytes.Compare(a.topic.ID[:], b.topic.ID[:]), cmp.Compare(a.number, b.number))
}

// drop removes a partition from the fetcher's queues and from the session.
func (f *fetcher) drop(fp *followedPartition) {
	switch fp.queue {
	case queueDue:
		f.due = without(f.due, fp)
	case queuePaused:
		f.paused = without(f.paused, fp)
	case queueThrottled:
		f.throttled = without(f.throttled, fp)
	}
	fp.queue = queueNone
	f.leaveSession(fp)
}

// leaveSession removes a partition from the leader's session with the next request.
func (f *fetcher) leaveSession(fp *followedPartition) {
	if fp.inSession {
		fp.inSession = false
		f.session.count--
		f.forget = append(f.forget, fp)
	}
}

// without removes fp from list, in place. It does not preserve the order.
func without(list []*followedPartition, fp *followedPartition) []*followedPartition {
	for i := range list {
		if list[i] == fp {
			list[i] = list[len(list)-1]
			list[len(list)-1] = nil
			return list[:len(list)-1]
		}
	}
	return list
}
