package quorum

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"sync"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const (
	// maxEntryBytes is the maximum batch size of the metadata log, Kafka's
	// KafkaRaftClient.MAX_BATCH_SIZE_BYTES.
	maxEntryBytes = 8 << 20
	// maxTerm is the largest term: the batch stores it as an int32 epoch.
	maxTerm = math.MaxInt32
	// maxIndex keeps sums of raft indexes from overflowing.
	maxIndex = 1 << 62
	// tagRaft is the tagged field with raft's own data in Kafka's control records. Kafka skips
	// unknown tags.
	tagRaft = 0x4252
)

var errEntry = errors.New("invalid raft entry")

// noOpBatch returns the batch that stores an empty entry. Raft creates one as the first entry of a new leader, and in
// place of a rejected configuration change.
var noOpBatch = sync.OnceValue(func() []byte {
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(batch.NoTimestamp, nil, wire.AppendMetadataRecord(nil, &wire.NoOpRecord{}, 0))
	return b.Build(nil)
})

// isNoOp reports whether a batch stores an empty entry.
func isNoOp(raw []byte) bool {
	return bytes.Equal(raw[batch.HeaderSize:], noOpBatch()[batch.HeaderSize:])
}

// entryBatch returns the batch that stores the entry, with the offset and epoch unset. The caller must not modify it.
// The result depends only on the entry, so that every voter stores the same bytes.
func entryBatch(e *raftpb.Entry) ([]byte, error) {
	switch {
	case e.GetType() == raftpb.EntryConfChangeV2:
		return confChangeBatch(e.GetData())
	case e.GetType() != raftpb.EntryNormal:
		return nil, fmt.Errorf("%w: type %v", errEntry, e.GetType())
	case len(e.GetData()) == 0:
		return noOpBatch(), nil
	}
	return e.GetData(), nil
}

// checkEntry rejects an entry that cannot be stored, before it reaches raft.
func checkEntry(entry *raftpb.Entry) error {
	if term := entry.GetTerm(); term == 0 || term > maxTerm {
		return fmt.Errorf("%w: term %d", errEntry, term)
	}

	b, err := entryBatch(entry)
	if err != nil {
		return err
	}

	header, err := batch.ParseHeader(b)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", errEntry, err)
	case header.Size() != len(b) || len(b) > maxEntryBytes:
		return fmt.Errorf("%w: batch size is %d bytes, entry size is %d bytes", errEntry, header.Size(), len(b))
	case header.Count < 1 || header.LastOffsetDelta != header.Count-1:
		return fmt.Errorf("%w: %d records with last offset delta %d", errEntry, header.Count, header.LastOffsetDelta)
	case header.IsControl() != (entry.GetType() == raftpb.EntryConfChangeV2):
		return fmt.Errorf("%w: control flag does not match entry type %v", errEntry, entry.GetType())
	case !batch.CheckCRC(b):
		return fmt.Errorf("%w: checksum mismatch", errEntry)
	}
	return nil
}

// appendStored appends the entry's batch as it is stored at base.
func appendStored(dst []byte, e *raftpb.Entry, base int64) ([]byte, error) {
	b, err := entryBatch(e)
	if err != nil {
		return dst, err
	}

	at := len(dst)
	dst = append(dst, b...)
	batch.SetBaseOffset(dst[at:], base)
	batch.SetLeaderEpoch(dst[at:], int32(e.GetTerm()))
	return dst, nil
}

// storedEntry is the inverse of appendStored. The entry shares raw's memory.
func storedEntry(index uint64, header batch.Header, raw []byte) (*raftpb.Entry, error) {
	entry := &raftpb.Entry{
		Index: new(index),
		Term:  new(uint64(header.PartitionLeaderEpoch)),
		Type:  raftpb.EntryNormal.Enum(),
		Data:  raw,
	}
	// The only control batches in this log are configuration changes.
	if !header.IsControl() {
		return entry, nil
	}

	data, err := confChangeData(raw)
	if err != nil {
		return nil, fmt.Errorf("offset %d: %w", header.BaseOffset, err)
	}
	entry.Type, entry.Data = raftpb.EntryConfChangeV2.Enum(), data
	return entry, nil
}

// confChangeBatch encodes a configuration change as Kafka's VotersRecord, with raft's encoding of the change in a
// tagged field.
func confChangeBatch(data []byte) ([]byte, error) {
	change, err := parseConfChange(data)
	if err != nil {
		return nil, err
	}
	value := change.members.votersRecord().Append(nil, 0)
	return batch.BuildControl(batch.ControlKRaftVoters, appendTag(value, data), batch.NoTimestamp), nil
}

