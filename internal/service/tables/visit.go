package tables

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"runtime/debug"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

const (
	// cleanupInterval is the time between the steps of maintenance that read all of a table's metadata.
	cleanupInterval = 15 * time.Minute
	// retryDelay is the pause after a failed round. It doubles with each further failure, up to the usual interval.
	retryDelay = 500 * time.Millisecond
)

// roundOutcome says what a visit may do with the table after its round. A round that failed can still leave it usable.
type roundOutcome int

const (
	roundCanceled roundOutcome = iota // the writer is stopping or the table is disabled: do nothing
	tableInDoubt                      // the round's version of the table may be stale, or not this writer's: only report
	tableBlocked                      // the table waits for an operator: tidy it and report
	tableUsable                       // tidy it, report and maintain it
)

// dueWork is the work that is due after a round.
type dueWork int

const (
	nothingDue  dueWork = iota
	afterCommit         // publish the offsets and merge files
	fullCleanup         // also apply the retention and collect garbage
)

// visit runs a round and the maintenance that is due, and schedules the next visit.
func (w *Writer) visit(ctx context.Context, j *job, topic Topic) {
	began := time.Now()
	// A table that is not yet known to be large has a short round, because many such tables may precede a small one.
	r := &round{w: w, rawJSON: topic.RawJSON, paused: j.paused, busyTime: min(maxBusyTime/4+j.took, maxBusyTime)}
	r.began, r.caughtUpMs = began, j.status.CurrentAsOfMs // only this goroutine changes the status
	err := w.connect()
	if err == nil {
		err = w.catchPanic(func() error { return r.run(ctx, topic.Name) })
	}
	r.rows, r.change = nil, nil // maintenance needs the memory

	outcome := w.outcomeOf(ctx, r, topic, err)
	var tidyErr error
	switch outcome {
	case roundCanceled:
		return
	case tableBlocked, tableUsable: // before the status announces rows that engines without a catalog cannot see yet
		tidyErr = w.o.Warehouse.catalog.Tidy(ctx, r.table)
	}

	status := w.report(j, r, began, cmp.Or(err, tidyErr))
	w.schedule(j, status.State, began, r.unfinished)

	if outcome != tableUsable || tidyErr != nil {
		return
	}

	due := j.workDue(r.table, topic, began)
	switch due {
	case nothingDue:
		return
	case fullCleanup:
		j.cleanupDue, j.retention = began.Add(cleanupInterval), topic.Retention
	}

	w.publish(ctx, j, r, due)
	if w.o.Maintenance {
		w.maintain(ctx, j, r.table, due)
	}
}

func (w *Writer) outcomeOf(ctx context.Context, r *round, topic Topic, err error) roundOutcome {
	_, blocked := errors.AsType[blockedError](err)
	switch {
	case ctx.Err() != nil, errors.Is(err, errDisabled):
		return roundCanceled
	case !r.verified, errors.Is(err, iceberg.ErrConflict), !w.isEnabled(topic.Name):
		return tableInDoubt
	case blocked:
		return tableBlocked
	}
	return tableUsable
}

// workDue returns the work that is due. A change of the retention takes effect at once.
func (j *job) workDue(t *iceberg.Table, topic Topic, now time.Time) dueWork {
	switch {
	case !now.Before(j.cleanupDue), topic.Retention != j.retention:
		return fullCleanup
	case t.Properties[progressProperty] != j.published:
		return afterCommit
	}
	return nothingDue
}

// catchPanic turns a panic into an error. A record or a file that trips up a library would otherwise crash each broker that becomes the
// table's writer. Continuing is safe, because the next visit loads the table and its progress again.
func (w *Writer) catchPanic(f func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			w.o.Log.Error("BUG: the table writer panicked", "cause", cause, "stack", string(debug.Stack()))
			err = errors.New("internal error; see the writer's log")
		}
	}()
	return f()
}

// report updates a table's status from the last version that is known to be committed.
func (w *Writer) report(j *job, r *round, began time.Time, err error) adminapi.TableProgress {
	w.mu.Lock()
	defer w.mu.Unlock()

	status, before := &j.status, j.status
	status.Lag, status.Problem = -1, ""
	if r.table != nil {
		if p, err := progressOf(r.table); err == nil {
			status.TableContents, status.Lag = contentsOf(r.table, p), r.lag(p)
		}
	}

	_, paused := errors.AsType[pausedError](err)
	_, blocked := errors.AsType[blockedError](err)
	switch {
	case blocked:
		status.State, status.Problem, status.Lag = adminapi.TableBlocked, err.Error(), -1
	case paused:
		status.State, status.Problem = adminapi.TableBlocked, err.Error()
	case errors.Is(err, iceberg.ErrConflict) && j.failures < 3: // normal after a change of leader
		status.State, status.Lag = adminapi.TableCopying, -1
	case err != nil:
		status.State, status.Problem = adminapi.TableFailing, err.Error()
	case status.Lag != 0:
		status.State = adminapi.TableCopying
	default:
		status.State, status.CurrentAsOfMs = adminapi.TableCurrent, began.UnixMilli()
		j.fresh = began
	}

	newFailure := status.Problem != "" && status.State != before.State
	newPause := paused && status.Problem != before.Problem
	if newFailure || newPause {
		w.o.Log.Warn("Failed to copy records to a table", "topic", status.Topic, "err", err)
	} else if status.Problem == "" && before.Problem != "" {
		w.o.Log.Info("Records are being copied to the table again", "topic", status.Topic)
	}
	if status.MissedOffsets > before.MissedOffsets && len(status.Gaps) > 0 {
		w.o.Log.Warn("Records were deleted before they were copied to a table", "topic", status.Topic, "offsets", status.MissedOffsets)
	}
	if status.Lost && !before.Lost {
		w.o.Log.Warn("A table was lost: "+adminapi.TableLoss, "topic", status.Topic)
	}

	return status.TableProgress
}

