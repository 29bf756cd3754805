package kafkaimport

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The values of Kafka's ZkMigrationState in which the metadata log is authoritative.
const (
	zkNone          int8 = 0
	zkPostMigration int8 = 3
)

// replayed is the content of Kafka's metadata log.
type replayed struct {
	image    *metadata.Image
	snapshot quorum.SnapshotID // the latest snapshot, or the zero value
	end      quorum.SnapshotID // the log end offset and the highest epoch

	voters    []int32           // the latest known voters
	endpoints []quorum.Endpoint // endpoints of the first voter in a dynamic quorum
	dynamic   bool              // kraft.version is 1
	zooKeeper int8              // the ZkMigrationState
	tornBytes int64             // size of an incomplete write at the end of the log

	topicNames map[string]bool // all replayed topics, including deleted ones
}

// replayer applies records.
type replayer struct {
	replayed
	editor *metadata.Editor

	// transaction holds the records of the open metadata transaction (KIP-868). Those left at the end of the log are
	// dropped, because Kafka's next controller would abort them.
	transaction   []wire.Record
	inTransaction bool

	// Kafka writes a topic's partitions in the order of a hash table, but an Editor needs them in sequence.
	partitions map[wire.UUID]int32                            // number of partitions of each topic
	early      map[metadata.PartitionID]*wire.PartitionRecord // partitions that have arrived before their predecessors
}

func newReplayer() *replayer {
	return &replayer{
		replayed:   replayed{topicNames: map[string]bool{}},
		editor:     metadata.NewEditor(metadata.Empty()),
		partitions: map[wire.UUID]int32{},
		early:      map[metadata.PartitionID]*wire.PartitionRecord{},
	}
}

// finish returns the result, or an error if a topic's partitions are incomplete.
func (r *replayer) finish() (*replayed, error) {
	for key := range r.early {
		return nil, fmt.Errorf("the metadata has partition %d of topic %v, but not all partitions before it", key.Partition, key.TopicID)
	}
	r.image, _ = r.editor.Publish(r.end.EndOffset, r.end.Epoch)
	return &r.replayed, nil
}

// record applies a metadata record, or holds it back if a transaction is open. It retains value until the end of the transaction.
func (r *replayer) record(value []byte) error {
	record, _, err := wire.DecodeMetadataRecord(value)
	if err != nil {
		return err
	}

	switch record.(type) {
	case *wire.BeginTransactionRecord:
		if r.inTransaction {
			return errors.New("a metadata transaction begins inside another")
		}
		r.inTransaction = true
		return nil
	case *wire.AbortTransactionRecord:
		r.transaction, r.inTransaction = nil, false
		return nil
	case *wire.EndTransactionRecord:
		r.inTransaction = false
	default:
		r.transaction = append(r.transaction, record) // outside a transaction, it is the only one and is applied below
	}

	if r.inTransaction {
		return nil
	}
	for _, record := range r.transaction {
		if err := r.apply(record); err != nil {
			return err
		}
	}
	r.transaction = r.transaction[:0]
	return nil
}

// apply passes a committed record to the editor, and notes what the checks need. It holds a partition back until all partitions
// with lower numbers have been applied.
func (r *replayer) apply(record wire.Record) error {
	switch record := record.(type) {
	case *wire.ZkMigrationStateRecord:
		r.zooKeeper = record.ZkMigrationState
	case *wire.TopicRecord:
		r.topicNames[record.Name] = true
	case *wire.PartitionRecord:
		next := metadata.PartitionID{TopicID: record.TopicId, Partition: r.partitions[record.TopicId]}
		if record.PartitionId < next.Partition {
			break // the record replaces an existing partition, so it needs no ordering
		}

		r.early[metadata.PartitionID{TopicID: record.TopicId, Partition: record.PartitionId}] = record
		for ; r.early[next] != nil; next.Partition++ {
			if err := r.editor.Apply(r.early[next]); err != nil {
				return err
			}
			delete(r.early, next)
		}
		r.partitions[next.TopicID] = next.Partition
		return nil
	}
	return r.editor.Apply(record)
}

// control applies a control record and returns its type.
func (r *replayer) control(key, value []byte) (batch.ControlType, error) {
	controlType, err := batch.ParseControlKey(key)
	if err != nil {
		return controlType, err
	}

	in := wire.NewReader(value)
	version := wire.NewReader(value).Int16() // each value starts with its own version
	switch {
	case controlType == batch.ControlSnapshotHeader, controlType == batch.ControlSnapshotFooter: // they contain nothing that the import needs
	case controlType == batch.ControlLeaderChange && (version == 0 || version == 1):
		var m wire.LeaderChangeMessage
		m.Decode(in, version)
		r.voters = []int32{}
		for _, voter := range m.Voters {
			r.voters = append(r.voters, voter.VoterId)
		}
	case controlType == batch.ControlKRaftVersion && version == 0:
		var m wire.KRaftVersionRecord
		m.Decode(in, version)
		if m.KRaftVersion > 1 {
			return controlType, fmt.Errorf("this release does not support level %d of the feature %s", m.KRaftVersion, metadata.KRaftVersion)
		}
		r.dynamic = m.KRaftVersion == 1
	case controlType == batch.ControlKRaftVoters && version == 0:
		var m wire.VotersRecord
		m.Decode(in, version)
		r.setVoters(m.Voters)
	default:
		return controlType, fmt.Errorf("%w: control record %d, version %d", wire.ErrUnknownRecordType, controlType, version)
	}
	return controlType, in.Err()
}

func (r *replayer) setVoters(voters []wire.VotersRecordVoter) {
	r.voters, r.endpoints = nil, nil
	for _, voter := range voters {
		r.voters = append(r.voters, voter.VoterId)
	}
	if len(voters) > 0 {
		for _, e := range voters[0].Endpoints {
			r.endpoints = append(r.endpoints, quorum.Endpoint(e))
		}
	}
}
