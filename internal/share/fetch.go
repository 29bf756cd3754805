package share

import (
	"time"

	"github.com/brolga-io/brolga/internal/wire"
)

// Fetch is the answer to a ShareFetch.
type Fetch struct {
	Parts []FetchedPart
	// LockMs is how long the member may work on the records.
	LockMs int32
	// Waited is how long there was nothing to deliver.
	Waited time.Duration

	indexes map[place]int // of Parts
}

// FetchedPart is what a member gets of one partition, and what became of its earlier results.
type FetchedPart struct {
	Topic  wire.UUID
	Number int32
	Err    error
	// ResultErr is the error of the member's results, nil if it sent none.
	ResultErr error
	// Records are whole batches, of which the member may work on the Acquired ones only. They must be
	// released.
	Records  Records
	Acquired []Acquired
}

// Fetch begins or continues a member's session (KIP-932), takes its results, and locks records for
// it. It waits for records as long as the member wants. conn is the connection that the session ends
// with; mayRead tells whether the member may read a topic.
func (l *Leader) Fetch(conn Conn, req *wire.ShareFetchRequest, mayRead func(topic string) bool) (*Fetch, error) {
	key, err := keyOf(req.GroupId, req.MemberId)
	if err != nil {
		return nil, err
	}
	if err := checkFetch(req); err != nil {
		return nil, err
	}
	s, err := l.sessionFor(conn, key, req)
	if err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	c := l.o.Group(key.group)
	out := &Fetch{LockMs: int32(c.LockMs)}
	var results []Result
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if len(p.AcknowledgementBatches) > 0 {
				results = append(results, l.acknowledge(s, t.TopicId, p.PartitionIndex, resultsOf(p.AcknowledgementBatches, req.IsRenewAck), mayRead))
			}
			if req.ShareSessionEpoch != finalEpoch && s.add(t.TopicId, p.PartitionIndex) {
				out.part(t.TopicId, p.PartitionIndex) // the response confirms it, even without records
			}
		}
	}
	for _, t := range req.ForgottenTopicsData {
		for _, number := range t.Partitions {
			s.drop(t.TopicId, number)
		}
	}
	switch {
	case req.ShareSessionEpoch == finalEpoch:
		l.end(s)
	case !req.IsRenewAck:
		s.tidy()
		f := &fetching{l: l, s: s, c: &c, mayRead: mayRead, out: out, strict: req.ShareAcquireMode == recordLimit,
			records: int64(req.MaxRecords), bytes: min(int(req.MaxBytes), l.o.MaxBytes), minBytes: int(req.MinBytes),
			batchSize: int64(req.BatchSize)}
		f.waiter.ch = make(chan struct{}, 1)
		f.run(time.Duration(req.MaxWaitMs) * time.Millisecond)
	}
	l.awaitResults(results)
	for _, r := range results {
		out.part(r.Topic, r.Number).ResultErr = r.Err
	}
	return out, nil
}

// recordLimit is the acquire mode of members that never want more records than they asked for
// (KIP-1206).
const recordLimit = 1

func checkFetch(req *wire.ShareFetchRequest) error {
	results := false
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			results = results || len(req.Topics[i].Partitions[j].AcknowledgementBatches) > 0
		}
	}
	switch {
	case req.IsRenewAck && (req.MaxBytes != 0 || req.MinBytes != 0 || req.MaxRecords != 0 || req.MaxWaitMs != 0):
		return wire.InvalidRequest // KIP-1222: such a request gets no records
	case req.ShareAcquireMode < 0 || req.ShareAcquireMode > recordLimit:
		return wire.InvalidRequest
	case req.ShareSessionEpoch == firstEpoch && results:
		return wire.InvalidRequest // nothing was delivered in this session
	}
	return nil
}

// sessionFor returns the session of a fetch, with mu held. Who gets none because there are too many
// is told so after the wait, or it would ask at once again.
func (l *Leader) sessionFor(conn Conn, key sessionKey, req *wire.ShareFetchRequest) (*session, error) {
	if req.ShareSessionEpoch != firstEpoch {
		return l.resume(key, req.ShareSessionEpoch)
	}
	s, err := l.begin(conn, key)
	if err == wire.ShareSessionLimitReached {
		over, timer := l.o.Runtime.After(time.Duration(req.MaxWaitMs) * time.Millisecond)
		defer timer.Stop()
		l.o.Runtime.Park(func() bool { return len(over) > 0 })
		select {
		case <-over:
		case <-conn.Stopping():
		}
	}
	return s, err
}

// part returns the place for a partition in the answer.
func (f *Fetch) part(topic wire.UUID, number int32) *FetchedPart {
	i, ok := f.indexes[place{topic, number}]
	if !ok {
		if f.indexes == nil {
			f.indexes = map[place]int{}
		}
		i = len(f.Parts)
		f.indexes[place{topic, number}] = i
		f.Parts = append(f.Parts, FetchedPart{Topic: topic, Number: number})
	}
	return &f.Parts[i]
}

