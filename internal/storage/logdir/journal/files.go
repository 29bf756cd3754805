package journal

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// MinBytes is the size of a new journal.
const MinBytes = 2 * minFileBytes

const minFileBytes = 8 * blockBytes

// Create creates a journal of MinBytes in a directory that has none. It grows once SetLimit allows it. salt must be unpredictable, and
// now is a monotonic clock.
func Create(fsys vfs.FS, dir string, salt [16]byte, now func() time.Duration) (*Journal, error) {
	j := &Journal{
		fs:        fsys,
		dir:       dir,
		salt:      salt,
		now:       now,
		writing:   make(chan struct{}, 1),
		pending:   make([]byte, frameHeaderSize),
		spare:     make([]byte, frameHeaderSize),
		fileBytes: minFileBytes,
		position:  blockBytes, // the first block of each file is its header, with sequence number 0
		next:      1,
		first:     1,
		current:   map[string]int64{},
		discarded: map[string]bool{},
	}
	j.saved = checkpoint{Active: true, Salt: salt, FileBytes: minFileBytes, First: 1, Synced: 1}
	j.synced.Store(1)

	if err := j.createFiles(); err != nil {
		return nil, errors.Join(err, j.Remove())
	}
	j.mu.Rules = j.checkInvariants
	return j, nil
}

func (j *Journal) createFiles() error {
	// The checkpoint is inactive until both files are durable, so that a crash in between does not look like damage.
	if err := writeCheckpoint(j.fs, j.dir, checkpoint{}); err != nil {
		return err
	}

	header := finishFrame(make([]byte, frameHeaderSize), j.salt, 0, minFileBytes)
	for i := range j.files {
		f, err := j.fs.Open(filePath(j.dir, uint8(i)), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o640)
		if err != nil {
			return err
		}
		j.files[i] = f
		vfs.BypassCache(f)
		if err := j.writeAt(uint8(i), header, 0); err != nil {
			return err
		}
	}

	if err := j.fs.SyncDir(j.dir); err != nil {
		return err
	}
	return writeCheckpoint(j.fs, j.dir, j.saved)
}

// writeAt durably writes whole blocks to a file.
func (j *Journal) writeAt(file uint8, blocks []byte, position int64) error {
	f, length, end := j.files[file], j.lengths[file].Load(), position+int64(len(blocks))
	if end >= length { // the write would hide a truncation from Missing
		if size, err := f.Size(); err == nil && size < length {
			j.wasTruncated.Store(true)
		}
	}

	_, err := f.WriteAt(blocks, position)
	if err == nil {
		err = f.Datasync()
	}
	if err == nil {
		j.lengths[file].Store(max(length, end))
	}
	return err
}

func writeCheckpoint(fsys vfs.FS, dir string, c checkpoint) error {
	c.Version = formatVersion
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, CheckpointName), encode(c))
}

// Missing reports whether a file has been deleted or truncated while the journal was open.
func (j *Journal) Missing() bool {
	// The lengths are read first, because the files may be growing.
	lengths := []int64{j.lengths[0].Load(), j.lengths[1].Load(), 0}
	for i, name := range []string{fileNames[0], fileNames[1], CheckpointName} {
		if info, err := j.fs.Stat(filepath.Join(j.dir, name)); err != nil || info.Size() < lengths[i] {
			return true
		}
	}
	return j.wasTruncated.Load()
}

// Exists reports whether dir may have any file of a journal.
func Exists(fsys vfs.FS, dir string) bool {
	for _, name := range []string{CheckpointName, fileNames[0], fileNames[1]} {
		if _, err := fsys.Stat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return true
		}
	}
	return false
}

// Remove durably removes the journal of dir, which must not be open. The caller must have synced its records in their logs.
func Remove(fsys vfs.FS, dir string) error {
	// The checkpoint is made inactive first and removed last, so that a crash in between does not look like damage.
	if err := writeCheckpoint(fsys, dir, checkpoint{}); err != nil {
		return err
	}
	for _, name := range []string{fileNames[0], fileNames[1], CheckpointName} {
		if err := fsys.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := fsys.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// Abandon replaces a damaged journal with an empty one, and keeps its two files with the suffix ".lost".
func Abandon(fsys vfs.FS, dir string) error {
	for i := range fileNames {
		name := filePath(dir, uint8(i))
		if err := fsys.Rename(name, name+".lost"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return writeCheckpoint(fsys, dir, checkpoint{})
}

func closeFiles(files [2]vfs.File) {
	for _, f := range files {
		if f != nil {
			_ = f.Close() // durability is established by Sync
		}
	}
}
