package mirror

import (
	"context"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// groupSync copies the final offsets of one group.
type groupSync struct {
	*operation
	request adminapi.SyncMirrorGroup
	// pending is the first snapshot with the group's current offsets. It is kept, because the topics may still be growing.
	pending *snapshot
	offsets []group.MirroredOffset // what was last sent to the group's coordinator
	// keptLocal is set if the last attempt's only obstacle was the group's state in this cluster.
	keptLocal bool
	rewind    bool // see group.MirroredOffsets
}

// SyncGroup implements adminapi.MirrorSyncGroupOperation.
func (m *Manager) SyncGroup(ctx context.Context, req adminapi.SyncMirrorGroup) (adminapi.MirrorResult, error) {
	if req.Group == "" {
		return commandResult{}, wire.Errorf(wire.InvalidGroupId, "Specify the name of the group.")
	}

	return m.operate(ctx, req.Name, req.TimeoutMs, func(op *operation) (commandResult, error) {
		if req.DryRun {
			op.timeout = min(op.timeout, dryRunWait)
		}

		sync := &groupSync{operation: op, request: req}
		obstacles, err := op.retry(sync.attempt)
		if err != nil || len(obstacles) > 0 {
			return commandResult{Obstacles: obstacles}, err
		}

		_, def, err := op.current()
		if err != nil {
			return commandResult{}, err
		}

		// The group starts here before its topics are promoted, so it needs its configs now.
		h := &handover{m: m, def: def, dryRun: req.DryRun, early: true}
		groups := groupStates{req.Group: recordedGroups(m.image.Load(), req.Name)[req.Group]}
		h.readConfigs(op.source, groups)
		g := groups[req.Group]
		h.adoptConfigs(h.configsOf(req.Group, g, h.outdatedIn(m.image.Load())(g)))

		result := commandResult{
			Done: len(h.failed) == 0, Partial: len(h.failed) > 0, Obstacles: h.failed, Warnings: h.warnings,
			SourceClusterID: op.clusterID, Topics: sortedKeys(sync.pending.topics),
		}
		for _, stored := range sync.offsets {
			result.Offsets = append(result.Offsets, adminapi.MirrorOffset{Topic: stored.Topic, Partition: stored.Partition, Offset: stored.Offset})
		}
		return result, nil
	})
}

func (s *groupSync) obstacle(reason string) []issue {
	return []issue{{Group: s.request.Group, Reason: reason}}
}

// attempt returns the obstacles to copying the group's offsets. If there are none, it has stored them, except in a dry run.
func (s *groupSync) attempt() (obstacles []issue, permanent bool) {
	s.keptLocal = false
	image, def, err := s.current()
	if err != nil || def.Ended {
		return s.obstacle("the mirror has failed over and copies no more offsets; compare them with kafka-consumer-groups --describe"), true
	}

	s.source.next++ // do not depend on one broker's metadata
	meta, err := s.source.metadata(nil)
	if err != nil {
		return failedTo("read from the source", err), false
	}

	if !s.source.copiesGroup(def, s.request.Group) {
		return s.obstacle("the mirror's filters, or " + adminapi.MirrorGroupsKey + " in its connection file, do not select the group; " +
			"add it to both"), true
	}

	snap, err := s.takeSnapshot(s.source, meta, snapshotScope{group: s.request.Group, stable: true})
	if err != nil {
		return failedTo("read from the source", err), false
	}

	source := snap.groups[0] // the scope selects one group, which is included even if the source does not list it
	switch unread := snap.unread(); {
	case len(unread) > 0:
		return unread, false
	case source.members > 0:
		return s.obstacle("the group still has members in the source; stop them"), false
	case len(snap.topics) == 0:
		return s.obstacle("the source has no offsets of the group for topics that are being mirrored; check its name, and " + statusAdvice), true
	}

	for _, name := range sortedKeys(snap.topics) {
		switch t, mirrored := localTopic(image, name); {
		case t != nil && mirrored.Mirror != s.name:
			return []issue{{Topic: name, Reason: nameConflict}}, true
		case t != nil && mirrored.State != metadata.Mirroring:
			return []issue{topicIssue(name, "it is %v, so its offsets are not copied; %s", mirrored.State, statusAdvice)}, true
		}
	}

	// A group that has committed since the pending snapshot is still running, although it has no members.
	if commits := snap.commitsSince(s.pending); len(commits) > 0 {
		s.pending = snap
		return commits, false
	}
	if s.pending == nil || s.pending.obsolete(image, def, snap) {
		s.pending = snap
	}

	reached, obstacles := s.pending.reached(def, s.m.gather(PeerRequest{Mirror: s.name}))
	if len(obstacles) > 0 {
		return obstacles, false
	}
	if len(reached) != len(snap.topics) {
		return s.obstacle("the group's topics are changing"), false
	}

	s.offsets = s.pending.offsetsOf(source, reached)
	req := group.MirroredOffsets{
		Group: source.name, Stamp: snap.stamp, Final: true, DryRun: s.request.DryRun, Share: source.isShareGroup(), Rewind: s.rewind,
	}
	skipped, err := s.m.storeGroup(s.name, req, s.offsets)
	switch {
	case err != nil:
		return s.obstacle("failed to store its offsets: " + textOf(err)), false
	case skipped != "":
		s.keptLocal = true
		return s.obstacle(skipped), true
	}
	return nil, false
}
