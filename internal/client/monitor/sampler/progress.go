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
	// minSteady is how old a backlog must be to be called steady. Its growth leaves out the jump with which it began.
	minSteady = time.Minute
	// commitCycle is long enough to contain a commit of a consumer that commits every five seconds, in between which its lag rises.
	commitCycle = 7 * time.Second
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
	lags       timeline // the total lag at each change in the last two commit cycles, and at least before and after the last change
	rebalances timeline // when members joined; the values are not used

	limit   time.Duration // negative if there is none
	limitAt time.Time     // when it was last requested

	firstSeen time.Time
	active    time.Time // when it last had members or a commit
	committed time.Time // when it last had a commit
	succeeded time.Time // when a job of a share group last did
	workedOff time.Time // when it last committed a record that had waited for half the limit
}

// backlog follows a partition whose end offset is beyond a group's commit.
type backlog struct {
	topicID   [16]byte
	done, end int64     // see Commit.progress
	size      int64     // likewise
	start     int64     // the log start offset
	paced     bool      // see Commit.paced
	moved     time.Time // when done last advanced, or the backlog was first seen

	next      int64 // no record before this offset is waiting
	confirmed bool  // a fetch has found a record at next
	// ends has the end offsets beyond next, each with the time at which it was first seen. The record at next is at least as old as the
	// first of them, so dropping one can only shorten a wait.
	ends timeline
}

// Wait returns how long the oldest uncommitted record of the selected topics had waited at the latest sample.
// It is 0 if no record has waited for more than a few seconds, or if the backlog may be only transaction markers.
func (g *Group) Wait(scope Scope) time.Duration {
	for _, w := range g.Progress.Report.Waits {
		if !w.Unconfirmed && scope.Has(w.Topic) {
			return w.Duration
		}
	}
	return 0
}

// Trend returns the direction of the group's total lag over the last half of its limit. It is unknown unless a record in scope waits:
// a younger lag may be gone with the next commit, or be the start of a backlog. It is also unknown if the lag has turned.
func (g *Group) Trend(scope Scope) Trend {
	switch wait, growth := g.Wait(scope), g.Progress.Report.Growth; {
	case wait == 0:
		return TrendUnknown
	case growth != 0 && g.Progress.hasTurned(g.At, growth):
		return TrendUnknown
	case growth > 0:
		return TrendGrowing
	case growth < 0:
		return TrendFalling
	case wait < minSteady:
		return TrendUnknown
	}
	return TrendSteady
}

// hasTurned reports whether the lag has lately moved against the sign of growth. Commits make a lag a sawtooth, so one step says little:
// a growing lag has turned if it is at the lowest point of this commit cycle, or if that is below the lowest point of the previous one.
// For a falling lag, the same goes for the highest points.
func (p *GroupProgress) hasTurned(now time.Time, growth int64) bool {
	if len(p.lags) < 2 {
		return false
	}

	sign := int64(cmp.Compare(growth, 0))
	lowest := func(t timeline) int64 {
		return sign * slices.MinFunc(t, func(a, b point) int { return cmp.Compare(sign*a.value, sign*b.value) }).value
	}

	cycle := p.lags.sinceOrLastChange(now.Add(-commitCycle))
	lags := p.lags.sinceOrLastChange(now.Add(-2 * commitCycle))
	previous := lags[:len(lags)-len(cycle)]
	return sign*cycle.last() == lowest(cycle) || (len(previous) > 0 && lowest(cycle) < lowest(previous))
}

// window returns half of the limit, or of the default if there is none.
func (p *GroupProgress) window() time.Duration {
	if p.limit < 0 {
		return DefaultLagWarning / 2
	}
	return p.limit / 2
}

