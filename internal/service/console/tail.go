package console

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Limits of a tail.
const (
	tailRate        = 500 // default records per second
	maxTailRate     = 5000
	maxTailBack     = 1000 // existing records that a tail can start with
	maxPendingBytes = 4 << 20
)

// tail streams the new records of a topic. It polls with a rangeread.Reader, which bounds the memory for decoded
// records. A tail is used only by its own goroutine.
type tail struct {
	c       *call
	cluster *cluster
	topic   string
	out     tailOutput
	next    map[int32]int64 // offset by partition
	filter  *filter.Program
	started time.Time
	limit   *ratelimit.Limiter
	plan    *records.Plan

	pending    []records.Message
	charged    int64 // total messageBytes of the unsent records
	status     view.TailStatus
	seenBefore jsontype.Int64 // status.Seen one second ago
	problem    string         // last error sent; cleared when a record arrives
}

// tailOutput receives the events of a tail. It is either a dedicated connection or a shared push channel.
type tailOutput interface {
	begin() error
	send(view.TailEvent) error
	heartbeat() error
}

// tailMessages follows a topic until the client disconnects.
func (c *call) tailMessages(q view.TailQuery, out *eventWriter) error {
	return c.follow(q, dedicatedTail{out})
}

// dedicatedTail is the output of a tail that has a dedicated connection.
type dedicatedTail struct{ *eventWriter }

func (o dedicatedTail) send(e view.TailEvent) error {
	b, err := encode(e)
	if err != nil {
		return err
	}
	return o.event("", b)
}

// follow runs a tail. It returns an error only if the tail could not be started.
func (c *call) follow(query view.TailQuery, out tailOutput) (err error) {
	if err := c.selectCluster(c.pathValue("cluster")); err != nil { // a stream restarts a tail with the same call
		return err
	}

	plan, err := c.cluster.Records.Plan(c, c.pathValue("topic"), records.MessageQuery{
		Position: records.PositionNewest, Partitions: query.Partitions, Filter: query.Filter, Search: query.Search,
		Isolation: query.Isolation, Fields: query.Fields,
		Deserializers: query.Deserializers,
	})
	if err != nil {
		return err
	}

	rate := query.PerSecond
	if rate <= 0 {
		rate = tailRate
	}
	tailer := &tail{c: c, plan: plan, cluster: c.cluster, topic: plan.Topic.Name, out: out, filter: plan.Filter,
		limit: newTailLimiter(min(rate, maxTailRate), c.server.now)}

	stream, end, err := c.server.streams.open(c)
	if err != nil {
		return err
	}
	defer end()

	tailer.next, tailer.started = map[int32]int64{}, c.server.now()
	tailer.status.Unavailable = plan.Unavailable.Summary()
	for number, b := range plan.Bounds {
		tailer.next[number] = b.End
	}
	defer tailer.dropPending()

	if err := out.begin(); err != nil {
		return ignoreDisconnect(err)
	}
	if err := out.send(view.TailEvent{Hello: &view.StreamHello{ID: stream.id}}); err != nil {
		return ignoreDisconnect(err)
	}
	if err := tailer.sendRecent(plan, min(query.Back, maxTailBack)); err != nil {
		return ignoreDisconnect(err)
	}
	return ignoreDisconnect(tailer.follow(stream))
}

// burstSeconds is the size of a burst, as a multiple of the limit per second.
const burstSeconds = 10

// newTailLimiter returns a limiter for the records sent to the client per second. It allows a burst after an idle
// period.
func newTailLimiter(perSecond int, now func() time.Time) *ratelimit.Limiter {
	burst := min(perSecond*burstSeconds, maxTailRate)
	return ratelimit.New(now, float64(perSecond), time.Duration(burst)*time.Second/time.Duration(perSecond))
}

// sendRecent sends up to n of the most recent existing records.
func (t *tail) sendRecent(p *records.Plan, n int) error {
	if n <= 0 {
		return nil
	}

	defer t.dropPending()
	var newest []records.Message
	s := p.Scan(records.ShortBudget)
	err := s.Run(t.c, func(r *kgo.Record) error {
		m := p.Message(r)
		if len(newest) == n || !t.reserve(&m) {
			return records.ErrStopScan
		}
		newest = append(newest, m)
		return nil
	})
	if err != nil {
		return t.sendError(err)
	}

	slices.Reverse(newest)
	t.status.Sent += jsontype.Int64(len(newest))
	if len(newest) == 0 {
		return nil
	}
	return t.out.send(view.TailEvent{Messages: newest})
}

