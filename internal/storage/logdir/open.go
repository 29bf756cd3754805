package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// Open locks and validates the data directories, opens or recovers all their logs, and starts the background work. now
// returns the Unix time in ms.
//
// Open fails if a directory belongs to another node or cluster, is locked by another process, or is unformatted and
// Config.Format is not set. A directory with any other problem starts offline, which is an error only if no directory
// remains online. Logs that are damaged below their recovery point stay closed; see Damaged.
func Open(cfg Config, fsys vfs.FS, now func() int64) (*Dirs, error) {
	d := newDirs(cfg, fsys, now)
	d.openedMs = now()
	if err := d.openAll(d.findLogs, d.checkReplaced, d.checkRebooted, d.recoverLogs); err != nil {
		d.unlockAll()
		return nil, err
	}
	d.resumeMoves()
	d.startBackground()
	return d, nil
}

func newDirs(cfg Config, fsys vfs.FS, now func() int64) *Dirs {
	d := &Dirs{
		cfg:         cfg.withDefaults(),
		fs:          fsys,
		now:         now,
		stop:        make(chan struct{}),
		createQueue: createQueue{wake: make(chan struct{}, 1)},
		partitions:  map[commitlog.TopicPartition]*partition{},
		duplicates:  map[commitlog.TopicPartition][]duplicateDir{},
		busy:        map[commitlog.TopicPartition]chan struct{}{},
		deletesDue:  map[*commitlog.Log]int64{},
		missing:     map[commitlog.TopicPartition]*partition{},
		brokerEpoch: UnknownBrokerEpoch,
	}
	d.futures = newFutures(d.newLimiter(ratelimit.Unlimited, d.cfg.MoveWindow))
	d.createQueue.limiter = d.newLimiter(syncCreatesPerSecond, time.Second)

	d.env = commitlog.Env{
		FS:                     fsys,
		Now:                    now,
		FDs:                    commitlog.NewFDCache(d.cfg.MaxOpenFiles),
		ProducerIDExpirationMs: cfg.ProducerIDExpirationMs,
		LowerRecoveryPoint:     d.lowerRecoveryPoint,
		Dirty:                  d.markDirty,
		Rolled:                 d.markRolled,
		DeleteDue:              d.markDeleteDue,
		MakeDir:                d.createDir,
		VerifyFiles:            true,
		SaveStartOffset:        d.saveStartOffsetOf,
		Truncating:             d.truncateJournal,
		DeferIndexes:           d.overFlushBudget,
		Stopping:               d.stopping,
	}
	d.env.Stored = cfg.Stored
	if cfg.ProducerIDExpirationMs > 0 {
		d.idExpirationMs.Store(cfg.ProducerIDExpirationMs)
		d.env.ProducerIDExpiration = d.idExpirationMs.Load
	}
	return d
}

func (d *Dirs) unlockAll() {
	for _, dir := range d.dirs {
		_ = dir.unlock() // opening has failed or was a dry run, so the error is irrelevant
	}
}

// startBackground starts the background goroutines.
func (d *Dirs) startBackground() {
	if d.cfg.Stepped {
		d.steps = &steps{housekeeper: newHousekeeper(d)}
		for _, dir := range d.dirs {
			dir.flusher.lastMs = d.now()
		}
		d.SetCleaner(d.cfg.Cleaner)
		return
	}

	for range d.cfg.MoveThreads {
		d.wg.Go(d.runMover)
	}
	for _, dir := range d.dirs {
		d.wg.Go(func() { d.runFlusher(dir) })
	}
	d.wg.Add(2)
	go d.runCreateQueue(d.createQueue.wake)
	go d.runHousekeeper()
	d.SetCleaner(d.cfg.Cleaner)
}

// openAll locks and identifies the directories, and then runs each step on those that are usable.
func (d *Dirs) openAll(steps ...func(*dataDir) error) error {
	if len(d.cfg.Dirs) == 0 {
		return errors.New("no data directory is configured (log.dirs)")
	}

	errs := make([]error, len(d.cfg.Dirs))
	for i, path := range d.cfg.Dirs {
		dir, err := openDataDir(d.fs, path, &d.cfg)
		d.dirs = append(d.dirs, dir) // even after an error, so that unlockAll finds it
		if isFatal(err) {
			return err
		}
		errs[i] = err
	}
	if err := d.checkDirectoryIDs(); err != nil {
		return err
	}

	// Each step finishes in all directories before the next begins, because a partition may have moved between them.
	for _, step := range steps {
		for i, dir := range d.dirs {
			if errs[i] == nil {
				errs[i] = step(dir)
			}
			if errs[i] != nil {
				d.fail(dir, errs[i])
			}
		}
	}

	if !slices.ContainsFunc(d.dirs, func(dir *dataDir) bool { return !dir.offline() }) {
		return fmt.Errorf("no usable data directory: %w", errors.Join(errs...))
	}
	return nil
}

func (d *Dirs) checkDirectoryIDs() error {
	seen := map[UUID]string{}
	for _, dir := range d.dirs {
		if dir.id == (UUID{}) {
			continue // meta.properties could not be read
		}
		if other, ok := seen[dir.id]; ok {
			return fmt.Errorf("the data directories %s and %s have the same directory.id %s: one is a copy of the other",
				other, dir.path, FormatID(dir.id))
		}
		seen[dir.id] = dir.path
	}
	return nil
}

