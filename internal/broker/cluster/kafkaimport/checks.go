package kafkaimport

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

const (
	onlySingleNode = "only a single-node cluster can be imported"
	notInLogDirs   = "which is not in log.dirs; use the same log.dirs as Kafka did, or if that disk is lost, start Kafka once without it"
)

// checkConfig verifies that the node is configured as a whole cluster.
func checkConfig(cfg *config.Static) error {
	if !cfg.HasRole(config.RoleBroker) || !cfg.HasRole(config.RoleController) {
		return errors.New("process.roles is not broker,controller, and " + onlySingleNode)
	}
	for _, voter := range cfg.Voters() {
		if voter.ID != cfg.NodeID() {
			return fmt.Errorf("controller.quorum.voters lists node %d, and %s", voter.ID, onlySingleNode)
		}
	}
	return nil
}

// checkIdentity verifies that all directories belong to this node.
func (v *volume) checkIdentity(dirs []string) error {
	home := v.metas[v.cfg.MetadataLogDir()]
	for _, dir := range dirs {
		switch meta := v.metas[dir]; {
		case meta.Version == 0:
			return fmt.Errorf("%s belongs to a ZooKeeper-based broker", dir)
		case meta.NodeID != v.cfg.NodeID():
			return fmt.Errorf("%s belongs to node %d, but this node is %d; set node.id=%[2]d", dir, meta.NodeID, v.cfg.NodeID())
		case meta.ClusterID != home.ClusterID:
			return fmt.Errorf("%s belongs to cluster %s, but the metadata log belongs to cluster %s", dir, meta.ClusterID, home.ClusterID)
		}
	}
	return nil
}

// checkSingleNode verifies that the metadata names no other voter or broker.
func (v *volume) checkSingleNode() error {
	self := v.cfg.NodeID()
	if slices.ContainsFunc(v.voters, func(id int32) bool { return id != self }) {
		return fmt.Errorf("its quorum has the voters %v, and %s", v.voters, onlySingleNode)
	}
	for b := range v.image.Brokers() {
		if b.ID != self {
			return fmt.Errorf("broker %d is also registered, and %s; if that broker no longer exists, start Kafka and run "+
				"kafka-cluster unregister --id %[1]d", b.ID, onlySingleNode)
		}
	}
	return nil
}

// checkFeatures verifies that this release supports every finalized feature level.
func (v *volume) checkFeatures() error {
	if v.zooKeeper != zkNone && v.zooKeeper != zkPostMigration {
		return errors.New("its migration from ZooKeeper has not been finalized")
	}
	if v.image.Feature(metadata.MetadataVersion) == 0 {
		return errors.New("its metadata has no metadata.version; start Kafka 3.3 or later and run kafka-features upgrade")
	}

	features := v.image.FinalizedFeatures()
	for _, name := range slices.Sorted(maps.Keys(features)) {
		if !metadata.CanRead(name, features[name]) {
			return fmt.Errorf("this release does not support level %d of the feature %s", features[name], name)
		}
	}
	return nil
}

// checkTopics verifies that all records of all partitions are in the configured directories.
func (v *volume) checkTopics() error {
	self := v.cfg.NodeID()
	var missing []wire.UUID // directories that were online when Kafka stopped, but are not in log.dirs
	if b := v.image.Broker(self); b != nil {
		missing = slices.DeleteFunc(slices.Clone(b.LogDirs), func(id wire.UUID) bool {
			return slices.ContainsFunc(v.cfg.LogDirs(), func(dir string) bool { return wire.UUID(v.metas[dir].DirectoryID) == id })
		})
	}

	// The assigned directory is not enough: Kafka records it late for a new partition, and early for one that it moves.
	present := map[commitlog.TopicPartition]bool{}
	for _, dir := range v.cfg.LogDirs() {
		for _, tp := range logdir.Partitions(v.fs, dir) {
			present[tp] = true
		}
	}

	// A partition that is merely absent is reported last, because the other errors are more certain.
	var absent error
	for topic := range v.image.Topics() {
		remote := v.image.Config(metadata.TopicResource, topic.Name)["remote.storage.enable"]
		if strings.EqualFold(strings.TrimSpace(remote), "true") {
			return fmt.Errorf("topic %s has remote.storage.enable=true, and remote segments cannot be imported", topic.Name)
		}

		for number, p := range topic.Partitions() {
			if !slices.Equal(p.Replicas, []int32{self}) {
				return fmt.Errorf("partition %s-%d has the replicas %v, and %s", topic.Name, number, p.Replicas, onlySingleNode)
			}

			tp := commitlog.TopicPartition{Topic: topic.Name, Partition: number}
			if dir := p.Directory(self); slices.Contains(missing, dir) {
				return fmt.Errorf("partition %v is in the directory with the ID %v, %s", tp, dir, notInLogDirs)
			}
			if len(missing) > 0 && !present[tp] {
				absent = fmt.Errorf("partition %v may be in the directory with the ID %v, %s", tp, missing[0], notInLogDirs)
			}
		}
	}
	return absent
}

