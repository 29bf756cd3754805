package notify

import (
	"cmp"
	"math"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

// problem is one subject of a finding; see health.Finding.Resources.
type problem struct {
	finding health.Name
	subject health.Resource
}

// timer measures how long a problem has lasted.
type timer struct {
	since     time.Time // the first of the consecutive samples with the problem
	restarted bool      // since has been moved forward
}

// advanceTimers starts a timer for each new problem, and drops those of the problems that the sample does not have.
func (n *Notifier) advanceTimers(s Sample) {
	previous, current := n.timers, map[problem]timer{}
	for _, f := range s.Findings {
		n.sightings[f.Name] = sighting{mayDescribe: !s.Quorum.At.IsZero() && !s.Quorum.Denied}

		_, subjects := f.Resources()
		for _, subject := range subjects {
			t, running := previous[problem{f.Name, subject}]
			if !running {
				t.since = s.Now
			}

			// A timer restarts only once, or a broker that keeps crashing would never be reported.
			cause := problem{f.Name.AlertRestartsAfter(), subject} // it precedes f, so current already has it if it persists
			causeEnded := !previous[cause].since.IsZero() && current[cause].since.IsZero()
			if causeEnded && !t.restarted {
				t = timer{since: s.Now, restarted: true}
			}
			current[problem{f.Name, subject}] = t
		}
	}
	n.timers = current
}

// sighting describes the last sample that had a finding.
type sighting struct {
	mayDescribe bool // the console had DESCRIBE on the cluster
}

// recovery follows a problem that the last message about its finding has reported.
type recovery struct {
	since time.Time // the first of the consecutive samples that rule the problem out, or zero
	// complete is set once that has lasted for resolveStep, after which the problem is news again. One sample would not do, because a
	// group is often missing from one while its coordinator moves.
	complete bool
}

// advanceRecoveries updates the recoveries of a finding, and returns for how long all of its reported problems have been ruled out.
func (n *Notifier) advanceRecoveries(s Sample, name health.Name) (ruledOutFor time.Duration) {
	ruledOutFor = math.MaxInt64
	for _, subject := range n.state.Sent[name].Subjects {
		p := problem{name, subject}
		r := n.recoveries[p]
		if !n.rulesOut(s, p) {
			r.since, ruledOutFor = time.Time{}, 0
		} else {
			r.since = cmp.Or(r.since, s.Now)
			r.complete = r.complete || s.Now.Sub(r.since) >= resolveStep
			ruledOutFor = min(ruledOutFor, s.Now.Sub(r.since))
		}
		n.recoveries[p] = r
	}
	return ruledOutFor
}

// rulesOut is health.Report.RulesOut, except where this console knows less than the one that saw the problem.
func (n *Notifier) rulesOut(s Sample, p problem) bool {
	last, seen := n.sightings[p.finding]
	lostPermission := last.mayDescribe && s.Quorum.Denied
	mayHaveMissedIt := !seen && s.MayPredate(p.subject, time.UnixMilli(n.state.SinceMs))
	return s.RulesOut(p.finding, p.subject) && !lostPermission && !mayHaveMissedIt
}
