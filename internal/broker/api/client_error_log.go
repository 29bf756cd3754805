package api

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits of a clientErrorLog. With texts of at most maxLoggedName bytes, it holds about 2 MiB, not counting the shared sets of groups.
const (
	maxClientErrors      = 1000
	maxErrorsPerOwner    = 100
	maxLoggedClientID    = 128 // bytes
	clientErrorRetention = 24 * time.Hour
	// maxUnlisted is how many of a full owner's entries may be routine errors that have not repeated often enough to be listed.
	maxUnlisted = 20
)

// clientErrorLog aggregates the client errors that this node has returned recently. Each owner has a limit, and a full log evicts
// from the owners with the most entries, so one client cannot crowd out the others. The zero value is ready to use.
//
// client_errors.go decides which errors are recorded, and failing_clients.go which of them make a failing client.
type clientErrorLog struct {
	mu      sync.Mutex
	byOwner map[clientErrorOwner][]*clientError // least recent first
	size    int                                 // entries of all owners
}

// clientErrorOwner is whom an entry counts against: a principal, together with its host if it is anonymous or empty.
type clientErrorOwner struct {
	principal auth.Principal
	host      netip.Prefix
}

// clientErrorKey identifies the failures that are counted in one entry.
type clientErrorKey struct {
	request    auth.Request // its operation is noOperation unless an authorization failed
	clientID   string
	code       wire.ErrorCode
	inexact    bool // the name of the resource or the principal was clipped
	splittable bool // the error is for a batch that is too large, which the producer may split and send again
}

// clientError is an entry of a clientErrorLog.
type clientError struct {
	clientErrorKey

	// These fields describe the last failure.
	groups   auth.Groups // of the principal, which has none in the key
	apiKey   int16
	detail   string                     // sentences that precede the advice for the code
	wrote    func(since time.Time) bool // set if splittable; reports whether the client has written to the topic
	harmless bool                       // the failure is listed, but does not count toward a failing client

	count           int64
	firstMs, lastMs int64
	failuresMs      failureTimes
}

func newClientError(request auth.Request, apiKey int16, clientID string, code wire.ErrorCode, detail string) clientError {
	return clientError{
		clientErrorKey: clientErrorKey{request: request, clientID: clientID, code: code},
		apiKey:         apiKey,
		detail:         detail,
		harmless:       clientErrorKinds[code].persistMs == never,
	}
}

// recordDenial records a failed authorization.
func (l *clientErrorLog) recordDenial(request auth.Request, apiKey int16, clientID string, nowMs int64) {
	code := cmp.Or(authorizationErrors[request.Resource], wire.ClusterAuthorizationFailed)
	l.record(newClientError(request, apiKey, clientID, code, ""), nowMs)
}

// record counts a failure. It copies the strings that it keeps, which may point into a request buffer.
func (l *clientErrorLog) record(entry clientError, nowMs int64) {
	entry.normalize()
	entry.count = 1
	entry.firstMs, entry.lastMs = nowMs, nowMs
	owner := entry.owner()

	l.mu.Lock()
	defer l.mu.Unlock()

	entries := l.byOwner[owner]
	sameKey := func(old *clientError) bool { return old.clientErrorKey == entry.clientErrorKey }
	if i := slices.IndexFunc(entries, sameKey); i >= 0 {
		// The new entry replaces the old one, so that it has the latest details and is the most recent.
		old := entries[i]
		entry.count = old.count + 1
		entry.firstMs = old.firstMs
		entry.failuresMs = old.failuresMs
		entries = slices.Delete(entries, i, i+1)
	} else {
		entry.inheritFailures(entries) // before makeRoom, which may evict the entry that it inherits from
		l.makeRoom(owner)
		entries = l.byOwner[owner]
		l.size++
	}

	entry.addFailure(nowMs)
	l.byOwner[owner] = append(entries, &entry)
}

