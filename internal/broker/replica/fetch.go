package replica

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// FetchLimits caps the size and wait time of a fetch, regardless of what the client requests.
type FetchLimits struct {
	MaxBytes int           // fetch.max.bytes
	MaxWait  time.Duration // maximum wait for data
}

// Fetch serves one fetch request from a consumer or follower. Instances are pooled.
type Fetch struct {
	// Results holds the partitions to return, in the order they were read. Finish releases any slices that the caller
	// has not taken over.
	Results []FetchResult

	set              *Set
	img              *metadata.Image
	byID             bool // the request uses topic IDs instead of names
	committedOnly    bool
	followerMayServe bool // a follower replica may serve the request
	includesEmpty    bool // the client is a mirror, which gets all batches
	needsRecords     bool // the client cannot read a response with only an empty batch
	rack             string
	maybeFenced      bool                    // this broker has no session with the controller
	mayRead          func(topic string) bool // nil allows all topics
	admit            func(bytes int) bool    // nil admits every response
	turns            *Turns                  // set together with admit
	observer         FetchObserver           // may be nil
	incremental      bool
	minBytes         int
	maxBytes         int
	maxWait          time.Duration

	replicaID      int32 // the follower's broker ID; negative for other clients
	brokerEpoch    int64 // the follower's broker epoch
	entries        []*changeEntry
	throttleDelay  time.Duration // delay imposed by the replication throttle
	throttledBytes int           // throttled bytes in Results; recorded when the response is final
	delayMs        int64         // the longest result of recordFollowerFetch

	fail func(topic string, partition int32) error // nil except on a test broker

	session   *Session    // nil without a session
	requested []FetchPart // the partitions of a fetch without a session
	list      partList    // list of the partitions in requested

	waits  []waitEntry
	waiter fetchWaiter
	timer  *time.Timer
	waited time.Duration // how long the last Run waited

	downloading bool   // the last read of a partition started a download
	complete    bool   // the response takes no more records
	downloaded  func() // waiter.downloadEnded; it may be called after Finish
}

// firstVersionWithRack is the first Fetch version that supports fetching from followers (KIP-392).
const firstVersionWithRack = 11

// debuggingReplica is the replica ID of the replica verification tool, which reads like a consumer, but from any
// replica.
const debuggingReplica int32 = -2

// firstVersionWithIDs is the first Fetch version that uses topic IDs instead of names.
const firstVersionWithIDs = 13

// BeginFetch prepares to serve a fetch request from a consumer or follower. A returned error is the top-level error
// code of the response. The request must not be modified until Finish. A new session is charged to account, which may be nil.
func (s *Set) BeginFetch(img *metadata.Image, version int16, req *wire.FetchRequest, nowMs int64, account *memory.Account) (*Fetch, error) {
	f, _ := s.fetches.Get().(*Fetch)
	if f == nil {
		f = &Fetch{set: s}
		f.waiter.ch = make(chan struct{}, 1)
		f.downloaded = f.waiter.downloadEnded
	}

	f.img = img
	f.byID = version >= firstVersionWithIDs
	f.replicaID, f.brokerEpoch = replicaOf(req), req.ReplicaState.ReplicaEpoch
	f.followerMayServe = version >= firstVersionWithRack || f.replicaID == debuggingReplica
	f.maybeFenced = f.replicaID < 0 && !s.Alive()
	f.includesEmpty = req.IncludeEmptyBatches
	f.needsRecords = needsRecords(version, req)
	f.rack = s.rackOf(req)
	f.committedOnly = req.IsolationLevel == readCommitted

	f.maxBytes = min(max(int(req.MaxBytes), 0), s.opts.FetchLimits.MaxBytes)
	f.minBytes = min(int(req.MinBytes), f.maxBytes)
	f.maxWait = min(time.Duration(req.MaxWaitMs)*time.Millisecond, s.opts.FetchLimits.MaxWait)

	if err := f.choosePartitions(req, nowMs, account); err != nil {
		s.fetches.Put(f)
		return nil, err
	}
	if f.session != nil && f.replicaID < 0 {
		f.recheckIdle(nowMs)
	}
	return f, nil
}

// Restrict makes Run reject topics that the client is not authorized to read, before reading them. Rejected partitions
// are not waited for and do not count toward the response limits.
func (f *Fetch) Restrict(mayRead func(topic string) bool) { f.mayRead = mayRead }

// FetchObserver is notified of what a consumer's fetch has read.
type FetchObserver interface {
	// ObserveResults receives the final results, including the empty ones that an incremental response omits.
	ObserveResults([]FetchResult)
}

// Observe makes Run call o once, unless the response is withheld.
func (f *Fetch) Observe(o FetchObserver) { f.observer = o }

