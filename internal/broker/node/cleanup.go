package node

import (
	"cmp"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/cleanup"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// explainCleanup collects the reasons for the partitions of a topic that this broker leads. It leaves out those without records.
func (b *brokerPart) explainCleanup(image *metadata.Image, topic *metadata.Topic) (outlook cleanup.Outlook) {
	examined := 0
	for number, meta := range topic.Partitions() {
		if meta.Leader != b.cfg.NodeID() {
			continue
		}

		// An unused log stays unloaded. Retention loads all others at each check anyway.
		replica, err := b.replicas.Find(image, topic.Name, number)
		remote, _ := image.RemoteLog(topic.ID, number)
		emptyLocally := err == nil && replica.Log() != nil && replica.Log().Size() == 0
		if emptyLocally && remote.Empty() {
			continue
		}

		note := outlook.For(number)
		if examined++; examined > adminapi.MaxCleanupPartitions {
			note(0, "Not examined, because a broker examines at most %d partitions.", adminapi.MaxCleanupPartitions)
			continue
		}

		if image.RetentionSuspended(topic.ID) || image.MirrorSuspendsRetention(topic.ID) {
			note(0, "No limit applies yet, because retention is suspended after a restore or for a mirror. "+
				"See brolga restore status or brolga mirror status.")
		}
		tp := commitlog.TopicPartition{Topic: topic.Name, Partition: number}
		highWatermark, _ := b.watermark(tp) // without one, there is no log to explain either
		err = cmp.Or(b.dirs.ExplainCleanup(note, tp, highWatermark),
			b.remote.ExplainCleanup(note, metadata.PartitionID{TopicID: topic.ID, Partition: number}))
		if err != nil { // it may name files, which the caller is not authorized to see
			note(0, "Unknown, because the leader cannot read the log at the moment. If that lasts, run brolga doctor.")
		}
	}
	return outlook
}
