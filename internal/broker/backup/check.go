package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// The periodic check makes at most checkRequests requests per second. A request counts once more for every checkRequestBytes that it
// reads, and a listing for every checkPageObjects.
const (
	checkRequests     = 50
	checkRequestBytes = 256 << 10
	checkPageObjects  = 1000
)

// pacedStore limits the rate of reads and listings. It is not safe for concurrent use.
type pacedStore struct {
	objstore.Store
	sched sched.Scheduler
	spent int // the requests since the last pause
}

// pace counts requests, and sleeps for a second each time that they exceed checkRequests.
func (s *pacedStore) pace(ctx context.Context, requests int) {
	for s.spent += requests; s.spent > checkRequests; s.spent -= checkRequests {
		s.sched.Sleep(ctx, time.Second)
	}
}

// Get implements objstore.Store.
func (s *pacedStore) Get(ctx context.Context, name string, off int64, buf []byte) error {
	s.pace(ctx, 1+len(buf)/checkRequestBytes)
	return s.Store.Get(ctx, name, off, buf)
}

// List implements objstore.Store.
func (s *pacedStore) List(ctx context.Context, prefix string, fn func(objstore.Object) error) error {
	s.pace(ctx, 1)
	listed := 0
	return s.Store.List(ctx, prefix, func(o objstore.Object) error {
		if listed++; listed%checkPageObjects == 0 {
			s.pace(ctx, 1)
		}
		return fn(o)
	})
}

// scheduleCheckLocked starts the periodic check if it is due, and returns the time until it should be called again. The check runs
// beside the jobs, because it can take hours.
func (m *Manager) scheduleCheckLocked(ctx context.Context) time.Duration {
	now := m.o.Sched.Now()
	if now.Before(m.checkAt) {
		return m.checkAt.Sub(now)
	}

	if !m.checking {
		m.checking = true
		m.checkAt = now.Add(m.config.CollectInterval)
		image := m.image
		m.startLocked(func() { m.checkPeriodically(ctx, image) })
	}
	return m.config.CollectInterval
}

// checkPeriodically checks all backups of an image at a limited rate. It clears m.checking when it is done.
func (m *Manager) checkPeriodically(ctx context.Context, image *metadata.Image) {
	store := &pacedStore{Store: m.storage.Store(), sched: m.o.Sched}
	// A pacedStore allows only one worker.
	checker := m.newChecker(ctx, store, 1)
	checksBefore := m.checkCount.Load()
	checker.outdated = func() bool { return m.checkCount.Load() != checksBefore }
	if _, err := checker.run(image, image.Backups()); err != nil && ctx.Err() == nil {
		m.o.Log.Warn("The periodic check of the backups failed and will be repeated", "err", err)
	}

	m.update(func() {
		m.checking = false
		m.wakeLocked()
	})
}

// checkSoon brings the periodic check forward. Backups share objects, so what was found in one may apply to the others.
func (m *Manager) checkSoon() {
	m.update(func() {
		m.checkAt = time.Time{}
		m.wakeLocked()
	})
}

// Check checks backups in this broker's store, and sets or clears their damage flags. It does not rely on the caller, who may have
// looked at another store. The errors wrap a wire.ErrorCode.
func (m *Manager) Check(req adminapi.CheckBackups) (result adminapi.CheckedBackups, _ error) {
	m.mu.Lock()
	ctx, image, err := m.role, m.image, m.checkRoleLocked()
	m.mu.Unlock()
	if err != nil {
		return result, err
	}

	for _, name := range req.Suspects {
		if _, ok := remotelog.ParseObject(image.Storage().ID, name); !ok {
			return result, wire.Errorf(wire.InvalidRequest, "%q is not the name of a data object of this cluster.", name)
		}
	}

	if !m.checkRequested.CompareAndSwap(false, true) {
		return result, wire.Errorf(wire.ThrottlingQuotaExceeded, "Another check of the backups is running. Try again when it has finished.")
	}
	defer m.checkRequested.Store(false)

	checker := m.newChecker(ctx, m.storage.Store(), 0)
	m.checkCount.Add(1) // a periodic check that is running must not overrule this one
	checker.verifier.Suspect(req.Suspects)
	selected := slices.DeleteFunc(image.Backups(), func(b metadata.Backup) bool { return !slices.Contains(req.IDs, b.ID.String()) })
	result.Backups, err = checker.run(image, selected)
	m.checkSoon()

	switch {
	case ctx.Err() != nil:
		return result, wire.Errorf(wire.NotCoordinator, "This broker is no longer the storage coordinator.")
	case err != nil:
		return result, wire.Errorf(wire.KafkaStorageError, "Failed to check the backups: %v.", err)
	}
	return result, nil
}

// checker is one pass over registered backups.
type checker struct {
	m        *Manager
	ctx      context.Context
	store    objstore.Store
	verifier *catalog.Verifier
	// intact is the last backup that has passed. Its neighbors have the same manifests for idle partitions.
	intact *catalog.Descriptor
	// outdated reports whether an operator's check has seen a later state of the store, which this pass must not overrule.
	outdated func() bool
}

// newChecker returns a checker. See catalog.Options for workers.
func (m *Manager) newChecker(ctx context.Context, store objstore.Store, workers int) *checker {
	return &checker{
		m:        m,
		ctx:      objstore.WithRetries(ctx),
		store:    store,
		intact:   new(catalog.Descriptor),
		outdated: func() bool { return false },
		verifier: catalog.NewVerifier(store, catalog.Options{Quick: true, Workers: workers, Sched: m.o.Sched}),
	}
}

