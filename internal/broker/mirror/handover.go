package mirror

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/mirrorgroup"
)

// handover gives topics that are about to become writable, and their groups, the source's configs and start offsets.
type handover struct {
	m      *Manager
	def    *metadata.Mirror
	dryRun bool
	// early is set for sync-group, which hands over a group while its topics are still being copied.
	early bool
	// configsKnown is set if the source has revealed the configs of all groups, so that one that is missing is not set there.
	configsKnown bool
	// warnings describe where this cluster will differ from the source or loses its own configs, and failed what another attempt may still
	// apply.
	warnings, failed []issue
	// queues are those whose start offsets run has tried to store.
	queues []queue
}

// run hands over the copies that a change selects, with the groups that read them, that it names, or whose topics are unknown. It leaves
// out the topics that have begun to stop, so that repeating a command moves no group back.
func (h *handover) run(req *adminapi.MirrorChange, groups groupStates) {
	reports := h.m.gather(PeerRequest{Mirror: req.Name, Topics: req.Topics})
	only, _ := newFilter(req.Topics) // selectTopics has checked them

	var configs []controller.MirrorConfig
	copies, outdated := map[string]*metadata.Topic{}, h.outdatedIn(reports.image)
	for t, mirrored := range reports.image.MirrorTopics(req.Name) {
		if !mirrored.State.Copy() || !only.selects(t.Name) {
			continue
		}
		copies[t.ID.String()] = t
		if strings.Contains(mirrored.Overrides, config.DeletionProtectionKey) {
			configs = append(configs,
				controller.MirrorConfig{Type: metadata.TopicResource, Name: t.Name, Key: config.DeletionProtectionKey, Value: "true"})
		}
	}
	if len(copies) == 0 {
		return
	}

	for _, name := range sortedKeys(groups) {
		g := groups[name]
		if !h.def.MatchesGroup(name) || (!g.MovesWith(copies) && !slices.Contains(req.Groups, name)) {
			continue
		}

		configs = append(configs, h.configsOf(name, g, outdated(g))...)
		for _, id := range sortedKeys(g.Starts) {
			if g.Share && copies[id] != nil {
				h.queues = append(h.queues, reports.queueOf(name, g, copies[id]))
			}
		}
	}

	// The configs come first, so that a worker that is already waiting gets no job without them.
	h.adoptConfigs(configs)
	h.storeStarts()
}

// outdatedIn returns a test for whether this cluster's configs of a group are outdated copies of the source's. They are in the destination
// of a reverse mirror, which has run the groups before, until the group has moved back with its first topic.
func (h *handover) outdatedIn(image *metadata.Image) func(mirrorgroup.State) bool {
	moved := map[string]*metadata.Topic{}
	for t, mirrored := range image.MirrorTopics(h.def.Name) {
		if mirrored.State == metadata.MirrorStopping || mirrored.State == metadata.MirrorStopped {
			moved[t.ID.String()] = t
		}
	}
	return func(g mirrorgroup.State) bool { return h.def.Reverse && (len(moved) == 0 || !g.MovesWith(moved)) }
}

// configsOf returns a group's configs, without a dead-letter topic that the connection file does not permit. It warns of that, and of the
// configs that only this cluster sets. If those of this cluster are outdated, they are overwritten, or removed if the source no longer sets
// them.
func (h *handover) configsOf(name string, g mirrorgroup.State, outdated bool) (configs []controller.MirrorConfig) {
	image := h.m.image.Load()
	warn := func(reason string) { h.warnings = append(h.warnings, issue{Group: name, Reason: reason}) }

	local := image.Config(metadata.GroupResource, name)
	for _, key := range sortedKeys(local) {
		// A dead-letter topic that is not mirrored never reached the source, so nobody has unset it there.
		neverCopied := key == config.DeadLetterTopicKey && image.MirrorState(local[key]) == metadata.NotMirrored
		switch _, set := g.Configs[key]; {
		case set:
		case outdated && h.configsKnown && !neverCopied:
			configs = append(configs, controller.MirrorConfig{Type: metadata.GroupResource, Name: name, Key: key, Overwrite: true, Unset: true})
		default:
			warn(fmt.Sprintf("this cluster's %s=%s stays, although the source is not known to set it", key, local[key]))
		}
	}

	if topic := g.Configs[config.DeadLetterTopicKey]; topic != "" {
		file := h.m.newClient(identityOf(h.def))
		unreadable := file.load() // after an error, it permits nothing
		applies := outdated || cmp.Or(local[config.DeadLetterTopicKey], topic) == topic
		if !file.topics.matches(topic) {
			warn(g.OmitDeadLetterTopic(cmp.Or(textOf(unreadable), "the connection file does not permit that topic")))
		} else if applies && image.TopicByName(topic) == nil {
			warn(h.createDeadLetterTopic(topic))
		}
	}

	for _, key := range sortedKeys(g.Configs) {
		configs = append(configs, controller.MirrorConfig{
			Type: metadata.GroupResource, Name: name, Key: key, Value: g.Configs[key], Overwrite: outdated,
		})
	}
	return configs
}

