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
	asked         time.Time // of the latest poll that tried to describe it
}

// Problem returns the error of the latest request for the group, or nil.
func (s *Group) Problem() error { return s.err }

// MemberCount returns the number of members, or -1 if they are hidden.
func (s *Group) MemberCount() int {
	if s.membersHidden && s.State != "Empty" {
		return -1
	}
	return len(s.Members)
}

// unavailable reports whether the latest request for the group failed for a reason other than authorization.
func (s *Group) unavailable() bool { return s.err != nil && !failure.Denied(s.err) }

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
func (k *Sampler) fetchGroups(ctx context.Context, prev *Groups) (*Groups, error) {
	g := &Groups{At: k.Now(), Groups: map[string]*Group{}}
	if err := k.listGroups(ctx, g, prev); err != nil {
		return nil, err
	}
	g.Names = slices.Sorted(maps.Keys(g.Groups))

	// trackProgress needs end offsets that were sampled before the commits.
	ends := k.Ends.Newest.Load()
	for round := range slices.Chunk(k.dueGroups(g), groupsPerRound) {
		k.describeGroups(ctx, g, prev, round)
		if k.Now().Sub(g.At) > groupPollTime {
			break
		}
	}

	k.trackProgress(ctx, g, prev, ends)
	return g, nil
}