// checkLogEnd verifies that an incomplete batch at the end of the metadata log is only an interrupted write. Kafka syncs
// a topic's records before it creates the partitions, so a partition of an unknown topic means that the log is truncated.
func (v *volume) checkLogEnd() error {
	if v.tornBytes == 0 {
		return nil
	}
	for _, dir := range v.cfg.LogDirs() {
		for _, tp := range logdir.Partitions(v.fs, dir) {
			if !v.topicNames[tp.Topic] && tp.Topic != metadata.ClusterMetadataTopic {
				return fmt.Errorf("its metadata log is truncated at offset %d and lacks the topic of %s; restore the directories from a "+
					"backup, or move that partition elsewhere if its topic was deleted", v.end.EndOffset, filepath.Join(dir, tp.String()))
			}
		}
	}
	return nil
}

// sampleBytes is how much of each segment is searched for old message formats if the cluster has never used ZooKeeper.
// A KRaft broker cannot write them, so they can only be in segments that were copied from elsewhere.
const sampleBytes = 256 << 10

// checkMessageFormats verifies that no partition has messages in format v0 or v1 (before Kafka 0.11).
func (v *volume) checkMessageFormats() error {
	for _, dir := range v.cfg.LogDirs() {
		for _, tp := range logdir.Partitions(v.fs, dir) {
			partition := filepath.Join(dir, tp.String())
			entries, err := v.fs.ReadDir(partition)
			if err != nil {
				return err
			}
			for _, e := range entries {
				if _, ok := segmentOffset(e.Name()); !ok {
					continue
				}
				if err := checkSegmentFormat(v.fs, filepath.Join(partition, e.Name()), v.zooKeeper == zkPostMigration); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// checkSegmentFormat follows the batch lengths in a segment, or in its first sampleBytes unless whole is set. It stops
// at corrupt data, which log recovery handles.
func checkSegmentFormat(fsys vfs.FS, path string, whole bool) error {
	file, size, err := open(fsys, path)
	if err != nil {
		return err
	}
	defer file.Close()

	// All formats start with the offset, the length, four more bytes and the format version.
	const lengthAt, lengthEnd, magicAt = 8, 12, 16
	var window []byte // the file's content at pos
	buf := make([]byte, min(size, 16<<10))
	for pos := int64(0); size-pos > magicAt && (whole || pos < sampleBytes); {
		if len(window) <= magicAt {
			window = buf[:min(int64(len(buf)), size-pos)]
			if err := vfs.ReadFull(file, window, pos); err != nil {
				return err
			}
		}

		length := lengthEnd + int64(binary.BigEndian.Uint32(window[lengthAt:]))
		if length <= magicAt || length > size-pos {
			return nil // the length is corrupt
		}

		if magic := window[magicAt]; magic != batch.Magic {
			message := make([]byte, min(length, maxBatchBytes))
			// Anything but an intact old message is corruption. In that case err is nil.
			if err := vfs.ReadFull(file, message, pos); err != nil || !commitlog.IsLegacy(message) {
				return err
			}
			return fmt.Errorf("%s contains messages in the old message format v%d", path, magic)
		}

		pos += length
		window = window[min(length, int64(len(window))):]
	}
	return nil
}
