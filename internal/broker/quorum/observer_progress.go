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

	nowMs := q.opts.Clock.Now().UnixMilli()
	progress, known := q.remoteObservers[id]
	if !known {
		if len(q.remoteObservers) >= maxObservers {
			return
		}
		if q.remoteObservers == nil {
			q.remoteObservers = make(map[ObserverID]remoteObserver)
		}
		progress.caughtUpMs = -1
	}

	// On a busy log an observer may never reach the current high watermark. If it has reached the one of its previous fetch,
	// it was caught up at that time.
	switch {
	case offset >= q.highWatermark:
		progress.caughtUpMs = nowMs
	case known && offset >= progress.committed:
		progress.caughtUpMs = progress.fetchedMs
	}

	progress.offset = offset
	progress.fetchedMs = nowMs
	progress.committed = q.highWatermark
	q.remoteObservers[id] = progress
}

// observersLocked returns the observers that have fetched recently and are not members, sorted by node ID. It forgets the
// others.
func (q *Quorum) observersLocked() []ReplicaStatus {
	if q.state != raft.StateLeader {
		return nil
	}

	oldestMs := q.opts.Clock.Now().Add(-observerTimeout).UnixMilli()
	var out []ReplicaStatus
	for id, progress := range q.remoteObservers {
		member := q.members.ofNode(id.NodeID)
		isMember := member != nil && !member.Vacant() && member.DirectoryID == id.DirectoryID
		if isMember || progress.fetchedMs < oldestMs {
			delete(q.remoteObservers, id)
			continue
		}

		status := ReplicaStatus{LogEndOffset: progress.offset, LastFetchMs: progress.fetchedMs, LastCaughtUpMs: progress.caughtUpMs}
		status.NodeID, status.DirectoryID = id.NodeID, id.DirectoryID
		out = append(out, status)
	}

	slices.SortFunc(out, func(a, b ReplicaStatus) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return out
}
