package share

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// leaderEnv is a broker that leads one partition, with in-memory coordinators and a synctest clock.
type leaderEnv struct {
	t       *testing.T
	l       *Leader
	c       GroupConfig
	source  *fakeSource
	files   vfs.FS
	states  *fakeStates
	dead    *fakeDeadLetters
	stop    chan struct{}
	deleted bool                              // the topic has been deleted
	inject  *atomic.Pointer[vfstest.Injector] // called before each file operation, if set

	configMu sync.Mutex // see configure
}

var testTopic = wire.UUID{1}

const topicName = "t"

// withLeader runs a test in a synctest bubble.
func withLeader(t *testing.T, f func(w *leaderEnv)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		fs, conf := vfstest.NewMem(), commitlog.DefaultConfig()
		if err := fs.MkdirAll("/t-0", 0o755); err != nil {
			t.Fatal(err)
		}
		inject := new(atomic.Pointer[vfstest.Injector])
		files := vfstest.NewErrorFS(fs, func(op vfstest.Op, name string) error {
			if fn := inject.Load(); fn != nil {
				return (*fn)(op, name)
			}
			return nil
		})
		env := &commitlog.Env{FS: files, Now: wallMs, FDs: commitlog.NewFDCache(10)}
		log, err := commitlog.Open("/t-0", commitlog.Options{
			Env: env, Config: &conf, RecoveryPoint: commitlog.Unknown, LogStartOffset: commitlog.Unknown,
		})
		if err != nil {
			t.Fatal(err)
		}
		w := &leaderEnv{
			t: t, source: &fakeSource{log: log, epoch: 3}, states: &fakeStates{stateEpoch: 1, start: -1},
			dead: &fakeDeadLetters{topic: DeadLetterTopic{Name: "dlq", MaxBytes: 1 << 20}},
			stop: make(chan struct{}), inject: inject, files: fs,
		}
		w.c = GroupConfig{LockMs: 30_000, Deliveries: 5, Locks: 2000, Renew: true, Begin: func(int64) int64 { return -2 }}
		w.start()
		f(w)
		w.l.Close()
		if err := log.Close(false); err != nil {
			t.Error(err)
		}
	})
}

// start starts or restarts the broker.
func (w *leaderEnv) start() {
	w.l = NewLeader(LeaderOptions{
		Runtime: shard.NewRuntime(nil),
		Find: func(topic wire.UUID, number int32) (Source, error) {
			if topic != testTopic || number != 0 || w.deleted {
				return nil, wire.UnknownTopicId
			}
			return w.source, nil
		},
		States: w.states, Group: w.config, MaxSessions: 3, MaxBytes: 1 << 20, DeadLetters: w.dead,
	})
}

func (w *leaderEnv) config(string) GroupConfig {
	w.configMu.Lock()
	defer w.configMu.Unlock()
	return w.c
}

// configure changes the group's settings while timers may read them.
func (w *leaderEnv) configure(change func(*GroupConfig)) {
	w.configMu.Lock()
	defer w.configMu.Unlock()
	change(&w.c)
}

// restart simulates a crash, in which pending writes are lost.
func (w *leaderEnv) restart() {
	w.states.cut(true)
	w.l.Close()
	w.states.cut(false)
	w.source.lead(w.source.epoch + 1)
	w.start()
}

// produce appends a batch of n records.
func (w *leaderEnv) produce(n int) { w.append(batch.NoProducer(), n) }

func (w *leaderEnv) append(o batch.BuilderOptions, n int) {
	w.t.Helper()
	b := batch.NewBuilder(o)
	for i := range n {
		b.Append(1000, []byte("k"), fmt.Appendf(nil, "value %d", i))
	}
	w.appendBatch(b.Build(nil))
}

func (w *leaderEnv) appendBatch(b []byte) {
	w.t.Helper()
	if _, err := w.source.log.Append(w.source.epoch, b, commitlog.AppendCheck{Origin: commitlog.Coordinator}); err != nil {
		w.t.Fatal(err)
	}
	w.source.moved()
}

// consumer is a member with a session.
type consumer struct {
	meter     *memory.Meter
	batchSize int32 // 0 means the same as max
	w         *leaderEnv
	id        string
	epoch     int32
	mode      int8
	max       int32
	wait      time.Duration
	// noBytes sets MaxBytes to 0.
	noBytes bool
	verdict verdict // is sent with each fetch

	mu   sync.Mutex
	gone func() // called when the connection closes
}

// Stopping implements Conn. The consumer acts as its own connection.
func (c *consumer) Stopping() <-chan struct{} { return c.w.stop }

// WatchPeer implements Conn.
func (c *consumer) Memory() *memory.Meter { return c.meter }

