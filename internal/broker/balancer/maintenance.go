package balancer

import (
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// transition returns the mode that an operation expects its targets to have, and the one that it gives them.
func transition(kind adminapi.BalanceKind) (from, to metadata.BrokerMode) {
	switch kind {
	case adminapi.Maintenance:
		return metadata.InService, metadata.Maintenance
	case adminapi.EndMaintenance:
		return metadata.Maintenance, metadata.InService
	}
	return metadata.Decommissioned, metadata.InService
}

// planModeChange plans an operation that only changes broker modes and leaders, and reports whether there is anything
// to do.
func (b *Balancer) planModeChange(image *metadata.Image, planned *plan) (needed bool, err error) {
	from, to := transition(planned.Kind)
	for _, id := range planned.Targets {
		switch mode := planned.modes.Of(id); mode {
		case from:
			needed = true
		case to: // the broker already has the new mode
		case metadata.Maintenance:
			return false, reject("Broker %d is in maintenance. To end that, run brolga cluster maintenance %[1]d --end.", id)
		case metadata.Decommissioning:
			return false, reject("Broker %d is being decommissioned. To stop that, run brolga cluster cancel.", id)
		default:
			return false, reject("Broker %d is decommissioned. To use it again, run brolga cluster recommission %[1]d.", id)
		}
	}

	targets := adminapi.BrokersText(planned.Targets)
	inMaintenance := func(id int32) bool {
		if slices.Contains(planned.Targets, id) {
			return to == metadata.Maintenance
		}
		return planned.modes.Of(id) == metadata.Maintenance
	}
	b.planLeaders(image, planned, inMaintenance)

	switch {
	case planned.Kind == adminapi.Maintenance:
		planned.addStep("Move the leadership of %s away from %s. No data is copied.", wording.Count(planned.Partitions, "partition"), targets)
		planned.addStep("Keep leadership away, also after a restart, until the maintenance ends.")
		// The safety checks run even if the maintenance has already begun.
		if err := b.checkStop(image, planned, inMaintenance); err != nil {
			return false, err
		}
		if !needed && planned.Partitions == 0 {
			planned.Steps = []string{"Nothing to do: the maintenance of " + targets + " has begun already."}
		}
		return needed || planned.Partitions > 0, nil
	case !needed:
		planned.addStep("Nothing to do: there is no restriction on %s.", targets)
	case planned.Kind == adminapi.EndMaintenance:
		planned.addStep("End the maintenance of %s, and return the leadership of %s.", targets, wording.Count(planned.Partitions, "partition"))
	default:
		planned.addStep("Allow new partitions on %s. To move existing ones there, rebalance afterwards.", targets)
	}
	return needed, nil
}

// planLeaders predicts the elections that follow a change of modes. inMaintenance reports whether a broker is then in
// maintenance.
func (b *Balancer) planLeaders(image *metadata.Image, planned *plan, inMaintenance func(int32) bool) {
	gained := map[int32]int{}
	for topic := range image.Topics() {
		for number, part := range topic.Partitions() {
			mayLead := func(id int32) bool { return slices.Contains(part.ISR, id) && active(image, id) && !inMaintenance(id) }
			preferred := part.PreferredReplica()

			returnsToTarget := slices.Contains(planned.Targets, preferred) && mayLead(preferred)
			if !inMaintenance(part.Leader) && !returnsToTarget {
				continue
			}
			i := slices.IndexFunc(part.Replicas, mayLead)
			if i < 0 || part.Replicas[i] == part.Leader {
				continue
			}

			gained[part.Leader]--
			gained[part.Replicas[i]]++
			planned.Partitions++
			if len(planned.Moves) < adminapi.MaxListedMoves {
				planned.Moves = append(planned.Moves, adminapi.Move{
					Topic: topic.Name, Partition: number, From: []int32{part.Leader}, To: part.Replicas[i : i+1],
				})
			}
		}
	}

	counts := b.takeCensus(image)
	for _, broker := range counts.brokers(image, planned.Targets) {
		before := counts.loads[broker.ID]
		after := before
		after.Leaders += gained[broker.ID]
		planned.Brokers = append(planned.Brokers, adminapi.BrokerPlan{Broker: broker, Before: before, After: after})
	}
}

// checkStop checks what happens when all brokers in maintenance are stopped. It warns about partitions that never have
// a replica to spare, and rejects the plan if others would fall below min.insync.replicas, unless it is forced.
func (b *Balancer) checkStop(image *metadata.Image, planned *plan, inMaintenance func(int32) bool) error {
	targets := adminapi.BrokersText(planned.Targets)
	canTakeOver := func(other adminapi.BrokerPlan) bool {
		return other.Online && !inMaintenance(other.ID) && !planned.modes.Of(other.ID).Leaving()
	}
	if !slices.ContainsFunc(planned.Brokers, canTakeOver) {
		return reject("No other broker is in service to take over from %s.", targets)
	}

	var unreplicated, noSpare, unsafe []metadata.PartitionID
	for topic := range image.Topics() {
		minISR := b.minISR(image, topic)
		for number, part := range topic.Partitions() {
			if !overlap(part.ISR, planned.Targets) {
				continue
			}

			remainingISR := len(slices.DeleteFunc(slices.Clone(part.ISR), inMaintenance))
			id := metadata.PartitionID{TopicID: topic.ID, Partition: number}
			factor := len(targetReplicas(part))
			switch {
			case remainingISR >= min(minISR, factor): // the effective min.insync.replicas is capped at the replication factor
			case factor == 1:
				unreplicated = append(unreplicated, id)
			case factor <= minISR && remainingISR == factor-1:
				noSpare = append(noSpare, id)
			default:
				unsafe = append(unsafe, id)
			}
		}
	}

	if len(unreplicated) > 0 {
		planned.warn("Stopping %s takes %s offline, because the replication factor is 1.", targets, partitionsText(image, unreplicated))
	}
	if len(noSpare) > 0 {
		planned.warn("Stopping %s blocks writes to %s, because min.insync.replicas requires every replica.",
			targets, partitionsText(image, noSpare))
	}
	switch {
	case len(unsafe) == 0:
	case !planned.force:
		return reject("Stopping %s would take %s below min.insync.replicas, because other replicas are out of sync or in maintenance too. "+
			"Wait until they are back, or use --force.", targets, partitionsText(image, unsafe))
	default:
		planned.warn("Stopping %s takes %s below min.insync.replicas.", targets, partitionsText(image, unsafe))
	}
	return b.checkMajority(planned, inMaintenance)
}

// checkMajority is like checkStop for the controller quorum. It only warns if the quorum never has a voter to spare.
func (b *Balancer) checkMajority(planned *plan, inMaintenance func(int32) bool) error {
	voters := b.Quorum.Status().Voters
	affected, running := false, 0
	for _, v := range voters {
		affected = affected || slices.Contains(planned.Targets, v.NodeID)
		if !inMaintenance(v.NodeID) && b.Sched.Now().UnixMilli()-v.LastFetchMs <= voterSilence.Milliseconds() {
			running++
		}
	}

	if !affected || 2*running > len(voters) {
		return nil
	}

	targets := adminapi.BrokersText(planned.Targets)
	if planned.force || len(voters) < 3 {
		planned.warn("Stopping %s stops the whole cluster, because the controller quorum loses its majority.", targets)
		return nil
	}
	return reject("Stopping %s would stop the whole cluster, because only %d of %d controllers would be running and not in "+
		"maintenance. Wait until a majority would remain, or use --force.", targets, running, len(voters))
}

// changeModes executes a plan that is not a job.
func (b *Balancer) changeModes(planned *plan) error {
	// Planning again repeats the safety checks, because a replica may have fallen out of sync since.
	again, err := b.newPlan(adminapi.PlanOptions{Kind: planned.Kind, Targets: planned.Targets, Force: planned.force})
	if err != nil || again.ID == "" {
		return err
	}

	_, to := transition(planned.Kind)
	err = b.Controller.Edit(func(e controller.Edit) error {
		for _, id := range planned.Targets {
			modesTable.set(e, idText(id), string(to))
		}
		return nil
	})
	if err != nil {
		return err
	}
	return b.settleLeaders(planned.Targets)
}

// settleLeaders moves leadership away from brokers in maintenance, and back to the given brokers. It takes as many edits as the
// elections need.
func (b *Balancer) settleLeaders(preferred []int32) (err error) {
	for more := true; more && err == nil; {
		err = b.Controller.Edit(func(e controller.Edit) error {
			more = (len(preferred) > 0 || len(e.Image().BrokerModes()) > 0) && e.Settle(preferred)
			return nil
		})
	}
	return err
}
