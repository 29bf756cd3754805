package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

// Limits on the jobs that the coordinator remembers.
const (
	maxWaitingJobs  = 16
	maxFinishedJobs = 32
)

// coordinator is the state of the storage coordinator. It is guarded by Manager.mu.
type coordinator struct {
	// role is nil unless this broker is the storage coordinator, and ends when it no longer is.
	role    context.Context
	resign  context.CancelFunc
	sinceMs int64 // when it assumed the role, or the interval changed
	timer   sched.Timer
	working bool // work is running

	jobs     []*job // oldest first
	jobCount int    // the jobs that have ever been added, for their IDs
	// ranAt is when the last job began or, if failed is set, when it ended.
	ranAt  time.Time
	failed bool
	// maintainAt is the time of the next check for expired backups. published is set while all backups are known to be published.
	maintainAt    time.Time
	published     bool
	catalogLocked bool // lockCatalog is held

	// checkAt is the time of the next periodic check of the backups' objects, and checking is set while one runs.
	checkAt  time.Time
	checking bool

	attempting bool // an attempt is running, so garbage collection is deferred
	// collectionDue is set while garbage collection is waiting for an attempt to end. collectedAt is when it was last allowed to
	// run, and collectedIn the generation at that time.
	collectionDue bool
	collectedAt   time.Time
	collectedIn   int32
}

// unavailableReason returns why the cluster cannot take backups, or "".
func unavailableReason(image *metadata.Image) string {
	switch r := image.Restore(); {
	case !image.HasOwnFormats():
		return metadata.OwnFormatsRequired("backups")
	case r.Lazy:
		return "The cluster was restored with --lazy, so it never writes to an object store."
	case r.NeedsSource():
		return "The cluster is still copying the backup from which it was restored."
	}
	return ""
}

// updateRoleLocked assumes or gives up the role of the coordinator. If review is set, it also checks what work is due.
func (m *Manager) updateRoleLocked(review bool) {
	id, _ := m.image.StorageCoordinator()
	coordinates := id == m.o.BrokerID && unavailableReason(m.image) == ""
	switch {
	case coordinates && m.role == nil:
		m.role, m.resign = context.WithCancel(m.ctx)
		m.sinceMs = m.nowMs()
		m.published = false
		m.maintainAt = time.Time{}
		m.ranAt = time.Time{}
		m.checkAt = time.Time{}
		m.wakeLocked()
	case coordinates && review:
		m.wakeLocked()
	case !coordinates && m.role != nil:
		m.resign()
		m.role = nil
		m.stopTimerLocked()
		// A job that has started ends on its own, because its context has been canceled.
		for _, j := range m.jobs {
			if j.status.Attempt == 0 {
				j.status.Done = true
				j.status.Phase, j.status.Error = "failed", errNotCoordinator.Error()
			}
		}
	}
}

var errNotCoordinator = errors.New("this broker is no longer the storage coordinator")

func (m *Manager) stopTimerLocked() {
	if m.timer != nil {
		m.timer.Stop()
		m.timer = nil
	}
}

// wakeLocked starts work on the coordinator, unless it is already running or the cluster does not use backups.
func (m *Manager) wakeLocked() {
	if m.role == nil || m.working {
		return
	}

	usesBackups := m.config.Interval > 0 || len(m.jobs) > 0 || len(m.image.Backups()) > 0
	if usesBackups {
		m.stopTimerLocked()
		m.working = true
		m.startLocked(m.work)
	}
}

// work runs jobs and maintenance until nothing is due.
func (m *Manager) work() {
	for task := m.nextTask(); task != nil; task = m.nextTask() {
		task()
	}
}

// nextTask returns the work that is due. If there is none, it sets the timer.
func (m *Manager) nextTask() func() {
	m.mu.Lock()
	defer m.mu.Unlock()

	ctx, now := m.role, m.o.Sched.Now()
	if ctx == nil || ctx.Err() != nil {
		m.working = false
		return nil
	}

	if !now.Before(m.maintainAt) {
		m.maintainAt = now.Add(m.o.Timing.Maintenance)
		return func() { m.maintain(ctx) }
	}

	next := m.waitingLocked()
	untilCheck := m.scheduleCheckLocked(ctx)
	delay := min(m.maintainAt.Sub(now), untilCheck)
	if next == nil && m.config.Interval > 0 {
		// The pause after the last job also applies if its backup's time is far off because clocks differ.
		pause := m.config.Interval
		if m.failed {
			pause = min(pause, m.o.Timing.Retry)
		}
		due := max(untilDue(m.image.Backups(), m.nowMs(), m.config.Interval), pause-now.Sub(m.ranAt))
		delay = min(delay, due)
		if due <= 0 {
			next = m.addJobLocked("")
		}
	}

	if next != nil {
		next.status.Attempt = 1 // marks the job as started
		return func() { m.run(ctx, next) }
	}

	m.working = false
	m.timer = m.o.Sched.AfterFunc(delay, func() { m.update(m.wakeLocked) })
	return nil
}

// untilDue returns the time until the next scheduled backup. It depends only on the metadata, so that it survives restarts and
// changes of the coordinator. It ignores backups from before the clock was set back.
func untilDue(backups []metadata.Backup, nowMs int64, interval time.Duration) (wait time.Duration) {
	for _, b := range backups {
		ageMs := nowMs - b.TimeMs
		withinInterval := max(ageMs, -ageMs) < interval.Milliseconds()
		if b.Complete && !b.Damaged && withinInterval {
			wait = max(wait, interval-time.Duration(ageMs)*time.Millisecond)
		}
	}
	return wait
}

// waitingLocked returns the oldest job that has not started, or nil.
func (m *Manager) waitingLocked() *job {
	for _, j := range m.jobs {
		if j.status.Attempt == 0 && !j.status.Done {
			return j
		}
	}
	return nil
}

