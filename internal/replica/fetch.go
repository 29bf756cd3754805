package replica

import (
	"time"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// FetchLimits limits a single fetch, whatever the client asks for.
type FetchLimits struct {
	MaxBytes int           // fetch.max.bytes
	MaxWait  time.Duration // longest wait for data
}

// Fetch answers one fetch of a consumer or a follower. It is reused.
type Fetch struct {
	// Results are the partitions to return, in reading order. Finish releases their slices unless
	// they were taken.
	Results []FetchResult

	set           *Set
	img           *metadata.Image
	byID          bool // the request has topic ids instead of names
	committedOnly bool
	fromFollower  bool // followers may answer too
	rack          string
	maybeReplaced bool                    // this broker may have been replaced and serves no clients
	mayRead       func(topic string) bool // nil: everything
	incremental   bool
	minBytes      int
	maxBytes      int
	maxWait       time.Duration

	replica        int32 // the follower's broker id, negative for others
	brokerEpoch    int64 // of the follower
	looks          []*feedEntry
	held           time.Duration // how long a throttle delays partitions of a follower
	throttledBytes int           // of the results; the throttle counts them when the response is final

	session   *Session    // nil without a session
	requested []FetchPart // the partitions of a fetch without a session
	list      partList    // of own

	waits  []fetchWait
	waiter fetchWaiter
	timer  *time.Timer
	waited time.Duration // time that the last Run waited
}

// firstVersionWithRack is the first version whose clients know about reading from followers
// (KIP-392).
const firstVersionWithRack = 11

// debuggingReplica is the replica id of the replica verification tool, which reads like a
// consumer, but from any replica.
const debuggingReplica int32 = -2

// firstVersionWithIDs is the first Fetch version with topic ids instead of names.
const firstVersionWithIDs = 13

// BeginFetch prepares the response to a fetch request of a consumer or a follower. An error is
// the code of the whole response. The request must not change until Finish.
func (s *Set) BeginFetch(img *metadata.Image, version int16, req *wire.FetchRequest, nowMs int64) (*Fetch, error) {
	f, _ := s.fetches.Get().(*Fetch)
	if f == nil {
		f = &Fetch{set: s}
		f.waiter.ch = make(chan struct{}, 1)
	}
	f.img, f.byID = img, version >= firstVersionWithIDs
	f.replica, f.brokerEpoch = replicaOf(req), req.ReplicaState.ReplicaEpoch
	f.fromFollower = version >= firstVersionWithRack || f.replica == debuggingReplica
	f.maybeReplaced = f.replica < 0 && !s.alive()
	f.rack = s.rackOf(req)
	f.committedOnly = req.IsolationLevel == readCommitted
	f.maxBytes = min(max(int(req.MaxBytes), 0), s.o.FetchLimits.MaxBytes)
	f.minBytes = min(int(req.MinBytes), f.maxBytes)
	f.maxWait = min(time.Duration(req.MaxWaitMs)*time.Millisecond, s.o.FetchLimits.MaxWait)
	if err := f.choosePartitions(req, nowMs); err != nil {
		s.fetches.Put(f)
		return nil, err
	}
	return f, nil
}

// Restrict makes Run refuse the topics that a client may not read, before it looks into them: what
// is refused is neither waited for nor counted against the limits of the response.
func (f *Fetch) Restrict(mayRead func(topic string) bool) { f.mayRead = mayRead }

// readCommitted is the isolation level of consumers that skip aborted transactions.
const readCommitted = 1

// choosePartitions uses the partitions of the request or of a session, or puts those of the
// request into a new session.
func (f *Fetch) choosePartitions(req *wire.FetchRequest, nowMs int64) error {
	sessions := f.set.sessions
	if f.replica >= 0 && !f.byID {
		return wire.UnsupportedVersion
	}
	f.incremental = req.SessionEpoch != initialSessionEpoch && req.SessionEpoch != finalSessionEpoch
	if f.incremental {
		var err error
		f.session, err = sessions.continueSession(f.img, f.byID, req, nowMs)
		return err
	}
	if req.SessionId != 0 {
		sessions.close(req.SessionId)
	}
	if f.replica >= 0 {
		f.chooseFollowers(req, nowMs)
		return nil
	}
	count := 0
	for i := range req.Topics {
		count += len(req.Topics[i].Partitions)
	}
	if req.SessionEpoch == initialSessionEpoch && sessions.max > 0 && cacheable(req) {
		if f.session = sessions.create(f.byID, count, nowMs); f.session != nil {
			for i := range req.Topics {
				t := &req.Topics[i]
				for j := range t.Partitions {
					f.session.put(f.img, t, &t.Partitions[j])
				}
			}
			return nil
		}
	}
	f.listRequested(req, count)
	return nil
}

// listRequested lists the partitions of a fetch without a session.
func (f *Fetch) listRequested(req *wire.FetchRequest, count int) {
	f.requested = resize(f.requested, count)
	f.list = partList{}
	n := 0
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			fp := &f.requested[n]
			*fp = FetchPart{Name: t.Topic, ID: t.TopicId, Number: t.Partitions[j].Partition}
			fp.update(&t.Partitions[j])
			f.list.pushBack(fp)
			n++
		}
	}
}

// resize returns s with length n and reuses its memory.
func resize[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n)
	}
	return s[:n]
}

// parts returns the partitions to read, in order.
func (f *Fetch) parts() *partList {
	if f.session != nil {
		return &f.session.list
	}
	return &f.list
}

// SessionID returns the id for the response: 0 without a session.
func (f *Fetch) SessionID() int32 {
	if f.session == nil || f.session.list.count == 0 || f.session.id == 0 {
		return 0
	}
	return f.session.id
}

// keepParts is the number of partitions whose memory a Fetch keeps for the next request.
const keepParts = 1024

// Finish ends the fetch: its session becomes available again, and slices that were not taken
// are released.
func (f *Fetch) Finish(nowMs int64) {
	f.count()
	f.releaseSlices()
	if f.session != nil {
		f.set.sessions.finish(f.session, nowMs)
		f.session = nil
	}
	clear(f.requested)
	clear(f.Results)
	f.Results = f.Results[:0]
	f.img, f.list, f.mayRead = nil, partList{}, nil
	clear(f.looks)
	f.looks = f.looks[:0]
	if cap(f.requested) > keepParts || cap(f.Results) > keepParts {
		f.requested, f.Results, f.waits, f.looks = nil, nil, nil, nil
	}
	f.set.fetches.Put(f)
}

// count adds what the consumer got to the topics' metrics.
func (f *Fetch) count() {
	if f.replica >= 0 {
		return // replication is not client traffic
	}
	for i := range f.Results {
		r := &f.Results[i]
		if r.Part.replica == nil {
			continue
		}
		n := r.Part.replica.topic.counts
		n.FetchRequests.Inc()
		if r.Err != nil {
			n.FailedFetch.Inc()
		}
		n.BytesOut.Add(int64(r.Bytes))
	}
}
