package sampler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Lags returns the lag of every group in each topic for which it has committed offsets, or false if there is no recent sample. A lag
// is -1 if it is unknown or outdated in any partition.
func (s *Sampler) Lags() (all []metrics.GroupLag, ok bool) {
	groups, allEnds, now := s.Groups.Newest.Load(), s.Ends.Newest.Load(), s.Now()
	recent := s.Groups.sampled(now, healthcheck.MaxExportAge) && s.Ends.sampled(now, healthcheck.MaxExportAge)
	if groups == nil || allEnds == nil || !recent {
		return nil, false
	}

	for _, name := range groups.Names {
		group := groups.Groups[name]
		lags := map[string]int64{}
		current := group.err == nil && now.Sub(group.At) <= idleGroupInterval+healthcheck.MaxExportAge
		for p, c := range group.Commits {
			ends := allEnds.Get(p.Topic, p.Partition)
			lag, known := c.Lag(ends)
			if known && ends.Err == nil && current && lags[p.Topic] >= 0 {
				lags[p.Topic] += lag
			} else {
				lags[p.Topic] = -1 // the sum of the other partitions would look like an improvement
			}
		}

		for _, topic := range slices.Sorted(maps.Keys(lags)) {
			lag := metrics.GroupLag{Group: name, Topic: topic, Lag: lags[topic], Wait: group.Wait(Scope{Topic: topic})}
			if work := group.Workload(Scope{Topic: topic}); work != nil {
				lag.IsQueue, lag.Startable, lag.Busy = true, work.Startable, work.Busy
			}
			all = append(all, lag)
		}
	}
	return all, true
}

// IsLagExporter reports whether a broker is the one that exports the lag of groups, so that a sum over all nodes counts each group once.
// That is the broker that has been watching the longest, because it knows the waits best, and a restart of another changes nothing.
func (s *Sampler) IsLagExporter(broker int32) bool {
	meta := s.Meta.Newest.Load()
	if meta == nil {
		return false
	}

	type candidate struct {
		id      int32
		sinceMs int64
	}

	ctx, cancel := context.WithTimeout(s.ctx, healthcheck.Timeout)
	defer cancel()

	candidates := make([]candidate, len(meta.Brokers))
	var requests sync.WaitGroup
	for i, b := range meta.Brokers {
		if b.Online {
			requests.Go(func() {
				export, err := adminapi.Call[adminapi.LagExport](ctx, s.Client.Broker(int(b.ID)), adminapi.LagExportOperation, nil)
				if err == nil {
					candidates[i] = candidate{b.ID, export.SinceMs}
				}
			})
		}
	}
	requests.Wait()

	// A broker that is offline, has failed to respond or reports no start time is not a candidate.
	candidates = slices.DeleteFunc(candidates, func(c candidate) bool { return c.sinceMs == 0 })
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Or(cmp.Compare(a.sinceMs, b.sinceMs), cmp.Compare(a.id, b.id)) })
	return len(candidates) > 0 && candidates[0].id == broker
}
