package balancer

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	// maxMovingReplicas limits the replicas of the partitions that are being copied, which keeps a topic's list of throttled
	// replicas within the size of a config value.
	maxMovingReplicas = 1000
	// A broker receives minPerBroker replicas at a time, and up to maxPerBroker if it can copy them in batchSeconds.
	minPerBroker, maxPerBroker, batchSeconds = 2, 100, 5
	// maxExamined limits the pending moves that a step looks at, and maxReordered those that it completes without copying.
	maxExamined, maxReordered = 5000, 500
	// replanInterval is the pause between attempts to plan for what a decommission has left behind.
	replanInterval = 5 * time.Second
)

// step is one edit that advances the running job.
type step struct {
	controller.Edit
	image   *metadata.Image
	job     *job
	reports map[int32]progressReport
	// dead lists the brokers that are no longer waited for.
	dead []int32

	moving    []move             // the moves in progress, including those that this step has started
	replicas  int                // of the partitions in moving
	incoming  map[int32]incoming // by broker
	reordered int                // the moves that this step has completed without copying
	// pending is set if moves have yet to start, and progressing if any move is not blocked.
	pending, progressing bool
	// blocked explains why the first blocked move is waiting.
	blocked string
}

// incoming is what a broker is receiving.
type incoming struct {
	replicas  int
	remaining int64 // in bytes
}

// execute advances the running job.
func (b *Balancer) execute() error {
	s := &step{dead: b.timers.dead, incoming: map[int32]incoming{}}
	b.mu.Lock()
	s.reports = maps.Clone(b.reports)
	b.mu.Unlock()

	err := b.Controller.Edit(func(edit controller.Edit) error {
		s.Edit, s.image, s.job = edit, edit.Image(), loadJob(edit.Image())
		if s.job.running() {
			s.reviewMoves()
			s.startMoves()
			applyOverrides(edit, b.wantedOverrides(s.image, s.job, s.moving))
			s.job.save(edit)
		}
		return nil
	})
	if err != nil || !s.job.running() {
		return err
	}

	if !s.pending && len(s.moving) == 0 {
		return b.conclude(s.job)
	}
	b.recordProgress(s.job, s.copiedBytes(), s.blocked, s.progressing)
	return nil
}

// copiedBytes returns what the job has copied, including the progress of the moves that have not completed.
func (s *step) copiedBytes() int64 {
	copied := s.job.CopiedBytes
	for _, m := range s.moving {
		for _, id := range m.added() {
			copied += copiedBy(s.image, s.reports, m, id)
		}
	}
	return copied
}

// copiedBy returns how much of a move's planned size a new replica has.
func copiedBy(image *metadata.Image, reports map[int32]progressReport, m move, broker int32) int64 {
	if _, p := findPartition(image, m.PartitionID); p != nil && slices.Contains(p.ISR, broker) {
		return m.size
	}
	return min(reports[broker].sizes[m.PartitionID], m.size)
}

// complete counts a move as done.
func (j *job) complete(m move) {
	j.Moved++
	j.CopiedBytes += m.bytes()
}

// skip counts a move as dropped, and takes its bytes out of the plan.
func (j *job) skip(m move) {
	j.Skipped++
	j.Bytes -= m.bytes()
}

// inProgress reports whether the partition's reassignment is the one that m has started.
func (m move) inProgress(p *metadata.Partition) bool {
	return p != nil && p.Reassigning() && slices.Equal(targetReplicas(p), m.to)
}

// reviewMoves tracks the moves that are still in progress, and accounts for the moves that have ended.
func (s *step) reviewMoves() {
	for _, started := range movesInProgress(s.image) {
		switch topic, partition := findPartition(s.image, started.PartitionID); {
		case started.inProgress(partition):
			// A move that needs a lost broker is reverted, unless the partition already depends on its new replicas.
			if !s.needsLostBroker(started) || !s.Revert(topic, started.Partition, started.from) {
				s.track(started, s.obstacle(started, topic, partition))
				continue
			}
			s.job.skip(started)
		case partition != nil && slices.Equal(partition.Replicas, started.to):
			s.ElectPreferred(topic, started.Partition)
			s.job.complete(started)
		default:
			// Someone else has deleted the topic, or canceled or replaced the reassignment.
			s.job.skip(started)
		}
		movingTable.set(s.Edit, started.key(), "")
	}
}

