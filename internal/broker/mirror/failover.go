package mirror

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Failover implements adminapi.MirrorFailoverOperation. It needs neither the source nor the coordinator.
func (m *Manager) Failover(_ context.Context, req adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	// image stays the one from before the stop, because the report needs the states that the topics had.
	image := m.image.Load()
	names, only, err := selectTopics(image, &req)
	if err != nil {
		return commandResult{}, err
	}

	def := image.Mirror(req.Name)
	leftovers := m.leftoverOffsets(image, def, req.Topics)  // they are not counted once their topics have stopped
	uncopied := m.gatherAfter(&req).mirrorLosses(def, only) // the coordinator forgets the problems of stopped topics

	// The handover precedes the stop, so that no client finds a writable topic without it. Nothing in it can prevent the failover.
	inv := inventoryOf(def)
	groups := inv.groups()
	maps.Copy(groups, recordedGroups(image, req.Name))
	h := &handover{m: m, def: def, dryRun: req.DryRun, configsKnown: inv.Recorded}
	h.run(&req, groups)
	for i := range h.queues {
		h.queues[i].withheld = "a failover has only the start offsets"
	}
	repeated := m.repeatedJobs(&req, h.queues)

	stop := controller.MirrorStop{MirrorSelection: selectionOf(&req, names), Failover: true, Defaults: m.TopicDefaults()}
	if err := m.awaitApplied(m.o.Controller.Stop(stop)); err != nil {
		return commandResult{}, err
	}

	if len(req.Topics) == 0 { // discovery may have added topics before it ended
		later, _, _ := selectTopics(m.image.Load(), &req)
		names = slices.Compact(slices.Sorted(slices.Values(append(names, later...))))
	}

	result := commandResult{Topics: names, SourceClusterID: def.SourceClusterID}
	if !req.DryRun {
		result.Obstacles = m.awaitWritable(names, timeoutOf(req.TimeoutMs))
	}

	result.Done, result.Partial = len(result.Obstacles) == 0, len(result.Obstacles) > 0
	if !result.Done && m.ctx.Err() != nil {
		return commandResult{}, errClosed
	}

	reports := m.gatherAfter(&req)
	result.Stopped = reports.describeTopics(req.Name, only, true)
	for i := range result.Stopped {
		result.Warnings = append(result.Warnings, reports.recordLosses(&result.Stopped[i])...)
	}

	for _, name := range names { // a topic that was being reversed has left the mirror
		switch _, mirrored := localTopic(image, name); {
		case mirrored.State == metadata.MirrorPaused:
			result.Warnings = append(result.Warnings, topicIssue(name, "it was paused, %s", notAwaited))
		case mirrored.State == metadata.MirrorReversing:
			result.Warnings = append(result.Warnings, topicIssue(name, "it was being reversed, so none of the source's new records were copied"))
		case mirrored.SourceLost:
			result.Warnings = append(result.Warnings, topicIssue(name, "its source topic was deleted or replaced, %s", notAwaited))
		}
	}

	result.Warnings = slices.Concat(result.Warnings, adminapi.GrowthWarnings(result.Stopped), reports.omissionLosses(image, def, only),
		uncopied, h.failed, h.warnings, repeated, inv.losses(), leftovers, keptDefaults(image, names, stop.Defaults))
	return result, nil
}

// notAwaited ends the warning about a topic for which snapshots did not wait.
const notAwaited = "so its group offsets are stale, and those of other topics may be ahead of its records"

// TopicDefaults returns the value for controller.MirrorStop.Defaults: the defaults on which all brokers agree. It is empty unless every
// registered broker has responded, because one that is down may have a shorter retention.
func (m *Manager) TopicDefaults() map[string]string {
	image := m.image.Load()
	responses := m.broadcast(image, PeerRequest{Defaults: true})
	if len(responses) < len(slices.Collect(image.Brokers())) {
		return nil
	}

	defaults := m.o.TopicDefaults(image)
	for _, r := range responses {
		maps.DeleteFunc(defaults, func(key, value string) bool { return r.err != nil || r.Defaults[key] != value })
	}
	return defaults
}

// keptDefaults returns a warning if any of the topics is about to stop, and the result of TopicDefaults is empty.
func keptDefaults(image *metadata.Image, topics []string, defaults map[string]string) []issue {
	if len(defaults) > 0 || !slices.ContainsFunc(topics, func(name string) bool { return image.MirrorState(name).Copy() }) {
		return nil
	}
	return []issue{{Reason: "a broker has not responded, so the topics keep the source's defaults as topic configs"}}
}

