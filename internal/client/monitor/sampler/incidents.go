package sampler

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/notify"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

// onsets remembers when the current findings were first seen. It is safe for concurrent use.
type onsets struct {
	mu        sync.Mutex
	first     map[health.Name]time.Time
	announced map[string]time.Time // when each event's problem was last seen, by its subject

	report     health.Report // of the collector's latest sample
	reportedAt time.Time
}

// quietPeriod is how long a problem must be absent before it gets another event.
const quietPeriod = 5 * time.Minute

// Since returns when a current finding began or, if its observations do not show that, when the console first saw it.
func (s *Sampler) Since(f health.Finding) time.Time {
	if !f.Since.IsZero() {
		return f.Since
	}

	o := &s.Collecting().onsets
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.first[f.Name].IsZero() {
		o.first[f.Name] = s.Now()
	}
	return o.first[f.Name]
}

// recordIncidents notes the start of each finding, whether or not a page is open, passes the findings to the Notifier, and adds events
// for the problems of groups.
func (s *Sampler) recordIncidents(ctx context.Context) {
	s.AwaitRefresh(ctx, s.Probes)
	observed := s.observations(ctx)
	report := health.Evaluate(observed)

	if s.Notifier != nil {
		s.Notifier.Observe(notify.Sample{Observations: observed, Report: report, ClusterID: s.ClusterID()})
	}
	for _, f := range report.Findings {
		s.Since(f) // records the time if the finding is new and has no start time
	}

	batch := &history.Batch{At: observed.Now}
	defer s.Store.AddBatch(batch) // runs last, after the mutex has been released
	state := &s.onsets
	state.mu.Lock()
	defer state.mu.Unlock()

	state.report, state.reportedAt = report, observed.Now
	maps.DeleteFunc(state.first, func(name health.Name, _ time.Time) bool { return report.Find(name) == nil })
	maps.DeleteFunc(state.announced, func(_ string, at time.Time) bool { return batch.At.Sub(at) > quietPeriod })

	announce := func(problem health.Name, group, topic, sentence string) {
		subject := string(problem) + " " + group
		if state.announced[subject].IsZero() {
			batch.Add(history.Event{Kind: history.EventGroup, Status: history.LevelWarning, Group: group, Topic: topic, Sentence: sentence})
		}
		state.announced[subject] = batch.At
	}
	for _, b := range observed.Blocked.Value {
		announce(health.GroupBlocked, b.Group, "", "Group "+b.Group+" is "+health.BlockedPhrase+".")
	}
	for _, f := range report.Cards() {
		switch {
		case f.Name != health.GroupLate && f.Name != health.GroupLateWithoutMembers: // other findings get no event here
		case f.Count == 1:
			announce(health.GroupLate, f.Groups[0], f.Topics[0], f.Title()+".") // once, even if its members come and go
		default:
			announce(f.Name, "", "", f.Title()+".") // an event for each of thousands would displace all others
		}
	}
}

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

	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	reports := make([]adminapi.GroupWaits, len(meta.Brokers))
	var query adminapi.GroupWaitsQuery
	if len(groups.Names) == 1 {
		query.Group = groups.Names[0]
	}
	var requests sync.WaitGroup
	for i, b := range meta.Brokers {
		if s.BrokerState(b) == health.StateOnline {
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
