package clusterrestore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// FileName is the file in the metadata directory that holds the plan until the node has joined the restored cluster. It
	// consists of fileMagic, the source's cluster ID, the length-prefixed records and a CRC-32 of all of these.
	FileName     = "restore.plan"
	fileMagic    = "brolga restore plan 1\n"
	maxFileBytes = 1 << 30
)

func appendRecords(dst []byte, records []wire.Record) []byte {
	var stored []byte
	for _, r := range records {
		stored = wire.AppendMetadataRecord(stored[:0], r, metadata.RecordVersion(r, metadata.LastMetadataVersion))
		dst = wire.AppendCompactBytes(dst, stored)
	}
	return dst
}

func (p *Plan) encode() []byte {
	data := appendRecords(wire.AppendCompactString([]byte(fileMagic), p.SourceClusterID), p.Records)
	return binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))
}

func decode(data []byte) (*Plan, error) {
	end := len(data) - crc32.Size
	if end < len(fileMagic) || !bytes.HasPrefix(data, []byte(fileMagic)) {
		return nil, errors.New("unknown format")
	}
	if crc32.ChecksumIEEE(data[:end]) != binary.BigEndian.Uint32(data[end:]) {
		return nil, errors.New("checksum mismatch")
	}

	in := wire.NewReader(data[len(fileMagic):end])
	plan := &Plan{SourceClusterID: in.CompactString()}
	complete := false
	for in.Err() == nil && in.Remaining() > 0 {
		record, _, err := wire.DecodeMetadataRecord(in.CompactBytes())
		if err != nil {
			return nil, err
		}
		plan.Records = append(plan.Records, record)
		_, complete = record.(*wire.RestoreRecord) // only the last record counts
	}
	if in.Err() != nil || !complete {
		return nil, errors.New("the records are incomplete")
	}
	return plan, nil
}

// ReadPlan returns the plan in a metadata directory, or nil if there is none.
func ReadPlan(fsys vfs.FS, dir string) (*Plan, error) {
	path := filepath.Join(dir, FileName)
	data, err := vfs.ReadFile(fsys, path, maxFileBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", path, err)
	}

	p, err := decode(data)
	if err != nil {
		return nil, fmt.Errorf("invalid restore plan %s: %w; run brolga restore cluster again with this release", path, err)
	}
	return p, nil
}

// Write durably stores the plan in a metadata directory, which it creates if necessary. It replaces an earlier plan.
func (p *Plan) Write(fsys vfs.FS, dir string) error {
	if err := makeDir(fsys, dir); err != nil {
		return err
	}
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, FileName), p.encode())
}

// makeDir creates a directory if necessary, and syncs its parents so that it survives a crash.
func makeDir(fsys vfs.FS, dir string) error {
	unsynced, err := vfs.MakeDir(fsys, dir)
	if err != nil {
		return fmt.Errorf("failed to create %s: %w", dir, err)
	}
	if unsynced == nil {
		unsynced = []string{filepath.Dir(dir)} // an interrupted run may have created the directory
	}
	for _, parent := range unsynced {
		if err := fsys.SyncDir(parent); err != nil {
			return fmt.Errorf("failed to sync %s: %w", parent, err)
		}
	}
	return nil
}
