package balancer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// voterSilence is the time without a message after which a voter counts as down.
const voterSilence = 3 * time.Second

// membersAmong returns the given nodes that are voters or learners of the quorum.
func membersAmong(status quorum.Status, ids []int32) (members []quorum.ReplicaStatus) {
	for _, m := range slices.Concat(status.Learners, status.Voters) {
		if slices.Contains(ids, m.NodeID) {
			members = append(members, m)
		}
	}
	return members
}

// quorumObstacle explains why the nodes cannot leave the quorum, or returns "".
func quorumObstacle(status quorum.Status, ids []int32, now time.Time) string {
	leaving := membersAmong(status, ids)
	if len(leaving) == 0 {
		return ""
	}

	remaining := 0
	var down []int32
	for _, v := range status.Voters {
		if slices.Contains(ids, v.NodeID) {
			continue
		}
		remaining++
		if now.UnixMilli()-v.LastFetchMs > voterSilence.Milliseconds() {
			down = append(down, v.NodeID)
		}
	}

	switch {
	case remaining == 0:
		return "The controller quorum would have no voter left. Add another controller first."
	case !status.Mode.Dynamic:
		return fmt.Sprintf("Node %d is a voter of a static controller quorum, so its vote cannot be removed. Make the quorum dynamic "+
			"first: kafka-features --bootstrap-server HOST:PORT upgrade --feature kraft.version=1", leaving[0].NodeID)
	case 2*len(down) >= remaining:
		return fmt.Sprintf("The remaining voters would have no majority, because controller %d is down. Start it, or remove it first.", down[0])
	}
	return ""
}

// concludeDecommission moves the replicas that the plan has missed and then removes the votes. It returns true once
// neither are left.
func (b *Balancer) concludeDecommission(current *job) (done bool, err error) {
	image, err := b.latestImage()
	if err != nil {
		return false, err
	}
	if b.takeCensus(image).hosts(current.Targets) {
		if b.Sched.Now().Before(b.nextReplan) {
			return false, nil
		}
		b.nextReplan = b.Sched.Now().Add(replanInterval)
		return false, b.replan(image, current)
	}

	status := b.Quorum.Status()
	members := membersAmong(status, current.Targets)
	if len(members) == 0 {
		return !status.Changing, nil // the last removal must have been committed
	}

	// Voters that are down go first, so that the quorum has a majority after each removal.
	next := slices.MinFunc(members, func(a, b quorum.ReplicaStatus) int { return int(a.LastFetchMs - b.LastFetchMs) })
	if obstacle := quorumObstacle(status, []int32{next.NodeID}, b.Sched.Now()); obstacle != "" {
		b.recordProgress(current, current.CopiedBytes, obstacle, false)
		return false, nil
	}

	b.recordProgress(current, current.CopiedBytes, fmt.Sprintf("Removing node %d from the controller quorum.", next.NodeID), true)
	b.Log.Info("Balancer is removing a decommissioned node from the quorum", "node", next.NodeID)
	removed := make(chan error, 1)
	b.Quorum.Remove(next.RaftID, func(err error) { removed <- err })
	select {
	case err = <-removed:
	case <-b.stop:
	}
	return false, err // the next step removes another member, or finds that none is left
}

// replan adds moves for the replicas that are still on the targets, such as those of topics that were created between
// planning and confirmation.
func (b *Balancer) replan(image *metadata.Image, current *job) error {
	usage, image, err := b.takeSurvey(image)
	if err != nil {
		return err
	}

	planned := &plan{BalancePlan: adminapi.BalancePlan{Kind: current.Kind, Targets: current.Targets, Throttle: current.Throttle}}
	obstacles := b.planMoves(planned, image, usage, slices.Concat(current.Targets, b.timers.dead))
	if len(planned.moves) == 0 {
		// This is the explanation if the planner has none.
		obstacles = append(obstacles, "Waiting for other reassignments to complete.")
		b.recordProgress(current, current.CopiedBytes, obstacles[0], false)
		return nil
	}

	return b.Controller.Edit(func(e controller.Edit) error {
		stored := loadJob(e.Image())
		if err := stored.checkRunning(current.ID); err != nil {
			return err
		}

		// The pending table is empty, so the keys start at 0 again. Moves that do not fit into this batch are left to the next replan.
		chunks := chunk(planned.moves)
		for i, text := range chunks[:min(len(chunks), chunksPerBatch)] {
			pendingTable.set(e, chunkKey(i), text)
			for _, m := range decodeMoves(text) {
				stored.Partitions++
				stored.Bytes += m.bytes()
			}
		}
		stored.save(e)
		return nil
	})
}

// markDecommissioned records that the job's targets have left.
func (b *Balancer) markDecommissioned(edit controller.Edit, current *job) error {
	// A replica may have been assigned to a target since concludeDecommission has looked.
	if b.takeCensus(edit.Image()).hosts(current.Targets) {
		return wire.ReassignmentInProgress
	}

	for _, id := range current.Targets {
		// The directories let the controller recognize a new machine that reuses the ID. For a broker that is not registered, the value stays
		// empty, which deletes its mode.
		var value []string
		if broker := edit.Image().Broker(id); broker != nil {
			value = append(value, string(metadata.Decommissioned))
			for _, dir := range broker.LogDirs {
				value = append(value, dir.String())
			}
		}
		modesTable.set(edit, idText(id), strings.Join(value, " "))
		if b.stopped(id) {
			edit.UnregisterIfStopped(id)
		}
	}
	current.Message = fmt.Sprintf("You can now shut down %s permanently.", adminapi.BrokersText(current.Targets))
	return nil
}
