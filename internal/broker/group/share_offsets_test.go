package group

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func (w *testEnv) alterShare(group, topic string, partition int32, offset int64) wire.ErrorCode {
	w.t.Helper()
	resp := begin(w, "altering offsets", func() *wire.AlterShareGroupOffsetsResponse {
		return w.c.AlterShareGroupOffsets(&wire.AlterShareGroupOffsetsRequest{GroupId: group, Topics: []wire.AlterShareGroupOffsetsRequestTopic{
			{TopicName: topic, Partitions: []wire.AlterShareGroupOffsetsRequestPartition{{PartitionIndex: partition, StartOffset: offset}}},
		}})
	}).result()
	if resp.ErrorCode != wire.None {
		return resp.ErrorCode
	}
	return resp.Responses[0].Partitions[0].ErrorCode
}

func (w *testEnv) deleteShareOffsets(group, topic string) wire.ErrorCode {
	w.t.Helper()
	resp := begin(w, "deleting offsets", func() *wire.DeleteShareGroupOffsetsResponse {
		return w.c.DeleteShareGroupOffsets(&wire.DeleteShareGroupOffsetsRequest{
			GroupId: group, Topics: []wire.DeleteShareGroupOffsetsRequestTopic{{TopicName: topic}},
		})
	}).result()
	if resp.ErrorCode != wire.None {
		return resp.ErrorCode
	}
	return resp.Responses[0].ErrorCode
}

func (w *testEnv) deleteGroup(id string) wire.ErrorCode {
	w.t.Helper()
	return begin(w, "deleting "+id, func() *wire.DeleteGroupsResponse {
		return w.c.DeleteGroups(&wire.DeleteGroupsRequest{GroupsNames: []string{id}})
	}).result().Results[0].ErrorCode
}

// shareOffsets formats the topic, partition, start offset and lag of all share partitions of a group.
func (w *testEnv) shareOffsets(group string) string {
	w.t.Helper()
	resp := begin(w, "describing offsets", func() *wire.DescribeShareGroupOffsetsResponse {
		return w.c.DescribeShareGroupOffsets(&wire.DescribeShareGroupOffsetsRequest{
			Groups: []wire.DescribeShareGroupOffsetsRequestGroup{{GroupId: group}},
		})
	}).result().Groups[0]
	text := ""
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			text += fmt.Sprint(t.TopicName, p.PartitionIndex, "@", p.StartOffset, "+", p.Lag, " ")
		}
	}
	if resp.ErrorCode != wire.None {
		return resp.ErrorCode.Name()
	}
	return text
}

