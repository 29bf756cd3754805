package sampler

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// addShareMembers fills in the members of share groups (KIP-932). Several members may be assigned the same partition.
func (s *Sampler) addShareMembers(ctx context.Context, groups *Groups, names []string) {
	for _, shard := range s.Client.RequestSharded(ctx, &kmsg.ShareGroupDescribeRequest{GroupIDs: names}) {
		if shard.Err != nil {
			for _, name := range shard.Req.(*kmsg.ShareGroupDescribeRequest).GroupIDs {
				groups.Groups[name].err = shard.Err
			}
			continue
		}
		for _, d := range shard.Resp.(*kmsg.ShareGroupDescribeResponse).Groups {
			if slices.Contains(names, d.GroupID) {
				groups.Groups[d.GroupID].setShare(d)
			}
		}
	}
}

// setShare stores the description of a share group.
func (g *Group) setShare(described kmsg.ShareGroupDescribeResponseGroup) {
	if g.err = kerr.ErrorForCode(described.ErrorCode); g.err != nil {
		return
	}

	g.State, g.Assignor, g.Epoch = described.GroupState, described.Assignor, &described.GroupEpoch
	g.Members = make([]Member, 0, len(described.Members))
	for _, m := range described.Members {
		member := Member{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost, Epoch: &m.MemberEpoch, Subscribed: m.SubscribedTopicNames,
			Assigned: sortedPartitions(m.Assignment.TopicPartitions),
			Rack:     jsontype.OrZero(m.RackID),
		}
		g.Members = append(g.Members, member)
	}
	slices.SortFunc(g.Members, compareMembers)
}

func compareMembers(a, b Member) int {
	const dynamic = "\xff" // sorts after every instance ID
	return cmp.Or(cmp.Compare(cmp.Or(a.Instance, dynamic), cmp.Or(b.Instance, dynamic)), cmp.Compare(a.ID, b.ID))
}

// addShareOffsets stores the share-partition start offsets as the committed offsets, because all earlier records are
// complete.
func (s *Sampler) addShareOffsets(ctx context.Context, groups, prev *Groups, names []string) {
	now := s.Now()
	described, err := s.Admin.DescribeShareGroupOffsets(ctx, names...)
	var fetched []string
	for _, name := range names {
		group := groups.Groups[name]
		d, ok := described[name]
		if !ok || d.Err != nil {
			group.setError(errors.Join(err, d.Err))
			continue
		}

		fetched = append(fetched, name)
		group.Commits, group.At = map[clusterinfo.TopicPartition]Commit{}, now
		d.Offsets.Each(func(o kadm.ShareOffset) {
			if o.Err != nil || o.StartOffset < 0 {
				return
			}
			commit := Commit{Offset: o.StartOffset}
			if o.Lag >= 0 {
				commit.ShareLag = &o.Lag
			}
			group.Commits[clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = commit
		})
	}

	// The rates come last, because they depend on the status of the queues.
	s.addQueues(ctx, groups, fetched)
	for _, name := range fetched {
		commits := groups.Groups[name].Commits
		for p, c := range commits {
			commits[p] = c.withRate(prev.Get(name), p, now)
		}
	}
}

func sortedPartitions[T kmsg.AssignmentTopicPartition | kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition](
	assignment []T,
) (all []clusterinfo.TopicPartition) {
	for _, topic := range assignment {
		t := kmsg.AssignmentTopicPartition(topic)
		for _, p := range t.Partitions {
			all = append(all, clusterinfo.TopicPartition{Topic: t.Topic, Partition: p})
		}
	}
	slices.SortFunc(all, clusterinfo.ComparePartitions)
	return all
}

// Waiting is a partition in a member's target assignment that another member must revoke first.
type Waiting struct {
	clusterinfo.TopicPartition
	Holder string // ID of the current owner, or "" if the partition has been revoked
}

// WaitsFor returns the partitions that are in a member's target assignment but not yet in its current assignment
// (KIP-848).
func (g *Group) WaitsFor(m Member) []Waiting {
	var all []Waiting
	for _, p := range m.Target {
		if slices.Contains(m.Assigned, p) {
			continue
		}

		w := Waiting{TopicPartition: p}
		for _, other := range g.Members {
			if slices.Contains(other.Assigned, p) {
				w.Holder = other.ID
			}
		}
		all = append(all, w)
	}
	return all
}

// Group types that have their own command-line tools and admin APIs.
const (
	KindShare   = "share"
	KindStreams = "streams"
)