// EachPartition visits the partitions of a consumer's fetch, including those that only its session lists. Run then reads all of
// them, even if they were idle.
func (f *Fetch) EachPartition(visit func(topic string, partition int32)) {
	if f.session != nil {
		f.session.resumeAll()
	}
	for part := f.parts().first; part != nil; part = part.next {
		visit(f.topicName(part, nil), part.Number)
	}
}

// Fail makes Run report the error that fail returns for a partition, if any, instead of reading it.
func (f *Fetch) Fail(fail func(topic string, partition int32) error) { f.fail = fail }

// Throttle makes Run ask admit whether a consumer may receive the bytes of records that it has read. If not, the response is
// empty and the session is unchanged, so that the next fetch reports the same partitions. turns belongs to the connection.
func (f *Fetch) Throttle(admit func(bytes int) bool, turns *Turns) {
	f.admit, f.turns = admit, turns
	if f.session == nil {
		f.readInTurn()
	}
}

// withhold empties the response. Clients do not expect an empty full response to start a session.
func (f *Fetch) withhold() {
	f.releaseSlices()
	clear(f.Results)
	f.Results = f.Results[:0]
	if f.session != nil && !f.incremental {
		f.set.sessions.close(f.session.id)
		f.set.sessions.finish(f.session, 0) // close does not end a busy session
		f.session = nil
	}
}

// readCommitted is the isolation level of consumers that skip aborted transactions.
const readCommitted = 1

// choosePartitions determines the partitions to read from the request and its fetch session, creating a session if the
// client requests one.
func (f *Fetch) choosePartitions(req *wire.FetchRequest, nowMs int64, account *memory.Account) error {
	sessions := f.set.sessions
	// The session of a follower identifies its partitions by topic ID.
	if f.replicaID >= 0 && !f.byID {
		return wire.UnsupportedVersion
	}

	f.incremental = req.SessionEpoch != initialSessionEpoch && req.SessionEpoch != finalSessionEpoch
	if f.incremental {
		var err error
		f.session, err = sessions.continueSession(f.img, f.byID, req, nowMs)
		return err
	}

	// A full fetch ends the session that it names, whether or not it asks for a new one.
	if req.SessionId != 0 {
		sessions.close(req.SessionId)
	}

	if f.replicaID >= 0 {
		f.chooseFollowerPartitions(req, nowMs)
		return nil
	}

	count := 0
	for i := range req.Topics {
		count += len(req.Topics[i].Partitions)
	}
	if req.SessionEpoch == initialSessionEpoch && sessions.max > 0 && cacheable(req) {
		f.session = sessions.create(f.byID, count, nowMs, account)
		if f.session != nil {
			for i := range req.Topics {
				t := &req.Topics[i]
				for j := range t.Partitions {
					f.session.put(f.img, t, &t.Partitions[j])
				}
			}
			return nil
		}
	}

	// A consumer that cannot get a session is served without one. It learns of that from the session ID 0.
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
			part := &f.requested[n]
			*part = FetchPart{Name: t.Topic, ID: t.TopicId, Number: t.Partitions[j].Partition}
			part.update(&t.Partitions[j])
			f.list.pushBack(part)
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

// SessionID returns the session ID for the response, or 0 if there is no session.
func (f *Fetch) SessionID() int32 {
	if f.session == nil || f.session.size() == 0 || f.session.id == 0 {
		return 0
	}
	return f.session.id
}

// maxKeptParts is the largest number of partitions for which a pooled Fetch retains its buffers.
const maxKeptParts = 1024

// Finish completes the fetch. It releases the session and any slices that the caller has not taken over.
func (f *Fetch) Finish(nowMs int64) {
	f.recordMetrics()
	f.releaseSlices()

	if f.session != nil {
		f.set.sessions.finish(f.session, nowMs)
		f.session = nil
	}

	clear(f.requested)
	clear(f.Results)
	f.Results = f.Results[:0]
	f.img = nil
	f.list = partList{}
	f.mayRead, f.observer, f.fail = nil, nil, nil
	f.admit, f.turns = nil, nil
	clear(f.entries)
	f.entries = f.entries[:0]

	// One large fetch must not leave its slices in the pool.
	if cap(f.requested) > maxKeptParts || cap(f.Results) > maxKeptParts {
		f.requested = nil
		f.Results = nil
		f.waits = nil
		f.entries = nil
	}
	f.set.fetches.Put(f)
}

// recordMetrics adds a consumer's fetch to the topic metrics.
func (f *Fetch) recordMetrics() {
	if f.replicaID >= 0 {
		return // replication is not client traffic
	}
	for i := range f.Results {
		result := &f.Results[i]
		if result.Part.replica == nil {
			continue
		}
		counts := result.Part.replica.topic.counts
		counts.FetchRequests.Inc()
		if result.Err != nil {
			counts.FailedFetch.Inc()
		}
		counts.BytesOut.Add(int64(result.Bytes))
	}
}