// needsLostBroker reports whether a move needs a broker that is not expected to return.
func (s *step) needsLostBroker(m move) bool {
	return overlap(m.to, s.dead) || slices.ContainsFunc(m.added(), func(id int32) bool { return s.image.Broker(id) == nil })
}

// obstacle explains why a move cannot complete at the moment, or returns "".
func (s *step) obstacle(m move, t *metadata.Topic, p *metadata.Partition) string {
	for _, id := range m.to {
		switch {
		case !active(s.image, id):
			return fmt.Sprintf("Waiting for broker %d, which is down.", id)
		case p.Leader == metadata.NoLeader:
			return fmt.Sprintf("Waiting for %s-%d, which has no leader.", t.Name, m.Partition)
		case !s.image.Broker(id).HasOnlineDir(p.Directory(id)):
			return fmt.Sprintf("Waiting for broker %d, whose directory for %s-%d is offline.", id, t.Name, m.Partition)
		}
	}
	return ""
}

// block records why a move is waiting, unless the step already has a reason.
func (s *step) block(reason string) {
	if s.blocked == "" {
		s.blocked = reason
	}
}

// track counts a move in progress. obstacle is empty unless the move is blocked.
func (s *step) track(m move, obstacle string) {
	s.block(obstacle)
	s.progressing = s.progressing || obstacle == ""

	s.moving = append(s.moving, m)
	s.replicas += len(m.from) + len(m.added())
	for _, id := range m.added() {
		in := s.incoming[id]
		in.replicas++
		in.remaining += m.size - copiedBy(s.image, s.reports, m, id)
		s.incoming[id] = in
	}
}

// startMoves starts the first pending moves for which there is capacity.
func (s *step) startMoves() {
	chunks, examined := pendingTable.read(s.image), 0
	for _, key := range slices.Sorted(maps.Keys(chunks)) {
		if examined >= maxExamined {
			s.pending = true
			return
		}

		var rest strings.Builder
		for _, m := range decodeMoves(chunks[key]) {
			examined++
			if !s.start(m) {
				rest.WriteString(m.encode())
				s.pending = true
			}
		}
		pendingTable.set(s.Edit, key, rest.String()) // an empty chunk is deleted
	}
}

// start starts or skips a pending move. It returns false if the move has to wait.
func (s *step) start(next move) bool {
	topic, partition := findPartition(s.image, next.PartitionID)
	added := next.added()
	changed := partition == nil || partition.Reassigning() || !slices.Equal(partition.Replicas, next.from)
	cordoned := func(id int32) bool { return !s.image.Broker(id).HasUncordonedDir() }
	// needsLostBroker must come before cordoned, which requires a registered broker.
	if changed || s.needsLostBroker(next) || slices.ContainsFunc(added, cordoned) {
		s.job.skip(next)
		return true
	}

	// A move that only reorders or removes replicas copies nothing, so it completes in the step that starts it. Replicas are removed only
	// when all the others are in sync.
	if len(added) == 0 {
		if lagging := difference(next.to, partition.ISR); len(next.to) < len(next.from) && len(lagging) > 0 {
			s.block(fmt.Sprintf("Waiting for broker %d, whose replica of %s-%d is out of sync.", lagging[0], topic.Name, next.Partition))
			return false
		}

		s.progressing = true
		if s.reordered >= maxReordered {
			return false
		}
		s.reordered++
		s.Reassign(topic, next.Partition, next.to)
		s.job.complete(next)
		return true
	}

	if obstacle := s.obstacle(next, topic, partition); obstacle != "" {
		s.block(obstacle)
		return false
	}
	if s.replicas >= maxMovingReplicas || slices.ContainsFunc(added, func(id int32) bool { return !s.accepts(id, next) }) {
		return false
	}

	s.Reassign(topic, next.Partition, next.to)
	movingTable.set(s.Edit, next.key(), next.encode())
	s.track(next, "")
	return true
}

