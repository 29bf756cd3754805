package mirror

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const nameConflict = "a topic with this name already exists in this cluster; to keep it, run brolga mirror update NAME " +
	"--exclude-topics TOPIC, repeating any earlier exclusions; " + recopyAdvice

func isConflict(i issue) bool { return i.Reason == nameConflict }

// localTopic returns a topic, or nil, and its state, which is zero if it has never been mirrored.
func localTopic(image *metadata.Image, name string) (t *metadata.Topic, mt metadata.MirrorTopic) {
	if t = image.TopicByName(name); t != nil {
		mt, _ = image.MirrorTopic(t.ID)
	}
	return t, mt
}

// matching returns the sorted names of a mirror's copies, and of the source topics that it should copy. only may narrow them.
func (c *client) matching(image *metadata.Image, def *metadata.Mirror, v *view, only filter) (names []string) {
	for name, s := range v.topics {
		if !s.internal && c.topics.matches(name) && image.MirrorWants(def, name) {
			names = append(names, name)
		}
	}

	for t, mt := range image.MirrorTopics(def.Name) {
		if mt.State.Copy() || mt.State == metadata.MirrorReversing {
			names = append(names, t.Name)
		}
	}

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !only.selects(name) })
}

// uncreated returns the sorted names of the source topics that have partitions without a copy.
func (c *client) uncreated(image *metadata.Image, def *metadata.Mirror, v *view) []string {
	return slices.DeleteFunc(c.matching(image, def, v, nil), func(name string) bool {
		t, mt := localTopic(image, name)
		return t != nil && (mt.Mirror != def.Name || mt.SourceLost || len(v.topic(name).partitions) <= t.PartitionCount())
	})
}

// discover creates the selected topics, and copies their partition counts and configs. It returns those for which it could not.
func (c *coordinator) discover(source *client, v *view, only filter) (unsynced []issue, _ error) {
	image, def, err := c.current()
	if err != nil {
		return nil, err
	}

	var names []string
	for _, name := range source.matching(image, def, v, only) {
		switch t, mt := localTopic(image, name); {
		case t != nil && mt.Mirror != c.name:
			unsynced = append(unsynced, issue{Topic: name, Reason: nameConflict})
		case !source.topics.matches(name):
			unsynced = append(unsynced, issue{Topic: name, Reason: textOf(errForbidden)})
		case !def.Paused && (t == nil || mt.State == metadata.Mirroring):
			names = append(names, name)
		}
	}

	if len(names) == 0 {
		return unsynced, nil
	}

	// The configs of a re-created topic could expire the copy, so its identity is checked on both sides of reading them.
	configs := source.configs(names)
	read := c.m.o.Sched.Now()
	after, err := source.metadata(names)
	if err != nil {
		return nil, err
	}

	var last int64 // the metadata offset of the last change
	for _, name := range names {
		s := after.topic(name)
		err := cmp.Or(s.err, v.topic(name).err, configs[name].err)
		if err == nil && s.id != v.topic(name).id {
			err = errRecreated
		}
		if err == nil {
			var offset int64
			offset, err = c.syncTopic(c.describe(name, s, configs[name]), s, read)
			last = max(last, offset)
		}
		if err != nil {
			unsynced = append(unsynced, issue{Topic: name, Reason: textOf(err)})
		}
	}
	return unsynced, c.m.applied(last, nil)
}

// describe converts a source topic into the controller's request to create or update its copy.
func (c *coordinator) describe(name string, s *sourceTopic, configs topicConfigs) controller.MirrorSourceTopic {
	q := controller.MirrorSourceTopic{
		Mirror: c.name, Version: c.version.Load(), Name: name, SourceID: s.id, Configs: configs.values, ReplicationFactor: s.replicas,
		Overrides: configs.overrides,
	}
	for _, leader := range s.partitions {
		q.Epochs = append(q.Epochs, leader.epoch)
	}
	return q
}

