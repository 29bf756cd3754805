package worker

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// blame is what a failure says about its job.
type blame int8

const (
	jobFailed   blame = iota
	jobRejected       // it can never succeed
	unavailable       // the handler never got it, or takes no jobs just now
	notAtFault        // it is throttled, or its schema cannot be checked
	doubtful          // the answer may come from a wrong path or a proxy
)

// fault is the error of a job.
type fault struct {
	error // is only logged
	blame blame
	// reason is sent to the broker. It has a few words, and none of them are the job's or the handler's.
	reason     string
	retryAfter time.Duration // 0 if the handler has named no wait
	// success is when the previous call of this process succeeded, which makes the failure isolated. It is nil if that has failed too.
	success *time.Time
}

// faultOf returns nil for nil. An error that is no fault is an ordinary failure.
func faultOf(err error) *fault {
	f, ok := errors.AsType[*fault](err)
	if !ok && err != nil {
		f = &fault{error: err, reason: "the job failed"}
	}
	return f
}

// isOutage reports whether the job must keep its attempts, even at a broker that cannot postpone it.
func (f *fault) isOutage() bool { return f != nil && (f.blame == unavailable || f.blame == notAtFault) }

// postponement returns how a broker should postpone the job, if at all.
func (f *fault) postponement() wire.Postponement {
	switch {
	case f.blame == unavailable && f.success != nil:
		return wire.PostponedIsolated
	case f.isOutage():
		return wire.PostponedFreely
	case f.blame == doubtful && f.success != nil:
		return wire.ReleasedIsolated
	case f.blame == doubtful:
		return wire.PostponedDoubtfully
	}
	return wire.NotPostponed
}

// isPostponement reports whether a broker that can will keep the job's attempt, as far as the worker knows.
func (f *fault) isPostponement() bool {
	return f.isOutage() || (f.blame == doubtful && f.success == nil)
}

// suggestsOutage reports whether a postponement makes it likely that other jobs would fail too. A long wait for a throttled job says
// nothing about the others, and already spares the handler.
func (f *fault) suggestsOutage() bool {
	const longWait = 10 * time.Second
	return f.blame != notAtFault || f.retryAfter < longWait
}
