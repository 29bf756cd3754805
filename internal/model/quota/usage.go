package quota

import (
	"cmp"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// MaxReported is the number of buckets of each kind that Usage and Metrics report.
const MaxReported = 100

// ThrottlePeriod is the period that Usage.MostlyThrottled refers to.
const ThrottlePeriod = 2 * time.Minute

// Usage describes the clients that share a quota. Rate and ThrottleMs are estimated averages over the reporting period (window.span).
// That is all but one of the samples of the quota window, and at least one: 10 seconds by default. For Mutation, it is all of them.
type Usage struct {
	metrics.QuotaUsage
	Kind Kind
	// Entity is the entity whose quota applies.
	Entity []metadata.QuotaPart
	// Throttled is true if a throttle time ended less than one reporting period ago, or has not ended. Remaining is the rest of it.
	Throttled bool
	Remaining time.Duration
	// MostlyThrottled is true if Throttled is, and throttle times have covered an estimated half or more of the last ThrottlePeriod.
	MostlyThrottled bool
}

// EntityNames maps each type in Entity to its name, which is empty for the default.
func (u *Usage) EntityNames() map[string]string {
	names := map[string]string{}
	for _, part := range u.Entity {
		names[part.Type] = ""
		if part.Name != nil {
			names[part.Type] = *part.Name
		}
	}
	return names
}

// Usage returns at most MaxReported buckets of each kind, the throttled ones first and then those that are closest to their
// quota. omitted is the number of other buckets.
func (m *Manager) Usage() (top []Usage, omitted int) {
	for kind := range kinds {
		some, buckets, _ := m.pools[kind].report(kind)
		top = append(top, some...)
		omitted += buckets - len(some)
	}
	return top, omitted
}

// Metrics is the source of metrics.Registry.Quotas.
func (m *Manager) Metrics() []metrics.QuotaResource {
	var resources []metrics.QuotaResource
	for kind := range kinds {
		r := metrics.QuotaResource{Name: kind.resource()}
		var top []Usage
		top, r.Buckets, r.Throttled = m.pools[kind].report(kind)
		for i := range top {
			r.Top = append(r.Top, top[i].QuotaUsage)
		}
		resources = append(resources, r)
	}
	return resources
}

// report sweeps the pool, and returns its first MaxReported buckets in the order of Manager.Usage, the number of all its buckets, and
// the number of throttle times since the start.
func (p *pool) report(kind Kind) (top []Usage, buckets int, throttles int64) {
	type row struct {
		Usage
		rule entity
	}

	p.mu.Lock()
	now, span := p.now(), p.span()
	p.sweepLocked(now)
	rows := make([]*row, 0, len(p.buckets))
	for key, bucket := range p.buckets {
		r := &row{rule: bucket.rule}
		r.User, r.ClientID = key.user, key.client
		r.Rate = bucket.used.sum(span, now) / span
		r.Limit = bucket.rate
		r.Tokens = -bucket.debt(&p.window) * bucket.rate
		if n := bucket.throttles.sum(span, now); n > 0 {
			r.ThrottleMs = 1000 * bucket.throttleTime.sum(span, now) / n
		}
		r.Throttled = bucket.throttledUntil > 0 && now < bucket.throttledUntil+span
		r.MostlyThrottled = r.Throttled && bucket.waited.sum(ThrottlePeriod.Seconds(), now) > ThrottlePeriod.Seconds()/2
		r.Remaining = throttleDuration(bucket.throttledUntil - now)
		rows = append(rows, r)
	}
	throttles = p.throttles
	p.mu.Unlock()

	slices.SortFunc(rows, func(a, b *row) int {
		if a.Throttled != b.Throttled {
			if a.Throttled {
				return -1
			}
			return 1
		}
		return cmp.Or(cmp.Compare(b.Rate/b.Limit, a.Rate/a.Limit), cmp.Compare(a.User, b.User), cmp.Compare(a.ClientID, b.ClientID))
	})

	for _, r := range rows[:min(len(rows), MaxReported)] {
		r.Kind = kind
		r.Entity = r.rule.parts(kind)
		if kind == Connection {
			r.IP, r.User = r.User, "" // an IP entity has its address in the user fields
		}
		top = append(top, r.Usage)
	}
	return top, len(rows), throttles
}

// parts is the inverse of entityOf.
func (e entity) parts(kind Kind) []metadata.QuotaPart {
	var parts []metadata.QuotaPart
	add := func(entityType string, m match, name string) {
		switch m {
		case named:
			parts = append(parts, metadata.QuotaPart{Type: entityType, Name: &name})
		case byDefault:
			parts = append(parts, metadata.QuotaPart{Type: entityType})
		case absent:
		}
	}
	if kind == Connection {
		add(EntityIP, e.userMatch, e.user)
		return parts
	}
	add(EntityUser, e.userMatch, e.user)
	add(EntityClientID, e.clientMatch, e.client)
	return parts
}