// findLogs finds the partitions in a directory.
func (d *Dirs) findLogs(dir *dataDir) error {
	if err := dir.readState(d.fs, &d.cfg); err != nil {
		return err
	}
	if err := d.recoverRebuild(dir); err != nil {
		return err
	}

	live, err := dir.listPartitions(d.fs, &d.cfg)
	if err != nil {
		return err
	}
	dir.live = live

	// The list is cloned because resolveDuplicateAtOpen removes entries from dir.live.
	for _, tp := range slices.Clone(live) {
		if other := d.partitions[tp]; other != nil {
			if err := d.resolveDuplicateAtOpen(tp, other.dir, dir); err != nil {
				return err
			}
			continue
		}
		d.setLocked(tp, dir.newPartition(tp))
	}
	return nil
}

// openLogs opens the partitions of a directory in parallel, and then drops the state that only startup needs.
func (d *Dirs) openLogs(dir *dataDir, journaled *journal.Contents) error {
	message := "Loading logs"
	if !dir.clean && len(dir.live) > 0 {
		message = "Recovering logs after an unclean shutdown"
		d.cfg.Logger.Info(message, "dir", dir.path, "total", len(dir.live))
	}

	errs := make([]error, len(dir.live)) // every partition needs a log or an error
	_ = d.withProgress(message, dir, len(dir.live), d.cfg.RecoveryThreads, func(i int) error {
		errs[i] = d.openLog(d.partitions[dir.live[i]], journaled)
		return nil
	})

	dir.markUnknownStale(func(tp commitlog.TopicPartition) bool { return d.partitions[tp] != nil && d.partitions[tp].dir == dir })

	dir.recoveryPoints = nil
	dir.startOffsets = nil
	dir.watermarks = nil
	dir.cleaned = nil
	dir.live = nil
	dir.deleted = nil
	return cmp.Or(errs...)
}

func (dd *dataDir) newPartition(tp commitlog.TopicPartition) *partition {
	return &partition{
		tp:                 tp,
		dir:                dd,
		savedRecoveryPoint: lookup(dd.recoveryPoints, tp),
		watermark:          lookup(dd.watermarks, tp),
		cleaned:            lookup(dd.cleaned, tp),
		start:              lookup(dd.startOffsets, tp),
	}
}

// recoveryPoint returns the checkpointed recovery point of tp. It is 0 for a partition that is missing from a valid
// checkpoint, because that partition was never flushed.
func (dd *dataDir) recoveryPoint(tp commitlog.TopicPartition) int64 {
	if point := lookup(dd.recoveryPoints, tp); point != commitlog.Unknown || dd.recoveryPoints == nil {
		return point
	}
	return 0
}

// lookup returns the checkpointed offset of tp, or commitlog.Unknown.
func lookup(o offsets, tp commitlog.TopicPartition) int64 {
	if offset, ok := o[tp]; ok {
		return offset
	}
	return commitlog.Unknown
}

// openLog opens the log of part. Corruption is recorded in part.err; a returned error means that the directory has failed.
func (d *Dirs) openLog(part *partition, journaled *journal.Contents) error {
	log, err := openReplayed(filepath.Join(part.dir.path, part.tp.String()), commitlog.Options{
		Env:            &d.env,
		Config:         d.cfg.logConfig(part.tp),
		RecoveryPoint:  part.dir.recoveryPoint(part.tp),
		LogStartOffset: lookup(part.dir.startOffsets, part.tp),
		HighWatermark:  part.watermark,
		CleanShutdown:  part.dir.clean,
		Adopt:          part.dir.foreign,
		SyncedAcks:     part.dir.syncedAcks() && !part.dir.sameBoot(),
		Rebooted:       part.dir.rebooted && !part.dir.replaced, // a copy from another machine may not be on the disk yet
	}, journaled)
	if err == nil && d.cfg.Replicated && !log.Unused() {
		err = log.Load() // verifies the tail now; see Config.Replicated
	}

	if errors.Is(err, commitlog.ErrCorrupt) {
		d.cfg.Logger.Error("Failed to open log: it is corrupt below its recovery point",
			"topic", part.tp.Topic, "partition", part.tp.Partition, "err", err)
		part.err = err
		return d.deferReplay(part, journaled)
	}
	if err != nil {
		part.err = err
		return err
	}

	d.logRecovery(part, log)
	part.log = log
	return nil
}

// logRecovery logs what recovery has truncated, after the journal's replay. It warns only if acknowledged records may be lost.
func (d *Dirs) logRecovery(part *partition, log *commitlog.Log) {
	recovery := log.Recovered()
	if recovery.TruncatedBytes == 0 {
		return
	}

	logger := d.cfg.Logger.With("topic", part.tp.Topic, "partition", part.tp.Partition, "bytes", recovery.TruncatedBytes)
	// A kill can tear the last write, and a killed Kafka can also leave the zeros of a preallocated segment.
	expected := part.dir.syncedAcks() || part.dir.foreign || (recovery.Torn && part.dir.sameBoot())
	if expected && !recovery.Preserved && part.watermark <= log.EndOffset() {
		logger.Info("Removed an interrupted write from the end of the log", "endOffset", log.EndOffset())
		return
	}
	logger.Warn("Truncated invalid unflushed data at the end of the log", "reason", recovery.TruncatedReason, "endOffset", log.EndOffset())
}