// accepts reports whether a broker can start to copy another replica.
func (s *step) accepts(id int32, m move) bool {
	receiving := s.incoming[id]
	report, reported := s.reports[id]
	bytes := receiving.remaining + m.size
	switch {
	case !reported: // its first report is due within a second
		s.progressing = true
		return false
	case receiving.replicas >= maxPerBroker || (receiving.replicas >= minPerBroker && bytes/batchSeconds > s.job.Throttle):
		return false
	case report.free >= 0 && bytes > report.free-report.free/10:
		// A tenth of the free space, if that is known, is kept. While the broker is receiving other replicas, the job is not blocked yet.
		if receiving.replicas == 0 {
			s.block(fmt.Sprintf("Waiting for free disk space on broker %d.", id))
		}
		return false
	}
	return true
}

// conclude ends a job that has no moves left, unless a decommission has more to do.
func (b *Balancer) conclude(current *job) error {
	if current.Kind == adminapi.Decommission {
		if done, err := b.concludeDecommission(current); !done || err != nil {
			return err
		}
	}

	err := b.Controller.Edit(func(edit controller.Edit) error {
		// The job is loaded again, because it must be the one in the metadata that this edit changes.
		if current = loadJob(edit.Image()); !current.running() {
			return reject("The job has ended.")
		}

		switch {
		case current.Kind == adminapi.Decommission:
			if err := b.markDecommissioned(edit, current); err != nil {
				return err
			}
		case current.Kind == adminapi.ReplicationFactor:
			if missed := missedPartitions(edit.Image(), current); len(missed) > 0 {
				current.Incomplete = true
				current.Message = fmt.Sprintf("The cluster changed meanwhile, and the replication factor of %s is not %d. Run the command again.",
					partitionsText(edit.Image(), missed), current.Factor)
			}
		case current.Skipped > 0:
			current.Message = fmt.Sprintf("Skipped %s because the cluster changed.", wording.Count(current.Skipped, "partition"))
		}

		b.end(edit, current, adminapi.Completed)
		return nil
	})
	if err == nil {
		b.afterEnd(current)
	}
	return err
}

// end stores the outcome of a job and removes everything else that it has stored or overridden.
func (b *Balancer) end(e controller.Edit, j *job, state adminapi.JobState) {
	j.State, j.EndedMs = state, b.Sched.WallMs()
	j.save(e)
	pendingTable.clear(e)
	movingTable.clear(e)
	applyOverrides(e, nil)
}

// afterEnd logs the outcome of a job whose end has been committed, and discards its progress.
func (b *Balancer) afterEnd(j *job) {
	b.Log.Info(fmt.Sprintf("Balancer has %s the %s", j.State, j.Title()), "job", j.ID, "moved", j.Moved, "skipped", j.Skipped,
		"bytes", j.CopiedBytes)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reports, b.progress = nil, progress{}
}

// cancel ends the running job and reverts its moves in progress. Completed moves stay.
func (b *Balancer) cancel(id string) error {
	var canceled *job
	err := b.Controller.Edit(func(edit controller.Edit) error {
		current := loadJob(edit.Image())
		if current != nil && current.ID == id && current.State == adminapi.Canceled {
			return nil // a repeated request
		}
		if err := current.checkRunning(id); err != nil {
			return err
		}

		kept := 0
		for _, m := range movesInProgress(edit.Image()) {
			switch t, p := findPartition(edit.Image(), m.PartitionID); {
			case m.inProgress(p) && !edit.Revert(t, m.Partition, m.from):
				kept++
			case p != nil && !p.Reassigning() && slices.Equal(p.Replicas, m.to):
				current.complete(m) // it has completed since the last step
			}
		}
		if kept > 0 {
			current.Message = fmt.Sprintf("The reassignment of %s continues without a throttle, because reverting it would leave too few "+
				"in-sync replicas.", wording.Count(kept, "partition"))
		}

		// The targets of a decommission return to maintenance if they were in it, and otherwise to service.
		if current.Kind == adminapi.Decommission {
			for _, id := range current.Targets {
				if slices.Contains(current.InMaintenance, id) {
					modesTable.set(edit, idText(id), string(metadata.Maintenance))
				} else {
					modesTable.set(edit, idText(id), "")
				}
			}
		}

		b.end(edit, current, adminapi.Canceled)
		canceled = current
		return nil
	})
	if err != nil || canceled == nil {
		return err
	}

	b.afterEnd(canceled)
	return b.settleLeaders(nil) // a target that is in maintenance again gives up its leaderships
}

func (j *job) checkRunning(id string) error {
	if !j.running() || j.ID != id {
		return reject("That operation is not running.")
	}
	return nil
}
