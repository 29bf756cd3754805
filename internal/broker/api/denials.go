package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits of a denialLog. With texts of at most maxLoggedName bytes, it holds about 2 MiB, not counting the shared sets of groups.
const (
	maxDenials             = 1000
	maxDenialsPerPrincipal = 100
	maxDenialClientID      = 128
	denialRetention        = 24 * time.Hour
	// maxUnlisted is how many of a full owner's entries may be routine errors that have not repeated yet.
	maxUnlisted = 20
	// rejectionWindowMs is how far back the earlier rejections of a producer count, because it may write only now and then.
	rejectionWindowMs = 10 * adminapi.FailingWindowMs
)

// denialLog aggregates the client errors that this node has returned recently. Successful requests never touch it. When it is full,
// the owner with the most entries loses its oldest one, so one client cannot displace the entries of others. The zero
// value is ready to use.
type denialLog struct {
	mu      sync.Mutex
	byOwner map[denialOwner][]*denial // least recent first
	size    int
}

// denialOwner is a principal, or the host of a client that has none.
type denialOwner struct {
	principal auth.Principal
	host      netip.Prefix
}

type denialKey struct {
	request             auth.Request // its operation is 0 unless an authorization failed
	clientID            string
	code                wire.ErrorCode
	inexact, splittable bool
}

type denial struct {
	denialKey
	// These fields describe the last failure.
	groups auth.Groups
	apiKey int16
	detail string                     // sentences that precede the advice for the code
	wrote  func(since time.Time) bool // set if splittable
	// onlyListed is set if the failure does not count toward a failing client.
	onlyListed bool

	count, firstMs, lastMs int64
	failuresMs             [adminapi.FailingCount]int64 // the times of the latest separate failures, newest first
}

func newDenial(q auth.Request, apiKey int16, clientID string, code wire.ErrorCode, detail string) denial {
	key := denialKey{request: q, clientID: clientID, code: code}
	return denial{denialKey: key, apiKey: apiKey, detail: detail, onlyListed: clientErrors[code].persistMs == never}
}

// add records a failed authorization.
func (l *denialLog) add(q auth.Request, apiKey int16, clientID string, nowMs int64) {
	l.record(newDenial(q, apiKey, clientID, cmp.Or(authorizationErrors[q.Resource], wire.ClusterAuthorizationFailed), ""), nowMs)
}