// follow polls for new records and sends them in periodic batches until the stream ends.
func (t *tail) follow(st *stream) error {
	poll := time.NewTimer(0)
	defer poll.Stop()
	tick := time.NewTicker(pushEvery)
	defer tick.Stop()
	second := time.NewTicker(time.Second)
	defer second.Stop()
	heartbeat := time.NewTicker(heartbeatEvery)
	defer heartbeat.Stop()

	for {
		var err error
		select {
		case <-st.ctx.Done():
			return nil
		case <-poll.C:
			var pause time.Duration
			pause, err = t.poll(st.ctx)
			poll.Reset(pause)
		case <-tick.C:
			err = t.flush()
		case <-second.C:
			t.status.Rate = float64(t.status.Seen - t.seenBefore)
			t.seenBefore = t.status.Seen
			status := t.status
			err = t.out.send(view.TailEvent{Status: &status})
		case <-heartbeat.C:
			if t.c.sessionEnded() {
				return nil
			}
			err = t.out.heartbeat()
		case request := <-st.requests:
			t.control(request)
		}
		if err != nil {
			return err
		}
	}
}

// errorBackoff is the backoff after a failed fetch.
const errorBackoff = time.Second

// poll fetches new records and returns the delay before the next poll.
func (t *tail) poll(ctx context.Context) (time.Duration, error) {
	if t.status.Paused {
		return pushEvery, nil
	}

	started, seen := t.c.server.now(), t.status.Seen
	err := t.fetch(ctx)
	switch {
	case failure.Denied(err):
		return failure.DeniedPause, t.sendError(err)
	case err == nil && t.status.Seen > seen:
		return min(t.c.server.now().Sub(started), pushEvery), nil // leave CPU time for the broker
	case err == nil: // there were no new records
		return pushEvery / 2, nil
	case ctx.Err() == nil && t.problem != err.Error():
		t.problem = err.Error()
		return errorBackoff, t.sendError(err)
	case t.status.Seen > seen:
		return pushEvery, nil // some partitions work, and the error needs no new report
	}
	return errorBackoff, nil
}

// fetch reads every partition once. If any partitions fail, it returns one of their errors.
func (t *tail) fetch(ctx context.Context) error {
	cluster, err := t.c.findCluster(t.c.pathValue("cluster")) // the user's permissions may have changed
	if err != nil {
		return err
	}
	_, topic, err := cluster.FindTopic(t.c, t.topic)
	if err != nil {
		return err
	}

	if cluster != t.cluster { // discard the schemas that were loaded with the old permissions
		decoder, err := records.NewDecoder(t.c, cluster.Records, t.topic, t.plan.Query.Deserializers)
		if err != nil {
			return err
		}
		t.cluster, t.plan.Decoder = cluster, decoder
	}

	t.addNew(topic)
	t.addRecovered(ctx, topic)
	skipped := maps.Clone(t.plan.Unavailable)
	var positions []rangeread.Position
	for number, offset := range t.next {
		if int(number) < len(topic.Partitions) && topic.Partitions[number].Leader < 0 {
			skipped[number] = kerr.LeaderNotAvailable
			continue
		}
		positions = append(positions, rangeread.Position{Partition: number, Offset: offset})
	}

	reader := cluster.Reader(topic, 1<<20)
	reader.Committed = t.plan.Query.Isolation == records.ReadCommitted
	reader.MaxWait = 0 // the tail's goroutine must not block in a long poll
	for number, got := range reader.Poll(ctx, positions) {
		switch {
		case errors.Is(got.Err, rangeread.ErrDeleted):
			t.next[number] = got.Next
		case errors.Is(got.Err, kerr.OffsetOutOfRange):
			t.seekToEnd(number)
		case got.Err != nil && records.IsUnavailable(got.Err):
			skipped[number] = got.Err // the next poll retries
		case got.Err != nil:
			err = failure.OfPartition(t.topic, number, got.Err)
		default:
			t.next[number] = got.Next
			t.add(got.Records)
		}
	}

	t.status.Unavailable = skipped.Summary()
	return err
}

// addNew starts following, from their first offsets, the partitions that did not exist at the last poll. If the topic has been created
// again, that is all of them.
func (t *tail) addNew(topic *clusterinfo.Topic) {
	known := len(t.plan.Topic.Partitions)
	if topic.ID != t.plan.Topic.ID {
		known = 0
		clear(t.next)
		clear(t.plan.Unavailable)
	}

	selected := t.plan.Query.Partitions
	for number := int32(known); int(number) < len(topic.Partitions); number++ {
		if len(selected) == 0 || slices.Contains(selected, number) {
			t.next[number] = 0
		}
		t.plan.Topic = topic
	}
}