// createDeadLetterTopic creates a topic without which failed records would wait and block their keys. It returns a warning.
func (h *handover) createDeadLetterTopic(topic string) string {
	if h.early { // the mirror could no longer copy it
		return fmt.Sprintf("its dead-letter topic %.300s is not mirrored, so failed records wait until a promotion creates it", topic)
	}
	if !h.dryRun {
		if err := h.m.o.CreateDeadLetterTopic(topic); err != nil {
			return fmt.Sprintf("its dead-letter topic %.300s is missing, so failed records will wait: %s", topic, textOf(err))
		}
	}
	return fmt.Sprintf("its dead-letter topic %.300s was not copied, so it gets an empty one", topic)
}

// queueOf returns a share group's start offset for every partition of a topic, within the records that the leaders have.
func (r *leaderReports) queueOf(name string, g mirrorgroup.State, t *metadata.Topic) queue {
	q := queue{group: name, topic: t}
	for number := range t.Partitions() {
		o := group.MirroredOffset{Topic: t.Name, Partition: number, Offset: g.Start(t.ID.String(), number)}
		local := r.partitions[metadata.PartitionID{TopicID: t.ID, Partition: number}]
		if local != nil {
			o.Offset, o.End = min(max(o.Offset, local.Start), local.HighWatermark), local.HighWatermark
		}
		if local == nil || o.Offset < o.End {
			q.unfinished = append(q.unfinished, number)
		}
		q.starts = append(q.starts, o)
	}
	return q
}

// adoptConfigs sets the configs that have no value in this cluster or may overwrite it. It names each change that the latter make, and each
// config that is not applied.
func (h *handover) adoptConfigs(configs []controller.MirrorConfig) {
	before := h.m.image.Load()
	for chunk := range slices.Chunk(configs, namesPerRequest) {
		result, err := h.m.o.Controller.AdoptConfigs(controller.MirrorConfigs{Mirror: h.def.Name, Configs: chunk, ValidateOnly: h.dryRun})
		err = h.m.awaitApplied(result.Offset, err)
		for i, c := range chunk {
			if err != nil {
				h.failed = append(h.failed, notApplied(c, textOf(err)))
			} else if result.Reasons[i] != "" {
				h.warnings = append(h.warnings, notApplied(c, result.Reasons[i]))
			} else if change := describeChange(c, before.Config(c.Type, c.Name)); c.Overwrite && change != "" {
				h.warnings = append(h.warnings, issue{Group: c.Name, Reason: change})
			}
		}
	}
}

// describeChange says what a config does to the local ones, or returns "" if they already have it.
func describeChange(c controller.MirrorConfig, local map[string]string) string {
	switch value, set := local[c.Key]; {
	case c.Unset:
		return fmt.Sprintf("this cluster's %s=%s is removed, because the source does not set it", c.Key, value)
	case !set:
		return fmt.Sprintf("it gets the source's %s=%.300s", c.Key, c.Value)
	case value != c.Value:
		return fmt.Sprintf("the source's %s=%.300s replaces this cluster's %s", c.Key, c.Value, value)
	}
	return ""
}

func notApplied(c controller.MirrorConfig, cause string) issue {
	reason := mirrorgroup.NotApplied(c.Key, c.Value, cause)
	if c.Unset {
		reason = "this cluster's " + c.Key + " is not removed: " + cause
	}
	if c.Type == metadata.TopicResource {
		return issue{Topic: c.Name, Reason: reason}
	}
	return issue{Group: c.Name, Reason: reason}
}

// storeStarts sends the start offsets of each queue to its group's coordinator.
func (h *handover) storeStarts() {
	began := h.m.o.Sched.Now()
	reasons := make([]string, len(h.queues))
	errs := h.m.parallel(len(h.queues), func(i int) (err error) {
		req := group.MirroredOffsets{Group: h.queues[i].group, Share: true, Rewind: true, DryRun: h.dryRun}
		// In a standby, the coordinators' topics may only now be created and loaded.
		for {
			reasons[i], err = h.m.storeGroup(h.def.Name, req, h.queues[i].starts)
			if err == nil || h.m.o.Sched.Since(began) > metadataWait || !h.m.o.Sched.Sleep(h.m.ctx, pollInterval) {
				return err
			}
		}
	})

	for i := range h.queues {
		found := h.queues[i].issue(reasons[i])
		if errs[i] != nil {
			found.Reason = "failed to store its start offsets: " + textOf(errs[i]) + "; if it starts here without them, " + rewindAdvice
			h.failed = append(h.failed, found)
		} else if found.Reason != "" {
			h.warnings = append(h.warnings, found)
		}
	}
}

// readConfigs updates the configs of groups from the source. Those that it cannot read remain, with a warning.
func (h *handover) readConfigs(source *client, groups groupStates) {
	if h.configsKnown, _ = source.groupConfigs(h.def, groups); !h.configsKnown {
		h.warnings = append(h.warnings, issue{Reason: incompleteGroups})
	}
}
