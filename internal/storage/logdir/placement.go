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
func (d *Dirs) place(tp commitlog.TopicPartition, assigned DirAssignment) (*dataDir, error) {
	assignedDir := d.onlineDirWithID(assigned.Dir)
	mayExist := assigned.Dir == lostDir || assigned.MayHaveData || !reservedID(assigned.Dir)
	if assignedDir == nil && mayExist && d.anyOffline() {
		return nil, fmt.Errorf("%s may be in an offline directory: %w", tp, ErrOffline)
	}

	if dir := d.futures.removePreferred(tp); dir != nil {
		return dir, nil
	}
	if assignedDir != nil {
		return assignedDir, nil
	}

	dir := d.leastUsed()
	if dir == nil {
		return nil, ErrOffline
	}
	if !reservedID(assigned.Dir) {
		d.cfg.Logger.Warn("The partition's assigned directory is no longer in log.dirs; creating an empty log",
			"topic", tp.Topic, "partition", tp.Partition, "directoryId", FormatID(assigned.Dir), "dir", dir.path)
	}
	return dir, nil
}

// onlineDirWithID returns the online directory with the given ID, or nil.
func (d *Dirs) onlineDirWithID(id UUID) *dataDir {
	if reservedID(id) {
		return nil
	}
	for _, dir := range d.dirs {
		if dir.id == id && !dir.offline() {
			return dir
		}
	}
	return nil
}

// full reports whether the disk of dir has no space for client data.
func (d *Dirs) full(dir *dataDir) bool { return !d.cfg.Admit(filepath.Clean(dir.path), 0) }

func (d *Dirs) anyOffline() bool { return slices.ContainsFunc(d.dirs, (*dataDir).offline) }

// leastUsed returns the online directory with the fewest partitions that is neither cordoned nor full. If all are
// cordoned or full, it still returns one, because the partition has already been assigned to this broker (KIP-1066).
func (d *Dirs) leastUsed() *dataDir {
	var best *dataDir
	bestCount, avoidBest := 0, true
	for _, dir := range d.dirs {
		if dir.offline() {
			continue
		}
		avoid := dir.cordoned.Load() || d.full(dir)
		dir.mu.Lock()
		count := dir.count
		dir.mu.Unlock()

		better := (avoidBest && !avoid) || (avoidBest == avoid && count < bestCount)
		if best == nil || better {
			best, bestCount, avoidBest = dir, count, avoid
		}
	}
	return best
}

// SetCordoned sets the paths of the directories that accept no new partitions (cordoned.log.dirs, KIP-1066). It reports
// whether the set has changed.
func (d *Dirs) SetCordoned(paths []string) (changed bool) {
	for _, dir := range d.dirs {
		cordoned := slices.Contains(paths, dir.path) || slices.Contains(paths, allDirs)
		if dir.cordoned.Swap(cordoned) != cordoned {
			changed = true
		}
	}
	return changed
}

// allDirs is the wildcard in cordoned.log.dirs that matches all directories.
const allDirs = "*"
