package console

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Intervals and limits of a push channel.
const (
	pushEvery      = 250 * time.Millisecond
	heartbeatEvery = 3 * time.Second // the UI marks its data as stale after 8 s of silence
	maxSubs        = 400             // in all tabs of a browser
)

// pushStream is an open push channel, used only by its own goroutine. It has no queue: once the client has received the
// previous updates, the current state of each subscription is compared with the state last sent. A slow client
// therefore receives updates less often and uses no extra memory.
type pushStream struct {
	c       *call
	out     *eventWriter
	seq     int64
	subs    []*subscription
	dropped int64
	waited  time.Duration // time spent writing to the client during this push
	tails   streamTails
	next    time.Time // time of the next periodic push
}

// subscription is a view that a channel keeps up to date.
type subscription struct {
	view.Subscription
	cluster *cluster     // the user's cluster view at the last update
	changes int64        // the cluster's change counter at the last update
	state   clusterState // at the last update
	updated time.Time
	sent    any // last state sent; nil if nothing has been sent
	problem string
	charged int64 // bytes reserved for sent
}

// refreshEvery is the interval at which a subscription is refreshed when no change is known, because ages and trends
// change over time.
const refreshEvery = 2 * time.Second

// openStream serves a push channel until the client disconnects.
func (c *call) openStream(_ struct{}, out *eventWriter) error {
	stream, end, err := c.server.streams.open(c)
	if err != nil {
		return err
	}
	defer end()

	if err := out.begin(); err != nil {
		return ignoreDisconnect(err)
	}

	channel := &pushStream{c: c, out: out, tails: newStreamTails(stream.ctx, c)}
	defer channel.tails.end()
	if err := channel.send(view.StreamEvent{Hello: &view.StreamHello{ID: stream.id}}); err != nil {
		return ignoreDisconnect(err)
	}

	tick := time.NewTicker(pushEvery)
	defer tick.Stop()
	heartbeat := time.NewTicker(heartbeatEvery)
	defer heartbeat.Stop()
	for {
		select {
		case <-stream.ctx.Done():
			return nil
		case request := <-stream.requests:
			channel.updateSubscriptions(request)
			err = channel.push()
		case event := <-channel.tails.events:
			err = channel.send(view.StreamEvent{Tail: &event})
		case <-tick.C:
			if !c.server.now().Before(channel.next) {
				err = channel.push()
			}
		case <-heartbeat.C:
			if c.sessionEnded() {
				return nil
			}
			err = out.heartbeat()
		}
		if err != nil {
			return ignoreDisconnect(err)
		}
	}
}

// send numbers an event and writes it to the client.
func (ch *pushStream) send(e view.StreamEvent) error {
	ch.seq++
	e.Seq = jsontype.Int64(ch.seq)
	b, err := encode(e)
	if err != nil {
		return err
	}

	started := ch.c.server.now()
	err = ch.out.event(strconv.FormatInt(ch.seq, 10), b)
	ch.waited += ch.c.server.now().Sub(started)
	return err
}

// subscribeRequest asks a channel's goroutine to change its subscriptions and reply with their names.
type subscribeRequest struct {
	view.Subscribe
	reply chan []string
}

// updateSubscriptions applies a subscribeRequest, and replies with the names of the resulting subscriptions.
func (ch *pushStream) updateSubscriptions(request any) {
	change, ok := request.(subscribeRequest)
	if !ok {
		return // the request was for a tail
	}

	unsubscribe := func(name string) {
		ch.subs = slices.DeleteFunc(ch.subs, func(sub *subscription) bool {
			if sub.Name == name {
				ch.c.memory.release(sub.charged)
			}
			return sub.Name == name
		})
	}

	for _, name := range change.Remove {
		unsubscribe(name)
		ch.tails.remove(name)
	}

	for _, f := range change.Follow {
		if !ch.tails.add(f) {
			tooMany := failure.TooMany(fmt.Sprintf("A stream can tail at most %d topics. Close a live tail first.", maxStreamsPerUser))
			_, p := ch.c.explainError(tooMany)
			// a write error surfaces on the next push
			_ = ch.send(view.StreamEvent{Tail: &view.TailPush{Sub: f.Name, Event: view.TailEvent{Error: &p}}})
		}
	}

	for _, add := range change.Add {
		unsubscribe(add.Name)
		if len(ch.subs) < maxSubs {
			ch.subs = append(ch.subs, &subscription{Subscription: add, changes: -1}) // -1 equals no value of the change counter
		}
	}

	names := []string{}
	for _, sub := range ch.subs {
		names = append(names, sub.Name)
	}
	change.reply <- names
}

