package vfstest

import (
	"maps"
	"slices"
	"time"
)

// ChangeOp is the kind of a directory change.
type ChangeOp uint8

// The kinds of directory changes.
const (
	ChangeCreate ChangeOp = iota
	ChangeRename
	ChangeRemove
)

// Change is a change of directory entries that was not synced yet.
type Change struct {
	Op      ChangeOp
	Name    string // slash-separated, without a leading slash
	NewName string // set only for a rename

	edits []edit
}

// edit sets one directory entry, or removes it if to is nil.
type edit struct {
	dir  *node
	name string
	to   *node
}

// CrashOptions decides how much of the unsynced state survives a crash. The zero value loses
// all of it.
type CrashOptions struct {
	// KeepChange reports whether an unsynced directory change survives. It is called in the order
	// of the changes.
	KeepChange func(Change) bool
	// KeepWrite returns how many bytes (0 to n) of an unsynced n-byte write at offset off in the named file survive.
	KeepWrite func(name string, off int64, n int) int
	// KeepSector, if set, is used instead of KeepWrite. It is called for each sector that an unsynced write touches,
	// and reports whether the new contents survive. The new file length always survives; a lost sector has its old
	// contents, or zeros.
	KeepSector func(name string, sector int64) bool
	// KeepTruncate reports whether an unsynced truncation to size survives.
	KeepTruncate func(name string, size int64) bool
}

// SectorBytes is the unit that a disk writes atomically.
const SectorBytes = 512

// changeLocked applies a directory change and records it as unsynced.
func (m *Mem) changeLocked(c Change) {
	now := m.now()
	for _, e := range c.edits {
		if e.to == nil {
			delete(e.dir.entries, e.name)
		} else {
			e.dir.entries[e.name] = e.to
		}
		e.dir.modTime = now
	}
	m.pending = append(m.pending, c)
}

// syncDirLocked makes the changes that touch dir durable. A rename between
// two directories becomes durable as a whole.
func (m *Mem) syncDirLocked(dir *node) {
	rest := m.pending[:0]
	for _, c := range m.pending {
		if c.touches(dir) {
			c.makeDurable()
		} else {
			rest = append(rest, c)
		}
	}
	clear(m.pending[len(rest):])
	m.pending = rest
}

func (c *Change) touches(dir *node) bool {
	for _, e := range c.edits {
		if e.dir == dir {
			return true
		}
	}
	return false
}

func (c *Change) makeDurable() {
	for _, e := range c.edits {
		if e.to == nil {
			delete(e.dir.durable, e.name)
		} else {
			e.dir.durable[e.name] = e.to
		}
	}
}

// CrashClone returns a new file system in the state that a power failure at this moment would leave. The original is
// unaffected, and the clone holds no locks.
func (m *Mem) CrashClone(opts CrashOptions) *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()

	crash := &crashCloner{opts: opts, clones: map[*node]*node{}, surviving: map[*node]map[string]*node{}}
	// The surviving changes are collected separately, because making them durable would change the original.
	for _, change := range m.pending {
		if opts.KeepChange == nil || !opts.KeepChange(change) {
			continue
		}
		for _, e := range change.edits {
			if crash.surviving[e.dir] == nil {
				crash.surviving[e.dir] = map[string]*node{}
			}
			crash.surviving[e.dir][e.name] = e.to
		}
	}

	return &Mem{now: m.now, root: crash.clone(m.root, ""), locks: map[string]bool{}}
}

// crashCloner builds the tree of a crash clone.
type crashCloner struct {
	opts      CrashOptions
	clones    map[*node]*node            // one clone per node, even if two names survive
	surviving map[*node]map[string]*node // unsynced entries by directory; nil for a removal
}

// clone returns what survives of a file or directory whose path is name. All of the result is durable.
func (c *crashCloner) clone(original *node, name string) *node {
	if done := c.clones[original]; done != nil {
		return done
	}
	if !original.isDir() {
		f := c.cloneFile(original, name)
		c.clones[original] = f
		return f
	}

	dir := newDir()
	dir.modTime = original.modTime
	c.clones[original] = dir

	// Iterate in a fixed order, because the options may use a seeded random source.
	for _, base := range slices.Sorted(maps.Keys(original.durable)) {
		child := original.durable[base]
		if to, changed := c.surviving[original][base]; !changed || to == child {
			c.add(dir, name, base, child)
		}
	}
	for _, base := range slices.Sorted(maps.Keys(c.surviving[original])) {
		if child := c.surviving[original][base]; child != nil {
			c.add(dir, name, base, child)
		}
	}
	return dir
}

// add clones child into the entry base of dir, whose path is dirName.
func (c *crashCloner) add(dir *node, dirName, base string, child *node) {
	name := base
	if dirName != "" {
		name = dirName + "/" + base
	}
	copied := c.clone(child, name)
	dir.entries[base], dir.durable[base] = copied, copied
}

// cloneFile applies the unsynced changes that survive to the synced content of a file.
func (c *crashCloner) cloneFile(original *node, name string) *node {
	data := append([]byte{}, original.disk...)
	for _, op := range original.ops {
		switch {
		case op.data == nil: // a truncation
			if c.opts.KeepTruncate != nil && c.opts.KeepTruncate(name, op.off) {
				data = applyOp(data, op, 0)
			}
		case c.opts.KeepSector != nil:
			data = c.applySectors(data, op, name)
		case c.opts.KeepWrite != nil:
			if keep := c.opts.KeepWrite(name, op.off, len(op.data)); keep > 0 {
				data = applyOp(data, op, min(keep, len(op.data)))
			}
		}
	}
	return &node{modTime: original.modTime, data: data, disk: append([]byte{}, data...)}
}

// applySectors applies the surviving sectors of a write.
func (c *crashCloner) applySectors(data []byte, op dataOp, name string) []byte {
	end := op.off + int64(len(op.data))
	if end > int64(len(data)) {
		data = resize(data, end)
	}

	for at := op.off; at < end; {
		sector := at / SectorBytes
		next := min((sector+1)*SectorBytes, end)
		if c.opts.KeepSector(name, sector) {
			copy(data[at:next], op.data[at-op.off:])
		}
		at = next
	}
	return data
}

// SetNow replaces the clock for the files' modification times.
func (m *Mem) SetNow(now func() time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now = now
}
