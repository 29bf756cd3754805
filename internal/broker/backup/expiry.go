package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// lockCatalog keeps a backup from being published while it is being deleted. Unlike m.mu, the lock may be held during I/O.
func (m *Manager) lockCatalog(ctx context.Context) (release func(), _ error) {
	// await calls the function with m.mu held, which makes it an atomic test-and-set.
	locked := m.await(ctx, 0, func() bool {
		free := !m.catalogLocked
		m.catalogLocked = true
		return free
	})
	if !locked {
		return nil, errNotCoordinator
	}
	return func() { m.update(func() { m.catalogLocked = false }) }, nil
}

// maintain deletes the expired backups, and publishes those whose coordinator failed after registering them.
func (m *Manager) maintain(ctx context.Context) {
	err := errors.Join(m.expire(ctx), m.publishMissing(ctx))
	if err != nil && ctx.Err() == nil {
		m.o.Log.Warn("Maintenance of the backups failed and will be retried", "err", err)
	}
}

// expire deletes the expired backups, one at a time.
func (m *Manager) expire(ctx context.Context) error {
	for ctx.Err() == nil {
		image, cfg := m.current()
		due := expired(image.Backups(), image.Storage().Generation, m.nowMs(), &cfg, m.o.Timing.Day)
		if len(due) == 0 {
			break
		}

		if err := m.deleteIfOwner(ctx, image.Storage().ID, due[0]); err != nil {
			return err
		}
		m.o.Log.Info("Deleted an expired backup", "name", catalog.ListedName(due[0]))
	}
	return nil
}

// expired returns the backups that retention no longer keeps. backups must be sorted oldest first.
func expired(backups []metadata.Backup, generation int32, nowMs int64, cfg *Config, day time.Duration) (due []metadata.Backup) {
	// rank orders backups by how useful they are.
	rank := func(b *metadata.Backup) int {
		switch {
		case b.Complete && !b.Damaged:
			return 2
		case b.Complete:
			return 1
		}
		return 0
	}

	// Among backups of the same rank, the newest wins, both overall and within each day.
	var best *metadata.Backup
	daily := map[int64]*metadata.Backup{}
	for i := range backups {
		b := &backups[i]
		if best == nil || rank(b) >= rank(best) {
			best = b
		}
		if date := b.TimeMs / day.Milliseconds(); daily[date] == nil || rank(b) >= rank(daily[date]) {
			daily[date] = b
		}
	}

	for i := range backups {
		b := &backups[i]
		// Each generation accounts for at most one CollectInterval of age. A clock that jumps ahead adds only one generation, and so cannot
		// expire the backups at once.
		ageMs := min(float64(nowMs-b.TimeMs), float64(generation-b.Generation)*float64(cfg.CollectInterval.Milliseconds()))
		tooOld := ageMs > float64(cfg.Retention.Milliseconds())
		thinnedOut := ageMs > float64(day.Milliseconds()) && b != daily[b.TimeMs/day.Milliseconds()]
		protected := b.Name != "" || b == best || i == len(backups)-1 // the next backup extends the last one
		if !protected && (tooOld || thinnedOut) {
			due = append(due, *b)
		}
	}
	return due
}

// deleteIfOwner deletes a backup, unless another cluster uses the same objects.
func (m *Manager) deleteIfOwner(ctx context.Context, storageID wire.UUID, b metadata.Backup) error {
	release, err := m.lockCatalog(ctx)
	if err != nil {
		return err
	}
	defer release()

	if err := m.o.Tiering.CheckOwner(ctx); err != nil {
		return err
	}
	return m.remove(ctx, storageID, b)
}

// remove deletes the published descriptor and then the registration, so that the objects of a published backup are never
// collected. The caller has called lockCatalog.
func (m *Manager) remove(ctx context.Context, storageID wire.UUID, b metadata.Backup) error {
	err := catalog.Unpublish(ctx, m.storage.Store(), storageID, b)
	if err == nil {
		_, err = m.commit(ctx, controller.RemoveBackup, controller.BackupID{ID: b.ID})
	}
	if err != nil {
		// The backup may now be registered without being published.
		m.update(func() { m.published = false })
	}
	return err
}

