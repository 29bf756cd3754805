package fault

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Injector holds the rules of a test cluster. The zero value has none.
type Injector struct {
	mu    sync.Mutex
	rules []*Handle // oldest first; includes exhausted rules, which may still be delaying requests
}

// Handle is a rule that has been added to an Injector.
type Handle struct {
	injector *Injector
	rule     Rule
	key      int16
	code     wire.ErrorCode // an HTTP status for the schema registry
	removed  chan struct{}

	hits, remaining int // guarded by injector.mu
}

// Add validates a rule and applies it to the requests that arrive from now on.
func (in *Injector) Add(r Rule) (*Handle, error) {
	api, apiErr := parseAPI(r.API)
	code, codeErr := parseError(r.Error)
	if api.Key == registryKey {
		code, codeErr = parseStatus(r.Error)
	}
	if err := cmp.Or(apiErr, codeErr, r.check(api)); err != nil {
		return nil, fmt.Errorf("invalid fault: %w", err)
	}

	if r.Partition != nil {
		r.Partition = new(*r.Partition) // the caller may reuse its variable
	}
	handle := &Handle{injector: in, rule: r, key: api.Key, code: code, removed: make(chan struct{}), remaining: cmp.Or(r.Count, 1)}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.rules = append(in.rules, handle)
	return handle, nil
}

// Clear removes all rules.
func (in *Injector) Clear() {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, h := range in.rules {
		h.endLocked()
	}
	in.rules = nil
}

// Watches reports whether any rule applies to an API, so that other requests need not be examined.
func (in *Injector) Watches(key int16) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.ContainsFunc(in.rules, func(h *Handle) bool { return h.key == key && h.remaining != 0 })
}

// Match returns the rule that applies to a request, and counts the hit. It returns nil if there is none.
func (in *Injector) Match(key int16, clientID string, targets []Target) *Handle {
	if isInternal(clientID) {
		return nil
	}

	in.mu.Lock()
	defer in.mu.Unlock()
	for _, h := range in.rules {
		if h.key != key || h.remaining == 0 || !h.matches(clientID, targets) {
			continue
		}

		h.hits++
		if h.remaining != Unlimited {
			h.remaining--
		}
		return h
	}
	return nil
}

// matches reports whether the rule's filters select a request with the given parts.
func (h *Handle) matches(clientID string, targets []Target) bool {
	r := &h.rule
	if r.ClientID != "" && r.ClientID != clientID {
		return false
	}
	if len(targets) == 0 { // the response has no place for an error
		return h.code == wire.None && r.Topic == "" && r.Group == "" && r.Partition == nil
	}
	return slices.ContainsFunc(targets, h.selects)
}

// selects reports whether the rule's filters select one part of a request.
func (h *Handle) selects(t Target) bool {
	r := &h.rule
	return (r.Topic == "" || r.Topic == t.Topic) && (r.Group == "" || r.Group == t.Group) &&
		(r.Partition == nil || *r.Partition == t.Partition)
}

// Code returns the error to inject, or wire.None.
func (h *Handle) Code() wire.ErrorCode { return h.code }

// Fails reports whether a part of a matched request gets the error.
func (h *Handle) Fails(t Target) bool { return h.code != wire.None && h.selects(t) }

// Delay returns how long a matched request waits, and a channel whose closing ends the wait early.
func (h *Handle) Delay() (time.Duration, <-chan struct{}) { return h.rule.Delay, h.removed }

// DropsResponse reports whether the connection is closed in place of the response.
func (h *Handle) DropsResponse() bool { return h.rule.DropResponse }

// Counts returns the number of requests that the rule has matched, and the number that it will still match or Unlimited.
func (h *Handle) Counts() (hits, remaining int) {
	h.injector.mu.Lock()
	defer h.injector.mu.Unlock()
	return h.hits, h.remaining
}

// Remove ends the rule and releases the requests that it is delaying. Further calls do nothing.
func (h *Handle) Remove() {
	in := h.injector
	in.mu.Lock()
	defer in.mu.Unlock()
	if i := slices.Index(in.rules, h); i >= 0 {
		in.rules = slices.Delete(in.rules, i, i+1)
		h.endLocked()
	}
}

func (h *Handle) endLocked() {
	h.remaining = 0
	close(h.removed)
}
