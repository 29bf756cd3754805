package share

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Fetch is the result of a ShareFetch request.
type Fetch struct {
	Parts []FetchedPart
	// LockMs is the acquisition lock duration.
	LockMs int32
	// Waited is how long the request waited for records.
	Waited time.Duration

	indexes map[metadata.PartitionID]int // index into Parts, by partition
}

// FetchedPart holds a member's records from one partition and the result of its acknowledgements for that partition.
type FetchedPart struct {
	Topic  wire.UUID
	Number int32
	Err    error
	// AckErr is the acknowledgement error. It is nil if the acknowledgements succeeded or there were none.
	AckErr error
	// Records holds complete batches, of which the member may only process the Acquired ranges. The caller must release
	// it.
	Records  Records
	Acquired []Acquired

	source Source
}

// ReadAt reads from Records, and reports a failure to the partition.
func (p *FetchedPart) ReadAt(b []byte, off int64) (int, error) {
	n, err := p.Records.ReadAt(b, off)
	if err != nil {
		p.source.CheckFailedRead(&p.Records)
	}
	return n, err
}

// Fetch opens or continues a member's share session, applies its acknowledgements, and acquires records for it
// (KIP-932). It waits up to MaxWaitMs for records. The session is closed when conn closes. mayRead reports whether the
// member is authorized to read a topic.
func (l *Leader) Fetch(conn Conn, req *wire.ShareFetchRequest, mayRead func(topic string) bool) (*Fetch, error) {
	key, err := sessionKeyOf(req.GroupId, req.MemberId)
	if err != nil {
		return nil, err
	}
	if err := checkFetch(req); err != nil {
		return nil, err
	}

	sess, err := l.sessionFor(conn, key, req)
	if err != nil {
		return nil, err
	}
	defer sess.mu.Unlock()

	config := l.opts.Group(key.group)
	out := &Fetch{LockMs: int32(config.LockMs)}
	// This is read before the acknowledgements are applied, so that their write can confirm the fetch; see confirm.go.
	since := l.changes.Load()

	var results []AckResult
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if len(p.AcknowledgementBatches) > 0 {
				acks := acksOf(p.AcknowledgementBatches, req.IsRenewAck)
				results = append(results, l.acknowledge(sess, t.TopicId, p.PartitionIndex, acks, verdictOf(req), mayRead))
			}
			if req.ShareSessionEpoch != finalEpoch && sess.add(t.TopicId, p.PartitionIndex) {
				out.part(t.TopicId, p.PartitionIndex) // a newly added partition appears in the response even without records
			}
		}
	}
	for _, t := range req.ForgottenTopicsData {
		for _, number := range t.Partitions {
			sess.drop(t.TopicId, number)
		}
	}

	// The confirmations follow the acknowledgements in results, so that they share one wait and one timeout.
	ackCount := len(results)
	switch {
	case req.ShareSessionEpoch == finalEpoch:
		l.endSession(sess)
	case !req.IsRenewAck:
		sess.pruneDropped()
		fetch := &fetchState{
			leader: l, session: sess, config: &config, mayRead: mayRead, out: out, since: since, meter: conn.Memory(),
			records: int64(req.MaxRecords), strict: req.ShareAcquireMode == recordLimit, batchSize: int64(req.BatchSize),
			bytes: min(int(req.MaxBytes), l.opts.MaxBytes), minBytes: int(req.MinBytes),
		}
		fetch.waiter.ch = make(chan struct{}, 1)
		fetch.run(time.Duration(req.MaxWaitMs) * time.Millisecond)
		results = append(results, fetch.confirmations...)
	}

	l.awaitResults(results)
	for _, result := range results[:ackCount] {
		out.part(result.Topic, result.Number).AckErr = result.Err
	}

	// Acquired records are delivered only if their confirmation has succeeded.
	for _, result := range results[ackCount:] {
		p := sess.byPartition[metadata.PartitionID{TopicID: result.Topic, Partition: result.Number}].partition
		part := out.part(result.Topic, result.Number)
		if result.Err == nil {
			p.startLocks(sess.member, part.Acquired, int64(out.LockMs))
			sess.deliveredMs = l.nowMs()
		} else {
			p.undoAcquisition(sess.member, part.Acquired)
			part.withhold(result.Err)
		}
	}
	return out, nil
}

// recordLimit is the acquire mode in which MaxRecords is a strict limit (KIP-1206).
const recordLimit = 1

