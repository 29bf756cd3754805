package logdir

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/commitlog"
)

// Create returns the log of a partition and creates it if needed: in the directory that was
// chosen with MoveTo or that home names, else in the one with the fewest partitions that is
// online and not cordoned. It returns ErrExists if the partition is here with another topic
// id, and ErrOffline if it may be in an offline directory, because an empty log must not
// replace one with records. If cfg is nil, Config.LogConfig is used.
//
// If many partitions are created, their directories are made later, by runMaker or with the
// first use of the log. They are not synced: a partition that a crash undoes has no data yet
// and is created again from the metadata.
func (d *Dirs) Create(tp commitlog.TopicPartition, topicID UUID, home Home, cfg *commitlog.Config) (*commitlog.Log, error) {
	defer d.exclusive(tp)()
	if err := d.resolveDuplicates(tp, topicID, home); err != nil {
		return nil, err
	}
	log, err := d.Get(tp)
	if err == nil {
		return log, d.checkTopicID(tp, topicID)
	}
	if !errors.Is(err, ErrUnknownPartition) {
		return nil, err
	}
	if got, ok := commitlog.ParseTopicPartition(tp.String()); !ok || got != tp {
		return nil, fmt.Errorf("%q is no legal partition name", tp.String())
	}
	if len(tp.String()) > maxDirName {
		return nil, fmt.Errorf("%s: %w", tp, ErrNameTooLong) // Kafka's controller creates such partitions
	}
	dd, err := d.place(tp, home)
	if err != nil {
		return nil, err
	}
	if err := d.rewriteStale(dd, tp); err != nil {
		d.fail(dd, err)
		return nil, err
	}
	if cfg == nil {
		cfg = d.cfg.logConfig(tp)
	}
	log, err = commitlog.Open(filepath.Join(dd.path, tp.String()), commitlog.Options{Env: &d.env, Config: cfg,
		RecoveryPoint: 0, LogStartOffset: 0, CleanShutdown: true, NotMade: true})
	if err != nil {
		return nil, err
	}
	p := &partition{tp: tp, dir: dd, log: log, topicID: topicID, idKnown: true, unmade: true,
		written: commitlog.Unknown, watermark: commitlog.Unknown, cleaned: commitlog.Unknown}
	now := d.maker.mayMakeNow()
	if now {
		if err := d.makeNow(p); err != nil {
			d.fail(dd, err)
			return nil, err
		}
	}
	d.mu.Lock()
	d.setLocked(tp, p)
	d.mu.Unlock()
	dd.counted(+1)
	if !now {
		d.maker.add(p)
	}
	return log, nil
}

// checkTopicID compares the topic id of an existing partition. An empty partition without an
// id, left by a crash during its creation, gets the new one. If it has records, they may
// belong to an older topic of that name, whose id a power failure removed. A log is synced
// together with its id, so this disk has acknowledged none of them.
func (d *Dirs) checkTopicID(tp commitlog.TopicPartition, topicID UUID) error {
	id, err := d.TopicID(tp)
	switch {
	case err != nil:
		return err
	case id == topicID:
		return nil
	case id != UUID{}:
		return fmt.Errorf("%s has topic id %s, not %s: %w", tp, FormatID(id), FormatID(topicID), ErrExists)
	}
	d.mu.Lock()
	p := d.partitions[tp]
	d.mu.Unlock()
	switch {
	case p == nil:
		return fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	case p.log != nil && p.log.Size() > 0:
		return fmt.Errorf("%s has records and no topic id: %w", tp, ErrExists)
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
