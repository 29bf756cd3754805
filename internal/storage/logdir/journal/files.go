package journal

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// MinBytes is the size of the smallest journal.
const MinBytes = 16 * blockBytes

// Create allocates a journal of size bytes, at least MinBytes, in a directory that has none. salt must be unpredictable.
func Create(fsys vfs.FS, dir string, size int64, salt [16]byte) (*Journal, error) {
	j := &Journal{
		fs:        fsys,
		dir:       dir,
		salt:      salt,
		fileBytes: size / 2 / blockBytes * blockBytes,
		writing:   make(chan struct{}, 1),
		pending:   make([]byte, frameHeaderSize),
		spare:     make([]byte, frameHeaderSize),
		position:  blockBytes, // the first block of each file is its header, with sequence number 0
		next:      1,
		first:     1,
		current:   map[string]int64{},
		discarded: map[string]bool{},
	}
	j.saved = checkpoint{Active: true, Salt: salt, FileBytes: j.fileBytes, First: 1, Synced: 1}
	j.synced.Store(1)
	j.written = [2]int64{blockBytes, blockBytes}

	if err := j.createFiles(); err != nil {
		return nil, errors.Join(err, j.Remove())
	}
	return j, nil
}

func (j *Journal) createFiles() error {
	// The checkpoint is inactive until both files are durable, so that a crash in between does not look like damage.
	if err := writeCheckpoint(j.fs, j.dir, checkpoint{}); err != nil {
		return err
	}

	for i := range j.files {
		f, err := j.fs.Open(filePath(j.dir, uint8(i)), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o640)
		if err != nil {
			return err
		}
		j.files[i] = f
		if err := j.allocate(f); err != nil {
			return err
		}
	}

	if err := j.fs.SyncDir(j.dir); err != nil {
		return err
	}
	return writeCheckpoint(j.fs, j.dir, j.saved)
}

// allocate reserves the space of a file. Prefill writes it later.
func (j *Journal) allocate(f vfs.File) error {
	if err := vfs.Allocate(f, j.fileBytes); err != nil {
		return err
	}
	if _, err := f.WriteAt(encode(frameHeader{Salt: j.salt}), 0); err != nil {
		return err
	}
	return f.Sync()
}

// Prefill writes zeros to the next part of the files that has never been written, if there is any. The first sync of a block must
// also commit file system metadata, which Prefill spares the frames. Filling whole files at once would stall the disk instead.
// Once it has found the files filled, it takes no lock.
func (j *Journal) Prefill() error {
	// Large writes create large folios in the page cache, which make each later sync of one block expensive.
	const stepBytes, writeBytes = 1 << 20, 32 << 10
	if j.filled.Load() {
		return nil
	}

	// The sync is under the lock too, because only one of two concurrent syncs would learn of an error.
	j.writing <- struct{}{}
	defer func() { <-j.writing }()
	file := slices.IndexFunc(j.written[:], func(end int64) bool { return end < j.fileBytes })
	j.filled.Store(file < 0)
	if file < 0 || j.failed != nil || j.removed {
		return j.failed
	}

	zeros := make([]byte, writeBytes)
	end := min(j.written[file]+stepBytes, j.fileBytes)
	for at := j.written[file]; at < end; at += writeBytes {
		if _, err := j.files[file].WriteAt(zeros[:min(writeBytes, end-at)], at); err != nil {
			return j.fail(err)
		}
	}
	j.written[file] = end
	return j.fail(j.files[file].Datasync())
}

func writeCheckpoint(fsys vfs.FS, dir string, c checkpoint) error {
	c.Version = formatVersion
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, CheckpointName), encode(c))
}

// Missing reports whether a file has been deleted or truncated while the journal was open.
func (j *Journal) Missing() bool {
	for _, name := range []string{CheckpointName, fileNames[0], fileNames[1]} {
		info, err := j.fs.Stat(filepath.Join(j.dir, name))
		if err != nil || (name != CheckpointName && info.Size() < j.fileBytes) {
			return true
		}
	}
	return false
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
