package logdir

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Create returns the log of a partition, creating it if necessary. A new log is placed in the directory chosen with
// MoveTo or named by home, or else in the online, uncordoned directory with the fewest partitions. Create returns
// ErrExists if the partition exists with a different topic ID. It returns ErrOffline if the partition may be in an
// offline directory, because an empty log must not replace one with records. If cfg is nil, Config.LogConfig is used.
//
// When many partitions are created at once, their directories are created later, by runCreateQueue or on first use of the
// log. They are not synced: a partition lost in a crash has no data yet and is recreated from the metadata.
func (d *Dirs) Create(tp commitlog.TopicPartition, topicID UUID, home DirAssignment, cfg *commitlog.Config) (*commitlog.Log, error) {
	defer d.lockPartition(tp)()

	if err := d.resolveDuplicates(tp, topicID, home); err != nil {
		return nil, err
	}

	log, err := d.Get(tp)
	if err == nil {
		return log, d.checkTopicID(tp, topicID, home)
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

	dd, err := d.place(tp, home)
	if err != nil {
		return nil, err
	}

	// If the partition's directory was missing at startup, a replica that has peers starts empty and copies their records.
	if p := d.takeMissing(tp); p != nil && home.OnlyReplica && !p.dir.offline() {
		return d.reopenMissing(p, topicID)
	}

	// The new log must not inherit the checkpoint entries or the journal entries of an earlier partition with the same name.
	if err := d.rewriteStale(dd, tp); err != nil {
		d.fail(dd, err)
		return nil, err
	}
	if err := d.forgetJournaled(dd, tp); err != nil {
		return nil, err
	}

	if cfg == nil {
		cfg = d.cfg.logConfig(tp)
	}
	log, err = commitlog.Open(filepath.Join(dd.path, tp.String()), commitlog.Options{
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

	p := &partition{
		tp:         tp,
		dir:        dd,
		log:        log,
		topicID:    topicID,
		idKnown:    true,
		dirPending: true,
		written:    commitlog.Unknown,
		watermark:  commitlog.Unknown,
		cleaned:    commitlog.Unknown,
	}
	now := d.createQueue.allowSyncCreate()
	if now {
		if err := d.createDirNow(p); err != nil {
			d.fail(dd, err)
			return nil, err
		}
	}

	d.mu.Lock()
	d.setLocked(tp, p)
	d.mu.Unlock()
	dd.addCount(+1)
	if !now {
		d.createQueue.add(p)
	}
	return log, nil
}

// checkTopicID verifies the topic ID of an existing partition. An empty partition without an ID, left by a crash during
// its creation, is assigned the new ID. If it has records, they may belong to an older topic with the same name whose
// ID was lost in a power failure. The ID is synced with the first records, so none of them was ever acknowledged as
// durable. If records were synced or there was no power failure, the file is damaged instead. A replica that the cluster relies on
// then gets the ID back, as in Kafka: with an empty log, it could become the leader and make the others truncate theirs.
func (d *Dirs) checkTopicID(tp commitlog.TopicPartition, topicID UUID, home DirAssignment) error {
	id, err := d.TopicID(tp)
	switch {
	case err != nil:
		return err
	case id == topicID:
		return nil
	case id != UUID{} && !IsDamagedID(id, topicID):
		return fmt.Errorf("%s has topic ID %s, expected %s: %w", tp, FormatID(id), FormatID(topicID), ErrExists)
	}

	d.mu.Lock()
	p := d.partitions[tp]
	d.mu.Unlock()
	switch {
	case p == nil:
		return fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	case p.log == nil || p.log.Size() == 0: // an empty log can belong to any topic
	case id != UUID{} || ((home.OnlyReplica || home.MayHaveData) && (p.log.RecoveryPoint() != 0 || p.dir.keptWrites())):
		d.cfg.Logger.Warn("Restoring the topic ID in a missing or corrupt partition.metadata file; check the disk",
			"topic", tp.Topic, "partition", tp.Partition)
	default:
		return fmt.Errorf("%s has records but no topic ID: %w", tp, ErrExists)
	}

	path := filepath.Join(p.dir.path, tp.String())
	if err := commitlog.WritePartitionMetadata(d.fs, path, FormatID(topicID), true); err != nil {
		d.fail(p.dir, err)
		return err
	}

	d.mu.Lock()
	p.topicID, p.idKnown = topicID, true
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
func (d *Dirs) reopenMissing(p *partition, topicID UUID) (*commitlog.Log, error) {
	p.topicID, p.idKnown, p.dirPending = topicID, true, true
	if err := d.createDirNow(p); err != nil {
		d.fail(p.dir, err)
		return nil, err
	}

	// The partition is published even if its log does not open, so that Get reports the damage.
	p.log, p.err = commitlog.Open(filepath.Join(p.dir.path, p.tp.String()), commitlog.Options{
		Env: &d.env, Config: d.cfg.logConfig(p.tp), RecoveryPoint: p.written, LogStartOffset: p.start,
	})

	d.mu.Lock()
	d.setLocked(p.tp, p)
	d.mu.Unlock()
	p.dir.addCount(+1)

	if err := errors.Join(d.writeRecoveryPoints(p.dir), d.writeStartOffsets(p.dir)); err != nil {
		d.fail(p.dir, err)
		return nil, err
	}
	return p.log, p.err
}
