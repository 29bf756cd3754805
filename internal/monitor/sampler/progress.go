package sampler

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/health"
	"github.com/brolga-io/brolga/internal/wording"
)

// GroupProgress is what follows from the health.Progress of a group's partitions. It is immutable.
type GroupProgress struct {
	Problems health.Group
	CatchUp  time.Duration // 0 unless every partition that has a backlog is catching up
	// Waiting is the longest time that a member's partition has had unread records without a commit, and Slowest is that partition.
	Waiting time.Duration
	Slowest clusterinfo.TopicPartition

	trends     map[string]Trend // by topic
	partitions map[clusterinfo.TopicPartition]partitionProgress
	members    map[string]memberProgress // by member ID; "" stands for consumers that are not members
	churn      churn
	growth     growth
}

type partitionProgress struct {
	health.Progress
	member, client string    // of its latest owner, if any
	consumed       time.Time // when it last had an owner or a commit
	attempts       int       // members that have taken over its backlog since the latest commit
	idle           bool      // nobody is consuming it, so Progress is not followed
}

// memberProgress follows the sum of a member's partitions. A consumer with a backlog reads them in turn, so each of them alternates
// between catching up and looking stuck.
type memberProgress struct {
	health.Progress
	partitions int
	done, end  int64
	busy       bool // with the backlog of some partition
	waiting    int  // partitions that have gone without a commit for health.CommitPause
}

// readsInTurn reports whether a backlog explains why some of the member's partitions wait: either most of them do, or it is catching up.
func (m memberProgress) readsInTurn() bool {
	catchUp, _ := m.CatchUp()
	return catchUp > 0 || m.busy && 2*m.waiting > m.partitions
}

// maxStandalonePause is how long a partition without an owner counts as consumed. Its consumer may be restarting, or may assign
// partitions manually.
const maxStandalonePause = 30 * time.Second

// maxRestartPause replaces maxStandalonePause for a partition whose consumers fail. It is twice the longest backoff of Kubernetes.
const maxRestartPause = 10 * time.Minute

// minBacklog is the lag from which a consumer that takes over a partition is expected to commit. Transaction markers explain a smaller one.
const minBacklog = 10

// trendOrder lists the trends such that a topic or a group has the last one that any of its partitions has.
var trendOrder = []Trend{TrendUnknown, TrendSteady, TrendFalling, TrendGrowing, TrendStuck}

func compareTrends(a, b Trend) int {
	return slices.Index(trendOrder, a) - slices.Index(trendOrder, b)
}

// Trend returns the trend of the group's lag in one topic, or in all topics if topic is empty.
func (p GroupProgress) Trend(topic string) Trend {
	if topic != "" || len(p.trends) == 0 {
		return cmp.Or(p.trends[topic], TrendUnknown)
	}
	return slices.MaxFunc(slices.Collect(maps.Values(p.trends)), compareTrends)
}

func (p *GroupProgress) addTrend(topic string, t Trend) {
	if compareTrends(t, p.trends[topic]) > 0 {
		p.trends[topic] = t
	}
}

// trackProgress updates the progress of the groups that a poll has described. e must have been sampled before their offsets.
func (k *Cluster) trackProgress(ctx context.Context, g, prev *Groups, e *Ends) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	blocked := map[[2]string]bool{} // by group and partition
	if all := k.Blocked.Newest.Load(); all != nil {
		for _, b := range all.Groups {
			for _, p := range b.Partitions {
				blocked[[2]string{b.Group, p}] = true
			}
		}
	}
	for name, s := range g.Groups {
		was := cmp.Or(prev.Get(name), &Group{})
		if !s.At.After(was.At) {
			continue // listGroups has carried the progress over
		}
		s.trackProgress(was, e, func(p clusterinfo.TopicPartition, turnsStuck bool) bool {
			return len(blocked) > 0 && blocked[[2]string{name, fmt.Sprintf("%s-%d", p.Topic, p.Partition)}] ||
				turnsStuck && s.Kind != "share" && k.isEmptyRange(ctx, p, s.Commits[p].Offset, e.Get(p.Topic, p.Partition).End)
		})
		if k.Collector != nil { // which has been watching for longer than this user has been logged in
			if seen := k.Collector.Groups.Newest.Load().Get(name); seen != nil {
				s.Progress.Problems = s.confirm(seen.Progress.Problems)
			}
		}
		for _, topic := range s.Progress.Problems.Behind {
			s.Progress.addTrend(topic, TrendGrowing)
		}
		for _, p := range s.Progress.Problems.Stuck {
			s.Progress.addTrend(p.Topic, TrendStuck)
		}
		if s.Progress.Trend("") != TrendFalling {
			s.Progress.CatchUp = 0
		}
	}
}

