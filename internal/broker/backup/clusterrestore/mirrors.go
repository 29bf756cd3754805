package clusterrestore

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// dropMirrors omits the mirrors, so that a test restore never contacts a production cluster.
func (p *planner) dropMirrors() {
	for m := range p.backup.Image.Mirrors() {
		p.warn("Mirror %s is not restored. Its topics become writable as after a failover, which aborts their open transactions.", m.Name)
	}
	if jump := p.backup.Image.ProducerIDJump(); jump.Skipped > 0 {
		p.add(&wire.ProducerIdJumpRecord{Floor: jump.Floor, Skipped: jump.Skipped})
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
