package logdir

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// resolveDuplicateAtOpen handles a partition that exists in two directories. If a crash interrupted a move between its
// two renames, the move's target is valid. Otherwise the partition was recreated in one directory while the other was
// offline, and only the metadata can determine which is valid (see duplicates.go).
func (d *Dirs) resolveDuplicateAtOpen(tp commitlog.TopicPartition, first, second *dataDir) error {
	marked := func(dir *dataDir) (bool, error) {
		_, err := d.fs.Stat(filepath.Join(dir.path, tp.String(), movedName))
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		return err == nil, err
	}

	firstMarked, err := marked(first)
	if err != nil {
		return err
	}
	secondMarked, err := marked(second)
	switch {
	case err != nil:
		return err
	case firstMarked == secondMarked:
		d.keepDuplicates(tp, first, second)
		return nil
	case firstMarked:
		return d.keepMoved(tp, first, second)
	}
	return d.keepMoved(tp, second, first)
}

// keepMoved completes an interrupted move. It keeps tp in the target directory, copies its checkpoint entries from the
// source, and deletes the source copy.
func (d *Dirs) keepMoved(tp commitlog.TopicPartition, target, source *dataDir) error {
	target.startOffsets.inherit(source.startOffsets, tp)
	target.watermarks.inherit(source.watermarks, tp)
	target.cleaned.inherit(source.cleaned, tp)
	// The source's recovery point is not inherited, and any in the target is dropped, so recovery scans this log from its start.
	delete(target.recoveryPoints, tp)

	name := retiredName(tp, d.cfg.NewID(), deleteSuffix)
	if err := d.fs.Rename(filepath.Join(source.path, tp.String()), filepath.Join(source.path, name)); err != nil {
		return err
	}
	if err := d.fs.SyncDir(source.path); err != nil {
		return err
	}
	source.removeLater(name, d.now())
	source.addCount(-1)
	source.live = slices.DeleteFunc(source.live, func(x commitlog.TopicPartition) bool { return x == tp })

	d.setLocked(tp, target.newPartition(tp))
	d.cfg.Logger.Info("Completed interrupted move of partition to another data directory", "topic", tp.Topic,
		"partition", tp.Partition, "from", source.path, "to", target.path)
	return d.removeMoveMarker(filepath.Join(target.path, tp.String()))
}

// inherit copies the entry for tp from another checkpoint.
func (o *offsets) inherit(from offsets, tp commitlog.TopicPartition) {
	if offset, ok := from[tp]; ok {
		if *o == nil {
			*o = offsets{}
		}
		(*o)[tp] = offset
	}
}

// resumeMoves restarts the moves that the last shutdown interrupted. A copy whose partition is
// in no other directory is left untouched.
func (d *Dirs) resumeMoves() {
	for _, dir := range d.dirs {
		for _, found := range dir.copies {
			part := d.partitions[found.tp]
			path := filepath.Join(dir.path, found.name)
			if dir.offline() || part == nil || part.log == nil || part.dir.offline() {
				d.cfg.Logger.Warn("Ignoring future replica: its partition is unavailable or a data directory is offline", "dir", path)
				continue
			}

			// The partial copy is discarded, because a move always starts from the beginning.
			if err := d.fs.RemoveAll(path); err != nil {
				d.fail(dir, err)
				continue
			}
			if part.dir == dir || d.futures.of(found.tp) != nil {
				continue // the partition is already here, or another copy has restarted its move
			}
			if err := d.beginMove(part, dir); err != nil {
				d.cfg.Logger.Error("Failed to resume partition move", "topic", found.tp.Topic,
					"partition", found.tp.Partition, "to", dir.path, "err", err)
			}
		}
		dir.copies = nil
	}
}