// confirm returns those of the problems that another observer has found which this one may see, and which the offsets do not refute.
func (s *Group) confirm(found health.Group) health.Group {
	topics := s.Topics()
	found = found.Restrict(func(topic string) bool { return slices.Contains(topics, topic) })
	found.Stuck = slices.DeleteFunc(found.Stuck, func(p health.StuckPartition) bool {
		c, visible := s.Commits[clusterinfo.TopicPartition{Topic: p.Topic, Partition: p.Partition}]
		return !visible || c.Offset != p.Offset
	})
	return found
}

func (m Member) describeClient() string {
	return wording.Clip(m.ClientID, 100) + " at " + strings.TrimPrefix(m.Host, "/")
}

// trackProgress sets s.Progress. unreadable reports whether a partition has no records that the group could read. It may send a request
// if turnsStuck is set.
func (s *Group) trackProgress(was *Group, e *Ends, unreadable func(p clusterinfo.TopicPartition, turnsStuck bool) bool) {
	s.Progress = GroupProgress{Problems: health.Group{Name: s.Name, Type: s.Kind},
		trends: map[string]Trend{}, partitions: map[clusterinfo.TopicPartition]partitionProgress{}, members: map[string]memberProgress{}}
	now := &s.Progress
	owners := map[clusterinfo.TopicPartition]Member{}
	for _, m := range s.Members {
		for _, p := range m.Assigned {
			owners[p] = m
		}
	}
	rebalancing := len(s.Members) > 0 && s.State != "Stable"
	for p, c := range s.Commits {
		ends := e.Get(p.Topic, p.Partition)
		if ends.Err != nil || ends.End < 0 {
			continue
		}
		progress, tracked := was.Progress.partitions[p]
		before, known := was.Commits[p]
		done, end := c.progress(ends.End)
		switch owner, owned := owners[p]; {
		case owned:
			if owner.ID != progress.member && end-done > minBacklog {
				progress.attempts++
			}
			progress.member, progress.client = owner.ID, owner.describeClient()
			progress.consumed = s.At
		case known && c.Offset != before.Offset && progress.Stuck(): // skipped, which says nothing about the usual commit interval
			progress = partitionProgress{consumed: s.At}
		case known && c.Offset != before.Offset, tracked && rebalancing:
			progress.consumed = s.At
		}
		if c.Offset != before.Offset {
			progress.attempts = 0
		}
		wasStuck := progress.Stuck()
		progress.Progress = progress.Observe(s.At, done, end)
		pause := s.At.Sub(progress.consumed)
		progress.idle = pause > maxStandalonePause && progress.attempts < 2 && !wasStuck
		if pause > maxRestartPause || progress.idle && progress.attempts == 0 || unreadable(p, progress.Stuck() && !wasStuck) {
			continue
		}
		if progress.idle { // remember the attempt, in case the next one fails too
			progress.Progress = health.Progress{}
			now.partitions[p] = progress
			continue
		}
		now.partitions[p] = progress
		m := now.members[progress.member]
		m.partitions++
		m.done += done
		m.end += end
		m.busy = m.busy || progress.Busy()
		if progress.Waiting() >= health.CommitPause {
			m.waiting++
		}
		now.members[progress.member] = m
	}
	for id, m := range now.members {
		if before := was.Progress.members[id]; before.partitions == m.partitions {
			m.Progress = before.Progress
		}
		m.Progress = m.Observe(s.At, m.done, m.end)
		now.members[id] = m
	}
	if !was.At.IsZero() {
		s.judgePartitions(was.Progress.Problems, e)
		s.holdGrowth(was.Progress, s.Lag(e, ""))
		now.churn = was.Progress.churn.observe(was, s)
		now.Problems.Loop = now.churn.loop(s.At)
	}
}

