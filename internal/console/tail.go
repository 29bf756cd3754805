package console

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/console/filter"
	"github.com/brolga-io/brolga/internal/console/sampler"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/ratelimit"
)

// Limits of a tail.
const (
	tailRate    = 500
	maxTailRate = 5000
	maxTailBack = 1000
)

// tail follows a topic with its own consumer, so that long polls do not delay each other. Only
// its own goroutine uses it.
type tail struct {
	c      *call
	k      *cluster
	topic  string
	out    tailOutput
	client *kgo.Client
	filter *filter.Program
	record filter.Record
	limit  *ratelimit.Limiter
	query  *queryPlan

	pending []view.Message
	status  view.TailStatus
	before  view.Int64 // status.Seen one second ago
	problem string     // the error that was sent last, if no message has come since
}

// tailOutput receives the events of a tail. It is a connection of its own or a push channel.
type tailOutput interface {
	begin() error
	send(view.TailEvent) error
	heartbeat() error
}

// tailMessages follows a topic until the client disconnects.
func (c *call) tailMessages(q view.TailQuery, out *eventWriter) error {
	return c.follow(q, ownTail{out})
}

// ownTail is the output of a tail with a connection of its own.
type ownTail struct{ *eventWriter }

func (o ownTail) send(e view.TailEvent) error {
	b, err := encode(e)
	if err != nil {
		return err
	}
	return o.event("", b)
}

// follow runs a tail. It only returns an error if the tail could not be started.
func (c *call) follow(q view.TailQuery, out tailOutput) error {
	p, err := c.planQuery(view.MessageQuery{
		Position: view.PositionNewest, Partitions: q.Partitions, Filter: q.Filter, Search: q.Search, Isolation: q.Isolation, Fields: q.Fields,
	})
	if err != nil {
		return err
	}
	rate := q.PerSecond
	if rate <= 0 {
		rate = tailRate
	}
	t := &tail{c: c, query: p, k: p.k, topic: p.topic.Name, out: out, filter: p.filter, limit: newTailLimiter(min(rate, maxTailRate), c.s.now)}
	st, end, err := c.s.streams.open(c)
	if err != nil {
		return err
	}
	defer end()
	if err := t.connect(p, q); err != nil {
		return err
	}
	defer t.client.Close()
	if err := out.begin(); err != nil {
		return ignoreDisconnect(err)
	}
	if err := out.send(view.TailEvent{Hello: &view.StreamHello{ID: st.id}}); err != nil {
		return ignoreDisconnect(err)
	}
	if err := t.sendRecent(p, min(q.Back, maxTailBack)); err != nil {
		return ignoreDisconnect(err)
	}
	return ignoreDisconnect(t.follow(st))
}

// burstSeconds is the size of a burst, as a multiple of the limit per second.
const burstSeconds = 10

// newTailLimiter limits how many messages are sent to the client per second, and allows a burst
// after a pause.
func newTailLimiter(perSecond int, now func() time.Time) *ratelimit.Limiter {
	burst := min(perSecond*burstSeconds, maxTailRate)
	return ratelimit.New(now, float64(perSecond), time.Duration(burst)*time.Second/time.Duration(perSecond))
}

func (t *tail) connect(p *queryPlan, q view.TailQuery) error {
	from := map[int32]kgo.Offset{}
	for number, b := range p.bounds {
		from[number] = kgo.NewOffset().At(b.End)
	}
	opts := []kgo.Opt{
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{t.topic: from}),
		kgo.FetchMaxWait(500 * time.Millisecond), kgo.FetchMaxBytes(4 << 20), kgo.FetchMaxPartitionBytes(1 << 20),
		kgo.MaxConcurrentFetches(2), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()),
	}
	if q.Isolation == view.ReadCommitted {
		opts = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	var err error
	t.client, err = kgo.NewClient(append(append([]kgo.Opt{}, t.k.ClientOptions...), opts...)...)
	return err
}

// sendRecent sends some existing messages.
func (t *tail) sendRecent(p *queryPlan, n int) error {
	if n <= 0 {
		return nil
	}
	var newest []view.Message
	s := p.scan(pageBudget)
	err := s.run(t.c, func(r *kgo.Record) error {
		if len(newest) == n {
			return errStopScan
		}
		newest = append(newest, p.message(r))
		return nil
	})
	if err != nil {
		return t.sendError(err)
	}
	slices.Reverse(newest)
	t.status.Sent += view.Int64(len(newest))
	if len(newest) == 0 {
		return nil
	}
	return t.out.send(view.TailEvent{Messages: newest})
}

