package balancer

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxPlans limits the unconfirmed plans, and planLifetime their age.
	maxPlans     = 8
	planLifetime = 15 * time.Minute
	// maxPrincipal limits the stored length of a principal, in bytes.
	maxPrincipal = 256
)

// Start executes a plan on behalf of a principal.
func (b *Balancer) Start(id, principal string) error {
	// The cut may split a character, whose remains are dropped.
	principal = strings.ToValidUTF8(principal[:min(len(principal), maxPrincipal)], "")
	return b.withLock(b.changing, func() error { return b.startPlan(id, principal) })
}

// Cancel cancels the running job.
func (b *Balancer) Cancel(id string) error {
	return b.withLock(b.changing, func() error { return b.cancel(id) })
}

// SetThrottle changes the throttle of the running job, in bytes per second and broker. Its next step applies the rate.
func (b *Balancer) SetThrottle(id string, throttle int64) error {
	if throttle < adminapi.MinThrottle {
		return errLowThrottle
	}
	return b.withLock(b.changing, func() error { return b.setThrottle(id, throttle) })
}

var errLowThrottle = reject("The throttle must be at least %d bytes per second.", adminapi.MinThrottle)

// Plan returns what an operation would do, and keeps the plan for Start.
func (b *Balancer) Plan(opts adminapi.PlanOptions) (result *adminapi.BalancePlan, err error) {
	if opts.Throttle != 0 && opts.Throttle < adminapi.MinThrottle {
		return nil, errLowThrottle
	}
	switch opts.Kind {
	case adminapi.Rebalance, adminapi.Decommission, adminapi.Maintenance, adminapi.EndMaintenance, adminapi.Recommission,
		adminapi.ReplicationFactor:
	default: // includes Repair, which only the cluster itself starts
		return nil, reject("Unknown operation %.40q.", opts.Kind)
	}

	err = b.withLock(b.planning, func() error {
		planned, err := b.newPlan(opts)
		if err != nil {
			return err
		}
		result = new(planned.BalancePlan)
		if planned.ID != "" {
			planned.expires = b.Sched.Now().Add(planLifetime)
			b.mu.Lock()
			defer b.mu.Unlock()
			b.plans = slices.DeleteFunc(b.plans, b.expired)
			excess := max(len(b.plans)+1-maxPlans, 0) // the oldest plans make room for this one
			b.plans = append(slices.Delete(b.plans, 0, excess), planned)
		}
		return nil
	})
	return result, err
}

func (b *Balancer) expired(p *plan) bool { return b.Sched.Now().After(p.expires) }

// stalePlanError returns the error for a plan that must be computed again.
func stalePlanError(reason string) error {
	return &wire.Error{Code: adminapi.StalePlan, Message: "The plan is out of date because " + reason + ". Nothing was changed."}
}

// startPlan executes a plan that a client has confirmed.
func (b *Balancer) startPlan(id, principal string) error {
	image, err := b.latestImage()
	if err != nil {
		return err
	}
	if id != "" && loadJob(image).id() == id {
		return nil // a repeated request
	}

	b.mu.Lock()
	b.plans = slices.DeleteFunc(b.plans, b.expired)
	var p *plan
	if i := slices.IndexFunc(b.plans, func(p *plan) bool { return p.ID == id }); i >= 0 {
		p = b.plans[i]
	}
	b.mu.Unlock()

	switch {
	case p == nil:
		return stalePlanError("it has expired or the active controller has changed")
	case p.Kind.IsJob():
		return b.startJob(p, principal, func(controller.Edit) {})
	}

	if err := b.changeModes(p); err != nil {
		return err
	}
	b.Log.Info("Balancer changed the mode of brokers", "operation", p.Kind, "brokers", p.Targets, "principal", principal)
	return nil
}

// checkCurrent rejects the plan of a job if the cluster has changed in a way that affects it.
func (b *Balancer) checkCurrent(image *metadata.Image, planned *plan) error {
	if err := b.checkRequest(image, planned); err != nil {
		return err
	}
	if loadJob(image).id() != planned.lastJob || !maps.Equal(image.BrokerModes(), planned.modes) {
		return stalePlanError("another operation has run since")
	}

	for _, m := range planned.moves {
		if t, current := findPartition(image, m.PartitionID); current != nil && !slices.Equal(current.Replicas, m.from) {
			return stalePlanError(fmt.Sprintf("%s-%d has been reassigned", t.Name, m.Partition))
		}
	}

	if obstacle := quorumObstacle(b.Quorum.Status(), planned.Targets, b.Sched.Now()); obstacle != "" && planned.Kind == adminapi.Decommission {
		return reject("%s", obstacle)
	}
	return nil
}

// startJob stores a plan and starts its job. also is part of the last edit. The job record comes last, so a plan that
// was stored only in part never runs.
func (b *Balancer) startJob(planned *plan, principal string, also func(controller.Edit)) error {
	image, err := b.latestImage()
	if err != nil {
		return err
	}
	if err := b.checkCurrent(image, planned); err != nil {
		return err
	}

	// The plan is stored in several edits, of which the first failure skips the rest. Between two of them, this node may have lost and
	// regained its role as the active controller.
	edit := func(fn func(controller.Edit)) {
		if err != nil {
			return
		}
		err = b.Controller.Edit(func(e controller.Edit) error {
			if stateTable.read(e.Image())[jobKey] != stateTable.read(image)[jobKey] {
				return stalePlanError("another controller has started an operation")
			}
			fn(e)
			return nil
		})
	}

	edit(pendingTable.clear) // an earlier plan may have been stored in part
	chunks := chunk(planned.moves)
	for first := 0; first < len(chunks); first += chunksPerBatch {
		edit(func(e controller.Edit) {
			for i := first; i < min(first+chunksPerBatch, len(chunks)); i++ {
				pendingTable.set(e, chunkKey(i), chunks[i])
			}
		})
	}

	j := &job{
		BusiestBytes: planned.busiestBytes,
		BalanceJob: adminapi.BalanceJob{
			ID:           planned.ID,
			Kind:         planned.Kind,
			Targets:      planned.Targets,
			State:        adminapi.Running,
			StartedBy:    principal,
			StartedMs:    b.Sched.WallMs(),
			Throttle:     planned.Throttle,
			Partitions:   len(planned.moves),
			Bytes:        planned.Bytes,
			FactorChange: planned.FactorChange,
		},
	}
	edit(func(e controller.Edit) {
		if planned.Kind == adminapi.Decommission {
			for _, id := range planned.Targets {
				if planned.modes.Of(id) == metadata.Maintenance {
					j.InMaintenance = append(j.InMaintenance, id)
				}
				modesTable.set(e, idText(id), string(metadata.Decommissioning))
			}
		}
		j.save(e)
		also(e)
	})
	if err != nil {
		return err
	}

	b.Log.Info("Balancer has started the "+j.Title(), "job", j.ID, "partitions", j.Partitions, "bytes", j.Bytes, "throttle", j.Throttle,
		"principal", principal)
	b.mu.Lock()
	defer b.mu.Unlock()
	// The plans of other jobs are out of date now.
	b.plans = slices.DeleteFunc(b.plans, func(p *plan) bool { return p.Kind.IsJob() })
	return nil
}

func (b *Balancer) setThrottle(id string, throttle int64) error {
	return b.Controller.Edit(func(e controller.Edit) error {
		j := loadJob(e.Image())
		if err := j.checkRunning(id); err != nil {
			return err
		}
		j.Throttle = throttle
		j.save(e)
		return nil
	})
}