// trackProgress updates the progress of the groups that a poll has described. ends must have been sampled before their offsets.
func (s *Sampler) trackProgress(ctx context.Context, groups, prev *Groups, ends *Ends) {
	var sampled []*Group
	for name, group := range groups.Groups {
		was := cmp.Or(prev.Get(name), &Group{})
		if !group.At.After(was.At) {
			continue // listGroups has carried the progress over
		}
		if was.Progress.firstSeen.IsZero() {
			group.Progress = GroupProgress{firstSeen: group.At, limit: cmp.Or(s.LagWarning, DefaultLagWarning)}
		}
		group.measure(was, ends)
		sampled = append(sampled, group)
	}

	if s.Collector != nil { // which has been watching for longer than this user has been logged in
		for _, group := range sampled {
			collected := cmp.Or(s.Collector.Groups.Newest.Load().Get(group.Name), &Group{})
			group.Progress.Report = group.confirm(collected.Progress.Report)
		}
		return
	}

	withBacklog := slices.DeleteFunc(slices.Clone(sampled), func(group *Group) bool { return len(group.Progress.backlogs) == 0 })
	s.addLimits(ctx, withBacklog)

	blocked := map[[2]string]bool{} // by group and partition
	for _, b := range cmp.Or(s.Blocked.Newest.Load(), &BlockedGroups{}).Groups {
		for _, p := range b.Partitions {
			blocked[[2]string{b.Group, p}] = true
		}
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // later polls read the rest
	defer cancel()
	for _, group := range sampled {
		group.report(func(p clusterinfo.TopicPartition, from, to int64) (int64, bool, error) {
			if blocked[[2]string{group.Name, fmt.Sprintf("%s-%d", p.Topic, p.Partition)}] {
				return from, false, nil // known without the permission to read
			}
			return s.firstRecord(ctx, p, from, to)
		})
	}
}

// confirm returns those of another observer's waits which this one may see, and which its own offsets do not refute.
// The members are its own, which are more recent.
func (g *Group) confirm(found health.Group) health.Group {
	found.Members, found.Clients = g.MemberCount(), g.clients()
	found.Waits = slices.DeleteFunc(slices.Clone(found.Waits), func(w health.Wait) bool {
		c, visible := g.Commits[clusterinfo.TopicPartition{Topic: w.Topic, Partition: w.Partition}]
		return !visible || c.Offset >= w.End || (w.Stopped > 0 && c.Offset > w.Committed)
	})
	return found
}

// subscription returns the topics that the members subscribe to. It is empty if there are no members, or during a rebalance, when
// they may not be known.
func (g *Group) subscription() map[string]bool {
	topics := map[string]bool{}
	if g.State != "Stable" {
		return topics
	}

	for _, m := range g.Members {
		for _, topic := range m.Subscribed {
			topics[topic] = true
		}
		for _, p := range m.Assigned { // covers patterns and streams groups
			topics[p.Topic] = true
		}
	}
	return topics
}

// measure advances g.Progress, which must be that of was, to the current sample.
func (g *Group) measure(was *Group, allEnds *Ends) {
	progress := &g.Progress
	subscribed := g.subscription()
	var growth, lag int64
	progress.backlogs = map[clusterinfo.TopicPartition]backlog{}
	for p, commit := range g.Commits {
		pending, tracked := was.Progress.backlogs[p]
		before, known := was.Commits[p]
		ends := allEnds.Get(p.Topic, p.Partition)
		// Offsets in a topic that the members no longer subscribe to are not a backlog. A queue's are, because each of its topics may have
		// workers of its own.
		if ends.End < 0 || (len(subscribed) > 0 && !subscribed[p.Topic] && g.Kind != KindShare) {
			continue
		}

		if !was.At.IsZero() && (!known || commit.Offset != before.Offset) {
			progress.committed, progress.active = g.At, g.At
		}

		if commit.succeededSince(before) {
			progress.succeeded = g.At
		}

		if commit.Queue == nil && (before.paced() || pending.paced) {
			progress.backlogs[p] = backlog{paced: true} // without the leader's counts, delayed records would seem to be waiting
			continue
		}

		done, end, size := commit.progress(ends.End)
		id := allEnds.meta.Topics[p.Topic].ID
		movedBack := commit.Offset < before.Offset || end < pending.end
		sameBacklog := pending.topicID == id && !movedBack && pending.paced == commit.paced()
		continues := known && (!tracked || sameBacklog)
		if continues {
			growth += size - pending.size
		}

		if !continues || !tracked { // which includes a reset of the offset, a truncation and a recreated topic
			pending = backlog{topicID: id, paced: commit.paced(), moved: g.At, done: done, next: done}
		}
		if done > pending.done && len(pending.ends) > 0 && g.At.Sub(pending.ends[0].at) >= progress.window() {
			progress.workedOff = g.At
		}
		if end > done {
			pending.size = size
			progress.backlogs[p] = pending.advance(g.At, ends.Start, done, end)
			lag += size
		}
	}

	if len(progress.backlogs) == 0 {
		progress.growth, progress.lags, progress.rebalances = nil, nil, nil
	} else {
		progress.growth = progress.growth.add(g.At, progress.growth.last()+growth)
		if lag != progress.lags.last() {
			progress.lags = progress.lags.add(g.At, lag).sinceOrLastChange(g.At.Add(-2 * commitCycle))
		}
	}

	if g.MemberCount() != 0 {
		progress.active = g.At
		if g.hasNewMember(was) {
			progress.rebalances = progress.rebalances.add(g.At, 0)
		}
	}
}

// hasNewMember reports whether the group has a member that its previous state lacks.
func (g *Group) hasNewMember(was *Group) bool {
	ids := map[string]bool{}
	for _, m := range was.Members {
		ids[cmp.Or(m.Instance, m.ID)] = true // a static member restarts without a rebalance
	}
	return slices.ContainsFunc(g.Members, func(m Member) bool { return !ids[cmp.Or(m.Instance, m.ID)] })
}

// advance returns the backlog after another sample. start is the log start offset.
func (b backlog) advance(at time.Time, start, done, end int64) backlog {
	if done > b.done {
		b.moved = at
	}
	if from := max(done, start); from > b.next || done < b.done {
		b.next, b.confirmed = from, false
	}
	if end > b.ends.last() {
		b.ends = b.ends.add(at, end)
	}
	b.start = start
	b.done, b.end = done, end
	b.ends = b.ends.above(b.next)
	return b
}

// recordFinder is Sampler.firstRecord.
type recordFinder func(p clusterinfo.TopicPartition, from, to int64) (offset int64, found bool, err error)

// report sets g.Progress.Report from the measurements.
func (g *Group) report(firstRecord recordFinder) {
	progress := &g.Progress
	recent := func(t time.Time) bool { return g.At.Sub(t) < progress.window() }
	progress.growth = progress.growth.since(g.At.Add(-progress.window()))

	report := health.Group{
		Name: g.Name, Type: g.Kind, Limit: progress.limit, Members: g.MemberCount(),
		Committing: recent(progress.committed), Workload: g.Workload(AllTopics), Succeeding: recent(progress.succeeded),
		Abandoned: g.At.Sub(cmp.Or(progress.active, progress.firstSeen)) >= abandonedAfter,
	}
	if g.Name == adminapi.TableGroup { // tables have findings of their own, and the offsets of a stopped one stay behind
		report.Limit = -1
	}

	for p := range progress.backlogs {
		if w, ok := g.waitIn(p, firstRecord); ok {
			report.Waits = append(report.Waits, w)
		}
	}
	slices.SortFunc(report.Waits, func(a, b health.Wait) int {
		return cmp.Or(cmp.Compare(b.Duration, a.Duration), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})

	if len(report.Waits) > 0 {
		subscribed := g.subscription()
		for i, w := range report.Waits {
			report.Waits[i].Unread = len(subscribed) > 0 && !subscribed[w.Topic]
		}

		report.Growth = progress.growth.last() - progress.growth[0].value
		// The lag of the healthy partitions rises and falls, which must not pass for progress while the old records stay where they are.
		stuckJob := g.Kind == KindShare && report.Waits[0].Stopped > 0
		report.CatchingUp = report.Growth < 0 && recent(progress.workedOff) && !stuckJob
		for _, rebalance := range progress.rebalances {
			if rebalance.at.After(report.Waits[0].Since) {
				report.Rebalances++
				report.Restarting = report.Rebalances > 1 && g.At.Sub(rebalance.at) < maxRestartDelay
			}
		}
		report.Clients = g.clients()
	}

	progress.Report = report
}

// clients returns the client IDs and hosts of the first few members.
func (g *Group) clients() (all []string) {
	const maxClients = 3
	for _, m := range g.Members[:min(len(g.Members), maxClients)] {
		all = append(all, wording.Clip(m.ClientID, 100)+" at "+strings.TrimPrefix(m.Host, "/"))
	}
	return all
}

// waitIn returns the wait in a partition, or false if it is too short to report. It first skips the offsets that hold no record.
func (g *Group) waitIn(p clusterinfo.TopicPartition, firstRecord recordFinder) (health.Wait, bool) {
	pending, window := g.Progress.backlogs[p], g.Progress.window()
	old := func(t time.Time) bool { return g.At.Sub(t) >= min(minWait, window) }

	if !pending.confirmed && len(pending.ends) > 0 && old(pending.ends[0].at) {
		var err error
		pending.next, pending.confirmed, err = firstRecord(p, pending.next, pending.end)
		pending.ends = pending.ends.above(pending.next)
		if err == nil && !pending.confirmed {
			pending.ends = nil // any records behind an open transaction start to wait when it ends
		}
		g.Progress.backlogs[p] = pending
	}

	ends := pending.ends
	if !pending.confirmed && len(ends) > 1 {
		ends = ends[1:] // what came first may be only markers
	}
	if len(ends) == 0 || !old(ends[0].at) {
		return health.Wait{}, false
	}

	wait := health.Wait{Topic: p.Topic, Partition: p.Partition, Offset: pending.next, Committed: g.Commits[p].Offset, End: pending.end,
		Since: ends[0].at, Duration: g.At.Sub(ends[0].at), Unconfirmed: !pending.confirmed && len(pending.ends) == 1}
	if pending.paced {
		wait.Offset = wait.Committed
	}
	if queue := g.Commits[p].Queue; queue != nil {
		wait.Job = queue.Oldest
	}
	if g.Kind != KindShare { // which advances automatically to the log start offset
		wait.Deleted = max(0, pending.start-wait.Committed)
	}
	if still := g.At.Sub(pending.moved); still >= min(window, wait.Duration/2) && g.Name != adminapi.TableGroup {
		wait.Stopped = still
	}
	return wait, true
}
