package backup

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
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
}

// entry is the state of one partition.
type entry struct {
	Key metadata.PartitionID
	Log metadata.RemoteLog
	// RewrittenMs is as in catalog.Partition.
	RewrittenMs int64
	// Epoch is the leader epoch at the checkpoint, or -1 if the broker has no offsets for the partition.
	Epoch int32
	// Complete is set if Log ends at the checkpoint.
	Complete bool
}

// message is the argument or the result of an operation. It is sent as a wire.BackupMessage instead of JSON, because it may
// describe 100,000 partitions.
type message struct {
	attempt  attemptID           // in requests
	progress wire.BackupProgress // in responses
	entries  []entry
	// problem is the first reason why a partition was not uploaded.
	problem string
}

var errMalformed = errors.New("malformed backup message")

// encode returns a wire.BackupMessage, followed by the text of m.problem.
func (m *message) encode() []byte {
	id := m.attempt
	encoded := wire.BackupMessage{
		Progress: m.progress,
		Entries:  make([]wire.BackupEntry, len(m.entries)),
		Attempt: wire.BackupAttempt{
			StorageId:       id.StorageID,
			ProbeId:         id.Probe.ID,
			ProbeGeneration: id.Probe.Generation,
			Coordinator:     id.Coordinator,
			Offset:          id.Offset,
		},
	}

	for i, e := range m.entries {
		log, manifest := e.Log, e.Log.Manifest
		encoded.Entries[i] = wire.BackupEntry{
			TopicId: e.Key.TopicID, Partition: e.Key.Partition, RewrittenMs: e.RewrittenMs, Epoch: e.Epoch, Complete: e.Complete,
			ManifestObject: manifest.Object, ManifestGeneration: manifest.Generation,
			ManifestOffset: manifest.Offset, ManifestLength: manifest.Length,
			StartOffset: log.StartOffset, EndOffset: log.EndOffset, LastEpoch: log.LastEpoch, Bytes: log.Bytes, Version: log.Version,
		}
	}
	return append(encoded.Append(nil, 0), m.problem...)
}

func decodeMessage(b []byte) (*message, error) {
	var decoded wire.BackupMessage
	reader := wire.NewReader(b)
	decoded.Decode(reader, 0)
	switch {
	case reader.Err() != nil:
		return nil, errMalformed
	case decoded.Version != 0:
		return nil, fmt.Errorf("%w: unknown version %d", errMalformed, decoded.Version)
	}

	id := decoded.Attempt
	msg := &message{
		progress: decoded.Progress,
		entries:  make([]entry, len(decoded.Entries)),
		problem:  string(reader.Rest()),
		attempt: attemptID{
			StorageID:   id.StorageId,
			Probe:       remotelog.Object{ID: id.ProbeId, Generation: id.ProbeGeneration},
			Coordinator: id.Coordinator,
			Offset:      id.Offset,
		},
	}

	for i, e := range decoded.Entries {
		log := metadata.RemoteLog{StartOffset: e.StartOffset, EndOffset: e.EndOffset, LastEpoch: e.LastEpoch, Bytes: e.Bytes, Version: e.Version}
		log.Manifest = metadata.ManifestLocation{
			Object: e.ManifestObject, Generation: e.ManifestGeneration, Offset: e.ManifestOffset, Length: e.ManifestLength,
		}
		// An entry without a manifest need not be a valid pointer: the response to opResume uses it for a range of offsets.
		if !log.Valid() && log.Manifest != (metadata.ManifestLocation{}) {
			return nil, fmt.Errorf("%w: invalid manifest pointer", errMalformed)
		}

		key := metadata.PartitionID{TopicID: e.TopicId, Partition: e.Partition}
		msg.entries[i] = entry{Key: key, Log: log, RewrittenMs: e.RewrittenMs, Epoch: e.Epoch, Complete: e.Complete}
	}
	return msg, nil
}

// emptyLog returns a remote log without records that starts and ends at offset.
func emptyLog(offset int64) metadata.RemoteLog {
	return metadata.RemoteLog{StartOffset: offset, EndOffset: offset, LastEpoch: -1}
}
