package balancer

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// stoppedAfter is how long a decommissioned broker is down before it is unregistered.
	stoppedAfter = 3 * time.Second
	// joinDelay is how long the set of new brokers must be stable, so that brokers that join together share a rebalance.
	joinDelay = 10 * time.Second
	// automaticRetry is the pause after an automatic operation could not start.
	automaticRetry = 30 * time.Second
)

// timers holds what the active controller has observed about brokers. They start again after a failover.
type timers struct {
	// settled is set once the leaders are known to respect the broker modes.
	settled   bool
	downSince map[int32]time.Time // when each broker was first seen down; brokers in maintenance are not listed
	// dead lists the brokers with replicas that have exceeded balancer.dead.broker.timeout.ms.
	dead []int32
	// joined lists the brokers that are waiting for a rebalance, unchanged since joinedAt.
	joined   []int32
	joinedAt time.Time
	retryAt  time.Time // no automatic job is tried before then
}

// stopped reports whether a broker has been down for stoppedAfter.
func (b *Balancer) stopped(id int32) bool {
	since, down := b.timers.downSince[id]
	return down && b.Sched.Since(since) >= stoppedAfter
}

// watch updates the timers of the brokers that are down, and unregisters those that are decommissioned. It reports
// whether a timer is running.
func (b *Balancer) watch(image *metadata.Image) (watching bool, err error) {
	t, s, modes := &b.timers, b.settings(image), image.BrokerModes()
	if !t.settled && len(modes) > 0 { // the previous controller may have been interrupted
		if err := b.settle(nil); err != nil {
			return true, err
		}
		t.settled = true
	}

	c := &census{} // without automatic operations, only registered brokers matter
	if s.automatic {
		c = b.count(image)
	}

	down := map[int32]time.Time{}
	t.dead = nil
	var leaving []int32
	for _, broker := range c.brokers(image, nil) {
		id, mode := broker.ID, modes.Of(broker.ID)
		if broker.Online || mode == metadata.Maintenance {
			continue // a broker in maintenance is expected to be down, for however long
		}
		if down[id] = t.downSince[id]; down[id].IsZero() {
			down[id] = b.Sched.Now()
		}

		switch {
		case mode == metadata.Decommissioned:
			watching = true
			if b.stopped(id) {
				leaving = append(leaving, id)
			}
		case s.deadMs >= 0 && c.hosts([]int32{id}): // a negative timeout disables repairs
			watching = true
			if b.Sched.Since(down[id]).Milliseconds() >= s.deadMs {
				t.dead = append(t.dead, id)
			}
		}
	}
	t.downSince = down

	if len(leaving) == 0 {
		return watching, nil
	}
	return true, b.Controller.Edit(func(e controller.Edit) error {
		for _, id := range leaving {
			// The mode is checked again, because the controller's metadata may be newer than image.
			if e.Image().BrokerModes().Of(id) == metadata.Decommissioned && e.UnregisterIfStopped(id) {
				b.Log.Info("Unregistering a decommissioned broker that has stopped", "broker", id)
			}
		}
		return nil
	})
}

// automate starts an automatic job if one is due. last is the last job, or nil. It reports whether one will become due
// without a metadata change.
func (b *Balancer) automate(image *metadata.Image, last *job) (due bool, err error) {
	t, s := &b.timers, b.settings(image)
	if !s.automatic {
		t.joined = nil
		b.explain("")
		return false, nil
	}

	c := b.count(image)
	if err := b.watchJoins(image, c); err != nil {
		return true, err
	}

	due = len(t.dead) > 0 || len(t.joined) > 0
	switch {
	case !due:
		t.retryAt = time.Time{}
		b.explain("")
	case b.Sched.Now().Before(t.retryAt): // the last try was too recent
	case len(t.dead) > 0 && last != nil && last.Kind == adminapi.Repair && last.State == adminapi.Canceled &&
		b.Sched.WallMs()-last.EndedMs < max(s.deadMs, automaticRetry.Milliseconds()):
		b.explain("The repair was canceled. It starts again after another balancer.dead.broker.timeout.ms.")
	case len(t.dead) > 0:
		err = b.startAutomatic(adminapi.PlanOptions{Kind: adminapi.Repair, Targets: t.dead[:min(len(t.dead), maxTargets)]}, nil)
	case b.Sched.Since(t.joinedAt) < joinDelay: // more brokers may be about to join
	case c.underReplicated > 0:
		b.explain("The rebalance for " + adminapi.BrokersText(t.joined) + " waits until all partitions are in sync.")
	default:
		err = b.startAutomatic(adminapi.PlanOptions{Kind: adminapi.Rebalance}, t.joined)
	}
	return due, err
}

// watchJoins finds the brokers that no automatic rebalance has taken into account. A broker that has left without
// replicas counts as new if it returns.
func (b *Balancer) watchJoins(image *metadata.Image, c *census) error {
	balanced := balancedTable.read(image)
	var joined, left []int32
	for broker := range image.Brokers() {
		if broker.Active() && image.BrokerModes().Of(broker.ID) == metadata.InService && balanced[idText(broker.ID)] == "" {
			joined = append(joined, broker.ID)
		}
	}
	if t := &b.timers; !slices.Equal(joined, t.joined) {
		t.joined, t.joinedAt, t.retryAt = joined, b.Sched.Now(), time.Time{}
	}

	for key := range balanced {
		ids := splitIDs(key)
		if len(ids) == 1 && !c.hosts(ids) && (!active(image, ids[0]) || image.BrokerModes().Of(ids[0]).Leaving()) {
			left = append(left, ids[0])
		}
	}

	if len(left) == 0 {
		return nil
	}
	return b.Controller.Edit(func(e controller.Edit) error {
		for _, id := range left {
			balancedTable.set(e, idText(id), "")
		}
		return nil
	})
}

// startAutomatic plans and starts a job, and records that it has taken the joined brokers into account.
func (b *Balancer) startAutomatic(o adminapi.PlanOptions, joined []int32) error {
	// The pause also applies if the job starts, and so limits how often plans are computed.
	b.timers.retryAt = b.Sched.Now().Add(automaticRetry)
	record := func(e controller.Edit) {
		for _, id := range joined {
			balancedTable.set(e, idText(id), "true")
		}
	}

	p, err := b.newPlan(o)
	switch {
	case err != nil:
	case p.ID != "":
		err = b.with(b.changing, func() error { return b.startJob(p, "", record) })
	case o.Kind == adminapi.Repair:
		// No replica can be moved, and the warnings say why.
		err = reject("%s", strings.Join(p.Warnings, " "))
	default:
		// The cluster is already balanced.
		err = b.Controller.Edit(func(e controller.Edit) error {
			record(e)
			return nil
		})
	}

	// A rejection is shown in the status, and is not a failure of the step.
	var rejected *wire.Error
	if errors.As(err, &rejected) {
		b.explain(strings.TrimSpace("The automatic " + string(o.Kind) + " cannot start. " + rejected.Message))
		return nil
	}
	b.explain("")
	return err
}

// explain sets the reason why an automatic operation is not running, and logs it if it is new.
func (b *Balancer) explain(message string) {
	b.mu.Lock()
	changed := message != b.automaticMessage
	b.automaticMessage = message
	b.mu.Unlock()
	if changed && message != "" {
		b.Log.Warn(message)
	}
}