// checkFetch returns INVALID_REQUEST if the fields of a request are invalid or contradict each other.
func checkFetch(req *wire.ShareFetchRequest) error {
	hasAcks := false
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			hasAcks = hasAcks || len(req.Topics[i].Partitions[j].AcknowledgementBatches) > 0
		}
	}

	switch {
	case req.IsRenewAck && (req.MaxBytes != 0 || req.MinBytes != 0 || req.MaxRecords != 0 || req.MaxWaitMs != 0):
		return wire.InvalidRequest // a renewal must not fetch records (KIP-1222)
	case req.ShareAcquireMode < 0 || req.ShareAcquireMode > recordLimit:
		return wire.InvalidRequest
	case req.Postponement < 0 || wire.Postponement(req.Postponement) > wire.ReleasedIsolated || req.RetryAfterMs < 0:
		return wire.InvalidRequest
	case req.ShareSessionEpoch == firstEpoch && hasAcks:
		return wire.InvalidRequest // a new session has nothing to acknowledge
	}
	return nil
}

// sessionFor returns the session of a fetch, with its mu held. If the session limit is reached or the session outgrows its user's
// memory, the error is delayed by MaxWaitMs to prevent a tight retry loop.
func (l *Leader) sessionFor(conn Conn, key sessionKey, req *wire.ShareFetchRequest) (*session, error) {
	var sess *session
	var err error
	if req.ShareSessionEpoch == firstEpoch {
		sess, err = l.openSession(conn, key)
	} else {
		sess, err = l.resumeSession(key, req.ShareSessionEpoch)
	}

	if err == nil && req.ShareSessionEpoch != finalEpoch && !sess.charge(req) {
		l.endSession(sess)
		sess.mu.Unlock()
		sess, err = nil, wire.ShareSessionLimitReached
	}

	if err == wire.ShareSessionLimitReached {
		l.opts.Runtime.SleepUnless(conn.Stopping(), time.Duration(req.MaxWaitMs)*time.Millisecond)
	}
	return sess, err
}

// part returns the response entry for a partition, adding it if necessary.
func (f *Fetch) part(topic wire.UUID, number int32) *FetchedPart {
	i, ok := f.indexes[metadata.PartitionID{TopicID: topic, Partition: number}]
	if !ok {
		if f.indexes == nil {
			f.indexes = map[metadata.PartitionID]int{}
		}
		i = len(f.Parts)
		f.indexes[metadata.PartitionID{TopicID: topic, Partition: number}] = i
		f.Parts = append(f.Parts, FetchedPart{Topic: topic, Number: number})
	}
	return &f.Parts[i]
}

// Release releases the log segments that the records refer to.
func (f *Fetch) Release() {
	for i := range f.Parts {
		f.Parts[i].Records.Release()
	}
}

// fetchState is the state of one ShareFetch while it looks for records.
type fetchState struct {
	leader  *Leader
	session *session
	config  *GroupConfig
	mayRead func(string) bool
	out     *Fetch
	waiter  waiter
	meter   *memory.Meter // of the request's connection

	strict    bool  // see acquireLimits
	records   int64 // remaining record limit
	bytes     int   // remaining byte limit
	minBytes  int
	batchSize int64        // see acquireLimits
	awaited   []*partition // the partitions with which waiter is registered

	since         uint64      // Leader.changes when the fetch arrived or last waited
	confirmations []AckResult // one for each partition with acquired records; see confirm.go
}

// run polls the partitions until there is a response or maxWait has elapsed.
func (f *fetchState) run(maxWait time.Duration) {
	if f.poll(maxWait <= 0) || maxWait <= 0 {
		return
	}

	rt := f.leader.opts.Runtime
	begin := rt.Monotonic()
	expired, timer := rt.After(f.limitWait(maxWait))
	defer timer.Stop()
	stopWatching := f.session.conn.WatchPeer(func() { f.leader.abandon(f.session) })
	defer stopWatching()
	defer f.leave()
	defer func() { f.out.Waited = rt.Monotonic() - begin }()

	for {
		// Registering before polling ensures that records that arrive in between wake this fetch.
		f.await()
		if f.poll(false) {
			return
		}
		if f.await() {
			continue // a newly loaded partition may have become ready before this fetch registered with it
		}

		rt.Park(func() bool { return len(f.waiter.ch) > 0 || len(expired) > 0 || sched.Closed(f.session.abandoned) })
		last := false
		select {
		case <-f.waiter.ch:
		case <-expired:
			last = true
		case <-f.session.abandoned:
			return
		case <-f.session.conn.Stopping():
			return
		}

		// This broker may have been replaced during the wait, so earlier writes no longer confirm its leadership.
		f.since = f.leader.changes.Load()
		*f.config = f.leader.opts.Group(f.session.key.group) // the settings may have changed
		f.out.LockMs = int32(f.config.LockMs)
		if last {
			f.poll(true)
			return
		}
	}
}

// minHolderWaitMs is the shortest wait of limitWait.
const minHolderWaitMs = 5