func TestShareGroupOffsets(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		expect := func(what string, got, want any) {
			t.Helper()
			if got != want {
				t.Errorf("%s: %v, want %v", what, got, want)
			}
		}
		expect("the offsets of a missing group", w.shareOffsets("g"), "")
		expect("deleting the offsets", w.deleteShareOffsets("g", "t"), wire.GroupIdNotFound)
		expect("altering a missing partition", w.alterShare("g", "t", 4, 7), wire.UnknownTopicOrPartition)
		expect("altering an offset", w.alterShare("g", "t", 1, 7), wire.None)
		expect("the offsets", w.shareOffsets("g"), "t1@7+93 ")

		described := begin(w, "describing", func() *wire.ShareGroupDescribeResponse {
			return w.c.ShareGroupDescribe(&wire.ShareGroupDescribeRequest{GroupIds: []string{"g"}})
		}).result().Groups[0]
		expect("the epoch of the empty group's assignment", described.AssignmentEpoch, described.GroupEpoch)
		// As in Kafka, a duplicate partition is reported once, and an unknown partition has no offset.
		named := begin(w, "describing offsets", func() *wire.DescribeShareGroupOffsetsResponse {
			return w.c.DescribeShareGroupOffsets(&wire.DescribeShareGroupOffsetsRequest{Groups: []wire.DescribeShareGroupOffsetsRequestGroup{
				{GroupId: "g", Topics: []wire.DescribeShareGroupOffsetsRequestTopic{
					{TopicName: "t", Partitions: []int32{1, 1, 9}}, {TopicName: "no", Partitions: []int32{0}},
				}},
			}})
		}).result().Groups[0]
		text := ""
		for _, t := range named.Topics {
			for _, p := range t.Partitions {
				text += fmt.Sprint(t.TopicName, p.PartitionIndex, "@", p.StartOffset, "+", p.Lag, " ", p.ErrorCode.Name(), " ")
			}
		}
		expect("named partitions", text, "t9@-1+-1 NONE t1@7+93 NONE no0@-1+-1 NONE ")

		a := w.newShareMember("g", "a", "t")
		w.shareHeartbeat(2*time.Second, a)
		w.expectShares("t:0,1,2,3", a)
		expect("altering with a member", w.alterShare("g", "t", 1, 8), wire.NonEmptyGroup)
		expect("deleting with a member", w.deleteShareOffsets("g", "t"), wire.NonEmptyGroup)
		expect("deleting the group with a member", w.deleteGroup("g"), wire.NonEmptyGroup)
		expect("committing", w.commit("g", "t", 0, 1).result().Topics[0].Partitions[0].ErrorCode, wire.GroupIdNotFound)
		if code := a.leave(); code != wire.None {
			t.Fatal(code)
		}
		w.restart()
		expect("altering again", w.alterShare("g", "t", 1, 3), wire.None)
		expect("the offsets", w.shareOffsets("g"), "t0@0+100 t1@3+97 t2@0+100 t3@0+100 ")

		w.shares.fail(wire.CoordinatorNotAvailable)
		expect("deleting without share coordinators", w.deleteShareOffsets("g", "t"), wire.CoordinatorNotAvailable)
		w.shares.fail(wire.None)
		w.restart() // the next coordinator resumes the deletion
		w.advance(time.Second)
		expect("the states after that", w.shares.starts("g"), "")
		expect("deleting missing offsets", w.deleteShareOffsets("g", "t"), wire.UnknownTopicOrPartition)

		expect("altering once more", w.alterShare("g", "u", 0, 1), wire.None)
		expect("deleting the group", w.deleteGroup("g"), wire.None)
		expect("the states after that", w.shares.starts("g"), "")
		expect("deleting it again", w.deleteGroup("g"), wire.GroupIdNotFound)
	})
}

// The state of a deleted topic is dropped, even if the topic is recreated while the group has no coordinator.
func TestShareGroupForgetsTopics(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a := w.newShareMember("g", "a", "t", "u")
		w.shareHeartbeat(2*time.Second, a)
		w.expectShares("t:0,1,2,3 u:0,1,2,3", a)
		gone := w.topics.remove("u")
		w.c.TopicDeleted("u", gone.ID)
		w.c.topicsChanged(w.topics.Version(), []string{"u"})
		w.shareHeartbeat(7*time.Second, a)
		w.expectShares("t:0,1,2,3", a)
		w.topics.put("t", 3, 2)
		w.restart()
		w.shareHeartbeat(12*time.Second, a)
		w.expectShares("t:0,1", a)
		if c := w.machine().shareGroup("g"); len(c.share.all()) != 1 {
			t.Errorf("the group has state for the topics %v", c.share.all())
		}
	})
}

func TestShareLagExcludesDeletedRecords(t *testing.T) {
	t.Parallel()
	// The last log has grown, and lost those records too, after its end was listed.
	for logStart, want := range map[int64]string{5: "t1@7+93 ", 40: "t1@7+60 ", 100: "t1@7+0 ", 120: "t1@7+0 "} {
		var start int64
		deleted := func(o *Options) {
			o.ListOffsets = func(q *wire.ListOffsetsRequest) *wire.ListOffsetsResponse { return listLogEnds(q, start, 100) }
		}
		withEnv(t, deleted, func(w *testEnv) {
			w.alterShare("g", "t", 1, 7)
			start = logStart
			if got := w.shareOffsets("g"); got != want {
				t.Errorf("with the log start offset %d: got %q, want %q", logStart, got, want)
			}
		})
	}
}
