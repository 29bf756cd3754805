package clusterrestore

import (
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/mirrorgroup"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// dropMirrors omits the mirrors, so that a test restore never contacts a production cluster.
func (p *planner) dropMirrors() {
	for m := range p.backup.Image.Mirrors() {
		p.warn("Mirror %s is not restored. Its topics become writable as after a failover, which aborts their open transactions. "+
			"Its share groups get share.auto.offset.reset=earliest instead of start offsets, so they repeat completed jobs. "+
			"One that had a position in the standby keeps it, and can skip jobs until you run brolga group reset-offsets with --to-earliest.",
			m.Name)
		p.handOver(m)
	}
	if jump := p.backup.Image.ProducerIDJump(); jump.Skipped > 0 {
		p.add(&wire.ProducerIdJumpRecord{Floor: jump.Floor, Skipped: jump.Skipped})
	}
}

// handOver gives the groups of a mirror's copies the source's configs, unless the standby has its own values.
func (p *planner) handOver(m *metadata.Mirror) {
	image := p.backup.Image
	copies, restored := map[string]*metadata.Topic{}, map[string]bool{}
	for t, mirrored := range image.MirrorTopics(m.Name) {
		restored[t.Name] = p.Topics == nil || p.Topics.MatchString(t.Name)
		if mirrored.State.Copy() {
			copies[t.ID.String()] = t
		}
	}

	groups := mirrorgroup.Recorded(image, m.Name)
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		g := groups[name]
		if len(copies) == 0 || !m.MatchesGroup(name) || !g.MovesWith(copies) {
			continue
		}

		// The connection file is not available here, but it has permitted the topics that the mirror has copied.
		if topic := g.Configs[config.DeadLetterTopicKey]; topic != "" && !restored[topic] {
			p.warn("Group %s: %s.", name, g.OmitDeadLetterTopic("it is not a restored topic of the mirror"))
		}
		for _, key := range slices.Sorted(maps.Keys(g.Configs)) {
			definition, known := config.Group(key)
			if _, err := definition.Parse(g.Configs[key]); !known || err != nil {
				p.warn("Group %s: %s.", name, mirrorgroup.NotApplied(key, g.Configs[key], "it is not supported"))
				delete(g.Configs, key)
			}
		}

		maps.Copy(g.Configs, image.Config(metadata.GroupResource, name))
		if g.Share { // a plan cannot write to the share state topic, and any other value would skip jobs
			g.Configs["share.auto.offset.reset"] = "earliest"
		}
		p.addResource(metadata.Resource{Type: metadata.GroupResource, Name: name}, g.Configs)
	}
}

// stopMirrorTopic fails over a topic if it is mirrored. A stopped topic keeps its state too, because the backup's metadata can be newer
// than its records.
func (p *planner) stopMirrorTopic(topic *metadata.Topic) {
	image := p.backup.Image
	mirrored, _ := image.MirrorTopic(topic.ID)
	if mirrored.State == metadata.MirrorReversing {
		mirrored = image.BeforeReversing(mirrored)
	}
	if mirrored.State == metadata.NotMirrored {
		return
	}

	if mirrored.State.Copy() && strings.Contains(mirrored.Overrides, config.DeletionProtectionKey) {
		p.add(&wire.ConfigRecord{
			ResourceType: metadata.TopicResource, ResourceName: topic.Name, Name: config.DeletionProtectionKey, Value: new("true"),
		})
	}

	mirrored.Mirror = ""
	if mirrored.State != metadata.MirrorStopped {
		mirrored.State = metadata.MirrorStopping
		mirrored.Failover = true
		mirrored.StoppedMs = p.backup.TimeMs
	}
	p.add(mirrored.Record())

	for number := range topic.Partitions() {
		old, ok := image.MirrorPartition(topic.ID, number)
		if !ok {
			continue
		}

		next := metadata.NewMirrorPartition(old.BaseEpoch)
		next.StoppingEpoch = p.state.LeaderEpoch
		if old.StoppingEpoch >= 0 {
			next.StoppingEpoch = old.StoppingEpoch
		}
		if old.Writable {
			next.StopOffset, next.ResetOffset, next.ResetEpoch = old.StopOffset, old.ResetOffset, old.ResetEpoch
			next.Writable = true
		}
		p.add(next.Record(topic.ID, number))
	}
}
