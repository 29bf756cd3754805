package kafkaimport

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// backupPrefix starts the name of a copy of Kafka's metadata log. The copy is inside the log's directory because Kafka
// does not start if a data directory has a subdirectory that is not a partition.
const backupPrefix = "kafka-backup-"

// Check returns an error if Kafka was the last to run on the node's directories and they cannot be imported. Otherwise
// it imports them in the overlay only, so that the remaining startup checks see the result.
func Check(overlay *vfs.Overlay, cfg *config.Static) error {
	err := withVolume(overlay, cfg, func(v *volume) error {
		if err := v.checkMessageFormats(); err != nil {
			return err
		}
		return v.replaceLog()
	})
	if err != nil {
		return fmt.Errorf("The data of an Apache Kafka node cannot be imported: %w. No file was changed; %s", err, logdir.MigrationAdvice)
	}
	return nil
}

// Import imports the node's directories if Kafka was the last to run on them, and otherwise does nothing. Check must
// have passed, because Import does not read the partitions again.
func Import(fsys vfs.FS, cfg *config.Static, log *slog.Logger) error {
	err := withVolume(fsys, cfg, func(v *volume) error {
		backup, err := v.backUp()
		if err != nil {
			return fmt.Errorf("failed to back up the metadata log: %w", err)
		}
		if err := v.adoptCompactedLogs(); err != nil {
			return err
		}
		if err := v.replaceLog(); err != nil {
			return err
		}
		v.report(log, backup)
		return nil
	})
	if err != nil {
		return fmt.Errorf("Failed to import the data of an Apache Kafka node: %w. Either brolga or Kafka can be started again; %s",
			err, logdir.MigrationAdvice)
	}
	return nil
}

// volume is the set of directories of a stopped Kafka node.
type volume struct {
	fs     vfs.FS
	cfg    *config.Static
	logDir string                           // directory of the metadata log
	metas  map[string]logdir.MetaProperties // by data or metadata directory
	*replayed
}

// withVolume locks, reads and validates the directories and then calls use. It does nothing unless they need an import.
func withVolume(fsys vfs.FS, cfg *config.Static, use func(*volume) error) (err error) {
	vol := &volume{fs: fsys, cfg: cfg, logDir: metadataLogIn(cfg.MetadataLogDir()), metas: map[string]logdir.MetaProperties{}}
	dirs := slices.Concat(cfg.LogDirs(), []string{cfg.MetadataLogDir()})
	slices.Sort(dirs)
	dirs = slices.Compact(dirs)

	if !ranKafka(fsys, vol.logDir) {
		// The node would otherwise start without the metadata that Kafka has left in another directory.
		for _, dir := range dirs {
			if other := metadataLogIn(dir); ranKafka(fsys, other) && !quorum.HasOwnState(fsys, other) {
				return fmt.Errorf("its metadata log is in %s, but the configuration expects it in %s; set metadata.log.dir=%[1]s",
					dir, cfg.MetadataLogDir())
			}
		}
		return nil
	}

	if err := checkConfig(cfg); err != nil {
		if quorum.HasOwnState(fsys, vol.logDir) {
			return nil // Kafka was started by mistake on a node of a brolga cluster; package quorum verifies the log
		}
		return err
	}

	for _, dir := range dirs {
		if vol.metas[dir], err = logdir.ReadMetaProperties(fsys, dir); err != nil {
			return fmt.Errorf("%w; use the same log.dirs and metadata.log.dir as Kafka did", err)
		}
		lock, err := fsys.Lock(filepath.Join(dir, ".lock"))
		if errors.Is(err, vfs.ErrLocked) {
			return fmt.Errorf("%s is used by another process; stop Kafka first", dir)
		}
		if err != nil {
			return err
		}
		defer lock.Close() // all directories stay locked until use has returned
	}

	if err := vol.checkIdentity(dirs); err != nil {
		return err
	}

	if vol.replayed, err = replay(fsys, vol.logDir); err != nil {
		return err
	}
	for _, check := range []func() error{vol.checkSingleNode, vol.checkFeatures, vol.checkTopics, vol.checkLogEnd} {
		if err := check(); err != nil {
			return err
		}
	}
	return use(vol)
}

func metadataLogIn(dir string) string { return filepath.Join(dir, metadata.ClusterMetadataTopic+"-0") }

// ranKafka reports whether Kafka was the last to run on a metadata log.
func ranKafka(fsys vfs.FS, logDir string) bool {
	_, err := fsys.Stat(filepath.Join(logDir, quorum.KafkaStateName))
	return err == nil
}

