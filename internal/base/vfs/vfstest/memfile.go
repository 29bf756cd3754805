package vfstest

import (
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"
)

// maxMemFile limits the size of a file, so that a test that writes at a wrong offset gets an error instead of
// exhausting memory.
const maxMemFile = 1 << 32

// dataOp is a change of a file's content since the last Sync: a write of data at off or, if
// data is nil, a truncation to off bytes.
type dataOp struct {
	off  int64
	data []byte
}

// memFile is an open file of Mem.
type memFile struct {
	fs       *Mem
	node     *node
	name     string
	writable bool
	closed   bool // guarded by fs.mu
}

func (f *memFile) Name() string     { return f.name }
func (f *memFile) OSFile() *os.File { return nil }

func (f *memFile) ReadAt(p []byte, off int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	switch {
	case f.closed:
		return 0, pathError("read", f.name, fs.ErrClosed)
	case off < 0:
		return 0, pathError("read", f.name, fs.ErrInvalid)
	case off >= int64(len(f.node.data)):
		return 0, io.EOF
	}

	n := copy(p, f.node.data[off:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memFile) WriteAt(p []byte, off int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if err := f.writeErrLocked("write", off+int64(len(p))); err != nil {
		return 0, err
	}

	// The part of the write that fits on the volume is applied. Overwriting existing bytes takes no space.
	if usage, limited := f.fs.usageLocked(f.name); limited {
		fits := int64(len(f.node.data)) + usage.Usable - off
		if fits < int64(len(p)) {
			if fits > 0 {
				f.node.write(p[:fits], off, f.fs.now())
			}
			return int(max(fits, 0)), pathError("write", f.name, syscall.ENOSPC)
		}
	}

	f.node.write(p, off, f.fs.now())
	return len(p), nil
}

// WriteAtv implements VectorWriter. Each buffer is a separate write, so that a crash can keep some and lose others.
func (f *memFile) WriteAtv(bufs [][]byte, off int64) (int, error) {
	total := 0
	for _, b := range bufs {
		n, err := f.WriteAt(b, off+int64(total))
		total += n
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

// writeErrLocked returns the reason, if any, why the file cannot be written or truncated up to the offset end.
func (f *memFile) writeErrLocked(op string, end int64) error {
	switch {
	case f.closed:
		return pathError(op, f.name, fs.ErrClosed)
	case !f.writable:
		return pathError(op, f.name, fs.ErrPermission)
	case end < 0 || end > maxMemFile:
		return pathError(op, f.name, fs.ErrInvalid)
	}
	return nil
}

func (f *memFile) Truncate(size int64) error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if err := f.writeErrLocked("truncate", size); err != nil {
		return err
	}
	f.node.truncate(size, f.fs.now())
	return nil
}

func (f *memFile) Sync() error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.closed {
		return pathError("sync", f.name, fs.ErrClosed)
	}

	for _, op := range f.node.ops {
		f.node.disk = applyOp(f.node.disk, op, len(op.data))
	}
	f.node.ops = nil
	return nil
}

func (f *memFile) Datasync() error { return f.Sync() }

// abandonWrites forgets that the unsynced writes have yet to reach the disk. Only the file's new length still does.
func (f *memFile) abandonWrites() {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	truncations := slices.DeleteFunc(f.node.ops, func(op dataOp) bool { return op.data != nil })
	f.node.ops = append(truncations, dataOp{off: int64(len(f.node.data))})
}

func (f *memFile) Size() (int64, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.closed {
		return 0, pathError("stat", f.name, fs.ErrClosed)
	}
	return int64(len(f.node.data)), nil
}

func (f *memFile) Close() error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.closed {
		return pathError("close", f.name, fs.ErrClosed)
	}
	f.closed = true
	return nil
}

func (n *node) write(p []byte, off int64, now time.Time) {
	op := dataOp{off: off, data: append([]byte{}, p...)} // not nil even if p is empty, as that would mean a truncation
	n.ops = append(n.ops, op)
	n.data = applyOp(n.data, op, len(p))
	n.modTime = now
}

func (n *node) truncate(size int64, now time.Time) {
	op := dataOp{off: size}
	n.ops = append(n.ops, op)
	n.data = applyOp(n.data, op, 0)
	n.modTime = now
}

// applyOp applies the first keep bytes of a write, or a truncation, to data.
func applyOp(data []byte, op dataOp, keep int) []byte {
	if op.data == nil {
		return resize(data, op.off)
	}
	if end := op.off + int64(keep); end > int64(len(data)) {
		data = resize(data, end)
	}
	copy(data[op.off:], op.data[:keep])
	return data
}

// resize truncates data or extends it with zeros.
func resize(data []byte, size int64) []byte {
	if size <= int64(len(data)) {
		clear(data[size:]) // the spare capacity must be zeros if the file grows again
		return data[:size]
	}
	if size <= int64(cap(data)) {
		return data[:size]
	}
	bigger := make([]byte, size, size+size/2)
	copy(bigger, data)
	return bigger
}