// normalize replaces the entry's strings with copies of limited length, and reduces the principal in its key to a type and a name.
func (e *clientError) normalize() {
	original := e.request
	e.groups = original.Principal.Groups
	e.request.Name = clipName(original.Name, maxLoggedName)
	e.request.Principal = auth.Principal{Type: original.Principal.Type, Name: clipName(original.Principal.Name, maxLoggedName)}
	e.inexact = e.request.Name != original.Name || e.request.Principal.Name != original.Principal.Name

	e.clientID = clipName(e.clientID, maxLoggedClientID)
	e.detail = clipName(e.detail, maxLoggedName)
}

// clipName returns a copy of at most limit bytes of s, without invalid UTF-8.
func clipName(s string, limit int) string {
	return strings.Clone(strings.ToValidUTF8(s[:min(len(s), limit)], "?"))
}

func (e *clientError) owner() clientErrorOwner {
	owner := clientErrorOwner{principal: e.request.Principal}
	if owner.principal == auth.Anonymous || owner.principal == (auth.Principal{}) {
		owner.host = clientNetwork(e.request.Host)
	}
	return owner
}

// makeRoom evicts an entry if another one for an owner would exceed a limit: one of its own if it is at its limit, and otherwise one of
// the owner that largestOwner chooses.
func (l *clientErrorLog) makeRoom(owner clientErrorOwner) {
	if l.byOwner == nil {
		l.byOwner = map[clientErrorOwner][]*clientError{}
	}

	switch {
	case len(l.byOwner[owner]) >= maxErrorsPerOwner:
		l.evict(owner)
	case l.size >= maxClientErrors:
		l.evict(l.largestOwner())
	}
}

// evict removes one of an owner's entries.
func (l *clientErrorLog) evict(owner clientErrorOwner) {
	entries := l.byOwner[owner]
	l.size--
	if len(entries) == 1 {
		delete(l.byOwner, owner)
		return
	}

	i := victimOf(entries)
	l.byOwner[owner] = slices.Delete(entries, i, i+1)
}

// largestOwner returns the owner with the most entries. Hosts are cheaper than users, so it is a host if they fill half of the log.
func (l *clientErrorLog) largestOwner() clientErrorOwner {
	type candidate struct {
		owner   clientErrorOwner
		entries []*clientError
	}
	var user, host candidate
	hostEntries := 0
	for owner, entries := range l.byOwner {
		best := &user
		if owner.host.IsValid() {
			best = &host
			hostEntries += len(entries)
		}

		// Of two owners with as many entries, the one with the older entry is chosen. No owner has an empty list.
		if len(entries) > len(best.entries) || (len(entries) == len(best.entries) && entries[0].lastMs < best.entries[0].lastMs) {
			*best = candidate{owner, entries}
		}
	}

	if hostEntries > maxClientErrors/2 || len(host.entries) > len(user.entries) {
		return host.owner
	}
	return user.owner
}

// victimOf returns the index of the entry that an owner loses. That is its oldest, unless routine errors that are not listed yet, such as
// lookups of missing topics, would displace a recent one. It is then the oldest of those.
func victimOf(entries []*clientError) int {
	unlisted, oldestUnlisted := 0, 0
	for i, entry := range slices.Backward(entries) {
		if isRoutine(entry.code) && entry.count < adminapi.FailingCount {
			oldestUnlisted = i
			unlisted++
		}
	}

	oldestIsStale := entries[oldestUnlisted].lastMs-entries[0].lastMs > rejectionWindowMs
	if unlisted < maxUnlisted || oldestIsStale {
		return 0
	}
	return oldestUnlisted
}

// recent returns copies of the entries whose last failure was within clientErrorRetention.
func (l *clientErrorLog) recent(nowMs int64) []clientError {
	l.mu.Lock()
	defer l.mu.Unlock()

	var all []clientError
	for _, entries := range l.byOwner {
		for _, entry := range entries {
			if nowMs-entry.lastMs < clientErrorRetention.Milliseconds() {
				all = append(all, *entry)
			}
		}
	}
	return all
}
