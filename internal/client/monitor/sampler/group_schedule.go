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

	"github.com/brolga-io/brolga/internal/client/failure"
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
func (g *Group) isActive() bool {
	committing := !g.At.IsZero() && g.At.Sub(g.Progress.committed) < idleGroupInterval
	return (g.State != "Empty" && g.State != "Dead") || len(g.Members) > 0 || committing
}

// dueGroups returns the groups that a poll should describe, the most urgent first.
func (s *Sampler) dueGroups(groups *Groups) []string {
	const viewed, active, idle, notDue = 0, 1, 2, 3
	type candidate struct {
		*Group
		priority int
	}

	shown := s.viewedGroups.recent(groups.At)
	var candidates []candidate
	due := 0
	for _, name := range groups.Names {
		group := groups.Groups[name]
		// DESCRIBE on the cluster lists all groups, including those that the user cannot describe.
		if err := s.Denials.Recent(groupDenial(name), groups.At); err != nil {
			group.err = err
			continue
		}
		if group.unlisted {
			continue
		}

		_, group.viewed = shown[name]
		group.skipped = true // until describeGroups reaches it
		priority := notDue
		switch age := groups.At.Sub(group.attemptedAt); {
		case group.viewed:
			priority = viewed
		case group.isActive() && age >= activeGroupInterval:
			priority = active
		case age >= idleGroupInterval:
			priority = idle
		}
		if priority != notDue {
			due++
		}
		candidates = append(candidates, candidate{group, priority})
	}

	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), a.attemptedAt.Compare(b.attemptedAt))
	})

	// Groups that are not due yet fill up the first round.
	var names []string
	for _, c := range candidates[:min(len(candidates), max(due, groupsPerRound))] {
		names = append(names, c.Name)
	}
	return names
}

// describeGroups fills in the members and offsets of at most groupsPerRound groups of a new snapshot. prev may be nil.
func (s *Sampler) describeGroups(ctx context.Context, groups, prev *Groups, names []string) {
	s.addMembers(ctx, groups, names)
	s.addCommits(ctx, groups, prev, names)

	for _, name := range names {
		group := groups.Groups[name]
		group.attemptedAt, group.skipped = groups.At, false
		group.membersHidden = errors.Is(group.err, kerr.TopicAuthorizationFailed)
		if group.membersHidden {
			group.Members = nil
			if group.Kind != KindStreams { // for those, the error explains the missing topology
				group.err = nil
			}
			continue // its offsets can still be polled
		}
		s.Denials.Record(groupDenial(name), groups.At, group.err)
	}
}

// CurrentGroups returns those of the named groups that are in a snapshot. Any that its poll has skipped are described now, and the
// named groups come first in the next polls, up to maxViewedGroups.
func (s *Sampler) CurrentGroups(ctx context.Context, groups *Groups, names ...string) *Groups {
	current := &Groups{At: s.Now(), Groups: map[string]*Group{}}
	var skipped []string
	for _, name := range names {
		group := groups.Get(name)
		if group == nil || current.Groups[name] != nil {
			continue
		}
		s.viewedGroups.add(name, current.At)
		if group.skipped {
			group = new(*group) // the snapshot is immutable
			skipped = append(skipped, name)
		}
		current.Groups[name] = group
		current.Names = append(current.Names, name)
	}
	slices.Sort(current.Names)

	for round := range slices.Chunk(skipped, groupsPerRound) {
		s.describeGroups(ctx, current, groups, round)
	}
	return current
}

// groupDenial returns the key for requests that describe a group.
func groupDenial(group string) failure.DenialKey {
	return failure.DenialKey{Request: "DescribeGroups", Resource: group}
}
