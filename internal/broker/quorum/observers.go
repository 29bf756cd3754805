package quorum

import (
	"cmp"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
)

// maxObservers limits the number of observers that a leader tracks.
const maxObservers = 1000

// observerTimeout is how long an observer is listed after its last fetch, as in Kafka.
const observerTimeout = 5 * time.Minute

// ObserverID identifies an observer.
type ObserverID struct {
	NodeID      int32
	DirectoryID [16]byte
}

// remoteObserver is an observer's fetch progress, as tracked by the leader.
type remoteObserver struct {
	offset     int64
	fetchedMs  int64
	caughtUpMs int64 // -1 if never
	committed  int64 // the high watermark at fetchedMs
}

// ObserverFetched records that an observer has fetched the log up to offset. Only the leader tracks this, for
// DescribeQuorum.
func (q *Quorum) ObserverFetched(id ObserverID, offset int64) {
	if id.NodeID < 0 {
		return
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	if q.state != raft.StateLeader {
		q.remoteObservers = nil
		return
	}

	now := q.opts.Clock.Now().UnixMilli()
	o, known := q.remoteObservers[id]
	if !known {
		if len(q.remoteObservers) >= maxObservers {
			return
		}
		if q.remoteObservers == nil {
			q.remoteObservers = make(map[ObserverID]remoteObserver)
		}
		o.caughtUpMs = -1
	}

	// On a busy log an observer may never reach the current high watermark. If it has reached the one of its previous fetch,
	// it was caught up at that time.
	switch {
	case offset >= q.highWatermark:
		o.caughtUpMs = now
	case known && offset >= o.committed:
		o.caughtUpMs = o.fetchedMs
	}

	o.offset, o.fetchedMs, o.committed = offset, now, q.highWatermark
	q.remoteObservers[id] = o
}

// observersLocked returns the observers that have fetched recently and are not members, sorted by node ID. It forgets the
// others.
func (q *Quorum) observersLocked() []ReplicaStatus {
	if q.state != raft.StateLeader {
		return nil
	}

	oldest := q.opts.Clock.Now().Add(-observerTimeout).UnixMilli()
	var out []ReplicaStatus
	for id, o := range q.remoteObservers {
		m := q.members.ofNode(id.NodeID)
		if added := m != nil && !m.Vacant() && m.DirectoryID == id.DirectoryID; added || o.fetchedMs < oldest {
			delete(q.remoteObservers, id)
			continue
		}

		r := ReplicaStatus{LogEndOffset: o.offset, LastFetchMs: o.fetchedMs, LastCaughtUpMs: o.caughtUpMs}
		r.NodeID, r.DirectoryID = id.NodeID, id.DirectoryID
		out = append(out, r)
	}

	slices.SortFunc(out, func(a, b ReplicaStatus) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return out
}