// record counts a failure. It copies the strings that it keeps, which may point into a request buffer.
func (l *denialLog) record(d denial, nowMs int64) {
	q := d.request
	d.groups = q.Principal.Groups
	d.request.Name = clipName(q.Name, maxLoggedName)
	d.request.Principal = auth.Principal{Type: q.Principal.Type, Name: clipName(q.Principal.Name, maxLoggedName)}
	d.inexact = d.request.Name != q.Name || d.request.Principal.Name != q.Principal.Name
	d.clientID = clipName(d.clientID, maxDenialClientID)
	d.detail = clipName(d.detail, maxLoggedName)
	d.count, d.firstMs, d.lastMs = 1, nowMs, nowMs
	owner := denialOwner{principal: d.request.Principal}
	if owner.principal == auth.Anonymous || owner.principal == (auth.Principal{}) {
		owner.host = clientNetwork(q.Host)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.byOwner[owner]
	if i := slices.IndexFunc(own, func(old *denial) bool { return old.denialKey == d.denialKey }); i >= 0 {
		d.count, d.firstMs, d.failuresMs = own[i].count+1, own[i].firstMs, own[i].failuresMs
		own = slices.Delete(own, i, i+1)
	} else {
		// Producers that live for one record number their client IDs, and the entries of a large fleet are evicted before they repeat.
		if d.isRejectedWrite() || (len(own) == maxDenialsPerPrincipal && clientErrors[d.code].persistMs == repeated) {
			d.continueFrom(own)
		}
		l.makeRoom(owner)
		own = l.byOwner[owner]
		l.size++
	}
	// The failures that are kept are far enough apart to show that the error persists.
	if !d.onlyListed && max(0, nowMs-d.failuresMs[0]) >= clientErrors[d.code].persistMs/(adminapi.FailingCount-1) {
		copy(d.failuresMs[1:], d.failuresMs[:])
		d.failuresMs[0] = nowMs
	}
	l.byOwner[owner] = append(own, &d)
}

func (d *denial) isRejectedWrite() bool {
	return d.apiKey == wire.APIKeyProduce && !d.splittable && clientErrors[d.code].persistMs == repeated
}

// continueFrom takes over the failures of the latest entry that differs only in its client ID and host.
func (d *denial) continueFrom(entries []*denial) {
	for _, other := range slices.Backward(entries) {
		key := other.denialKey
		key.clientID = d.clientID
		key.request.Host = d.request.Host
		if key != d.denialKey || isOwnClient(other.clientID) || isOwnClient(d.clientID) {
			continue
		}
		d.failuresMs = other.failuresMs
		if other.count == 1 && len(entries) < maxDenialsPerPrincipal { // a series of such IDs is one client, unless it may be a fleet
			clear(other.failuresMs[:])
		}
		return
	}
}

// makeRoom evicts an entry if another one for p would exceed a limit.
func (l *denialLog) makeRoom(p denialOwner) {
	if l.byOwner == nil {
		l.byOwner = map[denialOwner][]*denial{}
	}
	victims := l.byOwner[p]
	if len(victims) < maxDenialsPerPrincipal {
		if l.size < maxDenials {
			return
		}
		p = l.largestOwner()
		victims = l.byOwner[p]
	}
	l.size--
	if len(victims) == 1 {
		delete(l.byOwner, p)
		return
	}
	i := victimOf(victims)
	l.byOwner[p] = slices.Delete(victims, i, i+1)
}

// largestOwner returns the owner with the most entries. Hosts are cheaper than users, so it is a host if they fill half of the log.
func (l *denialLog) largestOwner() denialOwner {
	type candidate struct {
		owner   denialOwner
		entries []*denial
	}
	var user, host candidate
	ofHosts := 0
	for owner, entries := range l.byOwner {
		best := &user
		if owner.host.IsValid() {
			best = &host
			ofHosts += len(entries)
		}
		if len(entries) > len(best.entries) || (len(entries) == len(best.entries) && entries[0].lastMs < best.entries[0].lastMs) {
			*best = candidate{owner, entries}
		}
	}
	if ofHosts > maxDenials/2 || len(host.entries) > len(user.entries) {
		return host.owner
	}
	return user.owner
}

// victimOf returns the index of an owner's oldest entry or, if that is recent and many are unlisted, of the oldest of those.
func victimOf(entries []*denial) (index int) {
	unlisted := 0
	for i, d := range slices.Backward(entries) {
		if isRoutine(d.code) && d.count < adminapi.FailingCount {
			index = i
			unlisted++
		}
	}
	if unlisted < maxUnlisted || entries[index].lastMs-entries[0].lastMs > rejectionWindowMs {
		return 0
	}
	return index
}

// recent returns copies of the entries that were last denied within denialRetention.
func (l *denialLog) recent(nowMs int64) []denial {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all []denial
	for _, entries := range l.byOwner {
		for _, d := range entries {
			if nowMs-d.lastMs < denialRetention.Milliseconds() {
				all = append(all, *d)
			}
		}
	}
	return all
}

// clipName returns a copy of at most limit bytes of s, without invalid UTF-8.
func clipName(s string, limit int) string {
	return strings.Clone(strings.ToValidUTF8(s[:min(len(s), limit)], "?"))
}

// listDenials implements adminapi.DenialsOperation. It evaluates each denied request again, with the current ACLs.
func (a *API) listDenials(c *Call, query adminapi.DenialsQuery) (adminapi.Denials, error) {
	if query.Controller && a.shouldForward(c) {
		return a.controllerDenials(c, query)
	}
	result := adminapi.Denials{Node: a.BrokerID, AllErrors: query.AllErrors}
	for _, d := range append(a.denials.recent(c.NowMs), a.Logins.denials.recent(c.NowMs)...) {
		created := d.code == wire.UnknownTopicOrPartition && c.Image.TopicByName(d.request.Name) != nil
		if entry := a.describeDenial(c, &d); !created && query.Matches(&entry) {
			result.Denials = append(result.Denials, entry)
		}
	}
	return result, nil
}

func (a *API) describeDenial(c *Call, d *denial) adminapi.Denial {
	q, kind := d.request, clientErrors[d.code]
	q.Principal.Groups = d.groups
	api, _ := wire.LookupAPI(d.apiKey)
	entry := adminapi.Denial{
		DenialKey: adminapi.DenialKey{
			Host: hostText(q.Host), ResourceType: int8(q.Resource), ResourceName: q.Name, Operation: int8(q.Operation), Inexact: d.inexact,
			Console: d.clientID == adminapi.ConsoleClientID, ClientID: d.clientID, Error: cmp.Or(localErrorNames[d.code], d.code.Name()),
			Splittable: d.splittable,
		},
		Count: d.count, FirstMs: d.firstMs, LastMs: d.lastMs, Request: api.Name, PrintedAs: kind.printedAs,
		Advice: strings.TrimSpace(d.detail + " " + kind.advice), PersistMs: kind.persistMs,
		Routine: isRoutine(d.code),
	}
	if q.Principal.Type != "" {
		entry.Principal = q.Principal.String()
	}
	if q.Operation != 0 && !d.inexact {
		v := a.Authorizer.Decide(c.Image.ACLIndex(), &q)
		// WRITE on any topic is enough for an idempotent producer (KIP-679).
		anyTopic := auth.Request{Principal: q.Principal, Host: q.Host, Operation: auth.Write, Resource: auth.Topic}
		if !v.Allowed && q.Operation == auth.IdempotentWrite && a.Authorizer.DecideAny(c.Image.ACLIndex(), anyTopic) {
			v = auth.Decision{Allowed: true}
		}
		entry.Allowed, entry.Rule = v.Allowed, aclDocument(v.By)
		entry.Advice = "The ACLs did not allow " + q.Operation.String() + "."
		if q.Operation == auth.IdempotentWrite {
			entry.Advice = "The producer may not write to any topic. Allow WRITE on its topic, which includes IDEMPOTENT_WRITE."
		}
	}
	since := c.NowMs - adminapi.FailingWindowMs
	harmless := entry.Allowed || isOwnClient(d.clientID) || (d.splittable && d.wrote(time.UnixMilli(since)))
	if d.isRejectedWrite() && d.lastMs > since {
		since = c.NowMs - rejectionWindowMs
	}
	for _, at := range d.failuresMs {
		if at > since && !harmless {
			entry.AgesMs = append(entry.AgesMs, c.NowMs-at)
		}
	}
	return entry
}

func aclDocument(a *auth.ACL) *adminapi.ACL {
	if a == nil {
		return nil
	}
	return &adminapi.ACL{
		ResourceType: int8(a.ResourceType), PatternType: int8(a.PatternType), ResourceName: a.ResourceName, Principal: a.Principal,
		Host: a.Host, Operation: int8(a.Operation), Permission: int8(a.Permission),
	}
}

// controllerDenials forwards the query to the active controller, which authorizes the client again.
func (a *API) controllerDenials(c *Call, query adminapi.DenialsQuery) (result adminapi.Denials, err error) {
	if a.Quorum().LeaderID < 0 { // forwarding would block the connection until there is one
		return result, wire.Errorf(wire.NotController, "There is no active controller.")
	}
	var resp wire.DocumentResponse
	here := func() error { return errBecameActive }
	query.Controller = false
	arguments, _ := json.Marshal(query) // it has only strings and booleans
	req := &wire.AdminRequest{Operation: adminapi.DenialsOperation, Arguments: arguments}
	switch err := a.callController(c, req, 0, &resp, here); {
	case errors.Is(err, errBecameActive):
		return a.listDenials(c, query)
	case err != nil:
		return result, err
	case resp.ErrorCode != wire.None:
		return result, resp.ErrorCode
	}
	err = json.Unmarshal(resp.Body, &result)
	return result, err
}