// confChangeData is the inverse of confChangeBatch.
func confChangeData(raw []byte) ([]byte, error) {
	key, value, err := soleRecord(raw)
	if err != nil {
		return nil, err
	}

	controlType, err := batch.ParseControlKey(key)
	if err != nil {
		return nil, err
	}
	if controlType != batch.ControlKRaftVoters {
		return nil, fmt.Errorf("%w: unexpected control record type %d", errEntry, controlType)
	}

	var record wire.VotersRecord
	reader := wire.NewReader(value)
	record.Decode(reader, 0)
	if reader.Err() != nil {
		return nil, fmt.Errorf("%w: %w", errEntry, reader.Err())
	}

	// Decode skips unknown tagged fields. Without them, the encoding ends with their count, which shows where they start.
	untagged := record.Append(nil, 0)
	data, err := findTag(value, len(untagged)-1)
	if err != nil {
		return nil, err
	}

	// Require the canonical encoding; any other would not be byte-identical on every voter.
	b, err := confChangeBatch(data)
	if err == nil && !bytes.Equal(b[batch.HeaderSize:], raw[batch.HeaderSize:]) {
		err = fmt.Errorf("%w: the voters record does not match its configuration change", errEntry)
	}
	return data, err
}

// confChange is a decoded configuration change and the configuration that results from it.
type confChange struct {
	step    *raftpb.ConfChangeSingle
	members members
	mode    Mode
}

// parseConfChange decodes the data of an EntryConfChangeV2. It accepts only a change of one member, without joint consensus.
func parseConfChange(data []byte) (confChange, error) {
	cc := &raftpb.ConfChangeV2{}
	if err := proto.Unmarshal(data, cc); err != nil {
		return confChange{}, fmt.Errorf("%w: %w", errEntry, err)
	}
	steps := cc.GetChanges()
	if _, joint := cc.EnterJoint(); joint || len(steps) != 1 || steps[0].GetNodeId() == 0 {
		return confChange{}, fmt.Errorf("%w: unsupported configuration change of %d controllers", errEntry, len(steps))
	}

	ms, mode, err := decodeConfig(cc.GetContext())
	if err != nil {
		return confChange{}, fmt.Errorf("%w: %w", errEntry, err)
	}
	return confChange{step: steps[0], members: ms, mode: mode}, nil
}

// soleRecord returns the key and value of a batch's only record.
func soleRecord(raw []byte) (key, value []byte, err error) {
	reader, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
	if err != nil {
		return nil, nil, err
	}

	n := 0
	for ; reader.Next(); n++ {
		key, value = reader.Record().Key, reader.Record().Value
	}
	if reader.Err() != nil {
		return nil, nil, reader.Err()
	}
	if n != 1 {
		return nil, nil, fmt.Errorf("%w: expected 1 record, got %d", errEntry, n)
	}
	return key, value, nil
}

// appendTag appends a tagged field to an encoded record without tagged fields, which ends in a
// zero byte.
func appendTag(record, data []byte) []byte {
	out := wire.AppendUVarint(record[:len(record)-1], 1) // replace the count of 0
	out = wire.AppendUVarint(out, tagRaft)
	out = wire.AppendUVarint(out, uint32(len(data)))
	return append(out, data...)
}

// findTag returns the data of the raft tagged field. The record's tagged fields start at position at.
func findTag(record []byte, at int) ([]byte, error) {
	if at < 0 || at > len(record) {
		return nil, fmt.Errorf("%w: no tagged fields", errEntry)
	}

	reader := wire.NewReader(record[at:])
	for n := reader.UVarint(); n > 0 && reader.Err() == nil; n-- {
		tag, size := reader.UVarint(), reader.UVarint()
		rest := reader.Rest()
		if reader.Err() != nil || int64(size) > int64(len(rest)) {
			break
		}
		if tag == tagRaft {
			return rest[:size:size], nil
		}
		reader = wire.NewReader(rest[size:])
	}
	return nil, fmt.Errorf("%w: the raft tagged field is missing", errEntry)
}

// mustHeader returns the header of an entry's batch. The entry must have passed checkEntry.
func mustHeader(e *raftpb.Entry) batch.Header {
	b, err := entryBatch(e)
	if err != nil {
		panic("BUG: an unchecked entry reached the log: " + err.Error())
	}
	h, err := batch.ParseHeader(b)
	if err != nil {
		panic("BUG: an unchecked entry reached the log: " + err.Error())
	}
	return h
}