// run checks backups of an image, newest first, and corrects their flags.
func (c *checker) run(image *metadata.Image, backups []metadata.Backup) (results []adminapi.CheckedBackup, _ error) {
	if len(backups) == 0 {
		return nil, nil
	}

	storageID := image.Storage().ID
	objects, err := catalog.Objects(c.ctx, c.store, catalog.BackupsPrefix(storageID))
	if err != nil {
		return nil, err
	}
	sizes := make(map[string]int64, len(objects))
	for _, o := range objects {
		sizes[o.Name] = o.Size
	}

	for _, backup := range slices.Backward(backups) {
		result := adminapi.CheckedBackup{ID: backup.ID.String()}
		copies, err := catalog.LoadCopies(c.ctx, c.store, storageID, backup, sizes[catalog.PublishedName(storageID, backup)])
		if err == nil && copies.Broken != "" {
			result.Repaired, err = c.repair(copies)
		}
		if err == nil {
			err = c.verify(copies.Descriptor)
		}

		if errors.Is(err, catalog.ErrDamaged) {
			result.Problem = err.Error()
		} else if err != nil {
			// A failure to access the store says nothing about the backup, so its flag stays as it is.
			return nil, fmt.Errorf("backup %s: %w", catalog.ListedName(backup), err)
		}

		// The markers come first, or another check could clear the flag again.
		if err := c.verifier.UpdateMarkers(c.ctx, storageID); err != nil {
			return nil, err
		}
		if c.outdated() && backup.Damaged != (result.Problem != "") {
			return nil, nil // the next pass is already due
		}
		if err := c.updateDamageFlag(backup, result.Problem); err != nil {
			return nil, err
		}
		results = append(results, result)
	}
	return results, nil
}

// verify checks the objects of a backup, except for the partitions that have the same remote log in c.intact.
func (c *checker) verify(d *catalog.Descriptor) error {
	changed := *d
	changed.Partitions = slices.DeleteFunc(slices.Clone(d.Partitions), func(p catalog.Partition) bool {
		known := c.intact.Partition(p.Key)
		return known != nil && known.Log == p.Log
	})

	_, err := c.verifier.VerifyRecords(c.ctx, &changed)
	if err == nil {
		c.intact = d
	}
	return err
}

// repair replaces the broken copy of a descriptor, unless the backup has been deleted.
func (c *checker) repair(copies catalog.Copies) (repaired bool, _ error) {
	release, err := c.m.lockCatalog(c.ctx)
	if err != nil {
		return false, err
	}
	defer release()

	// A previous coordinator may have deleted the backup without this broker's metadata showing it yet.
	image, err := c.m.commit(c.ctx, controller.SyncStorage, struct{}{})
	if err != nil {
		return false, err
	}
	if _, registered := image.Backup(copies.ID); !registered || c.ctx.Err() != nil {
		return false, c.ctx.Err()
	}

	c.m.o.Log.Info("Writing a missing or corrupt copy of a backup's descriptor", "object", copies.Broken)
	return true, copies.Repair(c.ctx, c.store)
}

// updateDamageFlag sets or clears the damage flag, if the check contradicts the registration with which it began.
func (c *checker) updateDamageFlag(backup metadata.Backup, problem string) (err error) {
	image, _ := c.m.current()
	_, registered := image.Backup(backup.ID)
	damaged := problem != ""
	if !registered || damaged == backup.Damaged {
		return nil
	}

	if backup.Damaged {
		c.m.o.Log.Info("A backup is no longer damaged", "backup", catalog.ListedName(backup))
		_, err = c.m.commit(c.ctx, controller.MarkBackupIntact, controller.BackupID{ID: backup.ID})
	} else {
		c.m.o.Log.Error("A backup is damaged", "backup", catalog.ListedName(backup), "err", problem)
		_, err = c.m.commit(c.ctx, controller.MarkBackupDamaged, controller.BackupID{ID: backup.ID})
	}
	return err
}

// errRemoteDamage ends a job, because no attempt can replace the objects of a partition's own remote log.
var errRemoteDamage = errors.New("run brolga storage repair")

// verify checks that the store has every object of a new backup. If not, the job forgets the manifests of the affected partitions,
// so that its next attempt uploads them again.
func (a *attempt) verify(desc *catalog.Descriptor) error {
	err := a.m.newChecker(a.ctx, a.m.storage.Store(), 0).verify(desc)
	damage, ok := errors.AsType[*catalog.DamageError](err)
	if !ok {
		return err
	}

	a.m.o.Log.Warn("Objects that the backup needs are missing or corrupt", "err", err)
	a.m.checkSoon()

	earlier := a.job.damage
	a.job.damage = map[string]bool{}
	for _, problem := range damage.Problems {
		key := metadata.PartitionID{TopicID: desc.Image.TopicByName(problem.Topic).ID, Partition: problem.Partition}
		a.job.baseline.entries[key] = entry{Key: key, Log: emptyLog(0)}
		a.job.damage[problem.String()] = true
		delete(a.exact, key)
		// If a problem outlasts the new upload, the manifest has inherited it from the partition's own remote log.
		if _, remote := a.image.RemoteLog(key.TopicID, key.Partition); remote && earlier[problem.String()] {
			err = fmt.Errorf("%v; %w", problem, errRemoteDamage)
		}
	}
	return err
}
