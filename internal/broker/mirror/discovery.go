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
func localTopic(image *metadata.Image, name string) (topic *metadata.Topic, mirrored metadata.MirrorTopic) {
	if topic = image.TopicByName(name); topic != nil {
		mirrored, _ = image.MirrorTopic(topic.ID)
	}
	return topic, mirrored
}

// matching returns the sorted names of a mirror's copies, and of the source topics that it should copy. only may narrow them.
func (c *client) matching(image *metadata.Image, def *metadata.Mirror, meta *sourceMetadata, only filter) (names []string) {
	for name, s := range meta.topics {
		if !s.internal && c.topics.matches(name) && image.MirrorWants(def, name) {
			names = append(names, name)
		}
	}

	for t, mirrored := range image.MirrorTopics(def.Name) {
		if mirrored.State.Copy() || mirrored.State == metadata.MirrorReversing {
			names = append(names, t.Name)
		}
	}

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !only.selects(name) })
}

// uncreated returns the sorted names of the source topics that have partitions without a copy.
func (c *client) uncreated(image *metadata.Image, def *metadata.Mirror, meta *sourceMetadata) []string {
	return slices.DeleteFunc(c.matching(image, def, meta, nil), func(name string) bool {
		t, mirrored := localTopic(image, name)
		return t != nil && (mirrored.Mirror != def.Name || mirrored.SourceLost || len(meta.topic(name).partitions) <= t.PartitionCount())
	})
}

// discover creates the selected topics, and copies their partition counts and configs. It returns those for which it could not.
func (c *coordinator) discover(source *client, before *sourceMetadata, only filter) (unsynced []issue, _ error) {
	image, def, err := c.current()
	if err != nil {
		return nil, err
	}

	var names []string
	for _, name := range source.matching(image, def, before, only) {
		switch t, mirrored := localTopic(image, name); {
		case t != nil && mirrored.Mirror != c.name:
			unsynced = append(unsynced, issue{Topic: name, Reason: nameConflict})
		case !source.topics.matches(name):
			unsynced = append(unsynced, issue{Topic: name, Reason: textOf(errForbidden)})
		case !def.Paused && (t == nil || mirrored.State == metadata.Mirroring):
			names = append(names, name)
		}
	}

	if len(names) == 0 {
		return unsynced, nil
	}

	// The configs of a re-created topic could expire the copy, so its identity is checked on both sides of reading them.
	configs := source.configs(names)
	readAt := c.m.o.Sched.Now()
	after, err := source.metadata(names)
	if err != nil {
		return nil, err
	}

	var lastOffset int64 // the metadata offset of the last change
	for _, name := range names {
		topic := after.topic(name)
		err := cmp.Or(topic.err, before.topic(name).err, configs[name].err)
		if err == nil && topic.id != before.topic(name).id {
			err = errRecreated
		}
		if err == nil {
			var offset int64
			offset, err = c.syncTopic(c.topicRequest(name, topic, configs[name]), topic, readAt)
			lastOffset = max(lastOffset, offset)
		}
		if err != nil {
			unsynced = append(unsynced, issue{Topic: name, Reason: textOf(err)})
		}
	}
	return unsynced, c.m.awaitApplied(lastOffset, nil)
}

// topicRequest converts a source topic into the controller's request to create or update its copy.
func (c *coordinator) topicRequest(name string, source *sourceTopic, configs topicConfigs) controller.MirrorSourceTopic {
	req := controller.MirrorSourceTopic{
		Mirror: c.name, Version: c.version.Load(), Name: name, SourceID: source.id, Configs: configs.values, ReplicationFactor: source.replicas,
		Overrides: configs.overrides,
	}
	for _, leader := range source.partitions {
		req.Epochs = append(req.Epochs, leader.epoch)
	}
	return req
}

