package vfs

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Overlay is a copy-on-write view of another FS, for dry runs: reads see the base and the changes made through the
// Overlay, which stay in memory. The base is never changed. Its content is read on demand and is not copied, so an
// Overlay needs memory only for directory entries and for the bytes written.
type Overlay struct {
	base FS

	mu    sync.Mutex
	roots map[string]*overlayNode // "/" and "."
}

// NewOverlay returns an Overlay without changes.
func NewOverlay(base FS) *Overlay {
	return &Overlay{base: base, roots: map[string]*overlayNode{
		"/": {origin: "/", dir: true},
		".": {origin: ".", dir: true},
	}}
}

// overlayNode is a file or directory of an Overlay.
type overlayNode struct {
	origin  string // path in the base; "" if the node was created in the Overlay
	dir     bool
	entries map[string]*overlayNode // entries looked up so far; nil marks a removed entry

	size   int64
	kept   int64          // length of the prefix that comes from origin
	writes []overlayWrite // oldest first, all within size
}

// set adds or replaces an entry of a directory. A nil child hides the entry in the base.
func (n *overlayNode) set(name string, child *overlayNode) {
	if n.entries == nil {
		n.entries = map[string]*overlayNode{}
	}
	n.entries[name] = child
}

func (n *overlayNode) truncate(size int64) {
	n.size, n.kept = size, min(n.kept, size)
	n.writes = slices.DeleteFunc(n.writes, func(w overlayWrite) bool { return w.off >= size })
	for i, w := range n.writes {
		n.writes[i].data = w.data[:min(int64(len(w.data)), size-w.off)]
	}
}

// childLocked returns an entry of dir, or nil if there is none. An entry that it finds in the base is added to dir.
func (o *Overlay) childLocked(dir *overlayNode, name string) (*overlayNode, error) {
	if !dir.dir {
		return nil, overlayError("stat", dir.origin, syscall.ENOTDIR)
	}
	if child, known := dir.entries[name]; known || dir.origin == "" {
		return child, nil
	}

	origin := filepath.Join(dir.origin, name)
	info, err := o.base.Stat(origin)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	dir.set(name, &overlayNode{origin: origin, dir: info.IsDir(), size: info.Size(), kept: info.Size()})
	return dir.entries[name], nil
}

// walkLocked returns the node of a path. If mkdir is set, it creates missing path elements as directories.
func (o *Overlay) walkLocked(name string, mkdir bool) (*overlayNode, error) {
	node := o.roots["."]
	if filepath.IsAbs(name) {
		node = o.roots["/"]
	}

	for part := range strings.SplitSeq(filepath.Clean(name), "/") {
		if part == "" || part == "." {
			continue
		}

		next, err := o.childLocked(node, part)
		switch {
		case err != nil:
			return nil, err
		case next == nil && !mkdir:
			return nil, overlayError("open", name, fs.ErrNotExist)
		case next == nil:
			next = &overlayNode{dir: true}
			node.set(part, next)
		}
		node = next
	}
	return node, nil
}

// setLocked puts node at a path whose parent exists; nil removes the path.
func (o *Overlay) setLocked(name string, node *overlayNode) error {
	parent, err := o.walkLocked(filepath.Dir(filepath.Clean(name)), false)
	if err == nil {
		parent.set(filepath.Base(name), node)
	}
	return err
}

// Open implements FS. A file in the base is opened read-only, regardless of flag.
func (o *Overlay) Open(name string, flag int, _ fs.FileMode) (File, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	node, err := o.walkLocked(name, false)
	switch {
	case errors.Is(err, fs.ErrNotExist) && flag&os.O_CREATE != 0:
		node = &overlayNode{}
		err = o.setLocked(name, node)
	case err == nil && flag&os.O_EXCL != 0:
		err = overlayError("open", name, fs.ErrExist)
	case err == nil && node.dir:
		err = overlayError("open", name, syscall.EISDIR)
	}
	if err != nil {
		return nil, err
	}

	if flag&os.O_TRUNC != 0 {
		node.truncate(0)
	}

	file := &overlayFile{fs: o, node: node, name: name}
	if node.origin != "" {
		if file.origin, err = o.base.Open(node.origin, os.O_RDONLY, 0); err != nil {
			return nil, err
		}
	}
	return file, nil
}

// MkdirAll implements FS.
func (o *Overlay) MkdirAll(path string, _ fs.FileMode) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	node, err := o.walkLocked(path, true)
	if err == nil && !node.dir {
		return overlayError("mkdir", path, syscall.ENOTDIR)
	}
	return err
}

// Rename implements FS.
func (o *Overlay) Rename(oldName, newName string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	node, err := o.walkLocked(oldName, false)
	// Renaming a file to its own name must not reach the last step, which would remove it.
	if err != nil || filepath.Clean(oldName) == filepath.Clean(newName) {
		return err
	}

	if err := o.setLocked(newName, node); err != nil {
		return err
	}
	return o.setLocked(oldName, nil)
}

