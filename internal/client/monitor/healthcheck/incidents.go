package healthcheck

import (
	"maps"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Incidents remembers when the current findings of a cluster were first seen. It is safe for concurrent use.
type Incidents struct {
	now func() time.Time

	mu        sync.Mutex
	first     map[health.Name]time.Time
	announced map[string]time.Time // when each event's problem was last seen, by its subject

	report     health.Report // of the latest call to Record
	reportedAt time.Time
}

// NewIncidents returns an Incidents that has seen no finding.
func NewIncidents(now func() time.Time) *Incidents {
	return &Incidents{now: now, first: map[health.Name]time.Time{}, announced: map[string]time.Time{}}
}

// quietPeriod is how long a problem must be absent before it gets another event.
const quietPeriod = 5 * time.Minute

// Since returns when a current finding began or, if its observations do not show that, when it was first seen.
func (in *Incidents) Since(f health.Finding) time.Time {
	if !f.Since.IsZero() {
		return f.Since
	}

	in.mu.Lock()
	defer in.mu.Unlock()
	if in.first[f.Name].IsZero() {
		in.first[f.Name] = in.now()
	}
	return in.first[f.Name]
}

// Record notes the start of each finding of an evaluation, and forgets those that have ended. It returns the events for the new problems
// of groups.
func (in *Incidents) Record(observed health.Observations, report health.Report) *history.Batch {
	for _, f := range report.Findings {
		in.Since(f) // records the time if the finding is new and has no start time
	}

	in.mu.Lock()
	defer in.mu.Unlock()

	batch := &history.Batch{At: observed.Now}
	in.report, in.reportedAt = report, observed.Now
	maps.DeleteFunc(in.first, func(name health.Name, _ time.Time) bool { return report.Find(name) == nil })
	maps.DeleteFunc(in.announced, func(_ string, at time.Time) bool { return batch.At.Sub(at) > quietPeriod })

	announce := func(problem health.Name, group, topic, sentence string) {
		subject := string(problem) + " " + group
		if in.announced[subject].IsZero() {
			batch.Add(history.Event{Kind: history.EventGroup, Status: history.LevelWarning, Group: group, Topic: topic, Sentence: sentence})
		}
		in.announced[subject] = batch.At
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
	return batch
}

// MaxExportAge is the age from which a sample is not exported as a metric. It allows for three of the collector's longest intervals.
const MaxExportAge = 3 * time.Minute

// Findings returns the findings of the latest evaluation, if that is recent. It omits those that could not be determined.
func (in *Incidents) Findings() []metrics.Finding {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.now().Sub(in.reportedAt) > MaxExportAge {
		return nil
	}

	return in.report.Metrics()
}
