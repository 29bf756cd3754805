package quorum

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

const (
	flushMarkName  = ".brolga_metadata_flushed"
	flushMarkBytes = 8 + 8 + 4 // term, offset, checksum
)

// flushMark records how far the log was synced before entries were acknowledged, which distinguishes damage to them from a torn
// write. It extends hardState.SyncedOffset, and is cheaper to update because it is overwritten in place.
type flushMark struct {
	// term is the hard state's term at the time. A mark of another term is ignored, because the log may have been truncated since.
	term   uint64
	offset int64
}

func (m flushMark) encode() []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, flushMarkBytes), m.term)
	b = binary.BigEndian.AppendUint64(b, uint64(m.offset))
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli()))
}

// decodeFlushMark returns the zero mark for invalid content, which a crash can leave.
func decodeFlushMark(b []byte) flushMark {
	if len(b) != flushMarkBytes || crc32.Checksum(b[:16], castagnoli()) != binary.BigEndian.Uint32(b[16:]) {
		return flushMark{}
	}
	return flushMark{term: binary.BigEndian.Uint64(b), offset: int64(binary.BigEndian.Uint64(b[8:]))}
}

// flushMarkPath returns the mark of the log in dir. It is outside dir, so that it also reveals an old copy of the whole directory.
func flushMarkPath(dir string) string { return filepath.Join(filepath.Dir(dir), flushMarkName) }

// removeFlushMark durably removes the mark of a log that is being replaced.
func removeFlushMark(fsys vfs.FS, dir string) error {
	err := fsys.Remove(flushMarkPath(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, fsys.SyncDir(filepath.Dir(dir)))
}

// loadFlushMark reads the mark of the log in dir. A missing or invalid file yields the zero mark.
func loadFlushMark(fsys vfs.FS, dir string) (flushMark, error) {
	b, err := vfs.ReadFile(fsys, flushMarkPath(dir), flushMarkBytes)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, vfs.ErrTooLarge) {
		err = nil
	}
	return decodeFlushMark(b), err
}

// flushedOffset returns the offset below which a missing or invalid batch is lost data.
func flushedOffset(h *hardState, m flushMark) int64 {
	if m.term != h.Term {
		return h.SyncedOffset
	}
	return max(h.SyncedOffset, m.offset)
}

// saveMark durably records that the log is synced up to offset.
func (d *disk) saveMark(offset int64) error {
	if d.markFile == nil {
		f, err := d.fs.Open(flushMarkPath(d.dir), os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			return err
		}
		d.markFile = f
		// The file may be new, or have a length that decodeFlushMark rejects.
		if err := errors.Join(f.Truncate(flushMarkBytes), d.fs.SyncDir(filepath.Dir(d.dir))); err != nil {
			return err
		}
	}

	d.mark = flushMark{term: d.saved.Term, offset: offset}
	if _, err := d.markFile.WriteAt(d.mark.encode(), 0); err != nil {
		return err
	}
	return d.markFile.Datasync()
}

// lowerMark withdraws the mark's claim on the offsets from offset on, before they are removed. It writes even if the mark is
// already low enough, because a killed process may not have synced it.
func (d *disk) lowerMark(offset int64) error {
	return d.saveMark(min(offset, flushedOffset(&d.saved, d.mark)))
}