// backUp copies Kafka's files to a subdirectory and returns its path. It returns "" if the metadata consists only of a
// snapshot that brolga wrote, as it does after an interrupted import.
func (v *volume) backUp() (string, error) {
	if v.end.EndOffset == v.snapshot.EndOffset && quorum.IsOwnSnapshot(v.fs, v.logDir, v.snapshot) {
		return "", nil
	}

	backup := filepath.Join(v.logDir, fmt.Sprintf("%s%d", backupPrefix, v.end.EndOffset))
	if _, err := v.fs.Stat(backup); err == nil {
		return backup, v.fs.SyncDir(v.logDir) // an interrupted import has made this backup, but may not have synced its name
	}

	// The files are copied under a temporary name, so that a backup with the final name is always complete.
	entries, err := v.fs.ReadDir(v.logDir)
	if err != nil {
		return "", err
	}
	partial := filepath.Join(v.logDir, backupPrefix+"partial")
	if err := errors.Join(v.fs.RemoveAll(partial), v.fs.MkdirAll(partial, 0o750)); err != nil {
		return "", err
	}
	for _, e := range entries {
		// Kafka rebuilds missing indexes, which are preallocated and would take 20 MB after a kill.
		if name := e.Name(); !e.IsDir() && !strings.HasSuffix(name, "index") {
			if err := copyFile(v.fs, filepath.Join(v.logDir, name), filepath.Join(partial, name)); err != nil {
				return "", err
			}
		}
	}

	if err := v.fs.SyncDir(partial); err != nil {
		return "", err
	}
	if err := v.fs.Rename(partial, backup); err != nil {
		return "", err
	}
	return backup, v.fs.SyncDir(v.logDir)
}

func copyFile(fsys vfs.FS, from, to string) error {
	in, size, err := open(fsys, from)
	if err != nil {
		return err
	}
	defer in.Close()

	out, err := fsys.Open(to, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	if _, err = io.Copy(io.NewOffsetWriter(out, 0), io.NewSectionReader(in, 0, size)); err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}

// replaceLog replaces Kafka's metadata log with a snapshot of the replayed image.
func (v *volume) replaceLog() error {
	// Directories from before Kafka 3.7 have no ID, and the voter needs one.
	for dir, meta := range v.metas {
		if meta.DirectoryID != (logdir.UUID{}) {
			continue
		}
		meta.DirectoryID = logdir.NewDirectoryID(func() (id logdir.UUID) {
			rand.Read(id[:]) // never fails: see crypto/rand
			return id
		})
		if err := logdir.AddHiddenDirectoryID(v.fs, dir, meta.DirectoryID); err != nil {
			return err
		}
		v.metas[dir] = meta
	}

	home := v.metas[v.cfg.MetadataLogDir()]
	self := quorum.Member{NodeID: home.NodeID, DirectoryID: wire.UUID(home.DirectoryID), Endpoints: v.endpoints}
	return quorum.Import(v.fs, v.logDir, quorum.Imported{After: v.end, Self: self, Dynamic: v.dynamic, Records: v.writeRecords})
}

// writeRecords calls add with each record of the image, in the version that its metadata.version prescribes.
func (v *volume) writeRecords(add func(value []byte) error) error {
	level := v.image.Feature(metadata.MetadataVersion)
	var buf []byte
	for r := range v.image.Records() {
		if c, ok := r.(*wire.RegisterControllerRecord); ok && c.ControllerId != v.cfg.NodeID() {
			continue // Kafka keeps the registration of a removed controller, which would block feature upgrades
		}
		buf = wire.AppendMetadataRecord(buf[:0], r, metadata.RecordVersion(r, level))
		if err := add(buf); err != nil {
			return err
		}
	}
	return nil
}

// report logs the result of an import.
func (v *volume) report(log *slog.Logger, backup string) {
	if v.tornBytes > 0 {
		log.Info("Ignored an incomplete write at the end of Kafka's metadata log", "bytes", v.tornBytes)
	}
	if v.image.DelegationTokenCount() > 0 && v.cfg.String("delegation.token.secret.key") == "" {
		log.Warn("Clients cannot authenticate with the imported delegation tokens until delegation.token.secret.key has Kafka's value")
	}
	for t := range v.image.Topics() {
		for _, key := range slices.Sorted(maps.Keys(v.image.Config(metadata.TopicResource, t.Name))) {
			if _, known := config.Topic(key); !known {
				log.Warn("An imported topic has a config that Kafka 4.4 does not have; it has no effect", "topic", t.Name, "config", key)
			}
		}
	}
	log.Info("Imported the data of an Apache Kafka node", "topics", v.image.TopicCount(), "partitions", v.image.PartitionCount(),
		"metadata.version", metadata.MetadataVersionName(v.image.Feature(metadata.MetadataVersion)), "backup", backup)
}
