package sampler

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Every poll lists all groups, but a cluster can have too many to describe them all each time.
const (
	// groupsPerRound is the number of groups in one request. A poll describes at least this many, if there are that many.
	groupsPerRound = 300
	// A group is due after these intervals. The first is short enough for an active group never to look stale on a page.
	// The second finds consumers that commit without being members.
	activeGroupInterval = 8 * time.Second
	idleGroupInterval   = 2 * time.Minute
	// groupPollTime is how long a poll starts further rounds. The groups that are left come first in the next one.
	groupPollTime = 3 * time.Second
	// maxViewedGroups limits the groups that are described in every poll because a page shows them.
	maxViewedGroups = 1000
)

// viewedGroups remembers when pages last showed groups. It is safe for concurrent use.
type viewedGroups struct {
	mu sync.Mutex
	at map[string]time.Time
}

func (v *viewedGroups) add(name string, now time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if v.at == nil {
		v.at = map[string]time.Time{}
	}
	if _, known := v.at[name]; known || len(v.at) < maxViewedGroups {
		v.at[name] = now
	}
}

// recent returns the groups that have been shown within watchTime.
func (v *viewedGroups) recent(now time.Time) map[string]time.Time {
	v.mu.Lock()
	defer v.mu.Unlock()
	maps.DeleteFunc(v.at, func(_ string, at time.Time) bool { return now.Sub(at) > watchTime })
	return maps.Clone(v.at)
}

// isActive reports whether a group has members, had some when it was last described, or has recently committed without any.
func (s *Group) isActive() bool {
	committing := !s.At.IsZero() && s.At.Sub(s.Progress.committed) < idleGroupInterval
	return (s.State != "Empty" && s.State != "Dead") || len(s.Members) > 0 || committing
}

// dueGroups returns the groups that a poll should describe, the most urgent first.
func (k *Sampler) dueGroups(g *Groups) []string {
	const viewed, active, idle, notDue = 0, 1, 2, 3
	type candidate struct {
		*Group
		priority int
	}

	shown := k.viewedGroups.recent(g.At)
	var candidates []candidate
	due := 0
	for _, name := range g.Names {
		s := g.Groups[name]
		// DESCRIBE on the cluster lists all groups, including those that the user cannot describe.
		if err := k.Denials.Recent(GroupDenial(name), g.At); err != nil {
			s.err = err
			continue
		}
		if s.unlisted {
			continue
		}

		_, s.viewed = shown[name]
		s.skipped = true // until describeGroups reaches it
		priority := notDue
		switch age := g.At.Sub(s.asked); {
		case s.viewed:
			priority = viewed
		case s.isActive() && age >= activeGroupInterval:
			priority = active
		case age >= idleGroupInterval:
			priority = idle
		}
		if priority != notDue {
			due++
		}
		candidates = append(candidates, candidate{s, priority})
	}

	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), a.asked.Compare(b.asked))
	})

	// Groups that are not due yet fill up the first round.
	var names []string
	for _, c := range candidates[:min(len(candidates), max(due, groupsPerRound))] {
		names = append(names, c.Name)
	}
	return names
}

// describeGroups fills in the members and offsets of at most groupsPerRound groups of g. prev may be nil.
func (k *Sampler) describeGroups(ctx context.Context, g, prev *Groups, names []string) {
	k.addMembers(ctx, g, names)
	k.addCommits(ctx, g, prev, names)

	for _, name := range names {
		s := g.Groups[name]
		s.asked, s.skipped = g.At, false
		if s.membersHidden = errors.Is(s.err, kerr.TopicAuthorizationFailed); s.membersHidden {
			s.Members = nil
			if s.Kind != KindStreams { // for those, the error explains the missing topology
				s.err = nil
			}
			continue // its offsets can still be polled
		}
		k.Denials.Record(GroupDenial(name), g.At, s.err)
	}
}

// CurrentGroups returns those of the named groups that are in g. Any that its poll has skipped are described now, and the next polls
// include all of them.
func (k *Sampler) CurrentGroups(ctx context.Context, g *Groups, names ...string) *Groups {
	current := &Groups{At: k.Now(), Groups: map[string]*Group{}}
	var skipped []string
	for _, name := range names {
		s := g.Get(name)
		if s == nil || current.Groups[name] != nil {
			continue
		}
		k.viewedGroups.add(name, current.At)
		if s.skipped {
			s = new(*s) // g is immutable
			skipped = append(skipped, name)
		}
		current.Groups[name] = s
		current.Names = append(current.Names, name)
	}
	slices.Sort(current.Names)

	for round := range slices.Chunk(skipped, groupsPerRound) {
		k.describeGroups(ctx, current, g, round)
	}
	return current
}
