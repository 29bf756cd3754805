package logdir

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// DirAssignment is the location of a partition according to the metadata (KIP-858).
type DirAssignment struct {
	// Dir is a directory ID, or one of the reserved IDs.
	Dir UUID
	// MayHaveData is set if this broker may have held committed records of the partition before this process started.
	MayHaveData bool
	// OnlyReplica is set if the partition existed before this process started, and has no other replica.
	OnlyReplica bool
}

// lostDir is Kafka's DirectoryId.LOST: the partition's directory failed before its ID was reported.
var lostDir = UUID{15: 2}

// place chooses the directory for a partition that is not in any online directory. It returns ErrOffline if the
// partition may be in an offline one, either because the metadata assigns it there or because its assignment is
// unknown. Kafka's Partition.createLogInAssignedDirectoryId instead treats an unknown assignment as a new replica.
func (d *Dirs) place(tp commitlog.TopicPartition, home DirAssignment) (*dataDir, error) {
	assigned := d.withID(home.Dir)
	elsewhere := home.Dir == lostDir || home.MayHaveData || !reservedID(home.Dir)
	if assigned == nil && elsewhere && d.anyOffline() {
		return nil, fmt.Errorf("%s may be in an offline directory: %w", tp, ErrOffline)
	}

	if dd := d.futures.removePreferred(tp); dd != nil {
		return dd, nil
	}
	if assigned != nil {
		return assigned, nil
	}

	dd := d.leastUsed()
	if dd == nil {
		return nil, ErrOffline
	}
	if !reservedID(home.Dir) {
		d.cfg.Logger.Warn("The partition's assigned directory is no longer in log.dirs; creating an empty log",
			"topic", tp.Topic, "partition", tp.Partition, "directoryId", FormatID(home.Dir), "dir", dd.path)
	}
	return dd, nil
}

// withID returns the online directory with the given ID, or nil.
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

// leastUsed returns the online directory with the fewest partitions that is neither cordoned nor full. If all are
// cordoned or full, it still returns one, because the partition has already been assigned to this broker (KIP-1066).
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
		if best == nil || (bestCordoned && !cordoned) || (bestCordoned == cordoned && n < bestCount) {
			best, bestCount, bestCordoned = dd, n, cordoned
		}
	}
	return best
}

// SetCordoned sets the paths of the directories that accept no new partitions (cordoned.log.dirs, KIP-1066). It reports
// whether the set has changed.
func (d *Dirs) SetCordoned(paths []string) (changed bool) {
	for _, dd := range d.dirs {
		is := slices.Contains(paths, dd.path) || slices.Contains(paths, allDirs)
		changed = dd.cordoned.Swap(is) != is || changed
	}
	return changed
}

// allDirs is the wildcard in cordoned.log.dirs that matches all directories.
const allDirs = "*"
