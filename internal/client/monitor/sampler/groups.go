package sampler

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// Groups is an immutable snapshot of all groups.
type Groups struct {
	At     time.Time
	Groups map[string]*Group
	Names  []string // sorted

	// Incomplete is set if a coordinator is unavailable. Its groups are then carried over from the previous snapshot, or
	// missing if they have never been listed.
	Incomplete bool
	Unanswered []int32   // the brokers that have failed to list their groups
	completeAt time.Time // time of the latest complete list; zero if there has been none
	leaders    []int32   // of the partitions of __consumer_offsets; nil if unknown
	requested  []string  // the names that were passed to LoadGroups
}

// Group describes a consumer, share or streams group.
type Group struct {
	Name          string
	Kind          string // classic, consumer, share, streams, or "" if the broker does not report the type
	State         string
	ProtocolType  string
	Assignor      string
	Epoch         *int32
	Coordinator   int32
	Members       []Member
	Topology      *Topology // nil unless this is a streams group that has been described
	Commits       map[clusterinfo.TopicPartition]Commit
	At            time.Time // when Members and Commits were requested
	Progress      GroupProgress
	err           error
	membersHidden bool      // they are assigned a topic that the user may not describe
	unlisted      bool      // carried over from the previous snapshot
	skipped       bool      // listed, but not described in this poll
	viewed        bool      // a page has recently shown it
	attemptedAt   time.Time // of the latest poll that tried to describe it
}

// Problem returns the error of the latest request for the group, or nil.
func (g *Group) Problem() error { return g.err }

// MemberCount returns the number of members, or -1 if they are hidden.
func (g *Group) MemberCount() int {
	if g.membersHidden && g.State != "Empty" {
		return -1
	}
	return len(g.Members)
}

// unavailable reports whether the latest request for the group failed for a reason other than authorization.
func (g *Group) unavailable() bool { return g.err != nil && !failure.Denied(g.err) }

// Member is a member of a group with its assigned partitions.
type Member struct {
	ID, Instance, ClientID, Host, Rack string
	Assigned                           []clusterinfo.TopicPartition
	Target                             []clusterinfo.TopicPartition // target assignment (consumer and streams groups only)
	Subscribed                         []string                     // topic names, followed by the subscription pattern, if any
	Epoch                              *int32                       // nil in classic groups
	Streams                            *StreamsMember               // nil unless the group is a streams group
}

// Commit is a committed offset and the rate at which it advances.
type Commit struct {
	Offset   int64
	Metadata string
	Out      float64 // records per second
	// ShareLag is the number of records that a share group has not completed, if the broker reports it (KIP-1226).
	ShareLag *int64
	// Queue is the status of a share partition, or nil if its leader has not reported one.
	Queue *adminapi.QueueStatus
}

// fetchGroups lists all groups and describes those that are due.
func (s *Sampler) fetchGroups(ctx context.Context, prev *Groups) (*Groups, error) {
	// End offsets from the previous poll would set the records of one interval against the commits of the next, which can be longer.
	if prev.hasBacklog() && s.Ends.Newest.Load().SampledBefore(s.Now().Add(-2*s.Ends.Interval())) {
		awaitRefresh(ctx, time.Second, s.Ends)
	}

	groups := &Groups{At: s.Now(), Groups: map[string]*Group{}}
	if err := s.listGroups(ctx, groups, prev); err != nil {
		return nil, err
	}
	groups.Names = slices.Sorted(maps.Keys(groups.Groups))

	// trackProgress needs end offsets that were sampled before the commits.
	ends := s.Ends.Newest.Load()
	for round := range slices.Chunk(s.dueGroups(groups), groupsPerRound) {
		s.describeGroups(ctx, groups, prev, round)
		if s.Now().Sub(groups.At) > groupPollTime {
			break
		}
	}

	s.trackProgress(ctx, groups, prev, ends)
	return groups, nil
}

// hasBacklog reports whether any group is behind. g may be nil.
func (g *Groups) hasBacklog() bool {
	return g != nil && slices.ContainsFunc(g.Names, func(name string) bool { return len(g.Groups[name].Progress.backlogs) > 0 })
}

