package notify

import (
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Limits of a message: the resources of each kind, and the bytes of one name and of a text. A group ID can have 32 KiB.
const (
	maxResources = 100
	maxName      = 300
	maxText      = 2000
)

// resources returns what a finding affects, such as "broker 2" and "topic orders". Those of the first kind are its subjects: each has a
// timer of its own. A finding without resources has one subject, "".
func resources(f *health.Finding) (all, subjects []string) {
	kinds := [][]string{label("broker", f.Brokers), label("controller", f.Controllers), label("group", f.Groups), label("topic", f.Topics)}
	for _, subjects := range kinds {
		if len(subjects) > 0 {
			return slices.Concat(kinds...), subjects
		}
	}
	return nil, []string{""}
}

func label[T any](kind string, names []T) (labeled []string) {
	for _, name := range names[:min(len(names), maxResources)] {
		labeled = append(labeled, wording.Clip(fmt.Sprint(kind, " ", name), maxName))
	}
	return labeled
}

// problem is one subject of a finding.
type problem struct {
	finding health.Name
	subject string
}

// timer measures how long a problem has lasted.
type timer struct {
	since time.Time
	// witnessed is set if the sample before since showed that the problem did not exist, rather than being unable to tell.
	witnessed bool
	restarted bool
}

// advanceTimers starts a timer for each new problem, and drops those of the problems that the sample does not have.
func (n *Notifier) advanceTimers(s Sample) {
	previous, current := n.timers, map[problem]timer{}
	for _, f := range s.Findings { // broker_down comes before under_replicated
		_, subjects := resources(&f)
		for _, subject := range subjects {
			t, running := previous[problem{f.Name, subject}]
			if !running {
				t = timer{since: s.Now, witnessed: n.watches[f.Name].conclusive}
			}

			// As in the alerting rule, a broker that has come back gets the full time to catch up. It does so only once, or one that keeps
			// crashing would never be reported.
			down := problem{health.BrokerDown, subject}
			cameBack := previous[down] != timer{} && current[down] == timer{}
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
	seen       bool      // some sample had the finding
	conclusive bool      // the last sample showed which resources have it
	possibleAt time.Time // when it was last present, or could not be ruled out
}

// warmUp is the time within which a console that has started sees the backlog of every group.
const warmUp = 2 * time.Minute

// advanceWatch updates the watch of a finding with a sample.
func (n *Notifier) advanceWatch(s Sample, name health.Name) {
	w, present := n.watches[name], s.Find(name) != nil
	w.seen = w.seen || present

	// A console measures waits from its own start. After a restart, a group that has been late all along seems to be on time again.
	mayStillBeLate := func(g health.Group) bool {
		waitedAtStart := g.Waits[0].Since.Sub(time.UnixMilli(n.state.SinceMs)) < warmUp
		return waitedAtStart && slices.Contains(n.state.Sent[name].Resources, "group "+g.Name)
	}
	w.conclusive = s.Conclusive(name) && (w.seen || !slices.ContainsFunc(s.Groups.Value, mayStillBeLate))

	if present || !w.conclusive || w.possibleAt.IsZero() {
		w.possibleAt = s.Now
	}
	n.watches[name] = w
}
