package mirror

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The default and the limit for the timeout of a command.
const defaultTimeout, maxTimeout = time.Minute, 10 * time.Minute

func timeoutOf(ms int64) time.Duration {
	if ms <= 0 {
		return defaultTimeout
	}
	return millis(min(ms, maxTimeout.Milliseconds()))
}

// operation is an operator's request that reads from the source on the coordinating broker.
type operation struct {
	*coordinator
	source *client
	// caller ends if the operator has disconnected.
	caller  context.Context
	began   time.Time
	timeout time.Duration
}

// claimed returns the coordinator of a mirror, or nil unless it runs here and has claimed the mirror.
func (m *Manager) claimed(name string) (c *coordinator) {
	m.locked(func() { c = m.coordinators[name] })
	if c == nil {
		return nil
	}
	if _, _, err := c.current(); err != nil {
		return nil
	}
	return c
}

// admit takes a slot in m.operations, or fails at once if there is none.
func (m *Manager) admit() (release func(), _ error) {
	select {
	case m.operations <- struct{}{}:
		return func() { <-m.operations }, nil
	default:
		return nil, wire.Errorf(wire.ThrottlingQuotaExceeded, "%d mirror commands are already running. Try again later.", maxOperations)
	}
}

type result = adminapi.MirrorResult

// operate runs an operation on a mirror that this broker coordinates.
func (m *Manager) operate(ctx context.Context, name string, timeoutMs int64, run func(*operation) (result, error)) (result, error) {
	release, err := m.admit()
	if err != nil {
		return result{}, err
	}
	defer release()

	o := &operation{caller: ctx, began: m.o.Sched.Now(), timeout: timeoutOf(timeoutMs)}
	// The coordinator of a new mirror, or on a newly responsible broker, needs a moment to start and to claim it.
	for o.coordinator = m.claimed(name); o.coordinator == nil; o.coordinator = m.claimed(name) {
		image := m.image.Load()
		if _, err := findMirror(image, name); err != nil {
			return result{}, err
		}
		if !m.coordinates(image) || m.o.Sched.Since(o.began) > metadataWait || !m.o.Sched.Sleep(m.ctx, stopPoll) {
			return result{}, errDeposed
		}
	}

	// The coordinator's own client belongs to its goroutine.
	o.source = m.newClient(o.identity)
	o.source.abandoned = func() bool { return ctx.Err() != nil || m.o.Sched.Since(o.began) > o.timeout }
	defer o.source.close()
	return run(o)
}

// retry calls attempt until it finds no obstacles, reports that waiting is pointless, or the time is up. It returns the last obstacles,
// or an error if the coordinator has been replaced or the caller has disconnected, even after a successful attempt.
func (o *operation) retry(attempt func() (obstacles []issue, permanent bool)) ([]issue, error) {
	for backoff := (sched.Backoff{Min: pollInterval / 4, Max: 2 * pollInterval}); ; {
		obstacles, permanent := attempt()
		if _, _, err := o.current(); err != nil || o.caller.Err() != nil {
			return nil, cmp.Or(err, o.caller.Err())
		}

		if len(obstacles) == 0 || permanent || o.m.o.Sched.Since(o.began) >= o.timeout {
			return obstacles, nil
		}
		o.m.o.Sched.Sleep(o.ctx, backoff.Next())
	}
}

func failedTo(action string, err error) []issue {
	return []issue{{Reason: "failed to " + action + ": " + textOf(err)}}
}

// selectTopics returns the sorted names of a mirror's topics that a change selects. If an expression matches none of them, it returns
// the names and the filter together with the error.
func selectTopics(image *metadata.Image, q *adminapi.MirrorChange) (names []string, only filter, err error) {
	if _, err = findMirror(image, q.Name); err == nil {
		only, err = newFilter(q.Topics)
	}
	if err != nil {
		return nil, nil, err
	}

	for t := range image.MirrorTopics(q.Name) {
		if only.selects(t.Name) {
			names = append(names, t.Name)
		}
	}

	for i, re := range only {
		if !slices.ContainsFunc(names, re.MatchString) {
			err = wire.Errorf(wire.UnknownTopicOrPartition, "No topic of mirror %s matches %.100q; %s.", q.Name, q.Topics[i], statusAdvice)
		}
	}

	slices.Sort(names)
	return names, only, err
}

func selectionOf(q *adminapi.MirrorChange, names []string) controller.MirrorSelection {
	if len(q.Topics) == 0 {
		return controller.MirrorSelection{Mirror: q.Name, All: true, ValidateOnly: q.DryRun}
	}
	return controller.MirrorSelection{Mirror: q.Name, Topics: names, ValidateOnly: q.DryRun}
}

// published is like applied, but also gives the other brokers time to apply the change, so that the operator's next request sees it.
func (m *Manager) published(offset int64, err error) error {
	if err = m.applied(offset, err); err == nil {
		m.broadcast(m.image.Load(), PeerRequest{MetadataOffset: offset})
	}
	return err
}

// change applies a controller operation to the selected topics. The result lists those of them that were copies before it.
func (m *Manager) change(q *adminapi.MirrorChange, call func(controller.MirrorSelection) (int64, error)) (result, error) {
	image := m.image.Load()
	names, _, err := selectTopics(image, q)
	if err == nil {
		err = m.published(call(selectionOf(q, names)))
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !image.MirrorState(name).Copy() })
	return result{Done: err == nil, Topics: names}, err
}

// Pause implements adminapi.MirrorPauseOperation.
func (m *Manager) Pause(_ context.Context, q adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	return m.change(&q, m.o.Controller.Pause)
}

// Delete implements adminapi.MirrorDeleteOperation.
func (m *Manager) Delete(_ context.Context, q adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	if len(q.Topics) > 0 {
		return result{}, wire.Errorf(wire.InvalidRequest, "Only a whole mirror can be deleted. Omit the topics.")
	}
	warnings := adminapi.GrowthWarnings(m.gatherAfter(&q).describeTopics(q.Name, nil, false)) // nothing reports this afterwards
	r, err := m.change(&q, m.o.Controller.Delete)
	r.Warnings = append(r.Warnings, warnings...)
	return r, err
}

// Verified implements adminapi.MirrorVerifiedOperation.
func (m *Manager) Verified(_ context.Context, q adminapi.VerifiedMirror) (adminapi.MirrorResult, error) {
	selection := controller.MirrorSelection{Mirror: q.Name, Topics: q.Topics}
	err := m.published(m.o.Controller.Verified(controller.MirrorVerification{MirrorSelection: selection, StartedAt: q.StartedAt}))
	return result{Done: err == nil, Topics: q.Topics}, err
}
