package api

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits of a denialLog. With names of at most maxLoggedName bytes, it holds less than 2 MiB, not counting the shared sets of groups.
const (
	maxDenials             = 1000
	maxDenialsPerPrincipal = 100
	maxDenialClientID      = 128
	denialRetention        = 24 * time.Hour
)

// denialLog aggregates the requests that this node has denied recently. Allowed requests never touch it. When it is full,
// the principal with the most entries loses its oldest one, so one client cannot displace the denials of others. The zero
// value is ready to use.
type denialLog struct {
	mu          sync.Mutex
	byPrincipal map[auth.Principal][]*denial // least recent first
	size        int
}

type denial struct {
	request          auth.Request
	inexact, console bool

	count, firstMs, lastMs int64
	groups                 auth.Groups // of the last denied request
	apiKey                 int16
	clientID               string
}

// add records a denial. It copies the strings that it keeps, which may point into a request buffer.
func (l *denialLog) add(q auth.Request, apiKey int16, clientID string, nowMs int64) {
	groups := q.Principal.Groups
	name := clipName(q.Name, maxLoggedName)
	principal := clipName(q.Principal.Name, maxLoggedName)
	inexact := name != q.Name || principal != q.Principal.Name
	console := clientID == adminapi.ConsoleClientID
	q.Name = name
	q.Principal = auth.Principal{Type: q.Principal.Type, Name: principal}
	clientID = clipName(clientID, maxDenialClientID)
	l.mu.Lock()
	defer l.mu.Unlock()
	var d *denial
	own := l.byPrincipal[q.Principal]
	if i := slices.IndexFunc(own, func(d *denial) bool { return d.request == q && d.inexact == inexact && d.console == console }); i >= 0 {
		d = own[i]
		own = slices.Delete(own, i, i+1)
	} else {
		l.makeRoom(q.Principal)
		q.Name, q.Principal.Name = strings.Clone(q.Name), strings.Clone(q.Principal.Name)
		d = &denial{request: q, inexact: inexact, console: console, firstMs: nowMs}
		own = l.byPrincipal[q.Principal]
		l.size++
	}
	if d.clientID != clientID {
		d.clientID = strings.Clone(clientID)
	}
	d.count++
	d.lastMs = nowMs
	d.apiKey = apiKey
	d.groups = groups
	l.byPrincipal[d.request.Principal] = append(own, d)
}

// makeRoom evicts an entry if another one for p would exceed a limit.
func (l *denialLog) makeRoom(p auth.Principal) {
	if l.byPrincipal == nil {
		l.byPrincipal = map[auth.Principal][]*denial{}
	}
	victims := l.byPrincipal[p]
	if len(victims) < maxDenialsPerPrincipal {
		if l.size < maxDenials {
			return
		}
		for other, entries := range l.byPrincipal {
			if len(entries) > len(victims) || len(entries) == len(victims) && entries[0].lastMs < victims[0].lastMs {
				p, victims = other, entries
			}
		}
	}
	l.size--
	if len(victims) == 1 {
		delete(l.byPrincipal, p)
		return
	}
	l.byPrincipal[victims[0].request.Principal] = slices.Delete(victims, 0, 1)
}

// recent returns copies of the entries that were last denied within denialRetention.
func (l *denialLog) recent(nowMs int64) []denial {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all []denial
	for _, entries := range l.byPrincipal {
		for _, d := range entries {
			if nowMs-d.lastMs < denialRetention.Milliseconds() {
				all = append(all, *d)
			}
		}
	}
	return all
}

// clipName returns at most limit bytes of s, without invalid UTF-8.
func clipName(s string, limit int) string {
	return strings.ToValidUTF8(s[:min(len(s), limit)], "?")
}

// recordDenial adds a denied request of a call to the log.
func (a *API) recordDenial(c *Call, q auth.Request) {
	a.denials.add(q, c.Header.APIKey, c.ClientID(), c.NowMs)
}

// listDenials implements adminapi.DenialsOperation. It evaluates each denied request again, with the current ACLs.
func (a *API) listDenials(c *Call, query adminapi.DenialsQuery) (adminapi.Denials, error) {
	if query.Controller && a.shouldForward(c) {
		return a.controllerDenials(c)
	}
	result := adminapi.Denials{Node: a.BrokerID}
	for _, d := range a.denials.recent(c.NowMs) {
		q := d.request
		q.Principal.Groups = d.groups
		api, _ := wire.LookupAPI(d.apiKey)
		entry := adminapi.Denial{
			DenialKey: adminapi.DenialKey{
				Principal: q.Principal.String(), Host: hostText(q.Host), ResourceType: int8(q.Resource), ResourceName: q.Name,
				Operation: int8(q.Operation), Inexact: d.inexact, Console: d.console,
			},
			Count: d.count, FirstMs: d.firstMs, LastMs: d.lastMs, Request: api.Name, ClientID: d.clientID,
		}
		if !d.inexact {
			v := a.Authorizer.Decide(c.Image.ACLIndex(), &q)
			// WRITE on any topic is enough for an idempotent producer (KIP-679).
			anyTopic := auth.Request{Principal: q.Principal, Host: q.Host, Operation: auth.Write, Resource: auth.Topic}
			if !v.Allowed && q.Operation == auth.IdempotentWrite && a.Authorizer.DecideAny(c.Image.ACLIndex(), anyTopic) {
				v = auth.Decision{Allowed: true}
			}
			entry.Allowed, entry.Rule = v.Allowed, aclDocument(v.By)
		}
		result.Denials = append(result.Denials, entry)
	}
	return result, nil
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
func (a *API) controllerDenials(c *Call) (result adminapi.Denials, err error) {
	if a.Quorum().LeaderID < 0 { // forwarding would block the connection until there is one
		return result, wire.Errorf(wire.NotController, "There is no active controller.")
	}
	var resp wire.DocumentResponse
	here := func() error { return errBecameActive }
	req := &wire.AdminRequest{Operation: adminapi.DenialsOperation, Arguments: []byte("{}")}
	switch err := a.callController(c, req, 0, &resp, here); {
	case errors.Is(err, errBecameActive):
		return a.listDenials(c, adminapi.DenialsQuery{})
	case err != nil:
		return result, err
	case resp.ErrorCode != wire.None:
		return result, resp.ErrorCode
	}
	err = json.Unmarshal(resp.Body, &result)
	return result, err
}