// addMembers fills in the members of the named groups.
func (k *Sampler) addMembers(ctx context.Context, g *Groups, names []string) {
	var classic, modern, share, streams []string
	for _, name := range names {
		switch g.Groups[name].Kind {
		case "", "classic":
			classic = append(classic, name)
		case "consumer":
			modern = append(modern, name)
		case "share":
			share = append(share, name)
		case "streams":
			streams = append(streams, name)
		}
	}

	if len(streams) > 0 {
		k.addStreamsMembers(ctx, g, streams)
	}
	if len(share) > 0 {
		k.addShareMembers(ctx, g, share)
	}
	if len(classic) > 0 {
		described, err := k.Admin.DescribeGroups(ctx, classic...)
		meta := k.Meta.Fresh(ctx, k.Now, time.Hour)
		for _, name := range classic {
			d, ok := described[name]
			g.Groups[name].setClassic(meta, d, ok, err)
		}
	}
	if len(modern) > 0 {
		k.addConsumerMembers(ctx, g, modern)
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
func (s *Group) setClassic(meta *clusterinfo.Metadata, d kadm.DescribedGroup, ok bool, err error) {
	if !ok || d.Err != nil {
		s.err = errors.Join(err, d.Err)
		return
	}

	s.State, s.Assignor, s.ProtocolType = d.State, d.Protocol, d.ProtocolType
	filter := assignmentFilter{meta: meta}
	s.Members = make([]Member, 0, len(d.Members))
	for _, m := range d.Members {
		member := Member{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
		if m.InstanceID != nil {
			member.Instance = *m.InstanceID
		}

		if a, ok := m.Assigned.AsConsumer(); ok {
			for _, t := range a.Topics {
				for _, p := range t.Partitions {
					if filter.keeps(t.Topic, p) {
						member.Assigned = append(member.Assigned, clusterinfo.TopicPartition{Topic: t.Topic, Partition: p})
					}
				}
			}
		}

		// The clones here and below release the memory of the entries that have been removed.
		if j, ok := m.Join.AsConsumer(); ok {
			topics := slices.Compact(slices.Sorted(slices.Values(j.Topics)))
			member.Subscribed = slices.Clone(slices.DeleteFunc(topics, func(topic string) bool { return meta == nil || meta.Topics[topic] == nil }))
		}

		slices.SortFunc(member.Assigned, clusterinfo.ComparePartitions)
		member.Assigned = slices.Clone(slices.Compact(member.Assigned))
		s.Members = append(s.Members, member)
	}
}

// addConsumerMembers does not use kadm, which fails the whole request if one group reads a hidden topic.
func (k *Sampler) addConsumerMembers(ctx context.Context, g *Groups, names []string) {
	for _, shard := range k.Client.RequestSharded(ctx, &kmsg.ConsumerGroupDescribeRequest{Groups: names}) {
		if shard.Err != nil {
			for _, name := range shard.Req.(*kmsg.ConsumerGroupDescribeRequest).Groups {
				g.Groups[name].err = shard.Err
			}
			continue
		}
		for _, d := range shard.Resp.(*kmsg.ConsumerGroupDescribeResponse).Groups {
			if slices.Contains(names, d.Group) {
				g.Groups[d.Group].setConsumer(d)
			}
		}
	}
}

func (s *Group) setConsumer(d kmsg.ConsumerGroupDescribeResponseGroup) {
	if s.err = kerr.ErrorForCode(d.ErrorCode); s.err != nil {
		return
	}

	s.State, s.Assignor, s.Epoch = d.State, d.AssignorName, &d.Epoch
	s.Members = make([]Member, 0, len(d.Members))
	for _, m := range d.Members {
		member := Member{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
		if m.InstanceID != nil {
			member.Instance = *m.InstanceID
		}
		if m.RackID != nil {
			member.Rack = *m.RackID
		}

		member.Assigned, member.Target = sortedPartitions(m.Assignment.TopicPartitions), sortedPartitions(m.TargetAssignment.TopicPartitions)
		member.Epoch, member.Subscribed = &m.MemberEpoch, m.SubscribedTopics
		if m.SubscribedTopicRegex != nil && *m.SubscribedTopicRegex != "" {
			member.Subscribed = append(slices.Clone(member.Subscribed), *m.SubscribedTopicRegex)
		}
		s.Members = append(s.Members, member)
	}
	slices.SortFunc(s.Members, compareMembers)
}

// addCommits fills in the committed offsets and commit rates of the named groups.
func (k *Sampler) addCommits(ctx context.Context, g, prev *Groups, names []string) {
	var query, share []string
	for _, name := range names {
		if g.Groups[name].Kind == "share" {
			share = append(share, name)
		} else {
			query = append(query, name)
		}
	}

	if len(share) > 0 {
		k.addShareOffsets(ctx, g, prev, share)
	}
	if len(query) == 0 {
		return
	}

	now := k.Now()
	for name, r := range k.Admin.FetchManyOffsets(ctx, query...) {
		s := g.Groups[name]
		if s == nil {
			continue
		}
		if r.Err != nil {
			s.setError(r.Err)
			continue
		}

		was := prev.Get(name)
		s.Commits, s.At = map[clusterinfo.TopicPartition]Commit{}, now
		r.Fetched.Each(func(o kadm.OffsetResponse) {
			if o.Err != nil || o.At < 0 {
				return
			}
			at := clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}
			s.Commits[at] = Commit{Offset: o.At, Metadata: o.Metadata}.withRate(was, at, now)
		})
	}
}

// setError records a failure to fetch a group's offsets. An authorization failure also discards the cached data.
func (s *Group) setError(err error) {
	s.err = err
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		s.Members = nil
		s.Topology = nil
		s.Commits = nil
		s.At = time.Time{}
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
	n := 0
	if g == nil {
		return 0
	}
	for _, s := range g.Groups {
		for _, m := range s.Members {
			if slices.ContainsFunc(m.Assigned, func(p clusterinfo.TopicPartition) bool { return p.Topic == topic }) {
				n++
			}
		}
	}
	return n
}

// Topics returns the sorted names of the topics in which the group has committed offsets or assigned partitions.
func (s *Group) Topics() []string {
	set := map[string]bool{}
	for p := range s.Commits {
		set[p.Topic] = true
	}
	for _, m := range s.Members {
		for _, p := range m.Assigned {
			set[p.Topic] = true
		}
	}
	return slices.Sorted(maps.Keys(set))
}

// Lag returns the group's lag in one topic, or in all topics if topic is empty. It returns -1 if there are no committed
// offsets.
func (s *Group) Lag(e *Ends, topic string) int64 {
	sum, any := int64(0), false
	for p, c := range s.Commits {
		if topic != "" && p.Topic != topic {
			continue
		}
		any = true
		if l, ok := c.Lag(e.Get(p.Topic, p.Partition)); ok {
			sum += l
		}
	}
	if !any {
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
	case c.ShareLag != nil: // a share group may have completed records beyond its start offset
		return *c.ShareLag, true
	}
	return max(0, e.End-c.Offset), true
}

// Out returns the group's commit rate in records per second.
func (s *Group) Out() float64 {
	sum := 0.0
	for _, c := range s.Commits {
		sum += c.Out
	}
	return sum
}