// schedule sets the time of a job's next visit.
func (w *Writer) schedule(j *job, state adminapi.TableState, began time.Time, unfinished bool) {
	switch {
	case state == adminapi.TableCurrent:
		j.due, j.failures = began.Add(w.o.Interval), 0
	case unfinished: // even if some partition is unavailable
		j.due, j.failures = time.Now(), 0
	default:
		delay := min(retryDelay<<min(j.failures, 10), w.o.Interval)
		j.due = time.Now().Add(delay - rand.N(delay/2)) // the jitter separates competing writers
		j.failures++
	}
}

// publish copies the committed offsets to the group. The table does not depend on that, so a failure is only logged, now and then.
func (w *Writer) publish(ctx context.Context, j *job, r *round, due dueWork) {
	p, err := progressOf(r.table)
	if err == nil {
		err = r.source.publish(ctx, p)
	}

	if err == nil {
		j.published = r.table.Properties[progressProperty]
	} else if due == fullCleanup && ctx.Err() == nil {
		w.o.Log.Warn("Failed to copy a table's offsets to its consumer group, whose lag is therefore wrong", "topic", r.source.name, "err", err)
	}
}

// errInterrupted ends maintenance when another writer has committed or this one is stopping.
var errInterrupted = errors.New("maintenance was interrupted")

// maintain runs the maintenance that is due, and records its outcome in the table's status.
func (w *Writer) maintain(ctx context.Context, j *job, table *iceberg.Table, due dueWork) {
	table, err := w.runMaintenance(ctx, j, table, due)
	if errors.Is(err, errInterrupted) {
		j.cleanupDue = time.Time{} // the zero time makes the next visit clean up
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if p, err := progressOf(table); err == nil {
		j.status.TableContents = contentsOf(table, p)
	}

	switch j.maintenanceOutcome(due, err) {
	case cleanedUp:
		j.status.MaintenanceProblem, j.maintenanceFailed = "", false
	case failedOnce:
		j.maintenanceFailed, j.cleanupDue = true, time.Time{}
		w.o.Log.Warn("Failed to maintain a table", "topic", j.topic.Name, "err", err)
	case failedAgain:
		j.status.MaintenanceProblem = err.Error()
	}
}

type maintenanceOutcome int

const (
	mergedOnly  maintenanceOutcome = iota // says nothing about an earlier failure of another step
	cleanedUp                             // every step succeeded
	failedOnce                            // often caused by the store or a competing writer, so the next visit tries again
	failedAgain                           // a problem for the operator
)

func (j *job) maintenanceOutcome(due dueWork, err error) maintenanceOutcome {
	switch {
	case err != nil && j.maintenanceFailed:
		return failedAgain
	case err != nil:
		return failedOnce
	case due == fullCleanup:
		return cleanedUp
	}
	return mergedOnly
}

// runMaintenance returns the latest version of the table and the first error. It runs each step even if another has failed, so that a
// file that cannot be merged does not let snapshots pile up.
func (w *Writer) runMaintenance(ctx context.Context, j *job, table *iceberg.Table, due dueWork) (*iceberg.Table, error) {
	m := maintenance{retention: j.retention, limits: w.limits}
	steps := []func(context.Context, *iceberg.Table) (*iceberg.Table, error){m.merge}
	if due == fullCleanup {
		steps = append(steps, m.applyRetention, m.collect)
	}

	var failure error
	for _, step := range steps {
		var next *iceberg.Table
		err := w.catchPanic(func() (err error) {
			next, err = step(ctx, table)
			return err
		})
		if errors.Is(err, iceberg.ErrConflict) || ctx.Err() != nil {
			return nil, errInterrupted
		}

		if next != nil && next != table {
			table = next
			err = cmp.Or(err, w.o.Warehouse.catalog.Tidy(ctx, table))
		}
		failure = cmp.Or(failure, err)
	}
	return table, failure
}
