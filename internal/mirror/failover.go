package mirror

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/controller"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// Failover implements adminapi.MirrorFailoverOperation. It needs neither the source nor the coordinator.
func (m *Manager) Failover(_ context.Context, q adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	image := m.image.Load()
	names, only, err := selectTopics(image, &q)
	if err == nil {
		err = m.applied(m.o.Controller.Stop(controller.MirrorStop{MirrorSelection: selectionOf(&q, names), Failover: true}))
	}
	if err != nil {
		return result{}, err
	}
	if len(q.Topics) == 0 { // discovery may have added topics before it ended
		later, _, _ := selectTopics(m.image.Load(), &q)
		names = slices.Compact(slices.Sorted(slices.Values(append(names, later...))))
	}
	def := image.Mirror(q.Name)
	r := result{Topics: names, SourceClusterID: def.SourceClusterID}
	if !q.DryRun {
		r.Obstacles = m.awaitWritable(names, timeoutOf(q.TimeoutMs))
	}
	r.Done, r.Partial = len(r.Obstacles) == 0, len(r.Obstacles) > 0
	if !r.Done && m.ctx.Err() != nil {
		return result{}, errClosed
	}
	reports := m.gatherAfter(&q)
	r.Stopped = reports.describeTopics(q.Name, only, true)
	for i := range r.Stopped {
		t := &r.Stopped[i]
		r.Warnings = append(r.Warnings, reports.recordLosses(t)...)
		if image.MirrorState(t.Topic) == metadata.MirrorPaused {
			r.Warnings = append(r.Warnings, topicIssue(t.Topic, "it was paused, so its group offsets are stale, and those of other topics "+
				"may be ahead of its records"))
		}
	}
	r.Warnings = append(r.Warnings, reports.mirrorLosses(def, only)...)
	return r, nil
}

// gatherAfter collects reports from brokers that have applied a change, and so accept writes after a stop.
func (m *Manager) gatherAfter(q *adminapi.MirrorChange) *reports {
	return m.gather(PeerRequest{Mirror: q.Name, Topics: q.Topics, MetadataOffset: m.image.Load().EndOffset()})
}

// awaitWritable waits for stopping topics, and returns an obstacle for each that is still not writable.
func (m *Manager) awaitWritable(names []string, timeout time.Duration) (obstacles []issue) {
	m.await(timeout, func(image *metadata.Image) bool {
		obstacles = nil
		settled := true
		for _, name := range names {
			t, mt := localTopic(image, name)
			if mt.State != metadata.MirrorStopping {
				continue
			}
			if reason := stateObstacle(image, t, &mt); reason != "" {
				obstacles = append(obstacles, issue{Topic: name, Reason: reason})
			}
			var waiting []int32
			for number := range t.Partitions() {
				if p, _ := image.MirrorPartition(t.ID, number); p.StopOffset < 0 {
					waiting = append(waiting, number)
				}
			}
			if len(waiting) > 0 {
				settled = false
				obstacles = append(obstacles,
					topicIssue(name, "partitions %v become writable once they have a leader and enough in-sync replicas", waiting))
			}
		}
		return settled
	})
	return obstacles
}

// recordLosses describes the records that the failover of a topic may lose.
func (r *reports) recordLosses(t *adminapi.MirrorTopic) (losses []issue) {
	if t.State == adminapi.MirrorReversing || t.State == adminapi.MirrorStopped && !t.Failover {
		return nil
	}
	add := func(format string, args ...any) { losses = append(losses, topicIssue(t.Topic, format, args...)) }
	if t.LastLagRecords == nil {
		add("its last lag is unknown, so any number of records may be lost")
	} else {
		add("its last known lag was %d records, %.0f seconds ago; those and any later records are lost", *t.LastLagRecords,
			*r.secondsSince(t.LastContactMs))
	}
	id, _ := wire.ParseUUID(t.TopicID) // describeTopic has formatted it
	aborted := t.AbortedTransactions
	for i := range t.Partitions {
		aborted += int64(t.Partitions[i].OpenTransactions)
		switch p := r.partitions[partitionID{id, t.Partitions[i].Partition}]; {
		case p == nil:
		case p.Corrupt:
			add("the copy of partition %d is corrupt", p.Partition)
		case p.ContactAge >= 0 && p.Start > p.SourceStart:
			add("partition %d starts at offset %d, but in the source at %d", p.Partition, p.Start, p.SourceStart)
		}
	}
	if aborted > 0 {
		add("open transactions that are aborted: %d; they may have committed in the source and in other partitions", aborted)
	}
	if t.Incomplete {
		add("its copy is incomplete, so group offsets may be missing or may skip records")
	}
	if t.Cause != "" {
		add("it had failed: %s", strings.TrimSuffix(t.Cause, failureAdvice))
	}
	if t.Unverified != "" {
		add("it is unverified: %s", t.Unverified)
	}
	return losses
}

// mirrorLosses describes the topics and group offsets that a failover lacks.
func (r *reports) mirrorLosses(def *metadata.Mirror, only filter) (losses []issue) {
	for _, i := range r.findings.Unsynced {
		if only.selects(i.Topic) {
			losses = append(losses, topicIssue(i.Topic, "it could not be created or updated: %s", i.Reason))
		}
	}
	for _, i := range r.findings.Activity {
		if only.selects(i.Topic) && strings.HasSuffix(i.Reason, notReplicated) { // the lag does not count these records
			losses = append(losses, i)
		}
	}
	for _, name := range r.findings.Uncreated {
		if only.selects(name) {
			losses = append(losses, topicIssue(name, "some or all of its partitions were never copied"))
		}
	}
	switch ms := max(def.SnapshotMs, r.findings.SnapshotMs); {
	case len(def.Groups) == 0 || ms == 0:
		losses = append(losses, issue{Reason: "group offsets are missing, so consumers start according to auto.offset.reset"})
	default:
		losses = append(losses, topicIssue("", "group offsets are up to %.0f seconds old, so consumers repeat what they have processed since",
			math.Ceil(*r.secondsSince(ms))))
	}
	for _, name := range r.findings.Waiting {
		losses = append(losses, issue{Group: name, Reason: "its offsets may be missing, because they were waiting for the copy"})
	}
	return append(losses, r.findings.SkippedGroups...)
}
