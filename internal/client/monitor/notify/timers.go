package notify

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

// problem is one subject of a finding; see health.Finding.Resources.
type problem struct {
	finding health.Name
	subject string
}

// timer measures how long a problem has lasted. It is kept for resolveStep after the problem was last seen.
type timer struct {
	since     time.Time // the first of the consecutive samples with the problem; zero while it is absent
	seenAt    time.Time // the last of them
	restarted bool      // since has been moved forward
	// beganAt is when the problem appeared after it had been ruled out. It is zero if the problem may have existed unseen.
	beganAt time.Time
}

// advanceTimers starts a timer for each new problem, and stops those of the problems that the sample does not have.
func (n *Notifier) advanceTimers(s Sample) {
	previous, current := n.timers, map[problem]timer{}
	for p, t := range previous {
		// A group is often missing from one sample while its coordinator moves, which does not make it a new problem afterwards.
		if s.Now.Sub(t.seenAt) < resolveStep {
			t.since = time.Time{}
			current[p] = t
		}
	}

	for _, f := range s.Findings { // broker_down comes before under_replicated
		_, subjects := f.Resources()
		for _, subject := range subjects {
			t, known := previous[problem{f.Name, subject}]
			t.seenAt = s.Now
			if t.since.IsZero() {
				t.since = s.Now
			}
			if !known && n.watches[f.Name].conclusive {
				t.beganAt = s.Now
			}

			// As in the alerting rule, a broker that has come back gets the full time to catch up. It does so only once, or one that keeps
			// crashing would never be reported.
			down := problem{health.BrokerDown, subject}
			cameBack := !previous[down].since.IsZero() && current[down].since.IsZero()
			if f.Name == health.UnderReplicated && cameBack && !t.restarted {
				t.since, t.restarted = s.Now, true
			}
			current[problem{f.Name, subject}] = t
		}
	}
	n.timers = current
}

// watch is what the samples so far have shown about a finding.
type watch struct {
	seen        bool      // some sample had the finding
	unchecked   int       // the length of Report.Unchecked in the last of those
	conclusive  bool      // the last sample showed which of the reported resources have it
	absentSince time.Time // the first of the consecutive samples that rule it out, or zero
}

// warmUp is the time within which a console that has started sees the backlog of every group.
const warmUp = 2 * time.Minute

// advanceWatch updates the watch of a finding with a sample.
func (n *Notifier) advanceWatch(s Sample, name health.Name) {
	w, present, reported := n.watches[name], s.Find(name) != nil, n.state.Sent[name].Resources
	if present {
		w.seen, w.unchecked = true, len(s.Unchecked)
	}

	// A console measures waits from its own start. After a restart, a group that has been late all along seems to be on time again.
	mayStillBeLate := func(g health.Group) bool {
		waitedAtStart := g.Waits[0].Since.Sub(time.UnixMilli(n.state.SinceMs)) < warmUp
		return !w.seen && waitedAtStart && slices.Contains(reported, "group "+g.Name)
	}
	lostPermissions := len(s.Unchecked) > w.unchecked
	w.conclusive = s.Conclusive(name, reported) && !lostPermissions && !slices.ContainsFunc(s.Groups.Value, mayStillBeLate)

	if present || !w.conclusive {
		w.absentSince = time.Time{}
	} else if w.absentSince.IsZero() {
		w.absentSince = s.Now
	}
	n.watches[name] = w
}
