package clusterrestore

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// dropMirrors omits the mirrors, so that a test restore never contacts a production cluster.
func (p *planner) dropMirrors() {
	for m := range p.from.Image.Mirrors() {
		p.warn("Mirror %s is not restored. Its topics become writable as after a failover, which aborts their open transactions.", m.Name)
	}
	if jump := p.from.Image.ProducerIDJump(); jump.Skipped > 0 {
		p.add(&wire.ProducerIdJumpRecord{Floor: jump.Floor, Skipped: jump.Skipped})
	}
}

// stopMirrorTopic fails over a topic if it is mirrored. A stopped topic keeps its state too, because the backup's metadata can be newer
// than its records.
func (p *planner) stopMirrorTopic(t *metadata.Topic) {
	image := p.from.Image
	mt, _ := image.MirrorTopic(t.ID)
	if mt.State == metadata.MirrorReversing {
		mt = image.BeforeReversing(mt)
	}
	if mt.State == metadata.NotMirrored {
		return
	}

	mt.Mirror = ""
	if mt.State != metadata.MirrorStopped {
		mt.State, mt.Failover, mt.StoppedMs = metadata.MirrorStopping, true, p.from.TimeMs
	}
	p.add(mt.Record())

	for number := range t.Partitions() {
		old, ok := image.MirrorPartition(t.ID, number)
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
		p.add(next.Record(t.ID, number))
	}
}
