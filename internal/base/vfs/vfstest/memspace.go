package vfstest

import (
	"errors"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// memVolume is a subtree of a Mem with a limited size.
type memVolume struct {
	dir      string // normalized by clean
	capacity int64
}

// Mount limits the files under dir ("/" for all) to capacity bytes. A write that exceeds the limit is applied partially
// and fails with ENOSPC. Directories take no space. Volumes must not be nested.
func (m *Mem) Mount(dir string, capacity int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.volumes = append(m.volumes, memVolume{clean(dir), capacity})
}

// Space is the equivalent of vfs.Space. It returns errors.ErrUnsupported for a name outside the volumes created by Mount.
func (m *Mem) Space(name string) (vfs.Usage, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if u, ok := m.usageLocked(name); ok {
		return u, nil
	}
	return vfs.Usage{}, errors.ErrUnsupported
}

// usageLocked returns the usage of the volume that contains name, or false if there is none.
func (m *Mem) usageLocked(name string) (vfs.Usage, bool) {
	for i, v := range m.volumes {
		if v.dir == "" || strings.HasPrefix(clean(name)+"/", v.dir+"/") {
			used := m.findLocked(v.dir).bytes()
			return vfs.Usage{Volume: uint64(i), Total: v.capacity, Usable: max(0, v.capacity-used)}, true
		}
	}
	return vfs.Usage{}, false
}

// bytes returns the size of all files in a tree, which may be nil.
func (n *node) bytes() int64 {
	if n == nil {
		return 0
	}
	sum := int64(len(n.data))
	for _, child := range n.entries {
		sum += child.bytes()
	}
	return sum
}