func (c *consumer) WatchPeer(gone func()) func() {
	set := func(f func()) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.gone = f
	}
	set(gone)
	return func() { set(nil) }
}

// disconnect closes the connection. A request in progress is notified first, and the broker sees the disconnect after it
// completes.
func (c *consumer) disconnect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gone != nil {
		c.gone()
	}
}

func (w *leaderEnv) consumer(id string) *consumer { return &consumer{w: w, id: id, max: 500} }

// poll fetches records and acknowledges earlier ones.
func (c *consumer) poll(results ...ackRange) string {
	got, err := c.fetch(results...)
	if err != nil {
		return err.Error()
	}
	defer got.Release()
	out := ""
	for _, p := range got.Parts {
		if p.Err != nil {
			out += "error " + p.Err.Error()
		}
		if p.AckErr != nil {
			out += "rejected " + p.AckErr.Error()
		}
		for _, a := range p.Acquired {
			out += fmt.Sprintf("%d-%d:%d ", a.First, a.Last, a.Count)
		}
		if len(p.Acquired) > 0 {
			c.checkRecords(&p)
		}
	}
	return out
}

// checkRecords verifies that the response contains all acquired records, in complete batches.
func (c *consumer) checkRecords(p *FetchedPart) {
	b, err := p.Records.Bytes()
	if err != nil {
		c.w.t.Fatal(err)
	}
	var offsets []int64
	err = batch.ForEach(b, func(h batch.Header, raw []byte) error {
		for o := h.BaseOffset; o <= h.LastOffset(); o++ {
			offsets = append(offsets, o)
		}
		return nil
	})
	if err != nil {
		c.w.t.Error(err)
	}
	for _, a := range p.Acquired {
		if !slices.Contains(offsets, a.First) || !slices.Contains(offsets, a.Last) {
			c.w.t.Errorf("%d-%d were acquired, the response has %v", a.First, a.Last, offsets)
		}
	}
}

func (c *consumer) fetch(results ...ackRange) (*Fetch, error) {
	group := "g"
	req := &wire.ShareFetchRequest{GroupId: &group, MemberId: &c.id, ShareSessionEpoch: c.epoch,
		MaxWaitMs: int32(c.wait.Milliseconds()), MinBytes: 1,
		MaxBytes: 1 << 20, MaxRecords: c.max, BatchSize: cmp.Or(c.batchSize, c.max), ShareAcquireMode: c.mode}
	req.Postponement, req.RetryAfterMs, req.FailureReason = int8(c.verdict.postponement), int32(c.verdict.waitMs), c.verdict.reason
	req.SinceSuccessMs = int32(c.verdict.sinceSuccessMs)
	if c.noBytes {
		req.MaxBytes = 0
	}
	part := wire.ShareFetchRequestFetchPartition{}
	for _, r := range results {
		if r.kind == renew {
			req.IsRenewAck, req.MaxWaitMs, req.MinBytes, req.MaxBytes, req.MaxRecords = true, 0, 0, 0, 0
		}
		part.AcknowledgementBatches = append(part.AcknowledgementBatches,
			wire.ShareFetchRequestAcknowledgementBatch{FirstOffset: r.first, LastOffset: r.last, AcknowledgeTypes: []int8{int8(r.kind)}})
	}
	if c.epoch == 0 || len(results) > 0 {
		req.Topics = []wire.ShareFetchRequestFetchTopic{{TopicId: testTopic, Partitions: []wire.ShareFetchRequestFetchPartition{part}}}
	}
	got, err := c.w.l.Fetch(c, req, func(string) bool { return true })
	if err == nil {
		c.epoch++
	}
	return got, err
}

