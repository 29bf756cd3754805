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

type commandResult = adminapi.MirrorResult

// operate runs an operation on a mirror that this broker coordinates.
func (m *Manager) operate(
	ctx context.Context, name string, timeoutMs int64, run func(*operation) (commandResult, error),
) (commandResult, error) {
	release, err := m.admit()
	if err != nil {
		return commandResult{}, err
	}
	defer release()

	op := &operation{caller: ctx, began: m.o.Sched.Now(), timeout: timeoutOf(timeoutMs)}
	// The coordinator of a new mirror, or on a newly responsible broker, needs a moment to start and to claim it.
	for op.coordinator = m.claimed(name); op.coordinator == nil; op.coordinator = m.claimed(name) {
		image := m.image.Load()
		if _, err := findMirror(image, name); err != nil {
			return commandResult{}, err
		}
		if !m.coordinates(image) || m.o.Sched.Since(op.began) > metadataWait || !m.o.Sched.Sleep(m.ctx, stopPoll) {
			return commandResult{}, errDeposed
		}
	}

	// The coordinator's own client belongs to its goroutine.
	op.source = m.newClient(op.identity)
	op.source.abandoned = func() bool { return ctx.Err() != nil || m.o.Sched.Since(op.began) > op.timeout }
	defer op.source.close()
	return run(op)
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
func selectTopics(image *metadata.Image, req *adminapi.MirrorChange) (names []string, only filter, err error) {
	if _, err = findMirror(image, req.Name); err != nil {
		return nil, nil, err
	}
	if only, err = newFilter(req.Topics); err != nil {
		return nil, nil, err
	}

	for t := range image.MirrorTopics(req.Name) {
		if only.selects(t.Name) {
			names = append(names, t.Name)
		}
	}

	for i, re := range only {
		if !slices.ContainsFunc(names, re.MatchString) {
			err = wire.Errorf(wire.UnknownTopicOrPartition, "No topic of mirror %s matches %.100q; %s.", req.Name, req.Topics[i], statusAdvice)
		}
	}

	slices.Sort(names)
	return names, only, err
}

func selectionOf(req *adminapi.MirrorChange, names []string) controller.MirrorSelection {
	if len(req.Topics) == 0 {
		return controller.MirrorSelection{Mirror: req.Name, All: true, ValidateOnly: req.DryRun}
	}
	return controller.MirrorSelection{Mirror: req.Name, Topics: names, ValidateOnly: req.DryRun}
}

// awaitPublished is like awaitApplied, but also gives the other brokers time to apply the change, so that the operator's next
// request sees it.
func (m *Manager) awaitPublished(offset int64, err error) error {
	if err = m.awaitApplied(offset, err); err == nil {
		m.broadcast(m.image.Load(), PeerRequest{MetadataOffset: offset})
	}
	return err
}

// change applies a controller operation to the selected topics. The result lists those of them that were copies before it.
func (m *Manager) change(req *adminapi.MirrorChange, call func(controller.MirrorSelection) (int64, error)) (commandResult, error) {
	image := m.image.Load()
	names, _, err := selectTopics(image, req)
	if err == nil {
		err = m.awaitPublished(call(selectionOf(req, names)))
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !image.MirrorState(name).Copy() })
	return commandResult{Done: err == nil, Topics: names}, err
}

// Pause implements adminapi.MirrorPauseOperation.
func (m *Manager) Pause(_ context.Context, req adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	return m.change(&req, m.o.Controller.Pause)
}

// Delete implements adminapi.MirrorDeleteOperation.
func (m *Manager) Delete(_ context.Context, req adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	if len(req.Topics) > 0 {
		return commandResult{}, wire.Errorf(wire.InvalidRequest, "Only a whole mirror can be deleted. Omit the topics.")
	}
	warnings := adminapi.GrowthWarnings(m.gatherAfter(&req).describeTopics(req.Name, nil, false)) // nothing reports this afterwards
	result, err := m.change(&req, m.o.Controller.Delete)
	result.Warnings = append(result.Warnings, warnings...)
	return result, err
}

// Verified implements adminapi.MirrorVerifiedOperation.
func (m *Manager) Verified(_ context.Context, req adminapi.VerifiedMirror) (adminapi.MirrorResult, error) {
	selection := controller.MirrorSelection{Mirror: req.Name, Topics: req.Topics}
	err := m.awaitPublished(m.o.Controller.Verified(controller.MirrorVerification{MirrorSelection: selection, StartedAt: req.StartedAt}))
	return commandResult{Done: err == nil, Topics: req.Topics}, err
}
