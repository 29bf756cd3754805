package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/vfs"
)

// ErrApacheKafka means that a data directory was written by Apache Kafka.
var ErrApacheKafka = errors.New("this is the data of an Apache Kafka node, which cannot be taken over: " +
	"start with empty log.dirs, and copy the topics with MirrorMaker")

// CheckNotKafka returns ErrApacheKafka if Apache Kafka has run in one of dirs, with ZooKeeper or with KRaft. A directory
// that Kafka has only formatted passes, and so does one that cannot be read. It changes no file.
func CheckNotKafka(fsys vfs.FS, dirs []string) error {
	for _, dir := range dirs {
		if b, err := vfs.ReadFile(fsys, filepath.Join(dir, metaName), maxMetaFile); err == nil {
			if props := parseProperties(b); props["broker.id"] != "" && (props["version"] == "" || props["version"] == "0") {
				return fmt.Errorf("%s belongs to a broker that used ZooKeeper: %w", dir, ErrApacheKafka)
			}
		}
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

// Check is a dry run of Open, up to the recovery of the logs: it returns the error with which Open would reject the
// directories, or else their state. Changes, such as the identity of a new directory, are made in overlay only. No lock
// is held when it returns.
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
