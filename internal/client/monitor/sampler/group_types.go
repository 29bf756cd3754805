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
)

// addShareMembers fills in the members of share groups (KIP-932). Several members may be assigned the same partition.
func (k *Sampler) addShareMembers(ctx context.Context, g *Groups, names []string) {
	for _, shard := range k.Client.RequestSharded(ctx, &kmsg.ShareGroupDescribeRequest{GroupIDs: names}) {
		if shard.Err != nil {
			for _, name := range shard.Req.(*kmsg.ShareGroupDescribeRequest).GroupIDs {
				g.Groups[name].err = shard.Err
			}
			continue
		}
		for _, d := range shard.Resp.(*kmsg.ShareGroupDescribeResponse).Groups {
			if slices.Contains(names, d.GroupID) {
				g.Groups[d.GroupID].setShare(d)
			}
		}
	}
}

// setShare stores the description of a share group.
func (s *Group) setShare(d kmsg.ShareGroupDescribeResponseGroup) {
	if s.err = kerr.ErrorForCode(d.ErrorCode); s.err != nil {
		return
	}

	s.State, s.Assignor, s.Epoch = d.GroupState, d.Assignor, &d.GroupEpoch
	s.Members = make([]Member, 0, len(d.Members))
	for _, m := range d.Members {
		member := Member{
			ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost, Epoch: &m.MemberEpoch, Subscribed: m.SubscribedTopicNames,
			Assigned: sortedPartitions(m.Assignment.TopicPartitions),
		}
		if m.RackID != nil {
			member.Rack = *m.RackID
		}
		s.Members = append(s.Members, member)
	}
	slices.SortFunc(s.Members, compareMembers)
}

func compareMembers(a, b Member) int {
	const dynamic = "\xff" // sorts after every instance ID
	return cmp.Or(cmp.Compare(cmp.Or(a.Instance, dynamic), cmp.Or(b.Instance, dynamic)), cmp.Compare(a.ID, b.ID))
}

// addShareOffsets stores the share-partition start offsets as the committed offsets, because all earlier records are
// complete.
func (k *Sampler) addShareOffsets(ctx context.Context, g, prev *Groups, names []string) {
	now := k.Now()
	described, err := k.Admin.DescribeShareGroupOffsets(ctx, names...)
	var fetched []string
	for _, name := range names {
		s := g.Groups[name]
		d, ok := described[name]
		if !ok || d.Err != nil {
			s.setError(errors.Join(err, d.Err))
			continue
		}

		fetched = append(fetched, name)
		s.Commits, s.At = map[clusterinfo.TopicPartition]Commit{}, now
		d.Offsets.Each(func(o kadm.ShareOffset) {
			if o.Err != nil || o.StartOffset < 0 {
				return
			}
			commit := Commit{Offset: o.StartOffset}
			if o.Lag >= 0 {
				commit.ShareLag = &o.Lag
			}
			s.Commits[clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = commit
		})
	}

	// The rates come last, because they depend on the status of the queues.
	k.addQueues(ctx, g, fetched)
	for _, name := range fetched {
		commits := g.Groups[name].Commits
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
func (s *Group) WaitsFor(m Member) []Waiting {
	var all []Waiting
	for _, p := range m.Target {
		if slices.Contains(m.Assigned, p) {
			continue
		}

		w := Waiting{TopicPartition: p}
		for _, other := range s.Members {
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
