package logdir

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Create returns the log of a partition, creating it if necessary. A new log is placed in the directory chosen with
// MoveTo or named by assigned, or else in the online, uncordoned directory with the fewest partitions. Create returns
// ErrExists if the partition exists with a different topic ID. It returns ErrOffline if the partition may be in an
// offline directory, because an empty log must not replace one with records. If cfg is nil, Config.LogConfig is used.
//
// When many partitions are created at once, their directories are created later, by runCreateQueue or on first use of the
// log. They are not synced: a partition lost in a crash has no data yet and is recreated from the metadata.
func (d *Dirs) Create(tp commitlog.TopicPartition, topicID UUID, assigned DirAssignment, cfg *commitlog.Config) (*commitlog.Log, error) {
	defer d.lockPartition(tp)()

	if err := d.resolveDuplicates(tp, topicID, assigned); err != nil {
		return nil, err
	}

	log, err := d.Get(tp)
	if err == nil {
		return log, d.checkTopicID(tp, topicID, assigned)
	}
	if !errors.Is(err, ErrUnknownPartition) {
		return nil, err
	}

	// Parsing the name rejects invalid topic names, which could lead outside the data directory.
	if got, ok := commitlog.ParseTopicPartition(tp.String()); !ok || got != tp {
		return nil, fmt.Errorf("invalid partition name %q", tp.String())
	}
	if len(tp.String()) > maxDirName {
		return nil, fmt.Errorf("%s: %w", tp, ErrNameTooLong) // Kafka's controller allows such partitions
	}

	dir, err := d.place(tp, assigned)
	if err != nil {
		return nil, err
	}

	// If the partition's directory was missing at startup, a replica that has peers starts empty and copies their records.
	if part := d.takeMissing(tp); part != nil && assigned.OnlyReplica && !part.dir.offline() {
		return d.reopenMissing(part, topicID)
	}

	// The new log must not inherit the checkpoint entries or the journal entries of an earlier partition with the same name.
	if err := d.rewriteStale(dir, tp); err != nil {
		d.fail(dir, err)
		return nil, err
	}
	if err := d.forgetJournaled(dir, tp); err != nil {
		return nil, err
	}

	if cfg == nil {
		cfg = d.cfg.logConfig(tp)
	}
	log, err = commitlog.Open(filepath.Join(dir.path, tp.String()), commitlog.Options{
		Env:              &d.env,
		Config:           cfg,
		RecoveryPoint:    0,
		LogStartOffset:   0,
		CleanShutdown:    true, // there is nothing to recover
		CreateOnFirstUse: true,
	})
	if err != nil {
		return nil, err
	}

	part := &partition{
		tp:                 tp,
		dir:                dir,
		log:                log,
		topicID:            topicID,
		idKnown:            true,
		dirPending:         true,
		savedRecoveryPoint: commitlog.Unknown,
		watermark:          commitlog.Unknown,
		cleaned:            commitlog.Unknown,
	}
	createNow := d.createQueue.allowSyncCreate()
	if createNow {
		if err := d.createDirNow(part); err != nil {
			d.fail(dir, err)
			return nil, err
		}
	}

	d.mu.Lock()
	d.setLocked(tp, part)
	d.mu.Unlock()
	dir.addCount(+1)
	if !createNow {
		d.createQueue.add(part)
	}
	return log, nil
}

// checkTopicID verifies the topic ID of an existing partition, and returns ErrExists if it may belong to another topic. It rewrites an
// ID that is a damaged copy of topicID, and the missing ID of an empty partition, which a crash during its creation leaves behind.
//
// Records without an ID may belong to an older topic with the same name whose ID was lost in a power failure, so they are rejected. The
// ID is synced with the first records, so none of them was ever acknowledged as durable. If records were synced or there was no power
// failure, the file is damaged instead. A replica that the cluster relies on then gets the ID back, as in Kafka: with an empty log, it
// could become the leader and make the others truncate theirs.
func (d *Dirs) checkTopicID(tp commitlog.TopicPartition, topicID UUID, assigned DirAssignment) error {
	storedID, err := d.TopicID(tp)
	switch {
	case err != nil:
		return err
	case storedID == topicID:
		return nil
	case storedID != UUID{} && !IsDamagedID(storedID, topicID):
		return fmt.Errorf("%s has topic ID %s, expected %s: %w", tp, FormatID(storedID), FormatID(topicID), ErrExists)
	}

	d.mu.Lock()
	part := d.partitions[tp]
	hadCommitted := part != nil && part.watermark > 0
	d.mu.Unlock()
	if part == nil {
		return fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	}

	damaged := storedID != UUID{} // otherwise the ID is missing
	reliedOn := assigned.OnlyReplica || assigned.MayHaveData
	interrupted := !damaged && !part.dir.keptWrites() && !hadCommitted // as by a power failure during the first write
	switch {
	case part.log == nil || part.log.Size() == 0: // an empty log can belong to any topic
	case interrupted && reliedOn && part.log.RecoveryPoint() != 0: // this start has synced the records
		d.cfg.Logger.Info("Restoring the topic ID of a new partition", "topic", tp.Topic, "partition", tp.Partition)
	case damaged, reliedOn && (part.log.RecoveryPoint() != 0 || part.dir.keptWrites()):
		d.cfg.Logger.Warn("Restoring the topic ID in a missing or corrupt partition.metadata file; check the disk",
			"topic", tp.Topic, "partition", tp.Partition)
	default:
		return fmt.Errorf("%s has records but no topic ID: %w", tp, ErrExists)
	}

	path := filepath.Join(part.dir.path, tp.String())
	if err := commitlog.WritePartitionMetadata(d.fs, path, FormatID(topicID), true); err != nil {
		d.fail(part.dir, err)
		return err
	}

	d.mu.Lock()
	part.topicID, part.idKnown = topicID, true
	d.mu.Unlock()
	return nil
}

// IsDamagedID reports whether stored is a damaged copy of the random ID want. Two independent IDs never have that much in common.
func IsDamagedID(stored, want UUID) bool {
	const minEqualBytes = 11
	equal := 0
	for i := range want {
		if want[i] != 0 && stored[i] == want[i] {
			equal++
		}
	}
	return equal >= minEqualBytes
}

// takeMissing removes a partition from Dirs.missing and returns it, or nil if it is not listed there.
func (d *Dirs) takeMissing(tp commitlog.TopicPartition) *partition {
	d.mu.Lock()
	defer d.mu.Unlock()
	p := d.missing[tp]
	delete(d.missing, tp)
	return p
}

// reopenMissing recreates the deleted directory of a partition, as a log that has lost all its segments. A new log would hide
// the loss and reuse the offsets.
func (d *Dirs) reopenMissing(part *partition, topicID UUID) (*commitlog.Log, error) {
	part.topicID, part.idKnown = topicID, true
	part.dirPending = true
	if err := d.createDirNow(part); err != nil {
		d.fail(part.dir, err)
		return nil, err
	}

	// The partition is published even if its log does not open, so that Get reports the damage.
	part.log, part.err = commitlog.Open(filepath.Join(part.dir.path, part.tp.String()), commitlog.Options{
		Env: &d.env, Config: d.cfg.logConfig(part.tp), RecoveryPoint: part.savedRecoveryPoint, LogStartOffset: part.start,
	})

	d.mu.Lock()
	d.setLocked(part.tp, part)
	d.mu.Unlock()
	part.dir.addCount(+1)

	if err := errors.Join(d.writeRecoveryPoints(part.dir), d.writeStartOffsets(part.dir)); err != nil {
		d.fail(part.dir, err)
		return nil, err
	}
	return part.log, part.err
}
