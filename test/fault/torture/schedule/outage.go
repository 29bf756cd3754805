package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/framework/history"
)

const (
	// sessionExpiry is a little longer than the default of broker.session.timeout.ms.
	sessionExpiry = 3500 * time.Millisecond
	// progressLimit is the time allowed for the clients to write and read every partition during an outage.
	progressLimit = 30 * time.Second
)

// failure makes nodes fail. It returns a function that ends the failure and reports whether it took effect.
type failure func(w *World, nodes []*cluster.Node) (end func() (effective bool, err error))

// outages returns the faults that stop all dedicated controllers for longer than a session.
func outages() []kind {
	return []kind{
		{"outage", "kill-controllers", laneNodes, outageAlone("killed", killNodes)},
		{"outage", "freeze-controllers", laneNodes, outageAlone("froze", freezeNodes)},
		{"outage", "outage-frozen-leader", laneNodes, outageWithLeader("froze", freezeNodes)},
		{"outage", "outage-isolated-leader", laneNodes, func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
			if !w.Cluster.Isolated {
				return "", false, errSkipped
			}
			return outageWithLeader("isolated", isolateNodes)(ctx, w, rng)
		}},
	}
}

func killNodes(_ *World, nodes []*cluster.Node) func() (bool, error) {
	killed := killConcurrently(nodes)
	return func() (effective bool, err error) {
		for _, n := range nodes {
			err = errors.Join(err, n.Start())
		}
		return killed == len(nodes), err
	}
}

func freezeNodes(_ *World, nodes []*cluster.Node) func() (bool, error) {
	effective := true
	for _, n := range nodes {
		effective = n.Pause() && effective
	}
	return func() (bool, error) {
		for _, n := range nodes {
			effective = n.Resume() && effective
		}
		return effective, nil
	}
}

// isolateNodes cuts nodes off from all other nodes. Clients still reach them, and so would notice stale responses.
func isolateNodes(w *World, nodes []*cluster.Node) func() (bool, error) {
	w.net.Lock()
	var dropErr error
	for _, n := range nodes {
		for _, c := range both(n.ID, w.others(n.ID)) {
			dropErr = errors.Join(dropErr, w.Cluster.Drop(c.from, c.to, 100))
		}
	}
	return func() (bool, error) {
		defer w.net.Unlock()
		packets, err := w.Cluster.Reconnect()
		return packets > 0, errors.Join(dropErr, err)
	}
}

// reserveControllers reserves all dedicated controllers.
func (w *World) reserveControllers(rng *rand.Rand) ([]*cluster.Node, error) {
	return w.reserveSome(rng, w.Cluster.Controllers, w.Cluster.Nodes[:w.Cluster.Controllers]...)
}

// outageAlone builds an outage of a healthy cluster. The clients must continue, and no leader may move afterwards. Every broker
// leads a partition, so that also shows that none was fenced.
func outageAlone(verb string, fail failure) func(context.Context, *World, *rand.Rand) (string, bool, error) {
	return func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		if err := w.awaitInSync(ctx); err != nil {
			return "", false, err
		}
		before, err := w.partitionDetails(ctx)
		if err != nil {
			return "", false, fmt.Errorf("%w: %w", errSkipped, err)
		}
		controllers, err := w.reserveControllers(rng)
		if err != nil {
			return "", false, err
		}
		defer w.release(controllers...)
		end, begin := fail(w, controllers), w.Now()
		sleep(ctx, sessionExpiry+randomDuration(rng, time.Second, 5*time.Second))
		stalled := waittest.Poll(ctx, progressLimit, cluster.PollInterval, func() error { return w.checkProgress(begin + sessionExpiry) })
		if stalled != nil && ctx.Err() == nil {
			w.ReportViolation("I24 liveness without controllers: %v", stalled)
		}
		did := fmt.Sprintf("%s all controllers for %.1fs", verb, (w.Now() - begin).Seconds())
		effective, err := end()
		if err != nil || ctx.Err() != nil {
			return did, effective && stalled == nil, err
		}
		return did, effective, w.checkLeadersStayed(context.WithoutCancel(ctx), before)
	}
}

