package vfstest

import (
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Mem is an in-memory file system that tracks which data has been synced, so that tests can simulate a power failure
// with CrashClone.
type Mem struct {
	now func() time.Time

	mu      sync.Mutex
	root    *node
	pending []Change // directory changes that were not synced yet, oldest first
	locks   map[string]bool
	volumes []memVolume
}

// NewMem returns an empty file system with a root and a working directory.
func NewMem() *Mem {
	return &Mem{now: time.Now, root: newDir(), locks: map[string]bool{}}
}

// node is a file or a directory.
type node struct {
	modTime time.Time

	// For a directory: the current entries and the entries that survive a crash.
	entries, durable map[string]*node

	// For a file:
	data []byte   // current content
	disk []byte   // content at the last Sync
	ops  []dataOp // changes since the last Sync, oldest first
}

func newDir() *node { return &node{entries: map[string]*node{}, durable: map[string]*node{}} }

func (n *node) isDir() bool { return n.entries != nil }

// clean turns a name into a slash-separated path below the root.
func clean(name string) string {
	return strings.Trim(path.Clean("/"+filepath.ToSlash(name)), "/")
}

func pathError(op, name string, err error) error {
	return &fs.PathError{Op: op, Path: name, Err: err}
}

// findLocked returns the node of name, or nil.
func (m *Mem) findLocked(name string) *node {
	current := m.root
	for part := range strings.SplitSeq(clean(name), "/") {
		if part == "" {
			continue
		}
		if !current.isDir() {
			return nil
		}
		if current = current.entries[part]; current == nil {
			return nil
		}
	}
	return current
}

// parentLocked returns the directory that holds name, and the last element of name. The directory is nil if it does not exist, or
// if name is the root.
func (m *Mem) parentLocked(name string) (*node, string) {
	dir, base := path.Split(clean(name))
	parent := m.findLocked(dir)
	if parent == nil || !parent.isDir() || base == "" {
		return nil, base
	}
	return parent, base
}

// Open implements FS.
func (m *Mem) Open(name string, flag int, _ fs.FileMode) (vfs.File, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	parent, base := m.parentLocked(name)
	if parent == nil {
		return nil, pathError("open", name, fs.ErrNotExist)
	}

	file := parent.entries[base]
	switch {
	case file == nil && flag&os.O_CREATE == 0:
		return nil, pathError("open", name, fs.ErrNotExist)
	case file != nil && flag&os.O_CREATE != 0 && flag&os.O_EXCL != 0:
		return nil, pathError("open", name, fs.ErrExist)
	case file != nil && file.isDir():
		return nil, pathError("open", name, fs.ErrInvalid)
	case file == nil:
		file = &node{modTime: m.now()}
		m.changeLocked(Change{edits: []edit{{dir: parent, name: base, to: file}}, Op: ChangeCreate, Name: clean(name)})
	case flag&os.O_TRUNC != 0:
		file.truncate(0, m.now())
	}

	writable := flag&(os.O_RDWR|os.O_WRONLY) != 0
	return &memFile{fs: m, node: file, name: name, writable: writable}, nil
}

// MkdirAll implements FS.
func (m *Mem) MkdirAll(name string, _ fs.FileMode) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	dir, prefix := m.root, ""
	for part := range strings.SplitSeq(clean(name), "/") {
		if part == "" {
			continue
		}

		prefix = path.Join(prefix, part)
		next := dir.entries[part]
		if next == nil {
			next = newDir()
			next.modTime = m.now()
			m.changeLocked(Change{edits: []edit{{dir: dir, name: part, to: next}}, Op: ChangeCreate, Name: prefix})
		}
		if !next.isDir() {
			return pathError("mkdir", name, fs.ErrExist)
		}
		dir = next
	}
	return nil
}

// Rename implements FS. It is atomic, even across a crash.
func (m *Mem) Rename(oldName, newName string) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	from, fromBase := m.parentLocked(oldName)
	to, toBase := m.parentLocked(newName)
	if from == nil || to == nil || from.entries[fromBase] == nil {
		return pathError("rename", oldName, fs.ErrNotExist)
	}

	moved := from.entries[fromBase]
	if from == to && fromBase == toBase {
		return nil
	}
	if old := to.entries[toBase]; old != nil && old.isDir() && len(old.entries) > 0 {
		return pathError("rename", newName, fs.ErrExist)
	}

	m.changeLocked(Change{
		edits:   []edit{{dir: from, name: fromBase}, {dir: to, name: toBase, to: moved}},
		Op:      ChangeRename,
		Name:    clean(oldName),
		NewName: clean(newName),
	})
	return nil
}

// Remove implements FS.
func (m *Mem) Remove(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	parent, base := m.parentLocked(name)
	if parent == nil || parent.entries[base] == nil {
		return pathError("remove", name, fs.ErrNotExist)
	}
	if n := parent.entries[base]; n.isDir() && len(n.entries) > 0 {
		return pathError("remove", name, fs.ErrExist)
	}

	m.changeLocked(Change{edits: []edit{{dir: parent, name: base}}, Op: ChangeRemove, Name: clean(name)})
	return nil
}

// RemoveAll implements FS.
func (m *Mem) RemoveAll(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	parent, base := m.parentLocked(name)
	if parent == nil || parent.entries[base] == nil {
		return nil
	}
	m.removeTreeLocked(parent, base, clean(name))
	return nil
}

// removeTreeLocked removes children before their parent, as os.RemoveAll does.
func (m *Mem) removeTreeLocked(parent *node, base, name string) {
	if n := parent.entries[base]; n.isDir() {
		for _, child := range slices.Sorted(maps.Keys(n.entries)) {
			m.removeTreeLocked(n, child, path.Join(name, child))
		}
	}
	m.changeLocked(Change{edits: []edit{{dir: parent, name: base}}, Op: ChangeRemove, Name: name})
}

// ReadDir implements FS.
func (m *Mem) ReadDir(name string) ([]fs.DirEntry, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := m.findLocked(name)
	if n == nil || !n.isDir() {
		return nil, pathError("readdir", name, fs.ErrNotExist)
	}

	out := make([]fs.DirEntry, 0, len(n.entries))
	for _, base := range slices.Sorted(maps.Keys(n.entries)) {
		out = append(out, fs.FileInfoToDirEntry(infoOf(base, n.entries[base])))
	}
	return out, nil
}

// Stat implements FS.
func (m *Mem) Stat(name string) (fs.FileInfo, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := m.findLocked(name)
	if n == nil {
		return nil, pathError("stat", name, fs.ErrNotExist)
	}
	return infoOf(path.Base(clean(name)), n), nil
}

// SyncDir implements FS.
func (m *Mem) SyncDir(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := m.findLocked(name)
	if n == nil || !n.isDir() {
		return pathError("sync", name, fs.ErrNotExist)
	}
	m.syncDirLocked(n)
	return nil
}

// Lock implements FS.
func (m *Mem) Lock(name string) (io.Closer, error) {
	// Like the real lock, this one creates its file.
	f, err := m.Open(name, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	f.Close()

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locks[clean(name)] {
		return nil, pathError("lock", name, vfs.ErrLocked)
	}
	m.locks[clean(name)] = true
	return &memLock{m: m, name: clean(name)}, nil
}

type memLock struct {
	m    *Mem
	name string
}

func (l *memLock) Close() error {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	delete(l.m.locks, l.name)
	return nil
}
