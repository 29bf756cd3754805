package batch

import "encoding/binary"

// ControlType is the kind of a control record.
type ControlType int16

// The control record types (KIP-98, KIP-595, KIP-630, KIP-853).
const (
	ControlAbort          ControlType = 0
	ControlCommit         ControlType = 1
	ControlLeaderChange   ControlType = 2
	ControlSnapshotHeader ControlType = 3
	ControlSnapshotFooter ControlType = 4
	ControlKRaftVersion   ControlType = 5
	ControlKRaftVoters    ControlType = 6
)

// ParseControlKey returns the type in a control record's key. Unknown types are returned
// unchanged; readers skip them.
func ParseControlKey(key []byte) (ControlType, error) {
	if len(key) < 4 {
		return 0, errorf(InvalidRecord, "Invalid control record key of %d bytes", len(key))
	}
	if version := int16(binary.BigEndian.Uint16(key)); version < 0 {
		return 0, errorf(InvalidRecord, "Invalid version %d of a control record key", version)
	}
	return ControlType(binary.BigEndian.Uint16(key[2:])), nil
}

// AppendControlKey appends the key of a control record.
func AppendControlKey(dst []byte, t ControlType) []byte {
	dst = binary.BigEndian.AppendUint16(dst, 0) // version
	return binary.BigEndian.AppendUint16(dst, uint16(t))
}

// EndTxnMarker is the content of a transaction marker.
type EndTxnMarker struct {
	Commit           bool
	CoordinatorEpoch int32
}

// BuildMarker returns the one-record control batch that ends a producer's
// transaction.
func BuildMarker(producerID int64, producerEpoch int16, marker EndTxnMarker, timestampMs int64) []byte {
	controlType := ControlAbort
	if marker.Commit {
		controlType = ControlCommit
	}

	value := binary.BigEndian.AppendUint16(nil, 0) // version
	value = binary.BigEndian.AppendUint32(value, uint32(marker.CoordinatorEpoch))

	opts := NoProducer()
	opts.ProducerID, opts.ProducerEpoch = producerID, producerEpoch
	opts.Transactional, opts.Control = true, true

	builder := NewBuilder(opts)
	builder.Append(timestampMs, AppendControlKey(nil, controlType), value)
	return builder.Build(nil)
}

// BuildControl returns a control batch with one record and no producer, as in the metadata
// log.
func BuildControl(t ControlType, value []byte, timestampMs int64) []byte {
	opts := NoProducer()
	opts.Control = true
	builder := NewBuilder(opts)
	builder.Append(timestampMs, AppendControlKey(nil, t), value)
	return builder.Build(nil)
}

// ParseMarker decodes the transaction marker in the control batch b; ok is false if b is empty
// or has another type of control record.
func ParseMarker(b []byte) (marker EndTxnMarker, timestampMs int64, ok bool, err error) {
	reader, err := NewReader(b, OutputCap(len(b)))
	if err != nil {
		return marker, 0, false, err
	}
	if !reader.Next() {
		return marker, 0, false, reader.Err() // nil if the batch is empty
	}

	record := reader.Record()
	controlType, err := ParseControlKey(record.Key)
	if err != nil {
		return marker, 0, false, err
	}
	if controlType != ControlAbort && controlType != ControlCommit {
		return marker, record.Timestamp, false, nil
	}

	// The value has a version of two bytes and a coordinator epoch of four.
	if len(record.Value) < 6 {
		return marker, 0, false, errorf(InvalidRecord, "Invalid transaction marker of %d bytes", len(record.Value))
	}
	marker = EndTxnMarker{Commit: controlType == ControlCommit, CoordinatorEpoch: int32(binary.BigEndian.Uint32(record.Value[2:]))}
	return marker, record.Timestamp, true, nil
}
