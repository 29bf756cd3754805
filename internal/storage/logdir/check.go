package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// ErrApacheKafka indicates that a data directory was written by Apache Kafka.
var ErrApacheKafka = errors.New("the data of an Apache Kafka node can be taken over only by starting the server on all " +
	"directories of a stopped single-node KRaft cluster; " + MigrationAdvice)

// MigrationAdvice points to the migration guide.
const MigrationAdvice = "see the migration guide (docs/use/moving-from-kafka.md), which also describes copying topics with MirrorMaker"

// CheckNotZooKeeper returns ErrApacheKafka if any of dirs belongs to a ZooKeeper-based broker. It does not modify any files.
func CheckNotZooKeeper(fsys vfs.FS, dirs []string) error {
	for _, dir := range dirs {
		b, err := vfs.ReadFile(fsys, filepath.Join(dir, metaName), maxMetaFile)
		if err != nil {
			continue // the directory is new, or Open reports the error
		}

		props := parseProperties(b)
		isVersion0 := props["version"] == "" || props["version"] == "0"
		if isVersion0 && props["broker.id"] != "" {
			return fmt.Errorf("%s belongs to a ZooKeeper-based broker: %w", dir, ErrApacheKafka)
		}
	}
	return nil
}

// CheckNotKafka returns ErrApacheKafka if Apache Kafka has run in any of dirs, with either ZooKeeper or KRaft. A
// directory that Kafka has only formatted passes the check, as does an imported or unreadable one. It does not modify any files.
func CheckNotKafka(fsys vfs.FS, dirs []string) error {
	if err := CheckNotZooKeeper(fsys, dirs); err != nil {
		return err
	}

	for _, dir := range dirs {
		if log := filepath.Join(dir, metadataLogName); exists(fsys, log, kafkaVoteName) && !exists(fsys, log, ownVoteName) {
			return fmt.Errorf("%s: %w", log, ErrApacheKafka)
		}
	}
	return nil
}

func exists(fsys vfs.FS, dir, name string) bool {
	_, err := fsys.Stat(filepath.Join(dir, name))
	return err == nil
}

// HoldsMetadataLog reports whether dir contains a metadata log. It returns true if dir cannot be read.
func HoldsMetadataLog(fsys vfs.FS, dir string) bool {
	_, err := fsys.Stat(filepath.Join(dir, metadataLogName))
	return !errors.Is(err, fs.ErrNotExist)
}

// Check is a dry run of Open, excluding log recovery. It returns the state of the directories, or the error with which
// Open would reject them. Changes, such as formatting a new directory, are made only in overlay. All locks are released
// before it returns.
func Check(cfg Config, overlay *vfs.Overlay) ([]DirInfo, error) {
	cfg.Logger, cfg.OnFailure = nil, nil // Open reports the same findings
	d := newDirs(cfg, overlay, func() int64 { return 0 })
	defer d.unlockAll()

	if err := d.openAll(d.findLogs); err != nil {
		return nil, err
	}
	return d.Dirs(), nil
}

// Partitions returns the partitions that have a directory in dir, or none if dir cannot be read.
func Partitions(fsys vfs.FS, dir string) (all []commitlog.TopicPartition) {
	entries, _ := fsys.ReadDir(dir)
	for _, e := range entries {
		if tp, kind := parseDirName(e.Name()); e.IsDir() && kind == liveDir {
			all = append(all, tp)
		}
	}
	return all
}