// Delete deletes a backup. Garbage collection later deletes the objects that no other backup needs. The errors wrap a
// wire.ErrorCode.
func (m *Manager) Delete(req adminapi.BackupQuery) error {
	m.mu.Lock()
	ctx, image, err := m.role, m.image, m.checkRoleLocked()
	m.mu.Unlock()
	if err != nil {
		return err
	}

	ctx = objstore.WithRetries(ctx)
	backup, found, err := m.findBackup(ctx, image, req.Name)
	if err == nil && !found {
		return wire.Errorf(wire.ResourceNotFound, "There is no backup named %s. Run brolga backup list to see the names.", req.Name)
	}
	if err == nil {
		err = m.deleteIfOwner(ctx, image.Storage().ID, backup)
	}
	if err != nil {
		return wire.Errorf(wire.KafkaStorageError, "Failed to delete the backup: %v.", err)
	}

	m.o.Log.Info("Deleted a backup at an operator's request", "name", req.Name)
	return nil
}

// findBackup returns the backup with a listed name. It may be published without being registered, if the metadata has been rolled back.
func (m *Manager) findBackup(ctx context.Context, image *metadata.Image, name string) (_ metadata.Backup, found bool, _ error) {
	for _, b := range image.Backups() {
		if catalog.ListedName(b) == name {
			return b, true, nil
		}
	}

	if image.Storage().ID.IsZero() {
		return metadata.Backup{}, false, nil
	}
	entries, err := catalog.ListStorage(ctx, m.storage.Store(), image.Storage().ID)
	if err != nil {
		return metadata.Backup{}, false, err
	}
	for _, e := range entries {
		if !e.Export && !e.ID.IsZero() && e.ListedName() == name {
			return e.Backup, true, nil
		}
	}
	return metadata.Backup{}, false, nil
}

// publishMissing publishes the registered backups that the store does not list, unless all are known to be published.
func (m *Manager) publishMissing(ctx context.Context) (err error) {
	m.mu.Lock()
	image, done := m.image, m.published
	m.published = true // set in advance, so that a reset during the pass is not overwritten
	m.mu.Unlock()
	if done || len(image.Backups()) == 0 {
		return nil
	}
	defer func() {
		if err != nil {
			m.update(func() { m.published = false })
		}
	}()

	// A backup that a previous coordinator has deleted must not be published again.
	if image, err = m.commit(ctx, controller.SyncStorage, struct{}{}); err != nil {
		return err
	}

	storageID := image.Storage().ID
	objects, err := catalog.Objects(ctx, m.storage.Store(), catalog.BackupsPrefix(storageID))
	if err != nil {
		return err
	}
	listed := make(map[string]bool, len(objects))
	for _, o := range objects {
		listed[o.Name] = true
	}

	for _, b := range slices.Backward(image.Backups()) {
		if listed[catalog.PublishedName(storageID, b)] {
			continue
		}
		// The periodic check reports damaged backups.
		if err := m.publishAgain(ctx, storageID, b); err != nil && !errors.Is(err, catalog.ErrDamaged) {
			return err
		}
	}
	return nil
}

// publishAgain publishes a backup, unless it has been deleted.
func (m *Manager) publishAgain(ctx context.Context, storageID wire.UUID, backup metadata.Backup) error {
	release, err := m.lockCatalog(ctx)
	if err != nil {
		return err
	}
	defer release()

	image, _ := m.current()
	if _, registered := image.Backup(backup.ID); !registered {
		return nil
	}

	desc, err := catalog.Load(ctx, m.storage.Store(), storageID, backup)
	if err == nil {
		err = catalog.Publish(ctx, m.storage.Store(), desc)
	}
	if err != nil {
		return fmt.Errorf("failed to publish backup %s: %w", catalog.ListedName(backup), err)
	}
	return nil
}
