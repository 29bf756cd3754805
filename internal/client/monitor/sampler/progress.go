package sampler

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

const (
	// DefaultLagWarning is the default of group.lag.warning.ms.
	DefaultLagWarning = 10 * time.Minute
	// minWait is the shortest wait that is reported, unless the limit is very short. Confirming a wait takes a fetch, which this spares
	// the consumers that commit every five seconds, as they do by default.
	minWait = 10 * time.Second
	// abandonedAfter is how long a late group must have had neither members nor commits to be only a notice.
	abandonedAfter = 24 * time.Hour
	// maxRestartDelay exceeds both the longest restart backoff of Kubernetes and the default max.poll.interval.ms.
	maxRestartDelay = 6 * time.Minute
)

// GroupProgress measures how long records wait for a group; see DESIGN.md. It is immutable.
type GroupProgress struct {
	Report health.Group

	backlogs   map[clusterinfo.TopicPartition]backlog
	growth     timeline // how much further the end offsets have advanced than the commits, in total
	rebalances timeline // when members joined; the values are not used

	limit   time.Duration // negative if there is none
	limitAt time.Time     // when it was last requested

	firstSeen time.Time
	active    time.Time // when it last had members or a commit
	committed time.Time // when it last had a commit
	workedOff time.Time // when it last committed a record that had waited for half the limit
}

// backlog follows a partition whose end offset is beyond a group's commit.
type backlog struct {
	topicID   [16]byte
	done, end int64     // see Commit.progress
	start     int64     // the log start offset
	paced     bool      // see Commit.paced
	moved     time.Time // when done last advanced, or the backlog was first seen

	next      int64 // no record before this offset is waiting
	confirmed bool  // a fetch has found a record at next
	// ends has the end offsets beyond next, each with the time at which it was first seen. The record at next is at least as old as the
	// first of them, so dropping one can only shorten a wait.
	ends timeline
}

// Wait returns how long the oldest uncommitted record of a topic, or of all topics if topic is empty, had waited at the latest sample.
// It is 0 if no record has waited for more than a few seconds, or if the backlog may be only transaction markers.
func (s *Group) Wait(topic string) time.Duration {
	for _, w := range s.Progress.Report.Waits {
		if !w.Unconfirmed && (topic == "" || w.Topic == topic) {
			return w.Duration
		}
	}
	return 0
}

// Trend returns the direction of the group's total lag over the last half of its limit. It is steady if no record of the topic waits.
func (s *Group) Trend(topic string) Trend {
	switch growth := s.Progress.Report.Growth; {
	case len(s.Commits) == 0:
		return TrendUnknown
	case s.Wait(topic) == 0 || growth == 0:
		return TrendSteady
	case growth > 0:
		return TrendGrowing
	}
	return TrendFalling
}

// window returns half of the limit, or of the default if there is none.
func (p *GroupProgress) window() time.Duration {
	if p.limit < 0 {
		return DefaultLagWarning / 2
	}
	return p.limit / 2
}