// leftoverOffsets describes the copied group offsets that the source no longer has.
func (m *Manager) leftoverOffsets(image *metadata.Image, def *metadata.Mirror, topics []string) (losses []issue) {
	only, _ := newFilter(topics) // selectTopics has checked them
	var source group.OffsetCounts
	var failure error

	local := group.OffsetCounts{}
	for _, resp := range m.broadcast(image, PeerRequest{Mirror: def.Name, Groups: true}) {
		failure = cmp.Or(failure, resp.err)
		maps.Copy(local, resp.Offsets)
		if resp.SourceOffsets != nil {
			source = resp.SourceOffsets
		}
	}

	// Only the coordinator has the source's counts, and only once it has sent a snapshot to the group coordinators.
	if failure != nil || (source == nil && len(local) > 0) {
		return []issue{{Reason: "groups may have offsets that have been deleted in the source, or that they committed here"}}
	}

	for _, name := range sortedKeys(local) {
		for _, topic := range sortedKeys(local[name]) {
			if local[name][topic] > source[name][topic] && image.MirrorState(topic) == metadata.Mirroring && only.selects(topic) {
				losses = append(losses, issue{Topic: topic, Group: name, Reason: "it has offsets that the mirror no longer finds in the " +
					"source; its consumers resume at them"})
			}
		}
	}
	return losses
}

// gatherAfter collects reports from brokers that have applied a change, and so accept writes after a stop.
func (m *Manager) gatherAfter(req *adminapi.MirrorChange) *leaderReports {
	return m.gather(PeerRequest{Mirror: req.Name, Topics: req.Topics, MetadataOffset: m.image.Load().EndOffset()})
}

// awaitWritable waits for stopping topics, and returns an obstacle for each that is still not writable.
func (m *Manager) awaitWritable(names []string, timeout time.Duration) (obstacles []issue) {
	m.await(timeout, func(image *metadata.Image) bool {
		obstacles = nil
		settled := true
		for _, name := range names {
			topic, mirrored := localTopic(image, name)
			if mirrored.State != metadata.MirrorStopping {
				continue
			}

			if reason := stateObstacle(image, topic, &mirrored); reason != "" {
				obstacles = append(obstacles, issue{Topic: name, Reason: reason}) // waiting does not help here
			}

			var waiting []int32
			for number := range topic.Partitions() {
				if p, _ := image.MirrorPartition(topic.ID, number); p.StopOffset < 0 {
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
func (r *leaderReports) recordLosses(topic *adminapi.MirrorTopic) (losses []issue) {
	promoted := topic.State == adminapi.MirrorStopped && !topic.Failover
	if topic.State == adminapi.MirrorReversing || promoted {
		return nil // it has not been failed over
	}

	add := func(format string, args ...any) { losses = append(losses, topicIssue(topic.Topic, format, args...)) }
	if topic.LastLagRecords == nil {
		add("its last lag is unknown, so any number of records may be lost")
	} else {
		add("its last known lag was %d records, %.0f seconds ago; those and any later records are lost", *topic.LastLagRecords,
			*r.secondsSince(topic.LastContactMs))
	}

	id, _ := wire.ParseUUID(topic.TopicID) // describeTopic has formatted it
	// A partition counts its transactions as open before the stop, and as aborted once it has reported its stop offset.
	aborted := topic.AbortedTransactions
	for i := range topic.Partitions {
		aborted += int64(topic.Partitions[i].OpenTransactions)
		switch report := r.partitions[metadata.PartitionID{TopicID: id, Partition: topic.Partitions[i].Partition}]; {
		case report == nil:
		case report.Corrupt:
			add("the copy of partition %d is corrupt", report.Partition)
		case report.ContactAge >= 0 && report.Start > report.SourceStart:
			add("partition %d starts at offset %d, but in the source at %d", report.Partition, report.Start, report.SourceStart)
		}
	}

	if aborted > 0 {
		add("open transactions that are aborted: %d; they may have committed in the source and in other partitions", aborted)
	}
	if topic.Incomplete {
		add("its copy is incomplete, so group offsets may be missing or may skip records")
	}
	if topic.Cause != "" {
		add("it had failed: %s", strings.TrimSuffix(topic.Cause, failureAdvice))
	}
	if topic.Unverified != "" {
		add("it is unverified: %s", topic.Unverified)
	}
	return losses
}

// mirrorLosses describes the topics and group offsets that a failover lacks.
func (r *leaderReports) mirrorLosses(def *metadata.Mirror, only filter) (losses []issue) {
	for _, name := range sortedKeys(r.findings.Unsynced) {
		if _, omitted := r.findings.Omitted[name]; !omitted && only.selects(name) {
			losses = append(losses, topicIssue(name, "it could not be created or updated: %s", r.findings.Unsynced[name]))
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

	if ms := max(def.SnapshotMs, r.findings.SnapshotMs); len(def.Groups) == 0 || ms == 0 {
		losses = append(losses, issue{Reason: "group offsets are missing, so consumers start according to auto.offset.reset"})
	} else {
		losses = append(losses, topicIssue("", "group offsets are up to %.0f seconds old, so consumers repeat what they have processed since",
			math.Ceil(*r.secondsSince(ms))))
	}

	if r.findings.SnapshotMs == 0 && def.SnapshotMs > 0 { // findings are not stored
		losses = append(losses, issue{Reason: "the mirror's coordinator has changed since offsets were last copied, so this report may omit " +
			"uncopied partitions and groups; a group that has committed in this cluster keeps those offsets, and may skip records"})
	}

	for _, name := range r.findings.Waiting {
		losses = append(losses, issue{Group: name, Reason: "its offsets may be missing, because they were waiting for the copy"})
	}
	return append(losses, r.findings.SkippedGroups...)
}
