package journal

import (
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/invariant"
	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Journal is a journal that is open for writing. Logs are identified by the names of their directories, of at most 255 bytes.
//
// Add, Commit, Truncate and Discard are safe for concurrent use. The other methods may run concurrently with them, but not with each
// other. After a failed write or sync, all further writes return that error.
type Journal struct {
	fs      vfs.FS
	dir     string
	salt    [16]byte
	now     func() time.Duration
	files   [2]vfs.File
	lengths [2]atomic.Int64 // the durable length of each file
	saved   checkpoint      // content of the checkpoint file; changed under mu
	synced  atomic.Uint64   // sequence number after the last synced frame
	idleAt  uint64          // value of synced at the last call to ConfirmIfIdle

	wasTruncated atomic.Bool // another program has shortened a file

	// writing is held while a frame is written and synced, and guards the fields below. It is a channel, so that waiting for a
	// simulated disk does not stall the simulation's clock.
	writing     chan struct{}
	spare       []byte // buffer for the frame after the pending one
	unconfirmed bool   // the last frame has entries
	removed     bool
	failed      error

	mu       invariant.Mutex // acquired after writing; not held across writes
	pending  []byte          // the next frame, which begins with space for its header
	file     uint8           // where the next frame goes
	position int64
	next     uint64 // sequence number of the next frame
	first    uint64 // sequence number of the first frame in file
	sealed   bool   // Add fails; see Seal

	fileBytes    int64         // how much of each file is used; see growth.go
	maxFileBytes int64         // up to where fileBytes may grow
	startedAt    time.Duration // when the first frame of file was written

	// These maps hold the end offsets of the logs that have entries in the current file, in the other file while it is live, and in
	// the file that was released last.
	current, full, released map[string]int64
	// discarded holds the logs in those maps whose last entry is a durable truncation to offset 0.
	discarded map[string]bool
}

// Add puts the batches with offsets [from, end) of a log into the next frame. fill copies their size bytes there, and reports whether
// it could. They are durable once a later call to Commit has succeeded. Add returns false if the journal is full or sealed, or if fill
// fails.
func (j *Journal) Add(log string, from, end int64, size int, fill func(dst []byte) bool) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.sealed || !j.makeRoomLocked(entryHeaderSize+len(log)+size) {
		return false
	}

	frame := appendEntry(j.pending, log, from, end, size)
	if !fill(frame[len(frame)-size:]) {
		return false
	}

	j.pending = frame
	j.current[log] = max(j.current[log], end)
	delete(j.discarded, log)
	return true
}

// Commit makes everything that has been added durable.
func (j *Journal) Commit() error { return j.write(false) }

// Truncate durably discards the batches of a log that contain or follow offset. It must be called before the log is truncated, and
// with offset 0 before another log takes its name. It works in a full journal, and does no I/O if there are no such batches.
func (j *Journal) Truncate(log string, offset int64) error {
	_, err := j.truncate([]string{log}, offset)
	return err
}