// judgePartitions derives the trends, the estimate and the problems from the progress of the partitions.
func (s *Group) judgePartitions(before health.Group, e *Ends) {
	now, predictable := &s.Progress, true
	wasStuck := map[clusterinfo.TopicPartition]bool{} // these stay stuck if their consumer leaves, or has a backlog elsewhere
	for _, p := range before.Stuck {
		wasStuck[clusterinfo.TopicPartition{Topic: p.Topic, Partition: p.Partition}] = true
	}
	for _, p := range slices.SortedFunc(maps.Keys(s.Commits), clusterinfo.ComparePartitions) {
		progress, tracked := now.partitions[p]
		if !tracked || progress.idle {
			ends := e.Get(p.Topic, p.Partition)
			lag, known := s.Commits[p].Lag(ends)
			predictable = predictable && known && lag == 0
			if lag > 0 && ends.In > 0 {
				now.addTrend(p.Topic, TrendGrowing)
			} else if known {
				now.addTrend(p.Topic, TrendSteady)
			}
			continue
		}
		member := now.members[progress.member]
		owned := progress.member != "" && len(s.Members) > 0
		if owned && progress.Waiting() > now.Waiting {
			now.Waiting, now.Slowest = progress.Waiting(), p
		}
		catchUp, ok := progress.CatchUp()
		now.CatchUp, predictable = max(now.CatchUp, catchUp), predictable && ok
		memberCatchUp, _ := member.CatchUp()
		switch {
		case progress.Stuck() && (wasStuck[p] || owned && !member.readsInTurn()):
			now.Problems.Stuck = append(now.Problems.Stuck, health.StuckPartition{Group: s.Name, Topic: p.Topic, Partition: p.Partition,
				Offset: s.Commits[p].Offset, Since: s.At.Add(-progress.Waiting()), Client: progress.client})
		case progress.Growing(), progress.Busy() && member.Growing() && (member.readsInTurn() || len(before.Behind) > 0):
			now.Problems.Behind = append(now.Problems.Behind, p.Topic)
			now.Problems.BehindSince = cmp.Or(now.Problems.BehindSince, member.LowestBacklog())
		case progress.Paused() && !member.readsInTurn():
			now.addTrend(p.Topic, TrendGrowing)
		case catchUp > 0, memberCatchUp > 0:
			now.addTrend(p.Topic, TrendFalling)
		default:
			now.addTrend(p.Topic, TrendSteady)
		}
	}
	if !predictable {
		now.CatchUp = 0
	}
	slices.SortStableFunc(now.Problems.Stuck, func(a, b health.StuckPartition) int { return a.Since.Compare(b.Since) })
	now.Problems.Behind = slices.Compact(now.Problems.Behind)
}

// growth is when a group was first and last seen to fall behind, and its lag at the latter time.
type growth struct {
	first, last time.Time
	lag         int64
}

// holdGrowth bridges short gaps in the evidence that a group is falling behind, such as a change of the sampling interval causes.
func (s *Group) holdGrowth(was GroupProgress, lag int64) {
	now := &s.Progress
	if s.At.Sub(was.growth.last) < health.StalledAfter {
		now.growth = was.growth
	}
	if len(now.Problems.Behind) > 0 {
		now.growth = growth{first: cmp.Or(now.growth.first, now.Problems.BehindSince, s.At), last: s.At, lag: lag}
	} else if !now.growth.last.IsZero() && lag > now.growth.lag && len(s.Members) > 0 {
		now.Problems.Behind = was.Problems.Behind
	}
	now.Problems.BehindSince = now.growth.first
}

// churn follows the members that join a group and leave it again. It is immutable.
type churn struct {
	health.RebalanceLoop
	last time.Time // of the latest departure that counted
	// newcomers are the members that have joined since then. In a rolling restart or a scale-down, those who leave are older.
	newcomers map[string]bool
}

const (
	loopDepartures = 4
	// maxLoopPeriod is the longest time between the departures of a loop. It exceeds the default of max.poll.interval.ms.
	maxLoopPeriod = 6 * time.Minute
)

func (c churn) observe(was, now *Group) churn {
	if now.Kind == "share" {
		return churn{} // its members do not interrupt each other
	}
	key := func(m Member) string { return cmp.Or(m.Instance, m.ID) } // a static member restarts without a rebalance
	joined := map[string]bool{}
	for _, m := range now.Members {
		joined[key(m)] = true
	}
	// A job that runs periodically also leaves, but it disturbs nobody and commits first.
	harmful := was.Progress.Waiting >= health.CommitPause && was.Progress.partitions[was.Progress.Slowest].Paused()
	newcomers := map[string]bool{}
	var left *Member
	for i, m := range was.Members {
		stays := joined[key(m)]
		delete(joined, key(m))
		harmful = harmful || stays
		if c.newcomers[key(m)] && stays {
			newcomers[key(m)] = true
		} else if c.newcomers[key(m)] {
			left = &was.Members[i]
		}
	}
	if len(now.Members) == 0 && !harmful {
		return churn{} // all workers of such a job have finished
	}
	if left != nil && harmful {
		if now.At.Sub(c.last) > maxLoopPeriod {
			c.RebalanceLoop = health.RebalanceLoop{Since: now.At}
		}
		c.Departures++
		c.Client, c.last = left.describeClient(), now.At
		clear(newcomers)
	}
	maps.Copy(newcomers, joined)
	c.newcomers = newcomers
	return c
}

// loop returns the current rebalance loop, or nil. A loop ends when two departures in a row fail to happen.
func (c churn) loop(now time.Time) *health.RebalanceLoop {
	if c.Departures < loopDepartures {
		return nil
	}
	period := c.last.Sub(c.Since) / time.Duration(c.Departures-1)
	if now.Sub(c.last) > max(time.Minute, 2*period) {
		return nil
	}
	return &c.RebalanceLoop
}