// ack sends an acknowledgement without fetching records.
func (c *consumer) ack(r ackRange) string {
	got, err := c.acknowledge(c.epoch, wire.ShareAcknowledgeRequestAcknowledgementBatch{
		FirstOffset: r.first, LastOffset: r.last, AcknowledgeTypes: []int8{int8(r.kind)},
	})
	if err == nil {
		err = got[0].Err
		c.epoch++
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// close closes the session gracefully.
func (c *consumer) close() error {
	_, err := c.acknowledge(finalEpoch)
	return err
}

func (c *consumer) acknowledge(epoch int32, batches ...wire.ShareAcknowledgeRequestAcknowledgementBatch) ([]AckResult, error) {
	group := "g"
	req := &wire.ShareAcknowledgeRequest{GroupId: &group, MemberId: &c.id, ShareSessionEpoch: epoch}
	if len(batches) > 0 {
		req.Topics = []wire.ShareAcknowledgeRequestAcknowledgeTopic{
			{TopicId: testTopic, Partitions: []wire.ShareAcknowledgeRequestAcknowledgePartition{{AcknowledgementBatches: batches}}},
		}
	}
	results, _, err := c.w.l.Acknowledge(req, func(string) bool { return true })
	return results, err
}

func (w *leaderEnv) expect(got, want string) {
	w.t.Helper()
	if got != want {
		w.t.Errorf("got  %q\nwant %q", got, want)
	}
}

// fakeSource is a partition with a real log.
type fakeSource struct {
	log         *commitlog.Log
	failedReads atomic.Int32
	deletedTo   atomic.Int64
	copied      atomic.Bool
	remoteTo    atomic.Int64 // the records below it are in an object store that is down

	mu    sync.Mutex
	epoch int32
	alone bool // the controller is unreachable
	// readErr is the result of every Read, if set.
	readErr error
	// beforeRead is called at the start of every Read, if set.
	beforeRead func()
	watch      map[int]func()
	next       int
}

func (s *fakeSource) Topic() string       { return topicName }
func (s *fakeSource) Gone() bool          { return false }
func (s *fakeSource) Log() *commitlog.Log { return s.log }
func (s *fakeSource) DeletedTo() int64    { return s.deletedTo.Load() }
func (s *fakeSource) IsCopy() bool        { return s.copied.Load() }

func (*fakeSource) Remote() (metadata.RemoteLog, bool) { return metadata.RemoteLog{}, false }

func (s *fakeSource) Sent(int)                 {}
func (s *fakeSource) CheckFailedRead(*Records) { s.failedReads.Add(1) }

func (s *fakeSource) Readable(committedOnly bool) (epoch int32, start, end int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.alone {
		return s.epoch, 0, 0, wire.NotLeaderOrFollower
	}
	end = s.log.EndOffset()
	if committedOnly {
		if end, err = s.log.LastStableOffset(end); err != nil {
			return -1, 0, 0, err
		}
	}
	return s.epoch, s.log.StartOffset(), end, nil
}

func (s *fakeSource) Read(offset int64, maxBytes int, end int64, committedOnly bool) (Records, []commitlog.AbortedTxn, error) {
	s.mu.Lock()
	err, before := s.readErr, s.beforeRead
	s.mu.Unlock()
	if before != nil {
		before()
	}
	if offset < s.remoteTo.Load() {
		err = errRemoteStorage
	}
	if err != nil {
		return Records{}, nil, err
	}
	if committedOnly {
		return s.log.ReadCommitted(offset, maxBytes, end, true)
	}
	records, err := s.log.Read(offset, maxBytes, end, true)
	if errors.Is(err, commitlog.ErrCorrupt) {
		err = wire.CorruptMessage // as from a replica
	}
	return records, nil, err
}

func (s *fakeSource) OffsetAt(timestamp int64, _ bool) (int64, error) {
	if timestamp == -2 {
		return s.log.StartOffset(), nil
	}
	return s.log.EndOffset(), nil
}

func (s *fakeSource) Watch(moved func()) func() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.watch == nil {
		s.watch = map[int]func(){}
	}
	s.next++
	id := s.next
	s.watch[id] = moved
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.watch, id)
	}
}

func (s *fakeSource) moved() {
	s.mu.Lock()
	var all []func()
	for _, f := range s.watch {
		all = append(all, f)
	}
	s.mu.Unlock()
	for _, f := range all {
		f()
	}
}

func (s *fakeSource) lead(epoch int32) {
	s.mu.Lock()
	s.epoch = epoch
	s.mu.Unlock()
	s.moved()
}

// fakeStates is a coordinator for one share partition.
type fakeStates struct {
	mu          sync.Mutex
	broken      bool
	deleted     bool
	leaderEpoch int32
	stateEpoch  int32
	start       int64
	complete    int32
	records     map[int64]wire.ReadShareGroupStateResponseStateBatch
	writes      int
	delay       time.Duration
}

func (s *fakeStates) cut(broken bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken = broken
}

func (s *fakeStates) Read(q *wire.ReadShareGroupStateRequest) *wire.ReadShareGroupStateResponse {
	s.mu.Lock()
	defer s.mu.Unlock()
	req := q.Topics[0].Partitions[0]
	r := wire.ReadShareGroupStateResponsePartitionResult{Partition: req.Partition, StateEpoch: s.stateEpoch, StartOffset: s.start}
	switch {
	case s.broken:
		r.ErrorCode = wire.CoordinatorNotAvailable
	case s.deleted:
		r.ErrorCode = wire.InvalidRequest
	case req.LeaderEpoch < s.leaderEpoch:
		r.ErrorCode = wire.FencedLeaderEpoch
	}
	s.leaderEpoch = max(s.leaderEpoch, req.LeaderEpoch)
	for _, b := range s.records {
		r.StateBatches = append(r.StateBatches, b)
	}
	return &wire.ReadShareGroupStateResponse{
		Results: []wire.ReadShareGroupStateResponseReadStateResult{
			{TopicId: q.Topics[0].TopicId, Partitions: []wire.ReadShareGroupStateResponsePartitionResult{r}},
		},
	}
}

