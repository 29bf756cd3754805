package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

// maxAttempts is the number of failed attempts after which a job settles for an incomplete backup. With the default backoff they
// take over 20 seconds, which is enough to elect new leaders after a broker has failed.
const maxAttempts = 10

// maxExcusedFailures is the number of further attempts that may fail while partitions are created or leaders move.
const maxExcusedFailures = 50

// errMoreBacklog ends an attempt that has uploaded as much backlog as it may. It does not count as a failure.
var errMoreBacklog = errors.New("the backlog is still being uploaded")

// job takes one backup.
type job struct {
	name   string
	status adminapi.BackupJob // guarded by Manager.mu

	// The other fields are owned by Manager.run.
	baseline baseline
	// probe is the last attempt that stored its probe object.
	probe attemptID
	// submitted has the backups that the job has asked the controller to register, whatever the outcome.
	submitted []wire.UUID
	// clusterChanged is set if the last attempt may have failed only because the cluster was changing.
	clusterChanged bool
	// damage has the problems that the last failed verification has found.
	damage map[string]bool
}

// baseline has the manifests that an attempt extends: those of a backup, and what earlier attempts have added to them. It is
// valid only in one generation, and only while that backup is the newest.
type baseline struct {
	storageID  wire.UUID
	generation int32
	backup     metadata.Backup // zero if there is none
	entries    map[metadata.PartitionID]entry
	unsaved    bool // entries has uploads that no backup refers to
}

// makeAttempts makes attempts until one has registered and published a complete backup, too many have failed, another cannot help,
// or ctx ends. It returns the error of the last one.
func (m *Manager) makeAttempts(ctx context.Context, backupJob *job) error {
	for failures, excused := 0, 0; ; {
		backupJob.clusterChanged = false
		err := m.attempt(ctx, backupJob, failures == maxAttempts-1)
		if err == nil || ctx.Err() != nil {
			return err
		}
		if errors.Is(err, errMoreBacklog) {
			continue
		}

		if backupJob.clusterChanged && excused < maxExcusedFailures {
			excused++
		} else {
			failures++
		}
		// Another attempt cannot help if the cluster has too many backups (PolicyViolation), or a remote log needs a repair.
		if failures == maxAttempts || errors.Is(err, wire.PolicyViolation) || errors.Is(err, errRemoteDamage) {
			return err
		}

		m.o.Metrics.Backup.Retries.Inc()
		m.o.Log.Debug("A backup attempt failed and will be repeated", "attempt", failures, "err", err)
		m.update(func() { backupJob.status.Phase, backupJob.status.Error = "waiting to retry", err.Error() })
		backoff := sched.Backoff{Min: m.o.Timing.Backoff, Max: 50 * m.o.Timing.Backoff}
		m.o.Sched.Sleep(ctx, backoff.Delay(max(failures-1, 0)))
		m.update(func() { backupJob.status.Attempt++ })
	}
}

// run runs a job, and records its outcome in its status, the metrics and the log.
func (m *Manager) run(ctx context.Context, backupJob *job) {
	began := m.o.Sched.Now()
	err := m.makeAttempts(ctx, backupJob)
	if err != nil && ctx.Err() != nil {
		err = errNotCoordinator
	}

	image, _ := m.current()
	result, saved := backupJob.result(image)
	if err != nil {
		m.o.Metrics.Backup.Failures.Inc()
		m.o.Log.Error("Failed to take a complete backup", "name", backupJob.name, "err", err)
	} else {
		m.o.Log.Info("Completed a backup", "name", catalog.ListedName(result), "partitions", image.PartitionCount(),
			"durationMs", m.o.Sched.Since(began).Milliseconds())
	}

	m.update(func() {
		if err == nil && backupJob.status.Warning != "" {
			m.o.Log.Warn("A backup may lack acknowledged records", "name", catalog.ListedName(result), "reason", backupJob.status.Warning)
		}

		backupJob.baseline, backupJob.damage = baseline{}, nil
		backupJob.status.Done = true
		backupJob.status.Phase = "done"
		backupJob.status.Error = ""

		m.ranAt, m.failed = began, err != nil
		if m.failed {
			backupJob.status.Phase, backupJob.status.Error = "failed", err.Error()
			m.ranAt = m.o.Sched.Now()
		}

		if saved && (err == nil || !result.Complete) { // a complete backup that is not published cannot be restored yet
			backupJob.status.Backup = new(Describe(result))
		}
	})
}

// result returns the newest backup that the job has registered, but prefers a complete one.
func (j *job) result(image *metadata.Image) (result metadata.Backup, ok bool) {
	for _, id := range j.submitted {
		if b, registered := image.Backup(id); registered && (b.Complete || !result.Complete) {
			result, ok = b, true
		}
	}
	return result, ok
}

