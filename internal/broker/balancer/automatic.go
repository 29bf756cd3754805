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

// watchDownBrokers updates the timers of the brokers that are down, and unregisters the decommissioned ones once they have been
// down for stoppedAfter. It reports whether a timer is running.
func (b *Balancer) watchDownBrokers(image *metadata.Image) (watching bool, err error) {
	timers, settings, modes := &b.timers, b.settings(image), image.BrokerModes()
	if !timers.settled && len(modes) > 0 { // the previous controller may have been interrupted
		if err := b.settleLeaders(nil); err != nil {
			return true, err
		}
		timers.settled = true
	}

	counts := &census{} // without automatic operations, only registered brokers matter
	if settings.automatic {
		counts = b.takeCensus(image)
	}

	down := map[int32]time.Time{}
	timers.dead = nil
	var leaving []int32
	for _, broker := range counts.brokers(image, nil) {
		id, mode := broker.ID, modes.Of(broker.ID)
		if broker.Online || mode == metadata.Maintenance {
			continue // a broker in maintenance is expected to be down, for however long
		}
		down[id] = timers.downSince[id]
		if down[id].IsZero() {
			down[id] = b.Sched.Now()
		}

		switch {
		case mode == metadata.Decommissioned:
			watching = true
			if b.stopped(id) {
				leaving = append(leaving, id)
			}
		case settings.deadTimeoutMs >= 0 && counts.hosts([]int32{id}): // a negative timeout disables repairs
			watching = true
			if b.Sched.Since(down[id]).Milliseconds() >= settings.deadTimeoutMs {
				timers.dead = append(timers.dead, id)
			}
		}
	}
	timers.downSince = down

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

// startIfDue starts an automatic job if one is due. last is the last job, or nil. It reports whether dead or new brokers call for
// one, even if it has to wait.
func (b *Balancer) startIfDue(image *metadata.Image, last *job) (due bool, err error) {
	timers, settings := &b.timers, b.settings(image)
	if !settings.automatic {
		timers.joined = nil
		b.setAutomaticMessage("")
		return false, nil
	}

	counts := b.takeCensus(image)
	if err := b.watchJoins(image, counts); err != nil {
		return true, err
	}

	repairCanceled := last != nil && last.Kind == adminapi.Repair && last.State == adminapi.Canceled
	pauseAfterCancelMs := max(settings.deadTimeoutMs, automaticRetry.Milliseconds())
	due = len(timers.dead) > 0 || len(timers.joined) > 0
	switch {
	case !due:
		timers.retryAt = time.Time{}
		b.setAutomaticMessage("")
	case b.Sched.Now().Before(timers.retryAt): // the last try was too recent
	case len(timers.dead) > 0 && repairCanceled && b.Sched.WallMs()-last.EndedMs < pauseAfterCancelMs:
		b.setAutomaticMessage("The repair was canceled. It starts again after another balancer.dead.broker.timeout.ms.")
	case len(timers.dead) > 0:
		err = b.startAutomatic(adminapi.PlanOptions{Kind: adminapi.Repair, Targets: timers.dead[:min(len(timers.dead), maxTargets)]}, nil)
	case b.Sched.Since(timers.joinedAt) < joinDelay: // more brokers may be about to join
	case counts.underReplicated > 0:
		b.setAutomaticMessage("The rebalance for " + adminapi.BrokersText(timers.joined) + " waits until all partitions are in sync.")
	default:
		err = b.startAutomatic(adminapi.PlanOptions{Kind: adminapi.Rebalance}, timers.joined)
	}
	return due, err
}

// watchJoins finds the brokers that no automatic rebalance has taken into account. A broker that has left without
// replicas counts as new if it returns.
func (b *Balancer) watchJoins(image *metadata.Image, counts *census) error {
	balanced := balancedTable.read(image)
	var joined []int32
	for broker := range image.Brokers() {
		if broker.Active() && image.BrokerModes().Of(broker.ID) == metadata.InService && balanced[idText(broker.ID)] == "" {
			joined = append(joined, broker.ID)
		}
	}
	if t := &b.timers; !slices.Equal(joined, t.joined) {
		t.joined, t.joinedAt = joined, b.Sched.Now()
		t.retryAt = time.Time{}
	}

	var left []int32
	for key := range balanced {
		ids := splitIDs(key)
		if len(ids) != 1 || counts.hosts(ids) {
			continue
		}
		if id := ids[0]; !active(image, id) || image.BrokerModes().Of(id).Leaving() {
			left = append(left, id)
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
func (b *Balancer) startAutomatic(opts adminapi.PlanOptions, joined []int32) error {
	b.timers.retryAt = b.Sched.Now().Add(automaticRetry)
	markBalanced := func(e controller.Edit) {
		for _, id := range joined {
			balancedTable.set(e, idText(id), "true")
		}
	}

	planned, err := b.newPlan(opts)
	switch {
	case err != nil:
	case planned.ID != "":
		err = b.withLock(b.changing, func() error { return b.startJob(planned, "", markBalanced) })
	case opts.Kind == adminapi.Repair:
		// No replica can be moved, and the warnings say why.
		err = reject("%s", strings.Join(planned.Warnings, " "))
	default:
		// The cluster is already balanced.
		err = b.Controller.Edit(func(e controller.Edit) error {
			markBalanced(e)
			return nil
		})
	}

	// A rejection is shown in the status, and is not a failure of the step.
	var rejected *wire.Error
	if errors.As(err, &rejected) {
		b.setAutomaticMessage(strings.TrimSpace("The automatic " + string(opts.Kind) + " cannot start. " + rejected.Message))
		return nil
	}
	b.setAutomaticMessage("")
	return err
}

// setAutomaticMessage sets the reason why an automatic operation is not running, and logs it if it is new.
func (b *Balancer) setAutomaticMessage(message string) {
	b.mu.Lock()
	changed := message != b.automaticMessage
	b.automaticMessage = message
	b.mu.Unlock()
	if changed && message != "" {
		b.Log.Warn(message)
	}
}