// syncTopic sends a topic that was read at the given time to the controller, unless nothing has changed. It returns the metadata
// offset of the change, or 0.
func (c *coordinator) syncTopic(q controller.MirrorSourceTopic, s *sourceTopic, read time.Time) (offset int64, _ error) {
	image, _, err := c.current()
	if err != nil {
		return 0, err
	}

	if t, mt := localTopic(image, q.Name); t != nil {
		same, local := mt.SourceID == s.id && t.PartitionCount() == len(s.partitions), image.Config(metadata.TopicResource, q.Name)
		for key, value := range q.Configs {
			have, set := local[key]
			same = same && set && have == value
		}

		if err := s.continues(t, mt); err != nil || (same && mt.Overrides == q.Overrides && !mt.Outdated) {
			return 0, err
		}
		// The configs could delete records, so they must not come from a topic that has been re-created.
		if mt.SourceID.IsZero() && !c.confirmed(t, read) {
			return 0, errors.New("changes of the source topic are not copied until all its partitions pass the continuity check")
		}
	}

	offset, err = c.m.o.Controller.SyncTopic(q)
	if t := image.TopicByName(q.Name); errors.Is(err, wire.InvalidConfig) && t != nil && t.PartitionCount() < len(q.Epochs) {
		// A config that is invalid here must not keep new partitions from being copied.
		partitions := q
		partitions.Configs = maps.Clone(image.Config(metadata.TopicResource, q.Name))
		if offset, err = c.m.o.Controller.SyncTopic(partitions); err == nil {
			_, err = c.m.o.Controller.SyncTopic(q) // marks the topic as outdated again
		}
	}
	return offset, err
}

// confirmed waits briefly for all leaders of a topic to read from the source. Without topic IDs, only they can identify it.
func (c *coordinator) confirmed(t *metadata.Topic, since time.Time) bool {
	for {
		r, all := c.m.gather(PeerRequest{Mirror: c.name, Topic: t.Name}), true
		for number := range t.Partitions() {
			all = all && r.confirms(r.partitions[partitionID{t.ID, number}], since)
		}
		if all || c.m.o.Sched.Since(since) > 4*fetchWait || !c.m.o.Sched.Sleep(c.ctx, pollInterval) {
			return all
		}
	}
}

// failLostTopics fails the copies whose source topic has been deleted or re-created.
func (c *coordinator) failLostTopics(image *metadata.Image, v *view) {
	// The map is rebuilt on every call, so that a topic's time starts again whenever the brokers do not agree.
	before := c.missing
	c.missing = map[wire.UUID]time.Time{}

	for t, mt := range image.MirrorTopics(c.name) {
		err := v.topic(t.Name).continues(t, mt)
		if err == nil || !mt.State.Copy() || mt.SourceLost {
			continue
		}

		problem := controller.MirrorProblem{MirrorLeader: controller.MirrorLeader{TopicID: t.ID}, Version: c.version.Load(), SourceLost: true}
		recreated := func(s *sourceTopic) bool { return errors.Is(s.continues(t, mt), errRecreated) }
		deleted := func(s *sourceTopic) bool { return errors.Is(s.err, wire.UnknownTopicOrPartition) }
		switch {
		case errors.Is(err, errRecreated) && c.client.unanimous(t.Name, recreated):
			problem.Cause = err.Error()
		case errors.Is(err, errNotListed) && c.client.unanimous(t.Name, deleted):
			// A cluster that is starting may briefly know its brokers but not its topics.
			c.missing[t.ID] = cmp.Or(before[t.ID], c.m.o.Sched.Now())
			if c.m.o.Sched.Since(c.missing[t.ID]) >= time.Second {
				problem.Cause = "the source topic has been deleted"
			}
		}

		if problem.Cause != "" {
			c.m.fail(t.Name, problem)
		}
	}
}

// markUnreachableTopics suspends the retention of copies whose source is hidden or offline, although its cluster responds. A topic that
// is deleted together with its ACLs looks like that forever.
func (c *coordinator) markUnreachableTopics(image *metadata.Image, v *view) error {
	var p controller.MirrorProgress
	for t, mt := range image.MirrorTopics(c.name) {
		s := v.topic(t.Name)
		unreachable := s.continues(t, mt) != nil || s.offline()
		if mt.State.Copy() && mt.Unreachable != unreachable {
			p.Topics = append(p.Topics, controller.MirrorTopicProgress{TopicID: t.ID, Unreachable: &unreachable})
		}
	}
	if len(p.Topics) == 0 {
		return nil
	}
	return c.progress(p)
}
