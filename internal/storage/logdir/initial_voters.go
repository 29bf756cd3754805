package logdir

import (
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// votersName is the snapshot at offset 0. Like Kafka's tool, we store the initial controllers
// of a dynamic quorum there (KIP-853).
const votersName = "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"

// WriteInitialVoters durably stores the initial controllers of a dynamic quorum in a metadata directory.
func WriteInitialVoters(fsys vfs.FS, dir string, voters []wire.VotersRecordVoter) error {
	path := filepath.Join(dir, votersName)
	if err := fsys.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	if err := vfs.WriteFileAtomic(fsys, path, votersSnapshot(voters)); err != nil {
		return err
	}
	return fsys.SyncDir(dir)
}

// votersSnapshot returns a snapshot that only contains the voters.
func votersSnapshot(voters []wire.VotersRecordVoter) []byte {
	opts := batch.NoProducer()
	opts.Control = true
	builder := batch.NewBuilder(opts)

	control := func(t batch.ControlType, r wire.Message) {
		builder.Append(0, batch.AppendControlKey(nil, t), r.Append(nil, 0))
	}

	control(batch.ControlSnapshotHeader, &wire.SnapshotHeaderRecord{})
	control(batch.ControlKRaftVersion, &wire.KRaftVersionRecord{KRaftVersion: 1})
	control(batch.ControlKRaftVoters, &wire.VotersRecord{Voters: voters})
	data := builder.Build(nil)

	const before = 3 // number of records in the first batch
	opts.BaseOffset = before
	builder.Reset(opts)
	control(batch.ControlSnapshotFooter, &wire.SnapshotFooterRecord{})
	return append(data, builder.Build(nil)...)
}