// addMembers fills in the members of the named groups.
func (s *Sampler) addMembers(ctx context.Context, groups *Groups, names []string) {
	var classic, consumer, share, streams []string
	for _, name := range names {
		switch groups.Groups[name].Kind {
		case "", "classic":
			classic = append(classic, name)
		case "consumer":
			consumer = append(consumer, name)
		case KindShare:
			share = append(share, name)
		case KindStreams:
			streams = append(streams, name)
		}
	}

	if len(streams) > 0 {
		s.addStreamsMembers(ctx, groups, streams)
	}
	if len(share) > 0 {
		s.addShareMembers(ctx, groups, share)
	}
	if len(classic) > 0 {
		described, err := s.Admin.DescribeGroups(ctx, classic...)
		meta := s.Meta.Fresh(ctx, s.Now, time.Hour)
		for _, name := range classic {
			d, ok := described[name]
			groups.Groups[name].setClassic(meta, d, ok, err)
		}
	}
	if len(consumer) > 0 {
		s.addConsumerMembers(ctx, groups, consumer)
	}
}

// The leader of a classic group can assign anything, because the broker does not decode assignments. Partitions that are not in the
// metadata may also be new, deleted or hidden from the user, so a group keeps up to maxUnknownPartitions that have a valid length.
const (
	maxUnknownPartitions = 2000
	maxTopicNameLength   = 249
)

// assignmentFilter selects the assigned partitions of one group that are kept.
type assignmentFilter struct {
	meta    *clusterinfo.Metadata // may be nil
	unknown int
}

func (f *assignmentFilter) keeps(topic string, partition int32) bool {
	if len(topic) > maxTopicNameLength {
		return false
	}
	if f.meta != nil {
		if t := f.meta.Topics[topic]; t != nil && partition >= 0 && int(partition) < len(t.Partitions) {
			return true
		}
	}
	f.unknown++
	return f.unknown <= maxUnknownPartitions
}

// setClassic stores the description of a classic group. ok is false if the response lacks the group, and err is the request's error.
func (g *Group) setClassic(meta *clusterinfo.Metadata, described kadm.DescribedGroup, ok bool, err error) {
	if !ok || described.Err != nil {
		g.err = errors.Join(err, described.Err)
		return
	}

	g.State, g.Assignor, g.ProtocolType = described.State, described.Protocol, described.ProtocolType
	filter := assignmentFilter{meta: meta}
	g.Members = make([]Member, 0, len(described.Members))
	for _, m := range described.Members {
		member := Member{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost,
			Instance: jsontype.OrZero(m.InstanceID),
		}

		if assignment, ok := m.Assigned.AsConsumer(); ok {
			for _, t := range assignment.Topics {
				for _, p := range t.Partitions {
					if filter.keeps(t.Topic, p) {
						member.Assigned = append(member.Assigned, clusterinfo.TopicPartition{Topic: t.Topic, Partition: p})
					}
				}
			}
		}

		// The clones here and below release the memory of the entries that have been removed.
		if subscription, ok := m.Join.AsConsumer(); ok {
			topics := slices.Compact(slices.Sorted(slices.Values(subscription.Topics)))
			topics = slices.DeleteFunc(topics, func(topic string) bool { return meta == nil || meta.Topics[topic] == nil })
			member.Subscribed = slices.Clone(topics)
		}

		slices.SortFunc(member.Assigned, clusterinfo.ComparePartitions)
		member.Assigned = slices.Clone(slices.Compact(member.Assigned))
		g.Members = append(g.Members, member)
	}
}

// addConsumerMembers does not use kadm, which fails the whole request if one group reads a hidden topic.
func (s *Sampler) addConsumerMembers(ctx context.Context, groups *Groups, names []string) {
	for _, shard := range s.Client.RequestSharded(ctx, &kmsg.ConsumerGroupDescribeRequest{Groups: names}) {
		if shard.Err != nil {
			for _, name := range shard.Req.(*kmsg.ConsumerGroupDescribeRequest).Groups {
				groups.Groups[name].err = shard.Err
			}
			continue
		}
		for _, d := range shard.Resp.(*kmsg.ConsumerGroupDescribeResponse).Groups {
			if slices.Contains(names, d.Group) {
				groups.Groups[d.Group].setConsumer(d)
			}
		}
	}
}

func (g *Group) setConsumer(described kmsg.ConsumerGroupDescribeResponseGroup) {
	if g.err = kerr.ErrorForCode(described.ErrorCode); g.err != nil {
		return
	}

	g.State, g.Assignor, g.Epoch = described.State, described.AssignorName, &described.Epoch
	g.Members = make([]Member, 0, len(described.Members))
	for _, m := range described.Members {
		member := Member{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost,
			Instance: jsontype.OrZero(m.InstanceID), Rack: jsontype.OrZero(m.RackID),
		}

		member.Assigned = sortedPartitions(m.Assignment.TopicPartitions)
		member.Target = sortedPartitions(m.TargetAssignment.TopicPartitions)
		member.Epoch, member.Subscribed = &m.MemberEpoch, m.SubscribedTopics
		if m.SubscribedTopicRegex != nil && *m.SubscribedTopicRegex != "" {
			member.Subscribed = append(slices.Clone(member.Subscribed), *m.SubscribedTopicRegex)
		}
		g.Members = append(g.Members, member)
	}
	slices.SortFunc(g.Members, compareMembers)
}

