package simulator

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/group"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/replica"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/share"
	"github.com/brolga-io/brolga/internal/wire"
)

// checkCoordinators is I18 and I28 for the groups of the new protocols and for what became of shared records.
func (w *world) checkCoordinators() {
	groups, newGroups := func(p *process) *group.Coordinator { return p.groups }, (*process).newGroups
	number := shard.PartitionOf(consumersID, 2)
	g, _ := sameOnReplicas(w, metadata.OffsetsTopic, number, groups, newGroups, func(c *group.Coordinator) (any, wire.ErrorCode) {
		g := &c.ConsumerGroupDescribe(&wire.ConsumerGroupDescribeRequest{GroupIds: []string{consumersID}}).Groups[0]
		return g, g.ErrorCode
	}).(*wire.ConsumerGroupDescribeResponseDescribedGroup)
	if g == nil || g.GroupState != "Stable" || g.GroupEpoch != g.AssignmentEpoch || len(g.Members) != len(w.clients.consumers) {
		w.fail("I28: the group does not settle: %+v", g)
	}
	w.checkShareGroup()
	t := w.newest().TopicByName(steadyTopic)
	for p := range int32(t.PartitionCount()) {
		number := shard.PartitionOf(share.KeyOf(sharersID, t.ID, p), shareStates)
		sameOnReplicas(w, metadata.ShareStateTopic, number, func(p *process) *share.Coordinator {
			return p.shareStates
		}, (*process).newShareStates, func(c *share.Coordinator) (any, wire.ErrorCode) {
			row := &c.ReadSummary(&wire.ReadShareGroupStateSummaryRequest{GroupId: sharersID,
				Topics: []wire.ReadShareGroupStateSummaryRequestReadStateSummaryData{
					{TopicId: t.ID, Partitions: []wire.ReadShareGroupStateSummaryRequestPartitionData{{Partition: p}}}}}).Results[0].Partitions[0]
			return row, row.ErrorCode
		})
	}
}

// checkShareGroup waits until members that did not say goodbye have been forgotten: others have their partitions
// at once.
func (w *world) checkShareGroup() {
	describe := func(c *group.Coordinator) (any, wire.ErrorCode) {
		g := &c.ShareGroupDescribe(&wire.ShareGroupDescribeRequest{GroupIds: []string{sharersID}}).Groups[0]
		for _, m := range g.Members {
			slices.SortFunc(m.Assignment.TopicPartitions, func(a, b wire.ShareGroupDescribeResponseTopicPartitions) int {
				return strings.Compare(a.TopicName, b.TopicName)
			})
		}
		return g, g.ErrorCode
	}
	groups, number := func(p *process) *group.Coordinator { return p.groups }, shard.PartitionOf(sharersID, 2)
	var g *wire.ShareGroupDescribeResponseDescribedGroup
	if !w.await(2*consumerSession, func() bool {
		leader := w.node(w.newest().TopicByName(metadata.OffsetsTopic).Partition(number).Leader).proc
		g, _ = ask(w, leader, leader.groups, describe).(*wire.ShareGroupDescribeResponseDescribedGroup)
		return g != nil && g.GroupState == "Stable" && g.GroupEpoch == g.AssignmentEpoch && len(g.Members) == len(w.clients.sharers) &&
			!slices.ContainsFunc(g.Members, func(m wire.ShareGroupDescribeResponseMember) bool { return m.MemberEpoch != g.GroupEpoch })
	}) {
		w.fail("I28: the share group does not settle: %+v", g)
	}
	sameOnReplicas(w, metadata.OffsetsTopic, number, groups, (*process).newGroups, describe)
}

// sameOnReplicas is I18: whoever replays the log of any replica says the same as the coordinator, whose answer
// it returns. Leaders may still move, and then it asks again.
func sameOnReplicas[C interface {
	Elected(number, epoch int32, log shard.Log)
}](w *world, topic string, number int32, running, fresh func(*process) C, describe func(C) (any, wire.ErrorCode)) (want any) {
	for tries := 3; ; tries-- {
		t := w.newest().TopicByName(topic)
		mp, wrong := t.Partition(number), ""
		leader := w.node(mp.Leader).proc
		want = ask(w, leader, running(leader), describe)
		for _, id := range mp.Replicas {
			p := w.node(id).proc
			part, err := p.replicas.FindByID(w.newest(), t.ID, number)
			if err != nil {
				w.fail("I18: %v", err)
				return want
			}
			c := fresh(p)
			c.Elected(number, mp.LeaderEpoch+1, readOnly{part.ShardLog(replica.ShardLogOptions{NowMs: p.wallMs})})
			if got := ask(w, p, c, describe); got == nil || !reflect.DeepEqual(got, want) {
				wrong = fmt.Sprintf("I18: the log of %s-%d on node %d says %+v, its coordinator %+v", topic, number, id, got, want)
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

// ask returns what a coordinator says when it has loaded, or nil.
func ask[C any](w *world, p *process, c C, describe func(C) (any, wire.ErrorCode)) (said any) {
	asking := false
	w.await(10*time.Second, func() bool {
		if said == nil && !asking {
			asking = true
			p.call(func() {
				answer, code := describe(c)
				if asking = false; code != wire.CoordinatorLoadInProgress {
					said = answer
				}
			})
		}
		return said != nil
	})
	return said
}

// readOnly is a log to which nobody can append.
type readOnly struct{ shard.Log }

func (readOnly) Append(int32, []shard.Record) (int64, error) { return 0, shard.ErrNotLeader }
func (readOnly) Committed(int32) int64                       { return math.MaxInt64 }
func (readOnly) OnCommit(func())                             {}