// syncTopic sends a topic that was read at the given time to the controller, unless nothing has changed. It returns the metadata
// offset of the change, or 0.
func (c *coordinator) syncTopic(req controller.MirrorSourceTopic, source *sourceTopic, readAt time.Time) (offset int64, _ error) {
	image, _, err := c.current()
	if err != nil {
		return 0, err
	}

	if topic, mirrored := localTopic(image, req.Name); topic != nil {
		if err := source.checkContinues(topic, mirrored); err != nil {
			return 0, err
		}

		same := mirrored.SourceID == source.id && topic.PartitionCount() == len(source.partitions)
		local := image.Config(metadata.TopicResource, req.Name)
		for key, value := range req.Configs {
			have, set := local[key]
			same = same && set && have == value
		}
		if same && mirrored.Overrides == req.Overrides && !mirrored.Outdated {
			return 0, nil
		}

		// The configs could delete records, so they must not come from a topic that has been re-created.
		if mirrored.SourceID.IsZero() && !c.awaitConfirmation(topic, readAt) {
			return 0, errors.New("changes of the source topic are not copied until all its partitions pass the continuity check")
		}
	}

	offset, err = c.m.o.Controller.SyncTopic(req)
	topic := image.TopicByName(req.Name)
	addsPartitions := topic != nil && topic.PartitionCount() < len(req.Epochs)
	if errors.Is(err, wire.InvalidConfig) && addsPartitions {
		// A config that is invalid here must not keep new partitions from being copied.
		partitions := req
		partitions.Configs = maps.Clone(image.Config(metadata.TopicResource, req.Name))
		if offset, err = c.m.o.Controller.SyncTopic(partitions); err == nil {
			_, err = c.m.o.Controller.SyncTopic(req) // marks the topic as outdated again
		}
	}
	return offset, err
}

// awaitConfirmation waits briefly for all leaders of a topic to read from the source. Without topic IDs, only they can identify it.
func (c *coordinator) awaitConfirmation(topic *metadata.Topic, since time.Time) bool {
	for {
		reports := c.m.gather(PeerRequest{Mirror: c.name, Topic: topic.Name})
		all := true
		for number := range topic.Partitions() {
			all = all && reports.confirms(reports.partitions[metadata.PartitionID{TopicID: topic.ID, Partition: number}], since)
		}
		if all || c.m.o.Sched.Since(since) > 4*fetchWait || !c.m.o.Sched.Sleep(c.ctx, pollInterval) {
			return all
		}
	}
}

// failLostTopics fails the copies whose source topic has been deleted or re-created.
func (c *coordinator) failLostTopics(image *metadata.Image, meta *sourceMetadata) {
	// The map is rebuilt on every call, so that a topic's time starts again whenever the brokers do not agree.
	before := c.missing
	c.missing = map[wire.UUID]time.Time{}

	for topic, mirrored := range image.MirrorTopics(c.name) {
		err := meta.topic(topic.Name).checkContinues(topic, mirrored)
		if err == nil || !mirrored.State.Copy() || mirrored.SourceLost {
			continue
		}

		problem := controller.MirrorProblem{MirrorLeader: controller.MirrorLeader{TopicID: topic.ID}, Version: c.version.Load(), SourceLost: true}
		recreated := func(s *sourceTopic) bool { return errors.Is(s.checkContinues(topic, mirrored), errRecreated) }
		deleted := func(s *sourceTopic) bool { return errors.Is(s.err, wire.UnknownTopicOrPartition) }
		switch {
		case errors.Is(err, errRecreated) && c.client.unanimous(topic.Name, recreated):
			problem.Cause = err.Error()
		case errors.Is(err, errNotListed) && c.client.unanimous(topic.Name, deleted):
			// A cluster that is starting may briefly know its brokers but not its topics.
			c.missing[topic.ID] = cmp.Or(before[topic.ID], c.m.o.Sched.Now())
			if c.m.o.Sched.Since(c.missing[topic.ID]) >= time.Second {
				problem.Cause = "the source topic has been deleted"
			}
		}

		if problem.Cause != "" {
			c.m.fail(topic.Name, problem)
		}
	}
}

// markUnreachableTopics suspends the retention of copies whose source is hidden or offline, although its cluster responds. A topic that
// is deleted together with its ACLs looks like that forever.
func (c *coordinator) markUnreachableTopics(image *metadata.Image, meta *sourceMetadata) error {
	var update controller.MirrorProgress
	for t, mirrored := range image.MirrorTopics(c.name) {
		source := meta.topic(t.Name)
		unreachable := source.checkContinues(t, mirrored) != nil || source.offline()
		if mirrored.State.Copy() && mirrored.Unreachable != unreachable {
			update.Topics = append(update.Topics, controller.MirrorTopicProgress{TopicID: t.ID, Unreachable: &unreachable})
		}
	}
	if len(update.Topics) == 0 {
		return nil
	}
	return c.recordProgress(update)
}
