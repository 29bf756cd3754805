package api

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A client is failing if it keeps getting the same error. Its retries go to different brokers, so no node can decide that alone. Each
// entry of a clientErrorLog keeps the times of its latest failures, the node reports their ages, and the reader decides
// (adminapi.Denial.Failing).

// rejectionWindowMs is how far back the earlier rejections of a producer count, because it may write only now and then.
const rejectionWindowMs = 10 * adminapi.FailingWindowMs

// failureTimes has the times of an entry's latest separate failures, newest first. Unused elements are 0.
type failureTimes [adminapi.FailingCount]int64

// addFailure adds a failure to the entry's times, unless it is harmless or too close to the previous one.
func (e *clientError) addFailure(nowMs int64) {
	// The failures that are kept are far enough apart to show that the error persists.
	minGapMs := clientErrorKinds[e.code].persistMs / (adminapi.FailingCount - 1)
	if e.harmless || max(0, nowMs-e.failuresMs[0]) < minGapMs {
		return
	}

	copy(e.failuresMs[1:], e.failuresMs[:])
	e.failuresMs[0] = nowMs
}

// inheritFailures lets a new entry continue the failures of its owner's latest entry that differs only in its client ID and host. It does
// so in two cases in which no single entry would repeat: producers that live for one record number their client IDs, and the entries of
// a large fleet are evicted too soon.
func (e *clientError) inheritFailures(entries []*clientError) {
	mayBeFleet := len(entries) >= maxErrorsPerOwner
	evictedTooSoon := mayBeFleet && clientErrorKinds[e.code].persistMs == repeated
	if !e.isRejectedWrite() && !evictedTooSoon {
		return
	}

	for _, other := range slices.Backward(entries) {
		key := other.clientErrorKey
		key.clientID = e.clientID
		key.request.Host = e.request.Host
		if key != e.clientErrorKey || isOwnClient(other.clientID) || isOwnClient(e.clientID) {
			continue
		}

		e.failuresMs = other.failuresMs
		// A series of IDs that each fail once is one client, so only the latest counts as failing.
		if other.count == 1 && !mayBeFleet {
			clear(other.failuresMs[:])
		}
		return
	}
}

// isRejectedWrite reports whether the entry is for batches that are neither splittable nor rejected because of a single event, such as a
// fencing.
func (e *clientError) isRejectedWrite() bool {
	return e.apiKey == wire.APIKeyProduce && !e.splittable && clientErrorKinds[e.code].persistMs == repeated
}

// failureAgesMs returns the ages of the failures that count toward a failing client; see adminapi.Denial.AgesMs.
func (e *clientError) failureAgesMs(nowMs int64) (ages []int64) {
	if isOwnClient(e.clientID) {
		return nil // it reports its own failures
	}
	sinceMs := nowMs - adminapi.FailingWindowMs
	if e.splittable && e.wrote(time.UnixMilli(sinceMs)) {
		return nil // the producer seems to split its batches
	}

	if e.isRejectedWrite() && e.lastMs > sinceMs {
		sinceMs = nowMs - rejectionWindowMs
	}
	for _, atMs := range e.failuresMs {
		if atMs > sinceMs {
			ages = append(ages, nowMs-atMs)
		}
	}
	return ages
}