// attempt tries once to take the backup. If last is set, it uploads what it can although the backup will be incomplete.
func (m *Manager) attempt(ctx context.Context, backupJob *job, last bool) error {
	defer m.beginAttempt(ctx)()

	image, cfg := m.current()
	var err error
	// A sync creates the storage ID, and reveals whether the controller has registered what earlier attempts have submitted.
	if image.Storage().ID.IsZero() || len(backupJob.submitted) > 0 {
		if image, err = m.commit(ctx, controller.SyncStorage, struct{}{}); err != nil {
			return err
		}
	}
	if b, _ := backupJob.result(image); b.Complete { // an earlier attempt did not learn the outcome, or could not publish it
		return m.publishAgain(ctx, image.Storage().ID, b)
	}
	if rejection := controller.CheckNewBackup(image, backupJob.name); rejection != nil {
		return rejection
	}

	if err := m.loadBaseline(ctx, &backupJob.baseline, image); err != nil {
		return err
	}

	a := &attempt{m: m, ctx: ctx, job: backupJob, config: cfg, began: image, image: image, last: last, timeMs: m.nowMs()}
	defer a.end()
	if err := a.storeProbe(); err != nil {
		return err
	}

	err = a.run()
	backupJob.clusterChanged = err != nil && a.clusterChanged()
	if err == nil {
		err = a.save(true)
		if !errors.Is(err, catalog.ErrDamaged) && !errors.Is(err, errRemoteDamage) {
			return err
		}
		last = last || errors.Is(err, errRemoteDamage) // the other partitions are still worth saving
	}

	// The attempt has failed. Its uploads are saved as an incomplete backup if no attempt follows, if they would otherwise be lost, or if a
	// long backlog has reached its time limit.
	m.mu.Lock()
	collectionDue := m.collectionDue // the next generation would invalidate the uploads
	m.mu.Unlock()
	saveProgress := backupJob.baseline.unsaved && (collectionDue || errors.Is(err, errMoreBacklog))
	if ctx.Err() == nil && (last || saveProgress) {
		if failure := a.save(false); failure != nil {
			return fmt.Errorf("%v; also failed to save an incomplete backup: %w", err, failure)
		}
	}
	return err
}

// loadBaseline makes base valid for an image, starting from the newest backup.
func (m *Manager) loadBaseline(ctx context.Context, base *baseline, image *metadata.Image) error {
	next := baseline{storageID: image.Storage().ID, generation: image.Storage().Generation, entries: map[metadata.PartitionID]entry{}}
	if all := image.Backups(); len(all) > 0 {
		next.backup = all[len(all)-1]
		// The descriptor is read for every attempt, because that shows that the store is still the one that has the backup.
		desc, err := catalog.Load(ctx, m.storage.Store(), next.storageID, next.backup)
		switch {
		case errors.Is(err, catalog.ErrDamaged):
			m.o.Log.Warn("The previous backup is missing or corrupt; uploading all records again", "err", err)
		case err != nil:
			return fmt.Errorf("failed to read the previous backup: %w", err)
		default:
			for _, p := range desc.Partitions {
				next.entries[p.Key] = entry{Key: p.Key, Log: p.Log, RewrittenMs: p.RewrittenMs}
			}
		}
	}

	// The uploads of earlier attempts are kept only while the baseline is valid. In a later generation, garbage collection may delete them,
	// and they may share objects with a backup that has been deleted.
	if base.storageID == next.storageID && base.generation == next.generation && base.backup.ID == next.backup.ID {
		maps.Copy(next.entries, base.entries)
		next.unsaved = base.unsaved
	}
	*base = next
	return nil
}

// save verifies, uploads, registers and publishes the attempt's descriptor.
func (a *attempt) save(complete bool) error {
	m, backupJob, store := a.m, a.job, a.m.storage.Store()
	a.setPhase("saving")

	desc, err := a.describe(complete)
	if err != nil {
		return err
	}
	if complete {
		if err := a.verify(desc); err != nil {
			return err
		}
	}

	if err := catalog.Upload(a.ctx, store, desc); err != nil {
		return fmt.Errorf("failed to upload the descriptor: %w", err)
	}
	// The store may have been emptied or replaced since the verification.
	if err := m.checkProbe(a.ctx, a.id); err != nil {
		return err
	}

	// The ID is recorded first, because the controller may register the backup even if the call fails.
	superseded := backupJob.submitted
	backupJob.submitted = append(backupJob.submitted, desc.ID)

	release, err := m.lockCatalog(a.ctx)
	if err != nil {
		return err
	}
	defer release()
	image, err := m.commit(a.ctx, controller.RegisterBackup, controller.BackupRegistration{
		StorageID: desc.StorageID,
		Backup:    controller.BackupDocument(desc.Backup),
		Base:      controller.BackupDocument(backupJob.baseline.backup),
	})
	if err == nil {
		err = catalog.Publish(a.ctx, store, desc)
	}
	if err != nil {
		// If the backup has been registered, maintenance or the next attempt publishes it.
		m.update(func() { m.published = false })
		return err
	}

	if !complete && (backupJob.baseline.backup.Damaged || backupJob.damage != nil) {
		m.checkSoon() // it may have inherited the damage
	}

	// The new backup replaces the incomplete ones of this job's earlier attempts.
	for _, id := range superseded {
		// If this fails, the backup remains until it expires.
		if b, ok := image.Backup(id); ok && !b.Complete && m.o.Tiering.CheckOwner(a.ctx) == nil {
			_ = m.remove(a.ctx, desc.StorageID, b)
		}
	}
	return nil
}