// addCommits fills in the committed offsets and commit rates of the named groups.
func (s *Sampler) addCommits(ctx context.Context, groups, prev *Groups, names []string) {
	var others, share []string
	for _, name := range names {
		if groups.Groups[name].Kind == KindShare {
			share = append(share, name)
		} else {
			others = append(others, name)
		}
	}

	if len(share) > 0 {
		s.addShareOffsets(ctx, groups, prev, share)
	}
	if len(others) == 0 {
		return
	}

	now := s.Now()
	for name, result := range s.Admin.FetchManyOffsets(ctx, others...) {
		group := groups.Groups[name]
		if group == nil {
			continue
		}
		if result.Err != nil {
			group.setError(result.Err)
			continue
		}

		was := prev.Get(name)
		group.Commits, group.At = map[clusterinfo.TopicPartition]Commit{}, now
		result.Fetched.Each(func(o kadm.OffsetResponse) {
			if o.Err != nil || o.At < 0 {
				return
			}
			at := clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}
			group.Commits[at] = Commit{Offset: o.At, Metadata: o.Metadata}.withRate(was, at, now)
		})
	}
}

// setError records a failure to fetch a group's offsets. An authorization failure also discards the cached data.
func (g *Group) setError(err error) {
	g.err = err
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		g.Members = nil
		g.Topology = nil
		g.Commits = nil
		g.At = time.Time{}
	}
}

// withRate returns the commit with the rate at which it has advanced since the group's previous state, which may be nil.
func (c Commit) withRate(was *Group, at clusterinfo.TopicPartition, now time.Time) Commit {
	if was == nil {
		return c
	}

	before, ok := was.Commits[at]
	c.Out = before.Out
	if ok && before.paced() == c.paced() {
		c.Out = smoothRate(before.Out, before.completed(), c.completed(), now.Sub(was.At))
	}
	return c
}

// Get returns a group, or nil if it does not exist or g is nil.
func (g *Groups) Get(name string) *Group {
	if g == nil {
		return nil
	}
	return g.Groups[name]
}

// Readers returns the number of group members that are assigned a partition of the topic.
func (g *Groups) Readers(topic string) int {
	if g == nil {
		return 0
	}

	n := 0
	for _, group := range g.Groups {
		for _, m := range group.Members {
			if slices.ContainsFunc(m.Assigned, func(p clusterinfo.TopicPartition) bool { return p.Topic == topic }) {
				n++
			}
		}
	}
	return n
}

// Topics returns the sorted names of the topics in which the group has committed offsets or assigned partitions.
func (g *Group) Topics() []string {
	set := map[string]bool{}
	for p := range g.Commits {
		set[p.Topic] = true
	}
	for _, m := range g.Members {
		for _, p := range m.Assigned {
			set[p.Topic] = true
		}
	}
	return slices.Sorted(maps.Keys(set))
}

// Scope selects one topic or all topics. The zero value selects no valid topic.
type Scope struct {
	Topic string
	All   bool
}

// AllTopics selects every topic.
var AllTopics = Scope{All: true}

// Has reports whether s selects a topic.
func (s Scope) Has(topic string) bool { return s.All || s.Topic == topic }

// Lag returns the group's lag in the selected topics, or -1 if they have no committed offsets.
func (g *Group) Lag(ends *Ends, scope Scope) int64 {
	sum, hasCommits := int64(0), false
	for p, c := range g.Commits {
		if !scope.Has(p.Topic) {
			continue
		}
		hasCommits = true
		if lag, ok := c.Lag(ends.Get(p.Topic, p.Partition)); ok {
			sum += lag
		}
	}
	if !hasCommits {
		return -1
	}
	return sum
}

// Lag returns the number of records that the group has not completed, or false if the end offset is unknown. An offset past the end has
// a lag of 0.
func (c Commit) Lag(e PartitionEnds) (int64, bool) {
	switch {
	case e.End < 0:
		return 0, false
	case c.ShareLag != nil && e.tail > 0: // the broker's lag includes the markers that the group has not passed
		return min(*c.ShareLag, e.RecordsFrom(c.Offset)), true
	case c.ShareLag != nil: // a share group may have completed records beyond its start offset
		return *c.ShareLag, true
	}
	return e.RecordsFrom(c.Offset), true
}

// Out returns the group's commit rate in records per second.
func (g *Group) Out() float64 {
	sum := 0.0
	for _, c := range g.Commits {
		sum += c.Out
	}
	return sum
}