// checkProgress returns nil if every partition has acknowledged a record that was sent after since, and a consumer has read one.
func (w *World) checkProgress(since time.Duration) error {
	served := map[int32]bool{}
	w.History.Record(func(h *history.History) {
		acked := map[string]bool{}
		for _, p := range h.Produces {
			if p.Topic == w.Topic && p.Invoked > since && p.Outcome == history.OK {
				acked[p.Value] = true
			}
		}
		for _, p := range h.Polls {
			if p.At > since && acked[p.Value] {
				served[p.Number] = true
			}
		}
	})
	if len(served) < int(w.Partitions) {
		return fmt.Errorf("records were acknowledged and read on only %d of %d partitions", len(served), w.Partitions)
	}
	return nil
}

// checkLeadersStayed waits until a new controller has had time to expire sessions, and reports every leader that has changed. It
// ignores partitions that were not led by their preferred replica, because those have a reason to change.
func (w *World) checkLeadersStayed(ctx context.Context, before kadm.PartitionDetails) error {
	if err := waittest.Poll(ctx, rejoinLimit, cluster.PollInterval, func() error {
		if w.Cluster.ActiveController(ctx, w.Client) == nil {
			return errors.New("no controller is active")
		}
		return nil
	}); err != nil {
		w.ReportViolation("I24 liveness after heal: %v", err)
		return nil
	}
	sleep(ctx, sessionExpiry)
	after, err := w.partitionDetails(ctx)
	if err != nil {
		return err
	}
	for _, was := range before.Sorted() {
		if is := after[was.Partition]; was.Leader == was.Replicas[0] && is.LeaderEpoch != was.LeaderEpoch {
			w.ReportViolation("I24 liveness without controllers: the outage moved partition %d from node %d in epoch %d to node %d in epoch %d",
				was.Partition, was.Leader, was.LeaderEpoch, is.Leader, is.LeaderEpoch)
		}
	}
	return nil
}

// partitionDetails returns the current state of the topic's partitions.
func (w *World) partitionDetails(ctx context.Context) (kadm.PartitionDetails, error) {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	topics, err := w.Admin.ListTopics(ctx, w.Topic)
	return topics[w.Topic].Partitions, errors.Join(err, topics.Error())
}

// outageWithLeader builds an outage that overlaps the failure of a leader, which only has to be safe. The leader is replaced either
// before the outage, and then returns during it without learning of that, or after the outage.
func outageWithLeader(verb string, failLeader failure) func(context.Context, *World, *rand.Rand) (string, bool, error) {
	return func(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
		leader, err := w.reserveRole(ctx, rng, "leader")
		if err != nil {
			return "", false, err
		}
		defer w.release(leader)
		controllers, err := w.reserveControllers(rng)
		if err != nil {
			return "", false, err
		}
		defer w.release(controllers...)
		failControllers := []failure{killNodes, freezeNodes}[rng.IntN(2)]
		steps := []func() func() (bool, error){
			func() func() (bool, error) { return failLeader(w, []*cluster.Node{leader}) },
			func() func() (bool, error) { return failControllers(w, controllers) },
		}
		when := "before"
		if rng.IntN(2) == 0 {
			steps[0], steps[1], when = steps[1], steps[0], "during"
		}
		var ends []func() (bool, error)
		for _, step := range steps {
			ends = append(ends, step())
			sleep(ctx, randomDuration(rng, sessionExpiry-time.Second, sessionExpiry+time.Second))
		}
		effective := true
		for i, end := range ends {
			took, endErr := end()
			effective, err = effective && took, errors.Join(err, endErr)
			if i == 0 {
				sleep(ctx, sessionExpiry+randomDuration(rng, 0, 2*time.Second))
			}
		}
		return fmt.Sprintf("%s node %d %s an outage of the controllers", verb, leader.ID, when), effective, err
	}
}