// trackProgress updates the progress of the groups that a poll has described. e must have been sampled before their offsets.
func (k *Sampler) trackProgress(ctx context.Context, g, prev *Groups, e *Ends) {
	var sampled []*Group
	for name, s := range g.Groups {
		was := cmp.Or(prev.Get(name), &Group{})
		if !s.At.After(was.At) {
			continue // listGroups has carried the progress over
		}
		if was.Progress.firstSeen.IsZero() {
			s.Progress = GroupProgress{firstSeen: s.At, limit: cmp.Or(k.LagWarning, DefaultLagWarning)}
		}
		s.measure(was, e)
		sampled = append(sampled, s)
	}

	if k.Collector != nil { // which has been watching for longer than this user has been logged in
		for _, s := range sampled {
			s.Progress.Report = s.confirm(cmp.Or(k.Collector.Groups.Newest.Load().Get(s.Name), &Group{}).Progress.Report)
		}
		return
	}

	k.addLimits(ctx, slices.DeleteFunc(slices.Clone(sampled), func(s *Group) bool { return len(s.Progress.backlogs) == 0 }))

	blocked := map[[2]string]bool{} // by group and partition
	for _, b := range cmp.Or(k.Blocked.Newest.Load(), &BlockedGroups{}).Groups {
		for _, p := range b.Partitions {
			blocked[[2]string{b.Group, p}] = true
		}
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // later polls read the rest
	defer cancel()
	for _, s := range sampled {
		s.report(func(p clusterinfo.TopicPartition, from, to int64) (int64, bool, error) {
			if blocked[[2]string{s.Name, fmt.Sprintf("%s-%d", p.Topic, p.Partition)}] {
				return from, false, nil // known without the permission to read
			}
			return k.firstRecord(ctx, p, from, to)
		})
	}
}

// confirm returns those of another observer's waits which this one may see, and which its own offsets do not refute.
// The members are its own, which are more recent.
func (s *Group) confirm(found health.Group) health.Group {
	found.Members, found.Clients = s.MemberCount(), s.clients()
	found.Waits = slices.DeleteFunc(slices.Clone(found.Waits), func(w health.Wait) bool {
		c, visible := s.Commits[clusterinfo.TopicPartition{Topic: w.Topic, Partition: w.Partition}]
		return !visible || c.Offset >= w.End || (w.Stopped > 0 && c.Offset > w.Committed)
	})
	return found
}

// subscription returns the topics that the members subscribe to. It is empty if there are no members, or during a rebalance, when
// they may not be known.
func (s *Group) subscription() map[string]bool {
	topics := map[string]bool{}
	if s.State != "Stable" {
		return topics
	}

	for _, m := range s.Members {
		for _, topic := range m.Subscribed {
			topics[topic] = true
		}
		for _, p := range m.Assigned { // covers patterns and streams groups
			topics[p.Topic] = true
		}
	}
	return topics
}

// measure advances s.Progress, which must be that of was, to the current sample.
func (s *Group) measure(was *Group, e *Ends) {
	now, subscribed, growth := &s.Progress, s.subscription(), int64(0)
	now.backlogs = map[clusterinfo.TopicPartition]backlog{}
	for p, c := range s.Commits {
		b, tracked := was.Progress.backlogs[p]
		before, known := was.Commits[p]
		ends := e.Get(p.Topic, p.Partition)
		// Offsets in a topic that the members no longer subscribe to are not a backlog.
		if ends.End < 0 || (len(subscribed) > 0 && !subscribed[p.Topic]) {
			continue
		}

		if !was.At.IsZero() && (!known || c.Offset != before.Offset) {
			now.committed, now.active = s.At, s.At
		}

		if c.Queue == nil && (before.paced() || b.paced) {
			now.backlogs[p] = backlog{paced: true} // without the leader's counts, delayed records would seem to be waiting
			continue
		}

		done, end := c.progress(ends.End)
		id := e.meta.Topics[p.Topic].ID
		continues := known && (!tracked || (b.topicID == id && c.Offset >= before.Offset && end >= b.end && b.paced == c.paced()))
		if continues {
			growth += max(0, end-done) - (b.end - b.done)
		}

		if !continues || !tracked { // which includes a reset of the offset, a truncation and a recreated topic
			b = backlog{topicID: id, paced: c.paced(), moved: s.At, done: done, next: done}
		}
		if done > b.done && len(b.ends) > 0 && s.At.Sub(b.ends[0].at) >= now.window() {
			now.workedOff = s.At
		}
		if end > done {
			now.backlogs[p] = b.advance(s.At, ends.Start, done, end)
		}
	}

	if len(now.backlogs) == 0 {
		now.growth, now.rebalances = nil, nil
	} else {
		now.growth = now.growth.add(s.At, now.growth.last()+growth)
	}

	if s.MemberCount() != 0 {
		now.active = s.At
		if s.hasNewMember(was) {
			now.rebalances = now.rebalances.add(s.At, 0)
		}
	}
}

// hasNewMember reports whether the group has a member that its previous state lacks.
func (s *Group) hasNewMember(was *Group) bool {
	ids := map[string]bool{}
	for _, m := range was.Members {
		ids[cmp.Or(m.Instance, m.ID)] = true // a static member restarts without a rebalance
	}
	return slices.ContainsFunc(s.Members, func(m Member) bool { return !ids[cmp.Or(m.Instance, m.ID)] })
}

// advance returns the backlog after another sample. start is the log start offset.
func (b backlog) advance(at time.Time, start, done, end int64) backlog {
	if done > b.done {
		b.moved = at
	}
	if from := max(done, start); from > b.next || done < b.done { // the end of a backoff moves done back
		b.next, b.confirmed = from, false
	}
	if end > b.ends.last() {
		b.ends = b.ends.add(at, end)
	}
	b.start = start
	b.done, b.end, b.ends = done, end, b.ends.above(b.next)
	return b
}

// recordFinder is Sampler.firstRecord.
type recordFinder func(p clusterinfo.TopicPartition, from, to int64) (offset int64, found bool, err error)

// report sets s.Progress.Report from the measurements.
func (s *Group) report(firstRecord recordFinder) {
	now := &s.Progress
	recent := func(t time.Time) bool { return s.At.Sub(t) < now.window() }
	now.growth = now.growth.since(s.At.Add(-now.window()))

	r := health.Group{Name: s.Name, Type: s.Kind, Limit: now.limit, Members: s.MemberCount(), Committing: recent(now.committed),
		Abandoned: s.At.Sub(cmp.Or(now.active, now.firstSeen)) >= abandonedAfter}
	if s.Name == adminapi.TableGroup { // tables have findings of their own, and the offsets of a stopped one stay behind
		r.Limit = -1
	}

	for p := range now.backlogs {
		if w, ok := s.waitIn(p, firstRecord); ok {
			r.Waits = append(r.Waits, w)
		}
	}
	slices.SortFunc(r.Waits, func(a, b health.Wait) int {
		return cmp.Or(cmp.Compare(b.Duration, a.Duration), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})

	if len(r.Waits) > 0 {
		r.Growth = now.growth.last() - now.growth[0].value
		// The lag of the healthy partitions rises and falls, which must not pass for progress while the old records stay where they are.
		r.CatchingUp = r.Growth < 0 && recent(now.workedOff)
		for _, rebalance := range now.rebalances {
			if rebalance.at.After(r.Waits[0].Since) {
				r.Rebalances++
				r.Restarting = r.Rebalances > 1 && s.At.Sub(rebalance.at) < maxRestartDelay
			}
		}
		r.Clients = s.clients()
	}

	now.Report = r
}

// clients returns the client IDs and hosts of the first few members.
func (s *Group) clients() (all []string) {
	const maxClients = 3
	for _, m := range s.Members[:min(len(s.Members), maxClients)] {
		all = append(all, wording.Clip(m.ClientID, 100)+" at "+strings.TrimPrefix(m.Host, "/"))
	}
	return all
}

// waitIn returns the wait in a partition, or false if it is too short to report. It first skips the offsets that hold no record.
func (s *Group) waitIn(p clusterinfo.TopicPartition, firstRecord recordFinder) (health.Wait, bool) {
	b, window := s.Progress.backlogs[p], s.Progress.window()
	old := func(t time.Time) bool { return s.At.Sub(t) >= min(minWait, window) }

	if !b.confirmed && len(b.ends) > 0 && old(b.ends[0].at) {
		var err error
		b.next, b.confirmed, err = firstRecord(p, b.next, b.end)
		b.ends = b.ends.above(b.next)
		if err == nil && !b.confirmed {
			b.ends = nil // any records behind an open transaction start to wait when it ends
		}
		s.Progress.backlogs[p] = b
	}

	ends := b.ends
	if !b.confirmed && len(ends) > 1 {
		ends = ends[1:] // what came first may be only markers
	}
	if len(ends) == 0 || !old(ends[0].at) {
		return health.Wait{}, false
	}

	w := health.Wait{Topic: p.Topic, Partition: p.Partition, Offset: b.next, Committed: s.Commits[p].Offset, End: b.end,
		Since: ends[0].at, Duration: s.At.Sub(ends[0].at), Unconfirmed: !b.confirmed && len(b.ends) == 1}
	if b.paced {
		w.Offset = w.Committed
	}
	if s.Kind != KindShare { // which advances automatically to the log start offset
		w.Deleted = max(0, b.start-w.Committed)
	}
	if still := s.At.Sub(b.moved); still >= min(window, w.Duration/2) && s.Name != adminapi.TableGroup {
		w.Stopped = still
	}
	return w, true
}