// subscribe changes the subscriptions of a stream.
func (c *call) subscribe(in view.Subscribe) (view.Subscribed, error) {
	const maxNameLength, maxSubscriptionBytes, maxFollowBytes = 100, 1 << 10, 16 << 10
	if len(in.Add) > maxSubs || len(in.Remove) > 2*maxSubs || len(in.Follow) > maxSubs {
		return view.Subscribed{}, failure.Invalid("add", fmt.Sprintf("A stream can have at most %d subscriptions.", maxSubs))
	}

	for i, f := range in.Follow {
		if f.Name == "" || len(f.Name) > maxNameLength {
			return view.Subscribed{}, failure.Invalid(fmt.Sprintf("follow.%d.name", i),
				fmt.Sprintf("Name is required and must be at most %d characters long.", maxNameLength))
		}
		if err := checkRetained(fmt.Sprintf("follow.%d", i), f, maxFollowBytes); err != nil {
			return view.Subscribed{}, err
		}
	}

	for i, s := range in.Add {
		field := fmt.Sprintf("add.%d", i)
		switch {
		case s.Name == "" || len(s.Name) > maxNameLength:
			return view.Subscribed{}, failure.Invalid(field+".name",
				fmt.Sprintf("Name is required and must be at most %d characters long.", maxNameLength))
		case !slices.Contains(s.Kind.Values(), string(s.Kind)):
			return view.Subscribed{}, failure.Invalid(field+".kind", "Unknown subscription kind.")
		}
		if err := checkRetained(field, s, maxSubscriptionBytes); err != nil {
			return view.Subscribed{}, err
		}
	}

	reply := make(chan []string, 1)
	if err := c.sendToStream(subscribeRequest{in, reply}); err != nil {
		return view.Subscribed{}, err
	}
	select {
	case names := <-reply:
		return view.Subscribed{Names: names}, nil
	case <-c.Done():
		return view.Subscribed{}, c.Err()
	}
}

// push sends an update for each subscription that has changed.
func (ch *pushStream) push() error {
	ch.waited = 0
	started := ch.c.server.now()
	defer func() { // expensive subscriptions are updated less often
		const pauseFactor, maxPause = 4, 2 * time.Second
		now := ch.c.server.now()
		ch.next = now.Add(min(pauseFactor*(now.Sub(started)-ch.waited), maxPause))
	}()

	for _, s := range ch.subs {
		if err := ch.update(s); err != nil {
			return err
		}
	}
	if ch.waited > pushEvery {
		return ch.reportDropped(int64(ch.waited / pushEvery))
	}
	return nil
}

// reportDropped notifies the client of the number of updates it has missed.
func (ch *pushStream) reportDropped(n int64) error {
	if len(ch.subs) == 0 {
		return nil
	}
	ch.dropped += n
	return ch.send(view.StreamEvent{Dropped: &view.Dropped{Events: jsontype.Int64(ch.dropped)}})
}

// update sends the changes to a subscription since its last update.
func (ch *pushStream) update(sub *subscription) error {
	changes := int64(0)
	cluster := ch.c.find(sub.Cluster)
	if cluster != nil {
		cluster.Touch()
		changes = cluster.Changes.Load()
	}

	now := ch.c.server.now()
	if cluster == sub.cluster && changes == sub.changes && now.Sub(sub.updated) < refreshEvery {
		return nil
	}

	if cluster != nil {
		state := cluster.state()
		if cluster == sub.cluster && state == sub.state && now.Sub(sub.updated) < minUpdateInterval(cluster, sub.Kind) {
			return nil
		}
		sub.state = state
	}
	sub.cluster, sub.changes, sub.updated = cluster, changes, now

	data, err := ch.c.subscriptionData(sub.Subscription)
	if err == nil {
		err = ch.charge(sub, decodedFactor*int64(len(data)))
	}
	if err != nil {
		return ch.sendProblem(sub, err)
	}

	sub.problem = ""
	shown, err := decodeAny(data)
	if err != nil {
		return err
	}

	previous := sub.sent
	sub.sent = shown
	if previous == nil {
		return ch.send(view.StreamEvent{Snapshot: &view.Snapshot{Sub: sub.Name, Data: data}})
	}

	ops := diff(previous, shown, []any{})
	if len(ops) == 0 {
		return nil
	}
	// If the delta would be larger than the value, the whole value is replaced.
	if opsBytes(ops) > len(data) {
		ops = []view.Op{{Path: []any{}, Value: data}}
	}
	return ch.send(view.StreamEvent{Delta: &view.Delta{Sub: sub.Name, Ops: ops}})
}