// Discard is like Truncate with offset 0, for any number of closed logs at the cost of one. Until a name is used again, truncating it
// needs no further I/O.
func (j *Journal) Discard(logs []string) error {
	truncated, err := j.truncate(logs, 0)
	if err != nil {
		return err
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	for _, log := range truncated {
		j.discarded[log] = true
	}
	return nil
}

// truncate implements Truncate for several logs, and returns those that needed an entry.
func (j *Journal) truncate(logs []string, offset int64) (truncated []string, err error) {
	j.mu.Lock()
	for _, log := range logs {
		// The released file counts because an outdated checkpoint file would make it live again.
		if offset < max(j.current[log], j.full[log], j.released[log]) && !j.discarded[log] {
			j.pending = appendEntry(j.pending, log, offset, offset, 0)
			truncated = append(truncated, log)
		}
	}
	j.mu.Unlock()
	if len(truncated) == 0 {
		return nil, nil
	}

	// The empty second frame keeps damage to the truncation from being taken for a torn write; see ConfirmIfIdle.
	if err := j.write(false); err != nil {
		return nil, err
	}
	return truncated, j.write(true)
}

// ConfirmIfIdle writes an empty frame if no other has been written since the last call. An invalid last frame is taken for a torn
// write, so damage to a frame can be detected only once it has a successor.
func (j *Journal) ConfirmIfIdle() error {
	if synced := j.synced.Load(); synced != j.idleAt {
		j.idleAt = synced
		return nil
	}
	return j.write(true)
}

// write writes the pending entries. If there are none and confirm is set, it ensures that the last frame is empty.
func (j *Journal) write(confirm bool) error {
	j.writing <- struct{}{}
	defer func() { <-j.writing }()
	if j.failed != nil || j.removed {
		return j.failed
	}

	frame, file, position, sequence := j.takeFrame(confirm && j.unconfirmed)
	if frame == nil {
		return nil
	}
	j.unconfirmed = len(frame) > frameHeaderSize
	frame = finishFrame(frame, j.salt, sequence, j.writeSize(file, position, len(frame)))
	defer j.reuse(frame)

	if err := j.writeAt(file, frame, position); err != nil {
		j.failed = fmt.Errorf("failed to write the journal in %s: %w", j.dir, err)
		return j.failed
	}
	j.synced.Store(sequence + 1)
	return nil
}

// reuse takes back the buffer of a frame that has been written. It becomes the next frame if possible, so that only one buffer grows.
func (j *Journal) reuse(frame []byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.spare = frame[:frameHeaderSize]
	if len(j.pending) == frameHeaderSize {
		j.pending, j.spare = j.spare, j.pending
	}
}

// takeFrame assigns a place to the pending frame and starts the next one. It returns nil if there is nothing to write.
func (j *Journal) takeFrame(allowEmpty bool) (frame []byte, file uint8, position int64, sequence uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.pending) == frameHeaderSize && !allowEmpty {
		return nil, 0, 0, 0
	}

	frame, j.pending = j.pending, j.spare
	file, position = j.file, j.position
	sequence = j.next
	j.position += aligned(int64(len(frame)))
	j.next++
	j.growLocked(sequence)

	// If the other file has not been released yet, frames continue in this one, until Add rejects new batches.
	if j.position >= j.switchAt() && j.full == nil {
		j.switchLocked()
	}
	return frame, file, position, sequence
}

// Full returns the logs in the full file, with the offsets up to which they must be synced before Release, or nil if no file is
// full. The caller must not modify the map. used is the fraction of the other file that has been written; at 1, it must grow.
func (j *Journal) Full() (logs map[string]int64, used float64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.full, float64(j.position) / float64(j.switchAt())
}

// Release allows the full file to be overwritten. The caller must have synced the logs that Full returned.
func (j *Journal) Release() error {
	// The last frame of the full file may still be in flight.
	if err := j.Commit(); err != nil {
		return err
	}

	// The file may be overwritten only after the checkpoint has stopped referring to it.
	updated := j.saved
	j.mu.Lock()
	updated.File, updated.First = j.file, j.first
	j.mu.Unlock()
	if err := j.save(updated); err != nil {
		return err
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.released, j.full = j.full, nil
	maps.DeleteFunc(j.discarded, func(log string, _ bool) bool { return j.current[log] == 0 && j.released[log] == 0 })
	return nil
}

// SaveProgress records how many frames have been written, so that Read can detect the loss of the newest ones.
func (j *Journal) SaveProgress() error { return j.save(j.saved) }

// save writes c, with the current progress, to the checkpoint file unless that is up to date.
func (j *Journal) save(c checkpoint) error {
	c.Synced = j.synced.Load()
	c.FileBytes = min(j.lengths[0].Load(), j.lengths[1].Load())
	if c == j.saved {
		return nil
	}

	j.mu.Lock()
	j.saved = c
	j.mu.Unlock()
	return writeCheckpoint(j.fs, j.dir, c)
}

// Seal makes Add fail, and returns the logs in both files with the offsets up to which they must be synced before Remove.
func (j *Journal) Seal() map[string]int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.sealed = true
	logs := maps.Clone(j.current)
	for log, end := range j.full {
		logs[log] = max(logs[log], end)
	}
	return logs
}

// Remove closes and deletes the journal. The caller must have synced the logs that Seal returned, so Commit and Truncate have
// nothing left to do afterwards and succeed.
func (j *Journal) Remove() error {
	j.writing <- struct{}{}
	defer func() { <-j.writing }()
	closeFiles(j.files)
	if j.failed == nil {
		j.failed = Remove(j.fs, j.dir)
	}
	j.removed = true
	return j.failed
}

// Close closes the files and leaves them for the next process to read.
func (j *Journal) Close() {
	j.writing <- struct{}{}
	defer func() { <-j.writing }()
	closeFiles(j.files)
}
