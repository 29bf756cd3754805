package logdir

import (
	"cmp"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// RaiseRecoveryPoints updates the recovery point checkpoint of a directory that is not open. It calls raise for each
// partition with its recovery point and whether the log cleaner has processed it. raise returns the new recovery point,
// and must have synced the log up to there. It is not called if the logs await the replay of a journal.
func RaiseRecoveryPoints(fsys vfs.FS, dir string, raise func(tp commitlog.TopicPartition, point int64, cleaned bool) (int64, error)) error {
	points, _, err := readCheckpoint(fsys, dir, recoveryPointName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
	}
	cleaned, _, err := readCheckpoint(fsys, dir, cleanerOffsetName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
	}

	// Kafka would have dropped this row, so the recovery points are still exact. A gap above one is a tail that the journal restores.
	if _, listed := points[journalRow]; listed {
		return nil
	}

	raised := offsets{}
	maps.Copy(raised, points)
	for _, tp := range Partitions(fsys, dir) {
		point, err := raise(tp, points[tp], cleaned[tp] > 0)
		if err != nil {
			return err
		}
		if point > points[tp] {
			raised[tp] = point
		}
	}

	if maps.Equal(raised, points) {
		return nil
	}
	return writeForeignCheckpoint(fsys, filepath.Join(dir, recoveryPointName), raised)
}

// MarkForeign makes the next Open accept the logs in dir as they are, because Kafka has written them. The directory must
// not be open.
func MarkForeign(fsys vfs.FS, dir string) error {
	starts, foreign, err := readCheckpoint(fsys, dir, logStartName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
	}
	if foreign || len(Partitions(fsys, dir)) == 0 {
		return nil
	}

	return writeForeignCheckpoint(fsys, filepath.Join(dir, logStartName), starts)
}

func writeForeignCheckpoint(fsys vfs.FS, path string, rows offsets) error {
	sorted := slices.SortedFunc(maps.Keys(rows), func(a, b commitlog.TopicPartition) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})

	var c checkpoint
	for _, tp := range sorted {
		c.add(tp, rows[tp])
	}
	return vfs.WriteFileAtomic(fsys, path, c.foreignBytes())
}
