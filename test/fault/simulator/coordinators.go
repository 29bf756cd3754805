package simulator

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// checkCoordinators checks that the consumer, share and streams groups have stabilized (I28), and that their
// coordinators' state matches every replica's log (I18).
func (w *simulation) checkCoordinators() {
	groups, newGroups := func(p *process) *group.Coordinator { return p.groups }, (*process).newGroups
	number := shard.PartitionOf(consumersID, 2)
	g, _ := sameOnReplicas(w, metadata.OffsetsTopic, number, groups, newGroups, func(c *group.Coordinator) (any, wire.ErrorCode) {
		g := &c.ConsumerGroupDescribe(&wire.ConsumerGroupDescribeRequest{GroupIds: []string{consumersID}}).Groups[0]
		return g, g.ErrorCode
	}).(*wire.ConsumerGroupDescribeResponseDescribedGroup)
	if g == nil || g.GroupState != "Stable" || g.GroupEpoch != g.AssignmentEpoch || len(g.Members) != len(w.clients.consumers) {
		w.fail("I28: the consumer group did not stabilize: %+v", g)
	}
	w.checkShareGroup()
	w.checkStreamsGroup()
	t := w.newestImage().TopicByName(steadyTopic)
	for p := range int32(t.PartitionCount()) {
		number := shard.PartitionOf(share.KeyOf(shareGroupID, t.ID, p), shareStates)
		sameOnReplicas(w, metadata.ShareStateTopic, number, func(p *process) *share.Coordinator {
			return p.shareStates
		}, (*process).newShareStates, func(c *share.Coordinator) (any, wire.ErrorCode) {
			row := &c.ReadSummary(&wire.ReadShareGroupStateSummaryRequest{GroupId: shareGroupID,
				Topics: []wire.ReadShareGroupStateSummaryRequestReadStateSummaryData{
					{TopicId: t.ID, Partitions: []wire.ReadShareGroupStateSummaryRequestPartitionData{{Partition: p}}}}}).Results[0].Partitions[0]
			return row, row.ErrorCode
		})
	}
}

// checkShareGroup waits for the share group to stabilize and checks it. Members that crashed must expire first, even
// though their partitions are already assigned to others.
func (w *simulation) checkShareGroup() {
	describe := func(c *group.Coordinator) (any, wire.ErrorCode) {
		g := &c.ShareGroupDescribe(&wire.ShareGroupDescribeRequest{GroupIds: []string{shareGroupID}}).Groups[0]
		for _, m := range g.Members {
			slices.SortFunc(m.Assignment.TopicPartitions, func(a, b wire.ShareGroupDescribeResponseTopicPartitions) int {
				return strings.Compare(a.TopicName, b.TopicName)
			})
		}
		return g, g.ErrorCode
	}
	groups, number := func(p *process) *group.Coordinator { return p.groups }, shard.PartitionOf(shareGroupID, 2)
	var g *wire.ShareGroupDescribeResponseDescribedGroup
	if !w.await(2*consumerSession, func() bool {
		leader := w.node(w.newestImage().TopicByName(metadata.OffsetsTopic).Partition(number).Leader).proc
		g, _ = queryCoordinator(w, leader, leader.groups, describe).(*wire.ShareGroupDescribeResponseDescribedGroup)
		return g != nil && g.GroupState == "Stable" && g.GroupEpoch == g.AssignmentEpoch && len(g.Members) == len(w.clients.shareMembers) &&
			!slices.ContainsFunc(g.Members, func(m wire.ShareGroupDescribeResponseMember) bool { return m.MemberEpoch != g.GroupEpoch })
	}) {
		w.fail("I28: the share group did not stabilize: %+v", g)
	}
	sameOnReplicas(w, metadata.OffsetsTopic, number, groups, (*process).newGroups, describe)
}

// sameOnReplicas checks invariant I18: replaying the log of any replica yields the same state as the running
// coordinator. It returns that coordinator's response. It retries on a mismatch, because leadership may still be
// moving.
func sameOnReplicas[C interface {
	Elected(number, epoch int32, log shard.Log)
}](w *simulation, topic string, number int32, running, fresh func(*process) C, describe func(C) (any, wire.ErrorCode)) (want any) {
	for tries := 3; ; tries-- {
		t := w.newestImage().TopicByName(topic)
		mp, wrong := t.Partition(number), ""
		leader := w.node(mp.Leader).proc
		want = queryCoordinator(w, leader, running(leader), describe)
		for _, id := range mp.Replicas {
			p := w.node(id).proc
			part, err := p.replicas.FindByID(w.newestImage(), t.ID, number)
			if err != nil {
				w.fail("I18: %v", err)
				return want
			}
			c := fresh(p)
			c.Elected(number, mp.LeaderEpoch+1, readOnly{part.ShardLog(replica.ShardLogOptions{NowMs: p.wallMs})})
			if got := queryCoordinator(w, p, c, describe); got == nil || !reflect.DeepEqual(got, want) {
				wrong = fmt.Sprintf("I18: replaying %s-%d on node %d yields %+v, but the coordinator has %+v", topic, number, id, got, want)
			}
		}
		if wrong == "" {
			return want
		}
		if tries == 0 {
			w.fail("%s", wrong)
			return want
		}
	}
}

// queryCoordinator waits for a coordinator to finish loading and returns its response, or nil on timeout.
func queryCoordinator[C any](w *simulation, p *process, c C, describe func(C) (any, wire.ErrorCode)) (description any) {
	asking := false
	w.await(10*time.Second, func() bool {
		if description == nil && !asking {
			asking = true
			p.call(func() {
				response, code := describe(c)
				if asking = false; code != wire.CoordinatorLoadInProgress {
					description = response
				}
			})
		}
		return description != nil
	})
	return description
}

// readOnly is a log that rejects appends.
type readOnly struct{ shard.Log }

func (readOnly) Append(int32, []shard.Record) (int64, error) { return 0, shard.ErrNotLeader }
func (readOnly) Committed(int32) int64                       { return math.MaxInt64 }
func (readOnly) OnCommit(func())                             {}
