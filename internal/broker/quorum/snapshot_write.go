package quorum

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// snapshotBatchBytes is the approximate size of a snapshot's data batches.
const snapshotBatchBytes = 1 << 20

// snapshotWriter writes a snapshot as a .part file.
type snapshotWriter struct {
	header  snapshotHeader
	file    vfs.File
	pos     int64
	offset  int64 // base offset of the next batch
	pending int   // bytes of the values in builder
	count   int   // records in builder
	builder *batch.Builder
	buf     []byte
}

// writeSnapshot writes a snapshot, reads it back to verify it, and then gives it its final
// name. records calls add with the value of each record.
func writeSnapshot(fsys vfs.FS, dir string, header snapshotHeader, records func(add func(value []byte) error) error) error {
	part := filepath.Join(dir, header.ID.String()+partSuffix)
	if err := writePart(fsys, part, header, records); err != nil {
		return fmt.Errorf("%s: %w", part, err)
	}
	if _, err := walkSnapshot(fsys, dir, header.ID, partSuffix, nil); err != nil {
		return err
	}
	return publishPart(fsys, dir, header.ID)
}

// publishPart gives a verified and synced .part file its final name.
func publishPart(fsys vfs.FS, dir string, id SnapshotID) error {
	path := filepath.Join(dir, id.String())
	if err := fsys.Rename(path+partSuffix, path); err != nil {
		return err
	}
	return fsys.SyncDir(dir)
}

// writePart writes and syncs a snapshot at the path part, without verifying it.
func writePart(fsys vfs.FS, part string, header snapshotHeader, records func(add func(value []byte) error) error) error {
	file, err := fsys.Open(part, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}

	writer := &snapshotWriter{header: header, file: file, builder: batch.NewBuilder(batch.NoProducer())}
	err = writer.begin()
	if err == nil {
		err = records(writer.add)
	}
	if err == nil {
		err = writer.end()
	}

	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	return err
}

// begin writes the header batch: Kafka's header record with the raft tagged field and, as in Kafka, the KRaft version
// and the voters only for a dynamic quorum. Kafka would otherwise make a static quorum dynamic, or fail before 3.9.
func (w *snapshotWriter) begin() error {
	tag := wire.AppendInt8(nil, snapshotTagVersion)
	tag = wire.AppendInt64(tag, int64(w.header.Index))
	tag = appendConfig(tag, w.header.Members, w.header.Mode)
	rec := wire.SnapshotHeaderRecord{LastContainedLogTimestamp: w.header.LastTimestampMs}

	w.reset(true)
	w.control(batch.ControlSnapshotHeader, appendTag(rec.Append(nil, 0), tag))
	if w.header.Mode.Dynamic || w.header.Members.hasJoined() {
		w.control(batch.ControlKRaftVersion, (&wire.KRaftVersionRecord{KRaftVersion: 1}).Append(nil, 0))
		w.control(batch.ControlKRaftVoters, w.header.Members.votersRecord().Append(nil, 0))
	}
	if err := w.flush(); err != nil {
		return err
	}

	w.reset(false)
	return nil
}

// add appends one data record.
func (w *snapshotWriter) add(value []byte) error {
	if len(value) > maxEntryBytes {
		return fmt.Errorf("a record of %d bytes is too large for a snapshot", len(value))
	}

	if w.count > 0 && w.pending+len(value) > snapshotBatchBytes {
		if err := w.flush(); err != nil {
			return err
		}
		w.reset(false)
	}

	w.builder.Append(w.header.LastTimestampMs, nil, value)
	w.pending += len(value)
	w.count++
	return nil
}

// end writes the footer and syncs the file.
func (w *snapshotWriter) end() error {
	if err := w.flush(); err != nil {
		return err
	}

	w.reset(true)
	w.control(batch.ControlSnapshotFooter, (&wire.SnapshotFooterRecord{}).Append(nil, 0))
	if err := w.flush(); err != nil {
		return err
	}

	return w.file.Sync()
}

// control appends a control record to the batch.
func (w *snapshotWriter) control(t batch.ControlType, value []byte) {
	w.builder.Append(w.header.LastTimestampMs, batch.AppendControlKey(nil, t), value)
	w.count++
}

// reset starts the next batch.
func (w *snapshotWriter) reset(control bool) {
	o := batch.NoProducer()
	o.BaseOffset, o.LeaderEpoch, o.Control = w.offset, w.header.ID.Epoch, control
	w.builder.Reset(o)
	w.pending, w.count = 0, 0
}

// flush writes the batch, unless it is empty.
func (w *snapshotWriter) flush() error {
	if w.count == 0 {
		return nil
	}

	w.buf = w.builder.Build(w.buf[:0])
	if _, err := w.file.WriteAt(w.buf, w.pos); err != nil {
		return err
	}
	w.pos += int64(len(w.buf))
	w.offset += int64(w.count)
	return nil
}