// Remove implements FS.
func (o *Overlay) Remove(name string) error {
	if _, err := o.Stat(name); err != nil {
		return err
	}
	// ReadDir fails for a file, which can always be removed.
	if entries, err := o.ReadDir(name); err == nil && len(entries) > 0 {
		return overlayError("remove", name, syscall.ENOTEMPTY)
	}
	return o.RemoveAll(name)
}

// RemoveAll implements FS.
func (o *Overlay) RemoveAll(path string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.setLocked(path, nil); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ReadDir implements FS.
func (o *Overlay) ReadDir(dir string) ([]fs.DirEntry, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	node, err := o.walkLocked(dir, false)
	if err != nil {
		return nil, err
	}
	if !node.dir {
		return nil, overlayError("readdir", dir, syscall.ENOTDIR)
	}

	byName := map[string]fs.DirEntry{}
	if node.origin != "" {
		inBase, err := o.base.ReadDir(node.origin)
		if err != nil {
			return nil, err
		}
		for _, e := range inBase {
			byName[e.Name()] = e
		}
	}

	// The Overlay's own entries replace those of the base, or hide them if they were removed.
	for name, child := range node.entries {
		delete(byName, name)
		if child != nil {
			byName[name] = fs.FileInfoToDirEntry(overlayInfo{name: name, size: child.size, dir: child.dir})
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) }), nil
}

// Stat implements FS. The modification time is always zero.
func (o *Overlay) Stat(name string) (fs.FileInfo, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	node, err := o.walkLocked(name, false)
	if err != nil {
		return nil, err
	}
	return overlayInfo{name: filepath.Base(name), size: node.size, dir: node.dir}, nil
}

// SyncDir implements FS.
func (o *Overlay) SyncDir(dir string) error {
	_, err := o.Stat(dir)
	return err
}

// Lock implements FS. If the file exists in the base, Lock takes the real lock, which does not modify the base.
// Otherwise no other process can be holding it.
func (o *Overlay) Lock(path string) (io.Closer, error) {
	if _, err := o.base.Stat(path); err == nil {
		return o.base.Lock(path)
	}
	return o.Open(path, os.O_CREATE|os.O_RDWR, 0o644)
}

// overlayFile is an open file of an Overlay.
type overlayFile struct {
	fs     *Overlay
	node   *overlayNode
	name   string
	origin File // nil if the file is not in the base
}

func (f *overlayFile) Name() string     { return f.name }
func (f *overlayFile) OSFile() *os.File { return nil }
func (f *overlayFile) Sync() error      { return nil }
func (f *overlayFile) Datasync() error  { return nil }

func (f *overlayFile) Close() error {
	if f.origin == nil {
		return nil
	}
	return f.origin.Close()
}

func (f *overlayFile) Size() (int64, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	return f.node.size, nil
}

func (f *overlayFile) Truncate(size int64) error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	f.node.truncate(size)
	return nil
}

func (f *overlayFile) WriteAt(p []byte, off int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if len(p) > 0 {
		f.node.writes = append(f.node.writes, overlayWrite{off: off, data: slices.Clone(p)})
		f.node.size = max(f.node.size, off+int64(len(p)))
	}
	return len(p), nil
}

func (f *overlayFile) ReadAt(p []byte, off int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()

	// The result has three layers: zeros, the part of the origin that has not been truncated, and the writes in their order.
	out := p[:max(0, min(int64(len(p)), f.node.size-off))]
	clear(out)
	if kept := min(int64(len(out)), f.node.kept-off); kept > 0 {
		if err := ReadFull(f.origin, out[:kept], off); err != nil {
			return 0, err
		}
	}
	for _, w := range f.node.writes {
		from := max(off, w.off)
		to := min(off+int64(len(out)), w.off+int64(len(w.data)))
		if from < to {
			copy(out[from-off:], w.data[from-w.off:to-w.off])
		}
	}

	if len(out) < len(p) {
		return len(out), io.EOF
	}
	return len(out), nil
}

// overlayWrite is a write that is held in memory.
type overlayWrite struct {
	off  int64
	data []byte
}

func overlayError(op, name string, err error) error {
	return &fs.PathError{Op: op, Path: name, Err: err}
}

// overlayInfo implements fs.FileInfo. An Overlay does not track modification times.
type overlayInfo struct {
	name string
	size int64
	dir  bool
}

func (i overlayInfo) Name() string     { return i.name }
func (i overlayInfo) Size() int64      { return i.size }
func (overlayInfo) ModTime() time.Time { return time.Time{} }
func (i overlayInfo) IsDir() bool      { return i.dir }
func (overlayInfo) Sys() any           { return nil }

func (i overlayInfo) Mode() fs.FileMode {
	if i.dir {
		return fs.ModeDir | 0o755
	}
	return 0o644
}
