package recovery

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The lost voters may have assigned IDs and epochs that the survivor does not know about, so a recovery skips ahead by
// a large margin.
const (
	producerIDGap = 1_000_000_000
	epochGap      = 100_000 // leader epochs and partition epochs
	generationGap = 100_000 // garbage collection generations
)

// replay builds the image of a metadata log. It implements quorum.Observer.
type replay struct {
	editor      *metadata.Editor
	image       *metadata.Image
	timestampMs int64 // latest batch timestamp; 0 if there is none after the snapshot
}

func newReplay() replay {
	return replay{editor: metadata.NewEditor(metadata.Empty()), image: metadata.Empty()}
}

func (r *replay) apply(value []byte) error {
	record, _, err := wire.DecodeMetadataRecord(value)
	if err != nil {
		return err
	}
	return r.editor.Apply(record)
}

// Snapshot implements quorum.Observer.
func (r *replay) Snapshot(id quorum.SnapshotID, read func(each func([]byte) error) error) error {
	*r = newReplay()
	err := read(r.apply)
	r.image, _ = r.editor.Publish(id.EndOffset, id.Epoch)
	return err
}

// Batch implements quorum.Observer.
func (r *replay) Batch(b quorum.Batch) error {
	for _, value := range b.Records {
		if err := r.apply(value); err != nil {
			return fmt.Errorf("batch at offset %d: %w", b.BaseOffset, err)
		}
	}
	r.image, _ = r.editor.Publish(b.EndOffset, b.Epoch)
	r.timestampMs = max(r.timestampMs, b.TimestampMs)
	return nil
}

// Failed implements quorum.Observer.
func (*replay) Failed(error) {}

// writeRecovered calls add with each record of the recovered metadata. The replicas on the brokers in lost are treated
// as lost. age is the time since the last change of the image.
func writeRecovered(image *metadata.Image, lost []int32, age time.Duration, add func(value []byte) error) error {
	level := image.Feature(metadata.MetadataVersion)
	write := func(r wire.Record) error {
		return add(wire.AppendMetadataRecord(nil, r, metadata.RecordVersion(r, level)))
	}

	for r := range image.Records() {
		switch r := r.(type) {
		case *wire.RegisterBrokerRecord:
			// No broker may lead before it has contacted the recovered controller.
			r.Fenced, r.InControlledShutdown = true, false
		case *wire.PartitionRecord:
			if max(r.LeaderEpoch, r.PartitionEpoch) > math.MaxInt32-2*epochGap {
				return fmt.Errorf("the epoch of partition %d of topic %v is too high for another recovery", r.PartitionId, r.TopicId)
			}
			recoverPartition(r, lost, image.ELREnabled())
		case *wire.StorageRecord:
			r.Generation += generationGap
			// Objects that look unreferenced may belong to a topic that only the lost voters knew. Without its ownership tokens, the
			// cluster deletes nothing until an operator claims the store.
			r.Tokens = nil
		case *wire.RemoteLogRecord:
			// The lost voters may have recorded later uploads, for which the leader of a stale remote log searches the store.
			if r.StaleGeneration == 0 && !image.Restoring(r.TopicId, r.PartitionId) && !image.Restore().Lazy {
				r.StaleGeneration = image.Storage().Generation + 1
			}
		case *wire.ProducerIdsRecord:
			continue // it is written last, with the gap added
		}
		if err := write(r); err != nil {
			return err
		}
	}

	if image.HasOwnFormats() {
		if err := write(&wire.SchemaIdsRecord{Skipped: image.SkippedSchemaIDs() + metadata.SchemaIDGap(age)}); err != nil {
			return err
		}
	}
	return write(&wire.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: image.NextProducerID() + producerIDGap})
}

// recoverPartition makes a partition leaderless. The slices in r are shared with the image, so they are replaced rather
// than modified.
func recoverPartition(r *wire.PartitionRecord, lost []int32, elr bool) {
	// Order the candidates by how likely they are to have all records.
	var candidates []int32
	for _, id := range slices.Concat([]int32{r.Leader}, r.Isr, r.EligibleLeaderReplicas, r.LastKnownElr, r.Replicas) {
		if slices.Contains(r.Replicas, id) && !slices.Contains(candidates, id) {
			candidates = append(candidates, id)
		}
	}
	left := surviving(candidates, lost)

	r.Leader, r.LeaderEpoch, r.PartitionEpoch = metadata.NoLeader, r.LeaderEpoch+epochGap, r.PartitionEpoch+epochGap
	switch {
	case len(r.Replicas) == 1: // there is no other log to compare with
	case !elr && len(left) > 0:
		r.Isr = left[:1] // without ELR, the best surviving candidate becomes the whole ISR
	case !elr: // no replica has survived, so the ISR stays as it is
	case len(left) == 0:
		r.Isr, r.EligibleLeaderReplicas, r.LastKnownElr = []int32{}, nil, candidates[:1]
	case len(left) == 1 && slices.Contains(slices.Concat(r.Isr, r.EligibleLeaderReplicas), left[0]):
		// The only survivor was in sync, so it can be elected without a comparison.
		r.Isr, r.EligibleLeaderReplicas, r.LastKnownElr = []int32{}, left, left
	default:
		// With an empty ISR and ELR, the controller compares the logs once the last known leader returns. This also
		// applies to a single survivor that is known to be behind, because the lost voters may still have their
		// partition data.
		r.Isr, r.EligibleLeaderReplicas, r.LastKnownElr = []int32{}, nil, left[:1]
	}
}

// surviving returns a copy of replicas without the lost ones.
func surviving(replicas, lost []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(replicas), func(id int32) bool { return slices.Contains(lost, id) })
}
