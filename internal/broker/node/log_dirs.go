package node

import (
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// logDirs returns the data directories, with the replicas for which wanted returns true.
func (b *brokerPart) logDirs(wanted func(topic string, partition int32) bool) []api.LogDir {
	dirs := b.dirs.Dirs()
	described := make([]api.LogDir, len(dirs))
	indexOf := make(map[string]int, len(dirs))
	for i, d := range dirs {
		indexOf[d.Path] = i
		described[i] = api.LogDir{
			Path: logdir.AbsolutePath(d.Path), Offline: d.Offline, Cordoned: d.Cordoned,
			TotalBytes: -1, UsableBytes: -1, // unknown
		}
		if u, err := b.opts.Space(d.Path); err == nil && !d.Offline {
			described[i].TotalBytes, described[i].UsableBytes = u.Total, u.Usable
		}
	}

	for _, tp := range b.dirs.All() {
		if !wanted(tp.Topic, tp.Partition) {
			continue
		}
		place, ok := b.dirs.Describe(tp)
		if !ok || place.Err != nil {
			continue
		}
		log, err := b.dirs.Get(tp)
		if err != nil {
			continue // its directory is offline, or it was just deleted
		}

		entry := api.LogDirReplica{Topic: tp.Topic, Partition: tp.Partition, Bytes: log.Size()}
		if watermark, ok := b.replicas.HighWatermarkOf(tp); ok {
			entry.OffsetLag = max(0, watermark-log.EndOffset())
		}
		d := &described[indexOf[place.Dir]]
		d.Replicas = append(d.Replicas, entry)
	}

	// A replica that is being moved is also listed in its destination, where its lag is relative to the original log.
	for _, f := range b.dirs.Futures() {
		log, err := b.dirs.Get(f.TopicPartition)
		if err != nil || !wanted(f.Topic, f.Partition) {
			continue
		}
		d := &described[indexOf[f.Dir]]
		d.Replicas = append(d.Replicas, api.LogDirReplica{
			Topic: f.Topic, Partition: f.Partition, Bytes: f.Bytes,
			OffsetLag: max(0, log.EndOffset()-f.End), Future: true,
		})
	}
	return described
}

// measureDisks implements balancer.Measure. free is the usable space of the directories that are not cordoned, or -1 if none is known.
func (b *brokerPart) measureDisks(wanted func(string, int32) bool, each func(topic string, partition int32, bytes int64)) (free int64) {
	free = -1
	for _, d := range b.logDirs(wanted) {
		if d.UsableBytes >= 0 && !d.Cordoned {
			free = max(free, 0) + d.UsableBytes
		}
		for _, r := range d.Replicas {
			if !r.Future {
				each(r.Topic, r.Partition, r.Bytes)
			}
		}
	}
	return free
}

// ignoresCase reports whether a data directory is on a case-insensitive file system, on which
// the topics "a" and "A" would share a directory.
func ignoresCase(fsys vfs.FS, dir string) bool {
	const other = "META.PROPERTIES" // the file is called meta.properties
	_, err := fsys.Stat(filepath.Join(dir, other))
	return err == nil
}

// warnIfCaseInsensitive logs a warning for each data directory on a case-insensitive file system.
func (n *Node) warnIfCaseInsensitive(fsys vfs.FS) {
	for _, d := range n.dirs.Dirs() {
		if !d.Offline && ignoresCase(fsys, d.Path) {
			n.log.Warn("Data directory is on a case-insensitive file system; it cannot hold topics whose names differ only in case",
				"dir", d.Path)
		}
	}
}