// clusterState holds the values whose changes are pushed without regard to minUpdateInterval.
type clusterState struct {
	metadata   *clusterinfo.Metadata
	online     int
	controller int32
}

func (k *cluster) state() clusterState {
	m := k.Meta.Newest.Load()
	if m == nil {
		return clusterState{}
	}
	return clusterState{metadata: m, online: k.Health().OnlineBrokers(m), controller: k.Health().ActiveController(m)}
}

// minUpdateInterval throttles the views that iterate over all topics of a large cluster.
func minUpdateInterval(cluster *cluster, kind view.SubKind) time.Duration {
	switch kind {
	case view.SubTopics, view.SubOverview, view.SubBrokers, view.SubBroker:
		const limit = 5 * time.Second // a fault must be shown within ten seconds
		return min(cluster.MinInterval(), limit)
	default:
		return 0
	}
}

// decodedFactor estimates how much larger decoded JSON is than its text.
const decodedFactor = 8

// charge sets the memory that is reserved for a subscription's last update.
func (ch *pushStream) charge(s *subscription, bytes int64) error {
	err := ch.c.memory.add(bytes - s.charged)
	if err == nil {
		s.charged = bytes
	}
	return err
}

// checkRetained rejects a subscription or a tail that is too large to keep for the life of a stream.
func checkRetained(field string, v any, limit int) error {
	b, err := json.Marshal(v)
	if err == nil && len(b) > limit {
		return failure.Invalid(field, fmt.Sprintf("The subscription exceeds %d bytes.", limit))
	}
	return err
}

// opsBytes estimates the JSON size of ops.
func opsBytes(ops []view.Op) int {
	n := 0
	for _, op := range ops {
		n += len(op.Value) + 16*len(op.Path) + 20
	}
	return n
}

// sendProblem sends a subscription's error, unless the same error was just sent.
func (ch *pushStream) sendProblem(s *subscription, err error) error {
	_, p := ch.c.forSubscription(s.Subscription).explainError(err)
	if p.Message == s.problem {
		return nil
	}
	s.problem = p.Message
	ch.c.memory.release(s.charged)
	s.sent, s.charged = nil, 0
	return ch.send(view.StreamEvent{Error: &view.SubError{Sub: s.Name, Problem: p}})
}

// subscriptionData returns the data of a subscription by calling the route of the same kind.
func (c *call) subscriptionData(s view.Subscription) (json.RawMessage, error) {
	a, err := c.forSubscription(s).subscriptionView(s)
	if err != nil {
		return nil, err
	}
	return encode(a)
}

// forSubscription returns a call with the parameters of a subscription.
func (c *call) forSubscription(sub view.Subscription) *call {
	op := manage.Operation{Context: c.Context, Target: c.Target, Log: c.Log, Caller: c.Caller}
	return &call{Operation: op, identity: c.identity, server: c.server, route: c.route, memory: c.memory, pathValue: func(name string) string {
		switch name {
		case "cluster":
			return sub.Cluster
		case "topic":
			return sub.Topic
		case "group":
			return sub.Group
		case "broker":
			if sub.Broker != nil {
				return text(*sub.Broker)
			}
		case "producer":
			if sub.Producer != nil {
				return strconv.FormatInt(int64(*sub.Producer), 10)
			}
		}
		return ""
	}}
}

// subscriptionView calls the handler that computes the data of a subscription.
func (c *call) subscriptionView(sub view.Subscription) (any, error) {
	switch sub.Kind {
	case view.SubClusters:
		return c.listClusters()
	case view.SubLab:
		return c.labStatus()
	}
	if err := c.selectCluster(sub.Cluster); err != nil {
		return nil, err
	}
	switch sub.Kind {
	case view.SubOverview:
		return c.overview()
	case view.SubTopics:
		return c.listTopics(jsontype.OrZero(sub.Topics))
	case view.SubTopic:
		return c.topic()
	case view.SubTopicGroups:
		return c.topicGroups(jsontype.OrZero(sub.Groups))
	case view.SubGroups:
		return c.listGroups(jsontype.OrZero(sub.Groups))
	case view.SubGroup:
		return c.group()
	case view.SubBrokers:
		return c.listBrokers()
	case view.SubBroker:
		return c.broker()
	case view.SubReassignments:
		return c.reassignments()
	case view.SubEvents:
		return c.listEvents(jsontype.OrZero(sub.Events))
	case view.SubLearn:
		return c.learnFacts(jsontype.OrZero(sub.Learn))
	case view.SubTransactions:
		return c.listTransactions(jsontype.OrZero(sub.Transactions))
	case view.SubTransaction:
		return c.transaction()
	}
	return nil, failure.Invalid("kind", "Unknown subscription kind.")
}
