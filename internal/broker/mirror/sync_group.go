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
	offsets []group.MirroredOffset // what the last attempt has sent to the group's coordinator
	// kept is set if the last attempt's only obstacle was the group's state in this cluster.
	kept bool
}

// SyncGroup implements adminapi.MirrorSyncGroupOperation.
func (m *Manager) SyncGroup(ctx context.Context, q adminapi.SyncMirrorGroup) (adminapi.MirrorResult, error) {
	if q.Group == "" {
		return result{}, wire.Errorf(wire.InvalidGroupId, "Specify the name of the group.")
	}

	return m.operate(ctx, q.Name, q.TimeoutMs, func(o *operation) (result, error) {
		if q.DryRun {
			o.timeout = min(o.timeout, dryRunWait)
		}

		s := &groupSync{operation: o, request: q}
		obstacles, err := o.retry(s.attempt)
		if err != nil || len(obstacles) > 0 {
			return result{Obstacles: obstacles}, err
		}

		r := result{Done: true, SourceClusterID: o.clusterID, Topics: sortedKeys(s.pending.topics)}
		for _, o := range s.offsets {
			r.Offsets = append(r.Offsets, adminapi.MirrorOffset{Topic: o.Topic, Partition: o.Partition, Offset: o.Offset})
		}
		return r, nil
	})
}

func (y *groupSync) obstacle(reason string) []issue {
	return []issue{{Group: y.request.Group, Reason: reason}}
}

// attempt returns the obstacles to copying the group's offsets. If there are none, it has stored them, except in a dry run.
func (y *groupSync) attempt() (obstacles []issue, permanent bool) {
	y.kept = false
	image, def, err := y.current()
	if err != nil || def.Ended {
		return y.obstacle("the mirror has failed over and copies no more offsets; compare them with kafka-consumer-groups --describe"), true
	}

	y.source.next++ // do not depend on one broker's metadata
	v, err := y.source.metadata(nil)
	if err != nil {
		return failedTo("read from the source", err), false
	}

	if !y.source.copiesGroup(def, y.request.Group) {
		return y.obstacle("the mirror's filters, or " + adminapi.MirrorGroupsKey + " in its connection file, do not select the group; " +
			"add it to both"), true
	}

	s, err := y.read(y.source, v, scope{group: y.request.Group, stable: true})
	if err != nil {
		return failedTo("read from the source", err), false
	}

	g := s.groups[0] // the scope selects one group, which is included even if the source does not list it
	switch unread := s.unread(); {
	case len(unread) > 0:
		return unread, false
	case g.members > 0:
		return y.obstacle("the group still has members in the source; stop them"), false
	case len(s.topics) == 0:
		return y.obstacle("the source has no offsets of the group for topics that are being mirrored; check its name, and " + statusAdvice), true
	}

	for _, name := range sortedKeys(s.topics) {
		switch t, mt := localTopic(image, name); {
		case t != nil && mt.Mirror != y.name:
			return []issue{{Topic: name, Reason: nameConflict}}, true
		case t != nil && mt.State != metadata.Mirroring:
			return []issue{topicIssue(name, "it is %v, so its offsets are not copied; %s", mt.State, statusAdvice)}, true
		}
	}

	// A group that has committed since the pending snapshot is still running, although it has no members.
	if commits := s.commitsSince(y.pending); y.pending == nil || len(commits) > 0 || y.pending.obsolete(image, def, s) {
		y.pending = s
		if len(commits) > 0 {
			return commits, false
		}
	}

	reached, obstacles := y.pending.reached(def, y.m.gather(PeerRequest{Mirror: y.name}))
	if len(obstacles) > 0 {
		return obstacles, false
	}
	if len(reached) != len(s.topics) {
		return y.obstacle("the group's topics are changing"), false
	}

	y.offsets = y.pending.offsetsOf(g, reached)
	q := group.MirroredOffsets{Group: g.name, Stamp: s.stamp, Final: true, DryRun: y.request.DryRun, Share: g.shares()}
	skipped, err := y.storeGroup(q, y.offsets)
	switch {
	case err != nil:
		return y.obstacle("failed to store its offsets: " + textOf(err)), false
	case skipped != "":
		y.kept = true
		return y.obstacle(skipped), true
	}
	return nil, false
}