// follow receives new messages and sends them at its own pace.
func (t *tail) follow(st *stream) error {
	ctx, cancel := context.WithCancel(st.ctx)
	polled := make(chan kgo.Fetches)
	var polling sync.WaitGroup
	polling.Go(func() { t.runPoll(ctx, polled) })
	defer polling.Wait()
	defer cancel()
	tick := time.NewTicker(pushEvery)
	defer tick.Stop()
	second := time.NewTicker(time.Second)
	defer second.Stop()
	heartbeat := time.NewTicker(heartbeatEvery)
	defer heartbeat.Stop()
	for {
		source := polled
		if t.status.Paused {
			source = nil // when the client library's buffers are full, it stops fetching
		}
		var err error
		select {
		case <-st.ctx.Done():
			return nil
		case f := <-source:
			err = t.add(f)
		case <-tick.C:
			err = t.flush()
		case <-second.C:
			t.status.Rate = float64(t.status.Seen - t.before)
			t.before = t.status.Seen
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

// afterError is the pause after a failed fetch. The client library returns errors that last, such as
// a right that was taken away, without one.
const afterError = time.Second

func (t *tail) runPoll(ctx context.Context, polled chan<- kgo.Fetches) {
	for ctx.Err() == nil {
		f := t.client.PollRecords(ctx, maxTailRate)
		select {
		case polled <- f:
		case <-ctx.Done():
		}
		if f.Err() == nil {
			continue
		}
		select {
		case <-time.After(afterError):
		case <-ctx.Done():
		}
	}
}

// add filters new messages. If there is no room, they replace the oldest.
func (t *tail) add(f kgo.Fetches) error {
	var failed error
	most := max(1, t.limit.Available())
	f.EachError(func(_ string, _ int32, err error) { failed = err })
	f.EachRecord(func(r *kgo.Record) {
		t.problem = ""
		t.status.Seen++
		if t.filter != nil {
			filterRecord(r, &t.record)
			hit, err := t.filter.Match(&t.record)
			if err != nil {
				t.status.Errors++
			}
			if !hit {
				return
			}
		}
		t.status.Matched++
		if len(t.pending) >= most {
			t.pending = t.pending[1:]
			t.status.Dropped++
		}
		t.pending = append(t.pending, t.query.message(r))
	})
	if failed != nil && t.c.Err() == nil && t.problem != failed.Error() {
		t.problem = failed.Error()
		return t.sendError(failed)
	}
	return nil
}

func (t *tail) flush() error {
	if len(t.pending) == 0 {
		return nil
	}
	batch := t.pending
	t.pending = nil
	t.status.Sent += view.Int64(len(batch))
	t.limit.Take(len(batch))
	return t.out.send(view.TailEvent{Messages: batch})
}

// control pauses or continues the tail.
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

// skip continues with the latest messages and drops those that were not shown.
func (t *tail) skip() {
	t.pending = nil
	m := t.k.Meta.Newest.Load()
	if m == nil || m.Topics[t.topic] == nil {
		return
	}
	want := map[sampler.TopicPartition]int64{}
	for p := range m.Topics[t.topic].Partitions {
		want[sampler.TopicPartition{Topic: t.topic, Partition: int32(p)}] = sampler.AtEnd
	}
	ends := map[int32]kgo.EpochOffset{}
	for p, l := range t.k.ListOffsets(t.c, 0, want) {
		if l.Err == nil {
			ends[p.Partition] = kgo.EpochOffset{Epoch: -1, Offset: l.Offset}
		}
	}
	t.client.SetOffsets(map[string]map[int32]kgo.EpochOffset{t.topic: ends})
}

func (t *tail) sendError(err error) error {
	_, p := t.c.explainError(err)
	return t.out.send(view.TailEvent{Error: &p})
}

func (c *call) controlTail(in view.TailControl) (view.Done, error) {
	if err := c.sendToStream(in); err != nil {
		return view.Done{}, err
	}
	word := "goes on"
	if in.Paused {
		word = "is paused"
	}
	return view.Done{Message: "The tail " + word + "."}, nil
}
