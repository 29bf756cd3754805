package logdir

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/commitlog"
)

// Home is the location of a partition according to the metadata (KIP-858).
type Home struct {
	// Dir is the id of a directory, or one of the reserved ids.
	Dir UUID
	// Old is set if the partition may have been here, with records that count, before this process
	// started.
	Old bool
}

// lostDir is DirectoryId.LOST: the partition's directory failed before its id was reported.
var lostDir = UUID{15: 2}

// place chooses the directory for a partition that no online directory has. It returns
// ErrOffline if the partition may be in an offline one, because the metadata says so or does
// not know (Partition.createLogInAssignedDirectoryId; Kafka assumes a new replica if the
// directory is unknown).
func (d *Dirs) place(tp commitlog.TopicPartition, home Home) (*dataDir, error) {
	named := d.withID(home.Dir)
	elsewhere := home.Dir == lostDir || home.Old || !reservedID(home.Dir)
	if named == nil && elsewhere && d.anyOffline() {
		return nil, fmt.Errorf("%s may be in a directory that is offline: %w", tp, ErrOffline)
	}
	if dd := d.futures.removePreferred(tp); dd != nil {
		return dd, nil
	}
	if named != nil {
		return named, nil
	}
	dd := d.leastUsed()
	if dd == nil {
		return nil, ErrOffline
	}
	if !reservedID(home.Dir) {
		d.cfg.Logger.Warn("A partition was in a directory that is not in log.dirs any more, and begins anew without its records",
			"topic", tp.Topic, "partition", tp.Partition, "directoryId", FormatID(home.Dir), "dir", dd.path)
	}
	return dd, nil
}

// withID returns the online directory with that id, or nil.
func (d *Dirs) withID(id UUID) *dataDir {
	if reservedID(id) {
		return nil
	}
	for _, dd := range d.dirs {
		if dd.id == id && !dd.offline() {
			return dd
		}
	}
	return nil
}

// full reports whether the disk of dd has no space for client data.
func (d *Dirs) full(dd *dataDir) bool { return !d.cfg.Admit(filepath.Clean(dd.path), 0) }

func (d *Dirs) anyOffline() bool { return slices.ContainsFunc(d.dirs, (*dataDir).offline) }

// leastUsed returns the online directory with the fewest partitions that is neither cordoned nor full. If
// there is none, one of them is used anyway: whoever placed a partition on this broker did
// not know (KIP-1066).
func (d *Dirs) leastUsed() *dataDir {
	var best *dataDir
	bestCount, bestCordoned := 0, true
	for _, dd := range d.dirs {
		if dd.offline() {
			continue
		}
		cordoned := dd.cordoned.Load() || d.full(dd)
		dd.mu.Lock()
		n := dd.count
		dd.mu.Unlock()
		if best == nil || bestCordoned && !cordoned || bestCordoned == cordoned && n < bestCount {
			best, bestCount, bestCordoned = dd, n, cordoned
		}
	}
	return best
}

// SetCordoned sets the directories, by path, that accept no new partitions (cordoned.log.dirs,
// KIP-1066). It reports whether that changes anything.
func (d *Dirs) SetCordoned(paths []string) (changed bool) {
	for _, dd := range d.dirs {
		is := slices.Contains(paths, dd.path) || slices.Contains(paths, everyDir)
		changed = dd.cordoned.Swap(is) != is || changed
	}
	return changed
}

// everyDir stands for all directories in cordoned.log.dirs.
const everyDir = "*"
