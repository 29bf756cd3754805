package kafkaimport

import (
	"errors"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Package commitlog keeps the last batch of every compacted segment, if only as a header. Its recovery therefore takes
// an empty segment for corruption, and a gap between two segments above the recovery point for a lost write, after
// which it discards the rest of the log. Kafka's cleaner leaves both, and a killed Kafka has an outdated recovery point.

// adoptCompactedLogs makes the logs that Kafka has compacted safe to recover. Kafka can still read them.
func (v *volume) adoptCompactedLogs() error {
	for _, dir := range v.cfg.LogDirs() {
		err := logdir.RaiseRecoveryPoints(v.fs, dir, func(tp commitlog.TopicPartition, point int64, cleaned bool) (int64, error) {
			if !cleaned && !v.isCompacted(tp.Topic) {
				return point, nil
			}
			return adoptCompactedLog(v.fs, filepath.Join(dir, tp.String()), point)
		})
		if err != nil {
			return err
		}
		if err := logdir.MarkForeign(v.fs, dir); err != nil {
			return err
		}
	}
	return nil
}

// isCompacted reports whether a topic is compacted, according to its configs, the dynamic broker configs and the static ones.
func (v *volume) isCompacted(topic string) bool {
	broker := func(key string) (string, bool) {
		for _, name := range []string{strconv.Itoa(int(v.cfg.NodeID())), ""} {
			if value, ok := v.image.Config(metadata.BrokerResource, name)[key]; ok {
				return value, true
			}
		}
		return v.cfg.Lookup(key)
	}
	return config.ResolveTopic(v.image.Config(metadata.TopicResource, topic), broker).Compact
}

// adoptCompactedLog gives each empty inactive segment a batch without records. It then syncs the log and returns the
// base offset of the active segment as the new recovery point, unless recoveryPoint is already at least that high.
func adoptCompactedLog(fsys vfs.FS, dir string, recoveryPoint int64) (int64, error) {
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return 0, err
	}

	// The segments are visited from the newest to the oldest, so the first is the active one.
	active := int64(-1)          // base offset of the active segment
	next := int64(-1)            // base offset of the following segment
	epoch := batch.NoLeaderEpoch // epoch of the nearest following batch that is valid
	for _, entry := range slices.Backward(entries) {
		base, ok := segmentOffset(strings.TrimSuffix(entry.Name(), ".swap")) // the result of an interrupted compaction
		if !ok {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		first, empty, err := firstHeader(fsys, path)
		switch {
		case err != nil:
			return 0, err
		case empty && base < active:
			// The batch covers the offsets up to the next segment.
			header := batch.Header{
				BaseOffset: base, LastOffsetDelta: int32(min(max(next-1-base, 0), math.MaxInt32)), PartitionLeaderEpoch: epoch,
				MaxTimestamp: batch.NoTimestamp, ProducerID: batch.NoProducerID, ProducerEpoch: batch.NoProducerEpoch,
				BaseSequence: batch.NoSequence,
			}
			if err := vfs.WriteFileAtomic(fsys, path, batch.AppendEmpty(nil, header)); err != nil {
				return 0, err
			}
		case first.Magic == batch.Magic:
			epoch = first.PartitionLeaderEpoch
		}

		active, next = max(active, base), base
	}

	if active <= recoveryPoint {
		return recoveryPoint, nil
	}
	return active, syncFiles(fsys, dir, entries)
}

// firstHeader returns the first batch header of a segment, or the zero value if it is invalid, and reports whether the file is empty.
func firstHeader(fsys vfs.FS, path string) (h batch.Header, empty bool, err error) {
	f, size, err := open(fsys, path)
	if err != nil {
		return h, false, err
	}
	defer f.Close()

	head := make([]byte, min(size, batch.HeaderSize))
	if err := vfs.ReadFull(f, head, 0); err != nil {
		return h, false, err
	}
	if parsed, err := batch.ParseHeader(head); err == nil {
		h = parsed
	}
	return h, size == 0, nil
}

// syncFiles syncs the files among a directory's entries, except temporary ones, and then the directory.
func syncFiles(fsys vfs.FS, dir string, entries []fs.DirEntry) error {
	for _, e := range entries {
		if e.IsDir() || strings.HasSuffix(e.Name(), vfs.TempSuffix) {
			continue
		}
		f, _, err := open(fsys, filepath.Join(dir, e.Name()))
		if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
	}
	return fsys.SyncDir(dir)
}
