package backup

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/remote/remotelog"
	"github.com/brolga-io/brolga/internal/wire"
)

// The operations of the Backup API. The package documentation describes the steps.
const (
	opBegin   = "begin" // the request's entries are the partitions whose backlog is uploaded; responds like opPoll
	opPrepare = "prepare"
	opPause   = "pause"
	opResume  = "resume" // the response's entries have the offsets and epochs of the checkpoint
	opUpload  = "upload" // the request's entries are the partitions to upload; responds like opPoll
	opPoll    = "poll"   // waits for the uploads; once they are done, the response's entries are their results
	opEnd     = "end"    // releases everything
)

// attemptID identifies an attempt, and describes it to the brokers.
type attemptID struct {
	StorageID wire.UUID
	// Probe is an object that the coordinator has stored for this attempt. It has the generation of the attempt's objects.
	Probe       remotelog.Object
	Coordinator int32
	// Offset is the end offset of the coordinator's metadata when the attempt began.
	Offset int64
	// Verify is set if the manifests to extend may be damaged.
	Verify bool
}

// progress is the state of a broker's part of an attempt.
type progress struct {
	// Done is set once the uploads of a step have ended, and More if that left part of the backlog for another attempt.
	Done, More bool
	// Paused is set in the response to opResume if the pause was not interrupted.
	Paused      bool
	PauseMicros int64
	Partitions  int32 // uploaded up to the checkpoint
	Bytes       int64
}

// entry is the state of one partition.
type entry struct {
	Key metadata.RemoteLogKey
	Log metadata.RemoteLog
	// RewrittenMs is as in catalog.Partition.
	RewrittenMs int64
	// Epoch is the leader epoch at the checkpoint, or -1 if the broker has no offsets for the partition.
	Epoch int32
	// Complete is set if Log ends at the checkpoint.
	Complete bool
}

// header is the fixed part of a message.
type header struct {
	Version  int16
	Attempt  attemptID // in requests
	Progress progress  // in responses
	Entries  int32
}

// message is the argument or the result of an operation. Its fields are encoded in order, big-endian and without padding,
// because it may describe 100,000 partitions.
type message struct {
	header
	entries []entry
	// problem is the first reason why a partition was not uploaded.
	problem string
}

var errMalformed = errors.New("malformed backup message")

func (m *message) encode() []byte {
	h := m.header
	h.Entries = int32(len(m.entries))
	b, err := binary.Append(nil, binary.BigEndian, &h)
	if err == nil {
		b, err = binary.Append(b, binary.BigEndian, m.entries)
	}
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return append(b, m.problem...)
}

func decodeMessage(b []byte) (*message, error) {
	m := new(message)
	n, err := binary.Decode(b, binary.BigEndian, &m.header)
	switch {
	case err != nil || m.Entries < 0 || int(m.Entries) > (len(b)-n)/binary.Size(entry{}):
		return nil, errMalformed
	case m.Version != 0:
		return nil, fmt.Errorf("%w: unknown version %d", errMalformed, m.Version)
	}
	b, m.entries = b[n:], make([]entry, m.Entries)
	if n, err = binary.Decode(b, binary.BigEndian, m.entries); err != nil {
		return nil, errMalformed
	}
	for i := range m.entries {
		if !m.entries[i].Log.Valid() && m.entries[i].Log.Manifest != (metadata.ManifestLocation{}) {
			return nil, fmt.Errorf("%w: invalid manifest pointer", errMalformed)
		}
	}
	m.problem = string(b[n:])
	return m, nil
}

// emptyLog returns a remote log without records that starts and ends at offset.
func emptyLog(offset int64) metadata.RemoteLog {
	return metadata.RemoteLog{StartOffset: offset, EndOffset: offset, LastEpoch: -1}
}