// Release gives the files back.
func (f *Fetch) Release() {
	for i := range f.Parts {
		f.Parts[i].Records.Release()
	}
}

// fetching looks for records that a member may have.
type fetching struct {
	l       *Leader
	s       *session
	c       *GroupConfig
	mayRead func(string) bool
	out     *Fetch
	waiter  waiter

	strict    bool
	records   int64 // that the member still wants
	bytes     int   // that the answer may still get
	minBytes  int
	batchSize int64 // see portion
	awaited   []*partition
}

// run looks until there is something, or the time is over.
func (f *fetching) run(most time.Duration) {
	if f.look(most <= 0) || most <= 0 {
		return
	}
	rt := f.l.o.Runtime
	begin := rt.Monotonic()
	over, timer := rt.After(most)
	defer timer.Stop()
	defer f.s.conn.WatchPeer(func() { f.l.desert(f.s) })()
	defer f.leave()
	defer func() { f.out.Waited = rt.Monotonic() - begin }()
	for {
		if f.await(); f.look(false) {
			return
		}
		if f.await() {
			continue // a partition is being loaded, and may have been ready before it could wake anybody
		}
		rt.Park(func() bool { return len(f.waiter.ch) > 0 || len(over) > 0 || isClosed(f.s.deserted) })
		last := false
		select {
		case <-f.waiter.ch:
		case <-over:
			last = true
		case <-f.s.deserted:
			return
		case <-f.s.conn.Stopping():
			return
		}
		*f.c = f.l.o.Group(f.s.key.group) // the settings may have changed
		f.out.LockMs = int32(f.c.LockMs)
		if last {
			f.look(true)
			return
		}
	}
}

func isClosed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

// await makes all partitions of the session wake this fetch; false if they do already.
func (f *fetching) await() (added bool) {
	for _, q := range f.s.parts {
		if q.p != nil && q.awaited != q.p {
			q.p.await(&f.waiter)
			q.awaited, added = q.p, true
			f.awaited = append(f.awaited, q.p)
		}
	}
	return added
}

// leave undoes await. If records came while this fetch took others, the next ones are woken.
func (f *fetching) leave() {
	woken := false
	select {
	case <-f.waiter.ch:
		woken = true
	default:
	}
	for _, p := range f.awaited {
		p.desert(&f.waiter, woken)
	}
	for _, q := range f.s.parts {
		q.awaited = nil
	}
}

// look reads the partitions once, and reports whether the member has to be answered. last says that
// there is no time left to wait for more bytes.
func (f *fetching) look(last bool) (done bool) {
	var claims []claim
	bytes, served := 0, false
	limit := max(f.bytes/max(len(f.s.parts), 1), 1) // partitions share the answer's bytes
	for _, q := range f.s.parts {
		if q.unwanted || f.records <= 0 || f.bytes <= 0 {
			continue
		}
		var (
			c  claim
			ok bool
		)
		p, err := f.resolve(q)
		if err == nil {
			c, ok, err = p.claim(f, limit)
		}
		if err != nil {
			if code := clientError(err); code != nil {
				f.out.part(q.topic, q.number).Err = code
				done = done || q.told != code
				q.told = code
			}
			continue
		}
		q.told = nil
		if !ok {
			continue
		}
		c.part = q
		claims, bytes = append(claims, c), bytes+c.records.Len()
		if bytes < f.minBytes && !last {
			continue
		}
		for _, c := range claims {
			wanted := f.records
			if f.take(&c) {
				c.part.got, served = wanted-f.records, true
			}
		}
		claims = claims[:0]
	}
	for _, c := range claims {
		c.records.Release()
		c.p.unclaim(&f.waiter, true)
	}
	if served {
		f.s.takeTurns()
	}
	return done || served
}

// resolve returns the partition behind a part of the session. While it is loaded it has no records.
func (f *fetching) resolve(q *part) (*partition, error) {
	source, err := f.l.o.Find(q.topic, q.number)
	if source != nil && !f.mayRead(source.Topic()) {
		return nil, wire.TopicAuthorizationFailed
	}
	if err != nil {
		return nil, err
	}
	if q.p != nil {
		over := q.p.over()
		if over == nil {
			return q.p, nil
		}
		if q.tried {
			return nil, over
		}
		q.p.leave(f.s.m)
		q.p = nil
	}
	q.p, q.tried, err = f.l.partition(partitionKey{f.s.key.group, q.topic, q.number}, source)
	return q.p, err
}

// over returns why the partition is over, nil if it is not.
func (p *partition) over() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.closed
}

// clientError returns the error of a partition as clients understand it; nil if they should simply
// ask again.
func clientError(err error) error {
	switch err {
	case wire.CoordinatorNotAvailable, wire.OffsetNotAvailable, errStateOver, wire.InvalidRequest:
		return nil
	}
	return err
}
