package logdir

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// dataDir is an entry of log.dirs.
type dataDir struct {
	path        string
	prefix      string // the cleaned path with a trailing separator; see parentOf
	id          UUID
	lock        io.Closer             // nil if the directory could not be locked
	clean       bool                  // the previous process shut down cleanly
	brokerEpoch int64                 // epoch in the clean shutdown file, or UnknownBrokerEpoch
	previous    *incarnation          // incarnation of the previous process, or nil if unknown
	machine     string                // result of Config.Machine
	rebooted    bool                  // the machine has restarted since the directory was last written; see checkRebooted
	files       string                // file identity of meta.properties, used to detect copied directories; "" if unknown
	replaced    bool                  // files were deleted or restored since the previous process; see checkReplaced
	foreign     bool                  // the checkpoints have no checksum, so Kafka was the last to use the directory
	allSynced   bool                  // SyncAll has succeeded
	failure     atomic.Pointer[error] // set once, when the directory goes offline
	cordoned    atomic.Bool           // accepts no new partitions

	recoveryPoints, startOffsets, watermarks, cleaned offsets // checkpoints read at startup; nil after Open

	live    []commitlog.TopicPartition // partitions found at startup; nil after Open
	deleted map[string]bool            // names of the deleted partitions found at startup; nil after Open
	copies  []foundCopy                // future replicas found at startup

	flusher *flusher
	commits groupCommit
	journal dirJournal

	synced atomic.Bool // a log was synced, but its recovery point is not in the checkpoint yet

	checkpointMu   sync.Mutex        // held while a checkpoint file is written
	checkpointSums map[string]uint64 // checksums of the last written checkpoint files

	// ordered caches the directory's partitions in checkpoint order. It is reset to nil when a partition is added or
	// removed, and never modified in place. It is guarded by Dirs.mu.
	ordered []*partition

	mu      sync.Mutex
	removed []removedDir                          // deleted partitions, in the order of their removal
	stale   map[commitlog.TopicPartition]struct{} // former partitions that the checkpoints may still list; see stale.go
	strays  []Stray                               // may include directories that an operator has removed
	count   int                                   // number of live partitions, used for placement

	rebuildMu sync.Mutex // held while replacedName is in use; acquired before checkpointMu
}

// removedDir is a directory that will be removed at atMs.
type removedDir struct {
	name string
	atMs int64
}

// foundCopy is the directory of a future replica.
type foundCopy struct {
	tp   commitlog.TopicPartition
	name string
}

// removeLater schedules the removal of a directory.
func (dd *dataDir) removeLater(name string, atMs int64) {
	dd.mu.Lock()
	defer dd.mu.Unlock()
	dd.removed = append(dd.removed, removedDir{name: name, atMs: atMs})
}

// addCount adds n to the number of live partitions.
func (dd *dataDir) addCount(n int) {
	dd.mu.Lock()
	defer dd.mu.Unlock()
	dd.count += n
}

func (dd *dataDir) offline() bool { return dd.failure.Load() != nil }

// readState removes the clean shutdown file and reads the checkpoints. A malformed checkpoint is treated as missing,
// and its values are derived from the logs where possible.
func (dd *dataDir) readState(fsys vfs.FS, cfg *Config) error {
	var err error
	if dd.clean, dd.brokerEpoch, err = removeCleanShutdown(fsys, dd.path); err != nil {
		return err
	}
	if dd.previous, err = readIncarnation(fsys, dd.path); err != nil {
		return err
	}
	dd.machine = cfg.Machine(dd.path)

	foreign := map[string]bool{}
	for name, into := range map[string]*offsets{
		recoveryPointName: &dd.recoveryPoints,
		logStartName:      &dd.startOffsets,
		highWatermarkName: &dd.watermarks,
		cleanerOffsetName: &dd.cleaned,
	} {
		*into, foreign[name], err = readCheckpoint(fsys, dd.path, name)
		if errors.Is(err, errBadCheckpoint) {
			cfg.Logger.Warn("Ignoring malformed checkpoint file", "err", err)
			*into = nil
		} else if err != nil {
			return err
		}
	}

	dd.foreign = foreign[logStartName] || (dd.startOffsets == nil && foreign[recoveryPointName])

	// The start offsets are written before the high watermarks. If they were lost, the manifests may lack the latest ones, so
	// the replicas must learn them from their leaders before they lead.
	if dd.startOffsets == nil && dd.watermarks != nil {
		dd.replaced = true
	}
	return nil
}

// listPartitions classifies the subdirectories and returns the live partitions. Partitions deleted by an earlier process are
// removed in the housekeeper's first pass.
func (dd *dataDir) listPartitions(fsys vfs.FS, cfg *Config) (live []commitlog.TopicPartition, err error) {
	entries, err := fsys.ReadDir(dd.path)
	if err != nil {
		return nil, err
	}

	dd.deleted = map[string]bool{}
	for _, entry := range entries {
		if !entry.IsDir() {
			continue
		}
		switch tp, kind := parseDirName(entry.Name()); kind {
		case liveDir:
			live = append(live, tp)
		case deleteDir:
			dd.removed = append(dd.removed, removedDir{name: entry.Name()})
			dd.deleted[strings.TrimSuffix(entry.Name(), filepath.Ext(entry.Name()))] = true
		case futureDir:
			dd.copies = append(dd.copies, foundCopy{tp: tp, name: entry.Name()})
		case strayDir:
			dd.noteStray(fsys, entry.Name())
			cfg.Logger.Info("Ignoring stray partition directory", "dir", filepath.Join(dd.path, entry.Name()))
		}
	}

	dd.count = len(live)
	return live, nil
}

// readTopicID reads partition.metadata. It returns the zero ID if the file is missing or malformed.
func (p *partition) readTopicID(fsys vfs.FS) (UUID, error) {
	text, err := commitlog.ReadPartitionMetadata(fsys, filepath.Join(p.dir.path, p.tp.String()))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, commitlog.ErrBadMetadata) {
		return UUID{}, nil
	}
	if err != nil {
		return UUID{}, err
	}
	id, _ := ParseID(text)
	return id, nil
}
