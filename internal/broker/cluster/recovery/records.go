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

// replay builds the image of a metadata log. It implements quorum.Subscriber.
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

// Snapshot implements quorum.Subscriber.
func (r *replay) Snapshot(id quorum.SnapshotID, read func(each func([]byte) error) error) error {
	*r = newReplay()
	err := read(r.apply)
	r.image, _ = r.editor.Publish(id.EndOffset, id.Epoch)
	return err
}

// Batch implements quorum.Subscriber.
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

// Failed implements quorum.Subscriber.
func (*replay) Failed(error) {}

// writeRecovered calls add with each record of the recovered metadata. The replicas on the brokers in lost are treated
// as lost. age is the time since the last change of the image.
func writeRecovered(image *metadata.Image, lost []int32, age time.Duration, add func(value []byte) error) error {
	level := image.Feature(metadata.MetadataVersion)
	write := func(record wire.Record) error {
		return add(wire.AppendMetadataRecord(nil, record, metadata.RecordVersion(record, level)))
	}

	for record := range image.Records() {
		switch record := record.(type) {
		case *wire.RegisterBrokerRecord:
			// No broker may lead before it has contacted the recovered controller.
			record.Fenced, record.InControlledShutdown = true, false
		case *wire.PartitionRecord:
			if max(record.LeaderEpoch, record.PartitionEpoch) > math.MaxInt32-2*epochGap {
				return fmt.Errorf("the epoch of partition %d of topic %v is too high for another recovery", record.PartitionId, record.TopicId)
			}
			recoverPartition(record, lost, image.ELREnabled())
		case *wire.StorageRecord:
			record.Generation += generationGap
			// Objects that look unreferenced may belong to a topic that only the lost voters knew. Without its ownership tokens, the
			// cluster deletes nothing until an operator claims the store.
			record.Tokens = nil
		case *wire.RemoteLogRecord:
			// The lost voters may have recorded later uploads, for which the leader of a stale remote log searches the store.
			if record.StaleGeneration == 0 && !image.Restoring(record.TopicId, record.PartitionId) && !image.Restore().Lazy {
				record.StaleGeneration = image.Storage().Generation + 1
			}
		case *wire.ProducerIdsRecord:
			continue // it is written last, with the gap added
		}
		if err := write(record); err != nil {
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

// recoverPartition makes a partition leaderless. The record's slices are shared with the image, so they are replaced
// rather than modified.
func recoverPartition(record *wire.PartitionRecord, lost []int32, elrEnabled bool) {
	// Order the candidates by how likely they are to have all records.
	var candidates []int32
	for _, id := range slices.Concat([]int32{record.Leader}, record.Isr, record.EligibleLeaderReplicas, record.LastKnownElr, record.Replicas) {
		if slices.Contains(record.Replicas, id) && !slices.Contains(candidates, id) {
			candidates = append(candidates, id)
		}
	}
	survivors := surviving(candidates, lost)
	soleSurvivorInSync := len(survivors) == 1 && slices.Contains(inSync(record.Isr, record.EligibleLeaderReplicas, elrEnabled), survivors[0])

	record.Leader = metadata.NoLeader
	record.LeaderEpoch += epochGap
	record.PartitionEpoch += epochGap

	switch {
	case len(record.Replicas) == 1: // there is no other log to compare with
	case !elrEnabled && soleSurvivorInSync:
		record.Isr, record.EligibleLeaderReplicas = survivors, nil
	case !elrEnabled:
		// Without ELR, the controller compares the logs only in an unclean election, which the empty ISR makes necessary.
		// This also applies if no replica has survived, because the lost voters may still have their partition data.
		record.Isr, record.EligibleLeaderReplicas = []int32{}, nil
	case len(survivors) == 0:
		record.Isr, record.EligibleLeaderReplicas, record.LastKnownElr = []int32{}, nil, candidates[:1]
	case soleSurvivorInSync:
		// The only survivor was in sync, so it can be elected without a comparison.
		record.Isr, record.EligibleLeaderReplicas, record.LastKnownElr = []int32{}, survivors, survivors
	default:
		// With an empty ISR and ELR, the controller compares the logs once the last known leader returns. This also
		// applies to a single survivor that is known to be behind, because the lost voters may still have their
		// partition data.
		record.Isr, record.EligibleLeaderReplicas, record.LastKnownElr = []int32{}, nil, survivors[:1]
	}
}

// inSync returns the replicas that had all acknowledged records. An ELR that is left over from before the feature was
// disabled does not count, because the controller no longer maintains it.
func inSync(isr, elr []int32, elrEnabled bool) []int32 {
	if !elrEnabled {
		return isr
	}
	return slices.Concat(isr, elr)
}

// surviving returns a copy of replicas without the lost ones.
func surviving(replicas, lost []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(replicas), func(id int32) bool { return slices.Contains(lost, id) })
}
