package logdir

import (
	"cmp"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/vfs"
)

// RaiseRecoveryPoints updates the recovery point checkpoint of a directory that is not open. It calls raise for each
// partition with its recovery point and whether the log cleaner has processed it. raise returns the new recovery point,
// and must have synced the log up to there.
func RaiseRecoveryPoints(fsys vfs.FS, dir string, raise func(tp commitlog.TopicPartition, point int64, cleaned bool) (int64, error)) error {
	points, err := readCheckpoint(fsys, dir, recoveryPointName)
	if err != nil && !errors.Is(err, errBadCheckpoint) { // Kafka's file is empty until its first checkpoint
		return err
	}
	cleaned, err := readCheckpoint(fsys, dir, cleanerOffsetName)
	if err != nil && !errors.Is(err, errBadCheckpoint) {
		return err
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
	var c checkpoint
	for _, tp := range slices.SortedFunc(maps.Keys(raised), func(a, b commitlog.TopicPartition) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	}) {
		c.add(tp, raised[tp])
	}
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, recoveryPointName), c.bytes())
}
