package commitlog

import (
	"errors"
	"os"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// ErrNoSpaceToCompact indicates that there is not enough disk space for a compacted segment. The log is unaffected.
var ErrNoSpaceToCompact = errors.New("not enough disk space for the compacted segment")

// IsCompactionOutput reports whether name is a segment file being written by a compaction. Writes to such a file may
// fail for lack of space; see ErrNoSpaceToCompact.
func IsCompactionOutput(name string) bool { return strings.HasSuffix(name, logSuffix+cleanedSuffix) }

// cleanedSegment is the output segment that replaces a group of segments. Its file has the suffix .cleaned until swapIn. If
// the group has a single segment, nothing is written until the output first differs from it.
type cleanedSegment struct {
	pass    *compactionPass
	l       *Log
	group   []source
	changed bool // the output differs from the source, and its file has been created

	hasEmptyBatch bool

	file        vfs.File // nil until the output differs from the source
	size        int64    // size of the segment so far
	written     int64    // bytes written to the file
	buf         []byte   // bytes not yet written
	index       *indexes
	aborted     []AbortedTxn // aborted transactions whose markers are retained
	hasTxnIndex bool         // whether a transaction index was written
}

func newCleanedSegment(p *compactionPass, group []source) *cleanedSegment {
	return &cleanedSegment{pass: p, l: p.l, group: group, index: newIndexes(p.l.env.Now()), buf: p.write[:0]}
}

// add appends a batch to the output.
func (o *cleanedSegment) add(header *batch.Header, raw []byte) error {
	// A merge of several segments is a change even if it removes nothing.
	if len(o.group) > 1 {
		if err := o.startWriting(); err != nil {
			return err
		}
	}

	o.index.addBatch(o.group[0].base, header, o.size, o.pass.cfg.IndexIntervalBytes)
	o.size += int64(len(raw))
	o.hasEmptyBatch = o.hasEmptyBatch || header.Count == 0
	if !o.changed {
		return nil // startWriting copies these bytes from the source if they are needed
	}

	if int64(len(o.buf)+len(raw)) > o.pass.chunk {
		if err := o.flush(); err != nil {
			return err
		}
	}
	o.buf = append(o.buf, raw...)
	return nil
}

// startWriting is called before the output first differs from the source. It creates the file and copies the identical
// prefix.
func (o *cleanedSegment) startWriting() error {
	if o.changed {
		return nil
	}

	if err := o.create(); err != nil {
		return err
	}
	o.changed = true
	if int64(cap(o.buf)) < o.pass.chunk {
		o.buf = make([]byte, 0, o.pass.chunk)
	}

	if o.size == 0 {
		return nil
	}

	src, err := o.l.openLog(o.group[0].segment)
	if err != nil {
		return o.l.storageErr("open segment in", err)
	}
	defer src.release()
	for o.written < o.size {
		o.buf = o.buf[:min(o.pass.chunk, o.size-o.written)]
		if err := vfs.ReadFull(src.file, o.buf, o.written); err != nil {
			return o.l.storageErr("read segment in", err)
		}
		if err := o.flush(); err != nil {
			return err
		}
	}
	return nil
}

// create creates the output file. It fails after Close, because the directory may have been renamed and its name
// reused.
func (o *cleanedSegment) create() error {
	o.l.layoutMu.RLock()
	defer o.l.layoutMu.RUnlock()
	if o.l.Closed() {
		return ErrClosed
	}

	f, err := o.l.env.FS.Open(o.path(logSuffix), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return o.l.storageErr("create compacted segment in", err)
	}
	o.file = f
	return nil
}

// path returns the temporary path of the output's file with the given suffix.
func (o *cleanedSegment) path(suffix string) string {
	return o.l.path(o.group[0].base, suffix+cleanedSuffix)
}

// flush writes the buffered bytes, and then lets Pace throttle the compaction.
func (o *cleanedSegment) flush() error {
	if len(o.buf) == 0 {
		return nil
	}

	if _, err := o.file.WriteAt(o.buf, o.written); vfs.IsNoSpace(err) {
		return ErrNoSpaceToCompact
	} else if err != nil {
		return o.l.storageErr("write compacted segment in", err)
	}

	o.written += int64(len(o.buf))
	o.pass.result.WrittenBytes += int64(len(o.buf))
	n := len(o.buf)
	o.buf = o.buf[:0]
	return o.pass.pace(n)
}

// finish flushes and syncs the output files.
func (o *cleanedSegment) finish() error {
	if err := o.flush(); err != nil {
		return err
	}
	o.pass.write = o.buf // the next group reuses the buffer

	o.index.mu.Lock()
	o.index.times.maybeAppend(o.index.max) // the final entry of a sealed segment
	o.index.mu.Unlock()

	// This fsync can take long and uses only the descriptor, so it precedes the lock. The remaining steps use paths, which
	// belong to this log only while layoutMu excludes Close.
	if err := o.file.Sync(); err != nil {
		return o.l.storageErr("sync compacted segment in", err)
	}

	o.l.layoutMu.RLock()
	defer o.l.layoutMu.RUnlock()
	if o.l.Closed() {
		return ErrClosed
	}
	if err := o.writeTxns(); err != nil {
		return o.l.storageErr("write transaction index in", err)
	}
	return o.l.storageErr("sync", o.l.env.FS.SyncDir(o.l.Dir()))
}

// writeTxns writes the transaction index of the new segment.
func (o *cleanedSegment) writeTxns() error {
	if len(o.aborted) == 0 {
		return nil
	}

	o.hasTxnIndex = true
	b := encodeTxnIndex(o.aborted)
	f, err := o.l.env.FS.Open(o.path(txnSuffix), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}

	_, err = f.WriteAt(b, 0)
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	return err
}

// discard deletes the output if the directory still belongs to the log. Errors are ignored, because they have either
// been reported already or will recur.
func (o *cleanedSegment) discard() {
	if o.file == nil {
		return
	}

	o.file.Close()
	o.l.layoutMu.RLock()
	defer o.l.layoutMu.RUnlock()
	if o.l.Closed() {
		return
	}
	_ = o.l.removeIfExists(o.path(logSuffix))
	_ = o.l.removeIfExists(o.path(txnSuffix))
}
