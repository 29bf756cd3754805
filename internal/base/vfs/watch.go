package vfs

import (
	"io"
	"io/fs"
	"os"
	"sync/atomic"
	"time"
)

// Watch wraps an FS and tracks how long the oldest operation has been running, so that an unresponsive disk is detected
// even though it returns no error. Each operation costs two or three atomic additions, and only a sync reads the clock.
type Watch struct {
	base FS
	// syncs tracks file fsyncs, which can be slow if there is a lot of dirty data. others tracks all other operations.
	syncs, others opTracker
	// firstSync and written are the results of the next call to Activity.
	firstSync, written atomic.Int64
}

// NewWatch returns a Watch that wraps base.
func NewWatch(base FS) *Watch { return &Watch{base: base} }

// Poll returns the ages of the oldest running fsync and of the oldest other operation, measured in calls to Poll. It
// must be called at regular intervals, and not concurrently.
func (w *Watch) Poll() (syncs, others int) { return w.syncs.poll(), w.others.poll() }

// Activity returns the duration of the first file sync that has ended since the previous call, or 0 if none has, and the bytes that have
// been written since then.
func (w *Watch) Activity() (firstSync time.Duration, written int64) {
	return time.Duration(w.firstSync.Swap(0)), w.written.Swap(0)
}

func (w *Watch) endSync(generation uint32, begin time.Time) {
	w.syncs.end(generation)
	w.firstSync.CompareAndSwap(0, max(1, int64(time.Since(begin))))
}

// opTracker counts running operations in two generations. New operations join the young generation, and the generations
// swap when the old one is empty. An operation that is still in the old generation after n polls has therefore been
// running for at least n intervals.
type opTracker struct {
	young atomic.Uint32 // index of the young generation
	count [2]atomic.Int64
	polls int // polls since the generations were swapped; accessed only by the poller
}

// begin counts an operation, and returns the argument for end. In "defer t.end(t.begin())", only end is deferred.
func (t *opTracker) begin() (generation uint32) {
	generation = t.young.Load()
	t.count[generation].Add(1)
	return generation
}

func (t *opTracker) end(generation uint32) { t.count[generation].Add(-1) }

// poll returns the number of consecutive polls that have found an operation in the old generation.
func (t *opTracker) poll() int {
	young := t.young.Load()
	if t.count[1-young].Load() > 0 {
		t.polls++
		return t.polls
	}

	t.polls = 0
	t.young.Store(1 - young)
	return 0
}

// Open implements FS.
func (w *Watch) Open(name string, flag int, perm fs.FileMode) (File, error) {
	defer w.others.end(w.others.begin())
	f, err := w.base.Open(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return &watchedFile{File: f, w: w}, nil
}

// MkdirAll implements FS.
func (w *Watch) MkdirAll(path string, perm fs.FileMode) error {
	defer w.others.end(w.others.begin())
	return w.base.MkdirAll(path, perm)
}

// Rename implements FS.
func (w *Watch) Rename(oldName, newName string) error {
	defer w.others.end(w.others.begin())
	return w.base.Rename(oldName, newName)
}

// Remove implements FS.
func (w *Watch) Remove(name string) error {
	defer w.others.end(w.others.begin())
	return w.base.Remove(name)
}

// RemoveAll implements FS. It is not watched, because its duration depends on the size of the
// tree.
func (w *Watch) RemoveAll(path string) error { return w.base.RemoveAll(path) }

// ReadDir implements FS.
func (w *Watch) ReadDir(dir string) ([]fs.DirEntry, error) {
	defer w.others.end(w.others.begin())
	return w.base.ReadDir(dir)
}

// Stat implements FS.
func (w *Watch) Stat(name string) (fs.FileInfo, error) {
	defer w.others.end(w.others.begin())
	return w.base.Stat(name)
}

// SyncDir implements FS.
func (w *Watch) SyncDir(dir string) error {
	defer w.others.end(w.others.begin())
	return w.base.SyncDir(dir)
}

// Lock implements FS.
func (w *Watch) Lock(path string) (io.Closer, error) {
	defer w.others.end(w.others.begin())
	return w.base.Lock(path)
}

// watchedFile is a file of a Watch.
type watchedFile struct {
	File
	w *Watch
}

// OSFile returns the real file. Operations on it are not watched.
func (f *watchedFile) OSFile() *os.File { return f.File.OSFile() }

func (f *watchedFile) ReadAt(p []byte, off int64) (int, error) {
	g := f.w.others.begin()
	n, err := f.File.ReadAt(p, off)
	f.w.others.end(g)
	return n, err
}

func (f *watchedFile) WriteAt(p []byte, off int64) (int, error) {
	g := f.w.others.begin()
	n, err := f.File.WriteAt(p, off)
	f.w.written.Add(int64(n))
	f.w.others.end(g)
	return n, err
}

// WriteAtv implements VectorWriter.
func (f *watchedFile) WriteAtv(bufs [][]byte, off int64) (int, error) {
	g := f.w.others.begin()
	n, err := WriteAtv(f.File, bufs, off)
	f.w.written.Add(int64(n))
	f.w.others.end(g)
	return n, err
}

func (f *watchedFile) Truncate(size int64) error {
	defer f.w.others.end(f.w.others.begin())
	return f.File.Truncate(size)
}

func (f *watchedFile) Size() (int64, error) {
	defer f.w.others.end(f.w.others.begin())
	return f.File.Size()
}

func (f *watchedFile) Sync() error {
	defer f.w.endSync(f.w.syncs.begin(), time.Now())
	return f.File.Sync()
}

func (f *watchedFile) Datasync() error {
	defer f.w.endSync(f.w.syncs.begin(), time.Now())
	return f.File.Datasync()
}