func (s *fakeStates) ReadSummary(*wire.ReadShareGroupStateSummaryRequest) *wire.ReadShareGroupStateSummaryResponse {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := item{topic: testTopic, stateEpoch: s.stateEpoch, start: s.start}
	if s.broken {
		found = found.failed(wire.CoordinatorNotAvailable, "")
	}
	return summaryResponse([]item{found})
}

// delete deletes the group.
func (s *fakeStates) delete() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deleted, s.start, s.records = true, noOffset, nil
}

// create replaces the group with a new one of the same name.
func (s *fakeStates) create(stateEpoch int32, start int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deleted, s.stateEpoch, s.start, s.records = false, stateEpoch, start, nil
}

func (s *fakeStates) writeCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes
}

// slow delays each write.
func (s *fakeStates) slow(delay time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delay = delay
}

func (s *fakeStates) Write(q *wire.WriteShareGroupStateRequest) *wire.WriteShareGroupStateResponse {
	s.mu.Lock()
	delay := s.delay
	s.mu.Unlock()
	time.Sleep(delay)
	s.mu.Lock()
	defer s.mu.Unlock()
	d := q.Topics[0].Partitions[0]
	r := wire.WriteShareGroupStateResponsePartitionResult{Partition: d.Partition}
	switch {
	case s.broken:
		r.ErrorCode = wire.CoordinatorNotAvailable
	case d.LeaderEpoch < s.leaderEpoch:
		r.ErrorCode = wire.FencedLeaderEpoch
	case d.StateEpoch != s.stateEpoch:
		r.ErrorCode = wire.FencedStateEpoch
	default:
		s.writes++
		if s.records == nil {
			s.records = map[int64]wire.ReadShareGroupStateResponseStateBatch{}
		}
		s.start, s.complete = max(s.start, d.StartOffset), d.DeliveryCompleteCount
		for _, b := range d.StateBatches {
			for o := b.FirstOffset; o <= b.LastOffset; o++ {
				s.records[o] = wire.ReadShareGroupStateResponseStateBatch{
					FirstOffset: o, LastOffset: o, DeliveryState: b.DeliveryState, DeliveryCount: b.DeliveryCount,
				}
			}
		}
		for o := range s.records {
			if o < s.start {
				delete(s.records, o)
			}
		}
	}
	return &wire.WriteShareGroupStateResponse{
		Results: []wire.WriteShareGroupStateResponseWriteStateResult{
			{TopicId: q.Topics[0].TopicId, Partitions: []wire.WriteShareGroupStateResponsePartitionResult{r}},
		},
	}
}

// fakeDeadLetters is a dead-letter topic.
type fakeDeadLetters struct {
	mu      sync.Mutex
	err     error
	topic   DeadLetterTopic
	writes  int  // successful ones
	undated bool // reject timestamps as invalid
	letters []string

	exposure string
}

// failWith makes writes fail with err, or succeed again if err is nil.
func (d *fakeDeadLetters) failWith(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.err = err
}

func (d *fakeDeadLetters) count() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.letters)
}

// change changes the topic while letters may be written.
func (d *fakeDeadLetters) change(f func(*DeadLetterTopic)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f(&d.topic)
}

func (d *fakeDeadLetters) Topic(string) (DeadLetterTopic, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.topic, nil
}

func (d *fakeDeadLetters) Exposure(_, _ string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.exposure
}

func (d *fakeDeadLetters) Write(topic, _ string, _ int32, b []byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err != nil {
		return d.err
	}
	h, err := batch.ParseHeader(b)
	switch {
	case err != nil:
		return err
	case d.undated && h.MaxTimestamp != batch.NoTimestamp:
		return wire.InvalidTimestamp
	case len(b) > d.topic.MaxBytes:
		return wire.MessageTooLarge
	}
	r, err := batch.NewReader(b, 1<<20)
	if err != nil {
		return err
	}
	d.writes++
	for r.Next() {
		rec, text := r.Record(), ""
		for _, h := range rec.Headers {
			text += " " + h.Key[len("__dlq.errors."):] + "=" + string(h.Value)
		}
		d.letters = append(d.letters, fmt.Sprintf("%s: %s=%s%s", topic, rec.Key, rec.Value, text))
	}
	return r.Err()
}
