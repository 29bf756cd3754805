package dumplog

import (
	"encoding/binary"
	"fmt"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// jsonMessage is a stored message that can be printed as JSON.
type jsonMessage interface {
	wire.Message
	AppendJSON(dst []byte, version int16) []byte
}

// controlText returns the description of a control record, which is printed after its metadata.
func controlText(record *batch.Record) (string, error) {
	kind, err := batch.ParseControlKey(record.Key)
	if err != nil {
		return "", &java.Exception{Class: java.ErrorsPackage + "InvalidRecordException", Text: err.Error(), Cause: err}
	}

	switch kind {
	case batch.ControlAbort, batch.ControlCommit:
		// The value is a version of two bytes and a coordinator epoch of four.
		if len(record.Value) < 6 {
			return "", &java.Exception{Class: java.ErrorsPackage + "InvalidRecordException",
				Text: fmt.Sprintf("Invalid value size found for end transaction marker. Must have at least 6 bytes, but found only %d",
					len(record.Value))}
		}
		name := map[batch.ControlType]string{batch.ControlAbort: "ABORT", batch.ControlCommit: "COMMIT"}[kind]
		return fmt.Sprintf(" endTxnMarker: %s coordinatorEpoch: %d", name, int32(binary.BigEndian.Uint32(record.Value[2:]))), nil
	case batch.ControlLeaderChange:
		return controlJSON(" LeaderChange: ", record, &wire.LeaderChangeMessage{}, 1), nil
	case batch.ControlSnapshotHeader:
		return controlJSON(" SnapshotHeader ", record, &wire.SnapshotHeaderRecord{}, 0), nil
	case batch.ControlSnapshotFooter:
		return controlJSON(" SnapshotFooter ", record, &wire.SnapshotFooterRecord{}, 0), nil
	case batch.ControlKRaftVersion:
		return controlJSON(" KRaftVersion ", record, &wire.KRaftVersionRecord{}, 0), nil
	case batch.ControlKRaftVoters:
		return controlJSON(" KRaftVoters ", record, &wire.VotersRecord{}, 0), nil
	}

	id := int16(binary.BigEndian.Uint16(record.Key[2:])) // the type follows the key's version
	return fmt.Sprintf(" controlType: UNKNOWN(%d)", id), nil
}

// controlJSON formats a control record as JSON. The record's value starts with its own version number, which is limited to highest.
func controlJSON(title string, record *batch.Record, message jsonMessage, highest int16) string {
	version := int16(0)
	if len(record.Value) >= 2 {
		version = max(0, min(int16(binary.BigEndian.Uint16(record.Value)), highest))
	}

	in := wire.NewReader(record.Value)
	message.Decode(in, version)
	if err := in.Err(); err != nil {
		return title + "cannot be read: " + err.Error()
	}
	return title + string(message.AppendJSON(nil, version))
}
