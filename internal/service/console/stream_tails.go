package console

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// streamTails holds the tails that share a push channel. Each tail runs in its own goroutine and blocks until the
// channel's goroutine receives its events, so a tail drops records instead of queuing them for a slow client.
type streamTails struct {
	ctx     context.Context
	c       *call
	events  chan view.TailPush
	stop    map[string]context.CancelFunc
	running *sync.WaitGroup
}

func newStreamTails(ctx context.Context, c *call) streamTails {
	return streamTails{ctx: ctx, c: c, events: make(chan view.TailPush), stop: map[string]context.CancelFunc{}, running: &sync.WaitGroup{}}
}

// add starts a tail, replacing any tail with the same name. It returns false if the stream has reached its limit.
func (ts streamTails) add(f view.Follow) bool {
	ts.remove(f.Name)
	if len(ts.stop) >= maxStreamsPerUser {
		return false
	}

	ctx, cancel := context.WithCancel(ts.ctx)
	ts.stop[f.Name] = cancel
	c := ts.c.forSubscription(view.Subscription{Cluster: f.Cluster, Topic: f.Topic})
	c.Context = ctx
	out := sharedTail{ctx, f.Name, ts.events}

	ts.running.Go(func() {
		for ctx.Err() == nil && !c.sessionEnded() {
			if err := c.follow(f.Query, out); err != nil {
				_, p := c.explainError(err)
				_ = out.send(view.TailEvent{Error: &p}) // fails only if the client has disconnected
			}
			_ = sched.Sleep(ctx, tailRetry) // the loop's condition notices a cancellation
		}
	})
	return true
}

// tailRetry is the delay before retrying a tail that failed to start, for example because the topic does not exist yet.
const tailRetry = 2 * time.Second

func (ts streamTails) remove(name string) {
	if stop := ts.stop[name]; stop != nil {
		stop()
		delete(ts.stop, name)
	}
}

// end stops all tails and waits for them.
func (ts streamTails) end() {
	for name := range ts.stop {
		ts.remove(name)
	}
	ts.running.Wait()
}

// sharedTail is the output of a tail that is multiplexed over a push channel.
type sharedTail struct {
	ctx    context.Context
	name   string
	events chan<- view.TailPush
}

func (s sharedTail) begin() error { return s.ctx.Err() }

func (s sharedTail) heartbeat() error { return s.ctx.Err() }

func (s sharedTail) send(e view.TailEvent) error {
	select {
	case s.events <- view.TailPush{Sub: s.name, Event: e}:
		return nil
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

// look returns a one-time snapshot of each requested subscription.
func (c *call) look(in view.Look) (view.Looks, error) {
	if len(in.At) > maxSubs {
		return view.Looks{}, failure.Invalid("at", fmt.Sprintf("At most %d subscriptions can be requested at a time.", maxSubs))
	}

	var all view.Looks
	for _, s := range in.At {
		if cluster := c.find(s.Cluster); cluster != nil {
			cluster.Touch()
		}
		if err := c.Err(); err != nil {
			return view.Looks{}, err
		}

		data, err := c.subscriptionData(s)
		if err == nil {
			err = c.memory.add(2 * int64(len(data))) // the response encodes it a second time
		}
		if err != nil {
			_, p := c.forSubscription(s).explainError(err)
			all.Events = append(all.Events, view.StreamEvent{Error: &view.SubError{Sub: s.Name, Problem: p}})
			continue
		}
		all.Events = append(all.Events, view.StreamEvent{Snapshot: &view.Snapshot{Sub: s.Name, Data: data}})
	}
	return all, nil
}