// addJobLocked adds a waiting job, and forgets the oldest finished one if there are too many.
func (m *Manager) addJobLocked(name string) *job {
	if len(m.jobs) >= maxWaitingJobs+maxFinishedJobs {
		// There is a finished job, because Create limits the others to maxWaitingJobs.
		i := slices.IndexFunc(m.jobs, func(j *job) bool { return j.status.Done })
		m.jobs = slices.Delete(m.jobs, i, i+1)
	}

	m.jobCount++
	id := fmt.Sprintf("%d-%s-%d", m.o.BrokerID, strconv.FormatInt(m.sinceMs, 36), m.jobCount)
	j := &job{name: name, status: adminapi.BackupJob{ID: id, Name: name, StartedMs: m.nowMs(), Phase: "waiting"}}
	m.jobs = append(m.jobs, j)
	return j
}

// checkRoleLocked returns the error for a request that only the coordinator serves.
func (m *Manager) checkRoleLocked() error {
	if reason := unavailableReason(m.image); reason != "" {
		return wire.Errorf(wire.InvalidRequest, "%s", reason)
	}
	if m.role == nil {
		return wire.Errorf(wire.NotCoordinator, "This broker is not the storage coordinator.")
	}
	return nil
}

// Create starts a backup whose checkpoint is later than the call, and returns its job at once. If an unfinished job has the same
// name, it returns that one instead; jobs without a name are shared only until they start. The errors wrap a wire.ErrorCode.
func (m *Manager) Create(req adminapi.CreateBackup) (adminapi.BackupJob, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.checkRoleLocked(); err != nil {
		return adminapi.BackupJob{}, err
	}

	unfinished := 0
	for _, j := range m.jobs {
		if j.status.Done {
			continue
		}
		if j.name == req.Name && (req.Name != "" || j.status.Attempt == 0) {
			return j.status, nil
		}
		unfinished++
	}

	if rejection := controller.CheckNewBackup(m.image, req.Name); rejection != nil {
		return adminapi.BackupJob{}, rejection
	}
	if unfinished >= maxWaitingJobs {
		return adminapi.BackupJob{}, wire.Errorf(wire.PolicyViolation, "%d backups are already waiting. Try again later.", unfinished)
	}

	j := m.addJobLocked(req.Name)
	m.wakeLocked()
	return j.status, nil
}

// Describe returns the Admin API's description of a backup.
func Describe(b metadata.Backup) adminapi.Backup {
	return adminapi.Backup{
		ID:       b.ID.String(),
		Name:     catalog.ListedName(b),
		Named:    b.Name != "",
		TimeMs:   b.TimeMs,
		Complete: b.Complete,
		Damaged:  b.Damaged,
	}
}

// StatusOf returns the part of the status that every broker knows, even one without a store.
func StatusOf(image *metadata.Image, cfg Config) adminapi.BackupStatus {
	status := adminapi.BackupStatus{
		URL:         cfg.URL,
		IntervalMs:  cfg.Interval.Milliseconds(),
		Unavailable: unavailableReason(image),
		Backups:     []adminapi.Backup{},
	}
	if id := image.Storage().ID; !id.IsZero() {
		status.StorageID = id.String()
	}

	status.Coordinator, _ = image.StorageCoordinator()
	// A lazy copy keeps its own reason, because a store would not let it take backups.
	if status.Coordinator < 0 && !image.Restore().Lazy {
		status.Unavailable = "No broker has an object store. Set storage.url on every broker."
	}

	for _, b := range image.Backups() {
		status.Backups = append(status.Backups, Describe(b))
	}
	return status
}

// Status returns this broker's view of the backups. It does not access the store.
func (m *Manager) Status() adminapi.BackupStatus {
	m.mu.Lock()
	defer m.mu.Unlock()

	status := StatusOf(m.image, m.config)
	if m.role != nil {
		status.ScheduledSinceMs = m.sinceMs
		for _, j := range m.jobs {
			status.Jobs = append(status.Jobs, j.status)
		}
	}
	return status
}

func (m *Manager) metricsState() metrics.BackupState {
	m.mu.Lock()
	defer m.mu.Unlock()

	state := metrics.BackupState{Interval: m.config.Interval.Seconds(), Pause: m.lastPause.Seconds()}
	for _, b := range m.image.Backups() {
		state.Count++
		if b.Damaged {
			state.Damaged++
		} else if b.Complete {
			state.LastComplete = float64(b.TimeMs) / 1000 // the newest comes last
		}
	}
	return state
}

// deferCollection keeps garbage collection from starting a generation during an attempt, which could not be registered then. The collector
// calls it before each run, and postpones the run if it returns true.
func (m *Manager) deferCollection() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.collectionDue = m.attempting
	if !m.attempting {
		m.collectedAt, m.collectedIn = m.o.Sched.Now(), m.image.Storage().Generation
		m.notifyLocked()
	}
	return m.attempting
}

// collectionGrace is how long an attempt waits for garbage collection to start, and then for its new generation. Not every run
// has one.
const collectionGrace = 500 * time.Millisecond

// beginAttempt gives garbage collection its turn, and then defers it until the returned function is called.
func (m *Manager) beginAttempt(ctx context.Context) (end func()) {
	m.await(ctx, collectionGrace, func() bool { return !m.collectionDue })
	m.update(func() { m.attempting, m.collectionDue = true, false })

	// A run that was allowed just before may be about to start a generation, and the attempt should begin in that one.
	m.await(ctx, collectionGrace, func() bool {
		return m.image.Storage().Generation != m.collectedIn || m.o.Sched.Since(m.collectedAt) >= collectionGrace
	})
	return func() { m.update(func() { m.attempting = false }) }
}
