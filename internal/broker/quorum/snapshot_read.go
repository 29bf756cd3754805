package quorum

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxSnapshotBatchBytes limits a batch when reading a snapshot.
	maxSnapshotBatchBytes = 2 * maxEntryBytes
	// snapshotTagVersion is the version of the raft tagged field in the snapshot header.
	snapshotTagVersion = 1
)

var errSnapshot = errors.New("corrupt snapshot")

// snapshotHeader describes a snapshot.
type snapshotHeader struct {
	ID              SnapshotID
	Index           uint64 // raft index of the last entry in the snapshot
	LastTimestampMs int64
	Members         members
	Mode            Mode
}

// position returns the log position of the snapshot.
func (h *snapshotHeader) position() position {
	return position{index: h.Index, endOffset: h.ID.EndOffset, term: uint64(h.ID.Epoch)}
}

// snapshotReader reads the batches of a snapshot file and checks each one: length, checksum,
// epoch and offsets.
type snapshotReader struct {
	id     SnapshotID
	file   vfs.File
	size   int64
	pos    int64
	offset int64 // base offset that the next batch must have
	buf    []byte
}

func openSnapshot(fsys vfs.FS, path string, id SnapshotID) (*snapshotReader, error) {
	f, err := fsys.Open(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	size, err := f.Size()
	if err != nil {
		f.Close()
		return nil, err
	}
	return &snapshotReader{id: id, file: f, size: size}, nil
}

func (r *snapshotReader) close() { r.file.Close() }

// next returns the next batch, which is valid until the next call, or nil at the end of the
// file.
func (r *snapshotReader) next() (batch.Header, []byte, error) {
	if r.pos == r.size {
		return batch.Header{}, nil, nil
	}

	var head [batch.HeaderSize]byte
	if r.size-r.pos < batch.HeaderSize {
		return batch.Header{}, nil, fmt.Errorf("%w: truncated at position %d", errSnapshot, r.pos)
	}
	if err := vfs.ReadFull(r.file, head[:], r.pos); err != nil {
		return batch.Header{}, nil, err
	}

	header, err := batch.ParseHeader(head[:])
	switch {
	case err != nil:
		return header, nil, fmt.Errorf("%w: at position %d: %w", errSnapshot, r.pos, err)
	case header.Size() > maxSnapshotBatchBytes || int64(header.Size()) > r.size-r.pos:
		return header, nil, fmt.Errorf("%w: invalid batch size %d at position %d", errSnapshot, header.Size(), r.pos)
	case header.BaseOffset != r.offset || header.PartitionLeaderEpoch != r.id.Epoch ||
		header.Count < 1 || header.LastOffsetDelta != header.Count-1:
		return header, nil, fmt.Errorf("%w: unexpected batch at position %d", errSnapshot, r.pos)
	}

	if cap(r.buf) < header.Size() {
		r.buf = make([]byte, header.Size())
	}
	r.buf = r.buf[:header.Size()]
	if err := vfs.ReadFull(r.file, r.buf, r.pos); err != nil {
		return header, nil, err
	}
	if !batch.CheckCRC(r.buf) {
		return header, nil, fmt.Errorf("%w: checksum mismatch at position %d", errSnapshot, r.pos)
	}

	r.pos += int64(header.Size())
	r.offset = header.NextOffset()
	return header, r.buf, nil
}

// header reads the first batch.
func (r *snapshotReader) header() (snapshotHeader, error) {
	h, raw, err := r.next()
	if err != nil {
		return snapshotHeader{}, err
	}
	if raw == nil || !h.IsControl() {
		return snapshotHeader{}, fmt.Errorf("%w: no header", errSnapshot)
	}

	key, value, err := firstRecord(raw)
	if err != nil {
		return snapshotHeader{}, fmt.Errorf("%w: header: %w", errSnapshot, err)
	}
	if t, err := batch.ParseControlKey(key); err != nil || t != batch.ControlSnapshotHeader {
		return snapshotHeader{}, fmt.Errorf("%w: expected a header, got control record type %d", errSnapshot, t)
	}
	return decodeSnapshotHeader(r.id, value)
}

// decodeSnapshotHeader decodes Kafka's SnapshotHeaderRecord, including the raft tagged field.
func decodeSnapshotHeader(id SnapshotID, value []byte) (snapshotHeader, error) {
	var record wire.SnapshotHeaderRecord
	reader := wire.NewReader(value)
	record.Decode(reader, 0)
	if reader.Err() != nil {
		return snapshotHeader{}, fmt.Errorf("%w: header: %w", errSnapshot, reader.Err())
	}

	// Decode skips unknown tagged fields. Without them, the encoding ends with their count, which shows where they start.
	tag, err := findTag(value, len(record.Append(nil, 0))-1)
	if err != nil {
		return snapshotHeader{}, fmt.Errorf("%w: not written by brolga: %w", errSnapshot, err)
	}

	tagReader := wire.NewReader(tag)
	version, index := tagReader.Int8(), uint64(tagReader.Int64())
	if tagReader.Err() == nil && version > snapshotTagVersion {
		return snapshotHeader{}, newerFormat("snapshot "+id.String(), int(version), snapshotTagVersion)
	}
	if tagReader.Err() != nil || version != snapshotTagVersion || index == 0 || index > maxIndex {
		return snapshotHeader{}, fmt.Errorf("%w: invalid raft tagged field (version %d, index %d)", errSnapshot, version, index)
	}

	ms, mode, err := decodeConfig(tagReader.Rest())
	if errors.Is(err, ErrNewerFormat) {
		return snapshotHeader{}, err // not damage, so the loader must not skip the snapshot
	}
	if err != nil {
		return snapshotHeader{}, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	return snapshotHeader{ID: id, Index: index, LastTimestampMs: record.LastContainedLogTimestamp, Members: ms, Mode: mode}, nil
}

// walkSnapshot reads and validates a whole snapshot, including its footer. fn, if not nil, is called with the value of
// each data record and must not retain it.
func walkSnapshot(fsys vfs.FS, dir string, id SnapshotID, suffix string, fn func(value []byte) error) (snapshotHeader, error) {
	path := filepath.Join(dir, id.String()+suffix)
	r, err := openSnapshot(fsys, path, id)
	if err != nil {
		return snapshotHeader{}, err
	}
	defer r.close()

	header, err := r.header()
	if err == nil {
		err = r.data(fn)
	}
	if err != nil {
		return header, fmt.Errorf("%s: %w", path, err)
	}
	return header, nil
}

// data reads the data batches and the footer, which must be the last batch.
func (r *snapshotReader) data(fn func(value []byte) error) error {
	for {
		h, raw, err := r.next()
		switch {
		case err != nil:
			return err
		case raw == nil:
			return fmt.Errorf("%w: no footer", errSnapshot)
		case h.IsControl():
			return r.footer(raw)
		}
		if err := eachValue(raw, fn); err != nil {
			return err
		}
	}
}

// footer checks that a control batch is the footer and ends the file.
func (r *snapshotReader) footer(raw []byte) error {
	key, _, err := firstRecord(raw)
	if err != nil {
		return fmt.Errorf("%w: footer: %w", errSnapshot, err)
	}
	if t, err := batch.ParseControlKey(key); err != nil || t != batch.ControlSnapshotFooter {
		return fmt.Errorf("%w: unexpected control record type %d", errSnapshot, t)
	}
	if r.pos != r.size {
		return fmt.Errorf("%w: %d bytes after the footer", errSnapshot, r.size-r.pos)
	}
	return nil
}

// firstRecord returns the key and value of a batch's first record.
func firstRecord(raw []byte) (key, value []byte, err error) {
	r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
	if err != nil {
		return nil, nil, err
	}
	if !r.Next() {
		if r.Err() != nil {
			return nil, nil, r.Err()
		}
		return nil, nil, errors.New("no record")
	}
	return r.Record().Key, r.Record().Value, nil
}

// eachValue calls fn, which may be nil, for the value of each record of a batch.
func eachValue(raw []byte, fn func(value []byte) error) error {
	reader, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
	if err != nil {
		return err
	}
	for reader.Next() {
		if fn == nil {
			continue
		}
		if err := fn(reader.Record().Value); err != nil {
			return err
		}
	}
	return reader.Err()
}
