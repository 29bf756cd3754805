package sampler

import (
	"context"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

// ReportedWaits is what the brokers' built-in consoles have measured.
type ReportedWaits struct {
	Groups    map[string]health.Group // by name
	Unwatched bool                    // there are groups, but no broker has reported on them
	Truncated bool                    // more groups are late than a broker reports
}

// ReportedWaits returns the waits of the given groups that the brokers' built-in consoles have measured. A command uses them,
// because it does not run for long enough to measure any. Brokers that have no console or do not respond in time contribute none.
func (s *Sampler) ReportedWaits(ctx context.Context, groups *Groups) ReportedWaits {
	all := ReportedWaits{Groups: map[string]health.Group{}}
	meta := s.Meta.Newest.Load()
	if meta == nil || groups == nil || len(groups.Groups) == 0 {
		return all
	}

	ctx, cancel := context.WithTimeout(ctx, healthcheck.Timeout)
	defer cancel()
	reports := make([]adminapi.GroupWaits, len(meta.Brokers))
	var query adminapi.GroupWaitsQuery
	if len(groups.Names) == 1 {
		query.Group = groups.Names[0]
	} else if len(groups.Names) <= adminapi.MaxGroupWaits {
		query.Groups = groups.Names
	}
	var requests sync.WaitGroup
	for i, b := range meta.Brokers {
		if s.Health().BrokerState(b) == health.StateOnline {
			requests.Go(func() {
				report, err := adminapi.Call[adminapi.GroupWaits](ctx, s.Client.Broker(int(b.ID)), adminapi.GroupWaitsOperation, query)
				if err == nil {
					reports[i] = *report
				}
			})
		}
	}
	requests.Wait()

	all.Unwatched = !slices.ContainsFunc(reports, func(r adminapi.GroupWaits) bool { return r.Watched })
	for _, report := range reports {
		all.Truncated = all.Truncated || report.Truncated
		for _, found := range report.Groups {
			group := groups.Get(found.Name)
			if group == nil {
				continue
			}
			// A broker that has restarted has been watching for less time than the others.
			found, best := group.confirm(found), all.Groups[group.Name].Waits
			if len(found.Waits) > 0 && (len(best) == 0 || found.Waits[0].Duration > best[0].Duration) {
				all.Groups[group.Name] = found
			}
		}
	}
	return all
}