// addRecovered starts following the partitions that were unavailable when the tail began, at the first
// record written since then.
func (t *tail) addRecovered(ctx context.Context, topic *clusterinfo.Topic) {
	want := map[clusterinfo.TopicPartition]int64{}
	for number := range t.plan.Unavailable {
		if int(number) < len(topic.Partitions) && topic.Partitions[number].Leader >= 0 {
			want[clusterinfo.TopicPartition{Topic: t.topic, Partition: number}] = clusterinfo.AtEnd
		}
	}

	// The end is read first, so that no record is missed between the two requests.
	ends := t.cluster.ListOffsets(ctx, 0, want)
	for p, end := range ends {
		want[p] = t.started.UnixMilli()
		if end.Err != nil {
			delete(want, p)
		}
	}

	for p, first := range t.cluster.ListOffsets(ctx, 0, want) {
		if first.Err != nil {
			continue
		}
		if first.Offset < 0 { // no record has been written since the tail began
			first = ends[p]
		}
		t.next[p.Partition] = first.Offset
		delete(t.plan.Unavailable, p.Partition)
	}
}

// add filters new records and appends the matches to pending. If pending is full, the oldest records are dropped.
func (t *tail) add(batch []*kgo.Record) {
	maxPending := max(1, t.limit.Available())
	for _, record := range batch {
		t.problem = ""
		t.status.Seen++

		if t.filter != nil {
			hit, err := t.filter.Match(t.plan.Decoder.Decode(record).ForFilter())
			if err != nil {
				t.status.Errors++
			}
			if !hit {
				continue
			}
		}

		t.status.Matched++
		message := t.plan.Message(record)
		for len(t.pending) > 0 && (len(t.pending) >= maxPending || t.charged+messageBytes(&message) > maxPendingBytes) {
			t.c.memory.release(pendingFactor * messageBytes(&t.pending[0]))
			t.charged -= messageBytes(&t.pending[0])
			t.pending[0], t.pending = records.Message{}, t.pending[1:]
			t.status.Dropped++
		}
		if t.reserve(&message) {
			t.pending = append(t.pending, message)
		} else {
			t.status.Dropped++
		}
	}
}

// pendingFactor accounts for the JSON encoding of pending records.
const pendingFactor = 3

// reserve reserves memory for a record until dropPending is called. It returns false if the budget is exhausted.
func (t *tail) reserve(m *records.Message) bool {
	n := messageBytes(m)
	if t.charged+n > maxPendingBytes || t.c.memory.add(pendingFactor*n) != nil {
		return false
	}
	t.charged += n
	return true
}

// dropPending discards the pending records, and releases all memory reserved by reserve.
func (t *tail) dropPending() {
	t.c.memory.release(pendingFactor * t.charged)
	t.pending, t.charged = nil, 0
}

// flush sends the pending records.
func (t *tail) flush() error {
	if len(t.pending) == 0 {
		return nil
	}

	batch := t.pending
	defer t.dropPending()
	t.status.Sent += jsontype.Int64(len(batch))
	t.limit.Take(len(batch)) // the rate is enforced by add, which drops records instead of waiting
	return t.out.send(view.TailEvent{Messages: batch})
}

// control pauses or resumes the tail.
func (t *tail) control(request any) {
	in, ok := request.(view.TailControl)
	if !ok {
		return // the request was for a push channel
	}
	if t.status.Paused && !in.Paused && in.Skip {
		t.skip()
	}
	t.status.Paused = in.Paused
}

// skip drops the pending records and resumes at the end of the log.
func (t *tail) skip() {
	t.dropPending()
	t.seekToEnd(slices.Collect(maps.Keys(t.next))...)
}

// seekToEnd moves partitions to the end of their logs. One whose lookup fails keeps its position.
func (t *tail) seekToEnd(partitions ...int32) {
	want := map[clusterinfo.TopicPartition]int64{}
	for _, p := range partitions {
		want[clusterinfo.TopicPartition{Topic: t.topic, Partition: p}] = clusterinfo.AtEnd
	}

	for p, l := range t.cluster.ListOffsets(t.c, 0, want) {
		if l.Err == nil {
			t.next[p.Partition] = l.Offset
		}
	}
}

func (t *tail) sendError(err error) error {
	_, p := t.c.explainError(err)
	return t.out.send(view.TailEvent{Error: &p})
}

func (c *call) controlTail(in view.TailControl) (jsontype.Done, error) {
	if err := c.sendToStream(in); err != nil {
		return jsontype.Done{}, err
	}
	word := "was resumed"
	if in.Paused {
		word = "was paused"
	}
	return jsontype.Done{Message: "The tail " + word + "."}, nil
}