// limitWait shortens the wait of a member that holds records of an ordered group. Clients that fetch ahead cannot acknowledge until that
// fetch returns, and meanwhile their keys stand still. The wait grows with the age of the records, so that long jobs cause few requests.
func (f *fetchState) limitWait(maxWait time.Duration) time.Duration {
	holds := func(entry *sessionEntry) bool {
		return entry.partition != nil && entry.partition.holds(f.session.member)
	}
	if !f.config.Ordered || !slices.ContainsFunc(f.session.entries, holds) {
		return maxWait
	}
	ageMs := f.leader.nowMs() - f.session.deliveredMs
	return min(maxWait, time.Duration(max(ageMs/4, minHolderWaitMs))*time.Millisecond)
}

// await registers this fetch with all partitions of the session and reports whether any registration is new.
func (f *fetchState) await() (added bool) {
	for _, entry := range f.session.entries {
		if entry.partition != nil && entry.awaited != entry.partition {
			entry.partition.await(&f.waiter)
			entry.awaited, added = entry.partition, true
			f.awaited = append(f.awaited, entry.partition)
		}
	}
	return added
}

// leave undoes await. If this fetch has an unconsumed wakeup, it is passed on to the next waiting fetches.
func (f *fetchState) leave() {
	for _, p := range f.awaited {
		p.removeWaiter(&f.waiter)
	}
	// A wakeup can arrive until the last registration has ended.
	if len(f.waiter.ch) > 0 {
		for _, p := range f.awaited {
			p.wakeAfter(nil)
		}
	}

	for _, entry := range f.session.entries {
		entry.awaited = nil
	}
}

// poll reads the partitions once and reports whether the response should be sent. last means that there is no time left
// to wait for MinBytes.
func (f *fetchState) poll(last bool) (done bool) {
	if f.config.Ordered && f.records > 0 {
		f.readKeys()
	}

	var claims []claim // unless last is set, they are held until together they reach MinBytes
	bytes, served := 0, false
	limit := max(f.bytes/max(len(f.session.entries), 1), 1) // split the byte limit evenly among the partitions
	for _, entry := range f.session.entries {
		if entry.dropped || f.records <= 0 || f.bytes <= 0 {
			f.passOn(entry)
			continue
		}

		var (
			claimed claim
			ok      bool
		)
		p, err := f.resolve(entry)
		if err == nil {
			claimed, ok, err = p.claim(f, limit, forDelivery)
		}
		if err == nil && !ok {
			err = entry.keysErr
		}
		entry.keysErr = nil
		if err != nil {
			f.passOn(entry)
			if code := clientError(err); code != nil {
				f.out.part(entry.TopicID, entry.Partition).Err = code
				done = done || entry.lastErr != code // a repeated error does not end the wait
				entry.lastErr = code
			}
			continue
		}
		entry.lastErr = nil

		if !ok {
			continue
		}
		claimed.entry = entry
		claims = append(claims, claimed)
		bytes += claimed.records.Len()

		if bytes < f.minBytes && !last {
			continue
		}
		for _, claimed := range claims {
			wanted := f.records
			if f.take(&claimed) {
				claimed.entry.acquiredCount = wanted - f.records
				served = true
			}
		}
		claims = claims[:0]
	}

	// The remaining claims have not reached MinBytes, so their records are left to other fetches or to a later poll.
	for _, claimed := range claims {
		claimed.records.Release()
		claimed.partition.unclaim(&f.waiter, true)
	}

	if served {
		f.session.rotate()
	}
	return done || served
}

// passOn wakes the next fetch of a partition that this one does not read, because this one may have consumed the partition's wakeup.
func (f *fetchState) passOn(entry *sessionEntry) {
	if entry.awaited != nil {
		entry.awaited.wakeAfter(&f.waiter)
	}
}

// resolve returns the share partition for a session entry. A partition that is still loading yields no records.
func (f *fetchState) resolve(entry *sessionEntry) (*partition, error) {
	source, err := f.leader.opts.Find(entry.TopicID, entry.Partition)
	if source != nil && !f.mayRead(source.Topic()) {
		return nil, wire.TopicAuthorizationFailed
	}
	if err != nil {
		return nil, err
	}

	if entry.partition != nil {
		reason := entry.partition.closeReason()
		if reason == nil {
			return entry.partition, nil
		}
		// The closed partition is replaced, unless this request has opened it itself.
		if entry.opened {
			return nil, reason
		}
		entry.partition.leave(f.session.member)
		entry.partition = nil
	}

	entry.partition, entry.opened, err = f.leader.partition(partitionKey{f.session.key.group, entry.TopicID, entry.Partition}, source)
	return entry.partition, err
}

// closeReason returns the error with which the partition was closed, or nil if it is open.
func (p *partition) closeReason() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.closed
}

// clientError returns the partition error to report to the client, or nil if the client should simply fetch again.
func clientError(err error) error {
	switch err {
	// The coordinator returns INVALID_REQUEST for a share partition that has not been initialized.
	case wire.CoordinatorNotAvailable, wire.OffsetNotAvailable, errStateReset, wire.InvalidRequest:
		return nil
	}
	return err
}
