package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// joinConsumerGroup joins the group g and returns the member's epoch once it has partitions.
func (r *testNode) joinConsumerGroup(member, topic string) (epoch int32) {
	r.t.Helper()
	req := consumerHeartbeat("g", member)
	req.SubscribedTopicNames = []string{topic}
	waittest.Until(r.t, "an assignment", func() bool {
		resp := roundTrip(r, req, 1, &wire.ConsumerGroupHeartbeatResponse{})
		epoch = resp.MemberEpoch
		return resp.Assignment != nil && len(resp.Assignment.TopicPartitions) > 0
	})
	return epoch
}

func TestGroupResponsesMatchKafka(t *testing.T) {
	t.Parallel()
	n := startForGroups(t, "transaction.state.log.num.partitions=1", "group.consumer.assignment.interval.ms=0")
	defer n.stop()
	must(n.client().CreateTopic(limit(t), 2, 1, nil, "t"))(t)
	topicID := n.Image().TopicByName("t").ID
	epoch := n.joinConsumerGroup("a", "t")

	t.Run("TxnOffsetCommit", func(t *testing.T) {
		id := "x"
		mustEqual(t, n.initProducerID(id), wire.None)
		p := roundTrip(n, &wire.InitProducerIdRequest{TransactionalId: &id, TransactionTimeoutMs: 600_000, ProducerId: -1, ProducerEpoch: -1},
			4, &wire.InitProducerIdResponse{})
		add := &wire.AddOffsetsToTxnRequest{TransactionalId: id, ProducerId: p.ProducerId, ProducerEpoch: p.ProducerEpoch, GroupId: "g"}
		mustEqual(t, roundTrip(n, add, 3, &wire.AddOffsetsToTxnResponse{}).ErrorCode, wire.None)
		for group, newest := range map[string]wire.ErrorCode{"g": wire.StaleMemberEpoch, "missing": wire.GroupIdNotFound} {
			for version, want := range map[int16]wire.ErrorCode{
				3: wire.IllegalGeneration, 4: wire.IllegalGeneration, 5: wire.IllegalGeneration, 6: newest,
			} {
				resp := roundTrip(n, &wire.TxnOffsetCommitRequest{
					TransactionalId: id, ProducerId: p.ProducerId, ProducerEpoch: p.ProducerEpoch, GroupId: group, MemberId: "a",
					GenerationIdOrMemberEpoch: epoch - 1, Topics: []wire.TxnOffsetCommitRequestTopic{{
						Name: "t", TopicId: topicID, Partitions: []wire.TxnOffsetCommitRequestPartition{{CommittedOffset: 1}},
					}},
				}, version, &wire.TxnOffsetCommitResponse{})
				if got := resp.Topics[0].Partitions[0].ErrorCode; got != want {
					t.Errorf("group %s, v%d: %s, want %s", group, version, got.Name(), want.Name())
				}
			}
		}
	})

	t.Run("OffsetFetch without a member id", func(t *testing.T) {
		for _, member := range []*string{nil, new("")} {
			for memberEpoch, want := range map[int32]wire.ErrorCode{epoch: wire.UnknownMemberId, -1: wire.None} {
				req := &wire.OffsetFetchRequest{Groups: []wire.OffsetFetchRequestGroup{{GroupId: "g", MemberId: member, MemberEpoch: memberEpoch}}}
				mustEqual(t, roundTrip(n, req, 9, &wire.OffsetFetchResponse{}).Groups[0].ErrorCode, want)
			}
		}
		for version := int16(2); version <= 7; version++ {
			mustEqual(t, roundTrip(n, &wire.OffsetFetchRequest{GroupId: "g"}, version, &wire.OffsetFetchResponse{}).ErrorCode, wire.None)
		}
	})

	t.Run("ConsumerGroupDescribe during a revocation", func(t *testing.T) {
		join := consumerHeartbeat("g", "b")
		join.SubscribedTopicNames = []string{"t"}
		mustEqual(t, roundTrip(n, join, 1, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode, wire.None)
		waittest.Until(t, "a revocation", func() bool {
			req := &wire.ConsumerGroupHeartbeatRequest{GroupId: "g", MemberId: "a", MemberEpoch: epoch, RebalanceTimeoutMs: -1}
			a := roundTrip(n, req, 1, &wire.ConsumerGroupHeartbeatResponse{}).Assignment
			return a != nil && len(a.TopicPartitions[0].Partitions) == 1
		})
		resp := roundTrip(n, &wire.ConsumerGroupDescribeRequest{GroupIds: []string{"g"}}, 0, &wire.ConsumerGroupDescribeResponse{})
		mustEqual(t, len(resp.Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions), 2)
	})

	t.Run("ShareFetch confirms new partitions", func(t *testing.T) {
		req := &wire.ShareFetchRequest{GroupId: new("s"), MemberId: new("m"), MaxBytes: 1 << 20, MaxRecords: 10,
			Topics: []wire.ShareFetchRequestFetchTopic{{
				TopicId: topicID, Partitions: []wire.ShareFetchRequestFetchPartition{{}, {PartitionIndex: 1}},
			}}}
		resp := roundTrip(n, req, 1, &wire.ShareFetchResponse{})
		if len(resp.Responses) != 1 || len(resp.Responses[0].Partitions) != 2 {
			t.Errorf("response = %+v, want one topic with two partitions", resp)
		}
	})
}

func TestAdminResponsesMatchKafka(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), standardAuthorizer, "allow.everyone.if.no.acl.found=true")
	defer n.stop()
	n.create("t")
	topicID := n.Image().TopicByName("t").ID

	t.Run("FindCoordinator with a share key", func(t *testing.T) {
		req := &wire.FindCoordinatorRequest{KeyType: 2, CoordinatorKeys: []string{"g:" + topicID.String() + ":0"}}
		for version, invalid := range map[int16]bool{5: true, 6: false} {
			code := roundTrip(n, req, version, &wire.FindCoordinatorResponse{}).Coordinators[0].ErrorCode
			mustEqual(t, code == wire.InvalidRequest, invalid)
		}
	})

	t.Run("DeleteTopics if describing is denied, even with a permission on the cluster", func(t *testing.T) {
		const deleteOperation, describeOperation, deny, allow = 6, 8, 2, 3
		const topic, cluster, createOperation, alterOperation = 2, 4, 5, 7
		add := func(resourceType int8, name string, operation, permission int8) {
			acls := &wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{{
				ResourceType: resourceType, ResourceName: name, ResourcePatternType: 3, Principal: "User:ANONYMOUS", Host: "*",
				Operation: operation, PermissionType: permission,
			}}}
			mustEqual(t, roundTrip(n, acls, 3, &wire.CreateAclsResponse{}).Results[0].ErrorCode, wire.None)
		}
		add(cluster, "kafka-cluster", alterOperation, allow)
		add(cluster, "kafka-cluster", createOperation, allow)
		add(topic, "t", deleteOperation, allow)
		add(topic, "t", describeOperation, deny)
		remove := func(version int16, topic wire.DeleteTopicsRequestDeleteTopicState) wire.ErrorCode {
			req := &wire.DeleteTopicsRequest{TopicNames: []string{"t"}, TimeoutMs: timeoutMs}
			req.Topics = append(req.Topics, topic)
			return roundTrip(n, req, version, &wire.DeleteTopicsResponse{}).Responses[0].ErrorCode
		}
		for _, version := range []int16{5, 6} {
			mustEqual(t, remove(version, wire.DeleteTopicsRequestDeleteTopicState{Name: new("t")}), wire.TopicAuthorizationFailed)
		}
		mustEqual(t, remove(6, wire.DeleteTopicsRequestDeleteTopicState{TopicId: topicID}), wire.None)

		n.create("t")
		add(cluster, "kafka-cluster", deleteOperation, allow)
		mustEqual(t, remove(6, wire.DeleteTopicsRequestDeleteTopicState{Name: new("t")}), wire.TopicAuthorizationFailed)
	})
}

func TestRelativeLogDirsHaveAbsolutePathsInRequests(t *testing.T) {
	t.Parallel()
	paths, cwd := []string{t.TempDir(), t.TempDir()}, must(os.Getwd())(t)
	n := start(t, must(filepath.Rel(cwd, paths[0]))(t)+","+must(filepath.Rel(cwd, paths[1]))(t))
	defer n.stop()
	n.create("t")
	for _, path := range paths {
		resp := roundTrip(n, &wire.AlterReplicaLogDirsRequest{Dirs: []wire.AlterReplicaLogDirsRequestAlterReplicaLogDir{{
			Path: path, Topics: []wire.AlterReplicaLogDirsRequestAlterReplicaLogDirTopic{{Name: "t", Partitions: []int32{0}}},
		}}}, 2, &wire.AlterReplicaLogDirsResponse{})
		mustEqual(t, resp.Results[0].Partitions[0].ErrorCode, wire.None)
		waittest.Until(t, "the replica in "+path, func() bool {
			replica, ok := must(n.client().DescribeAllLogDirs(limit(t), nil))(t)[1][path].Topics["t"][0]
			return ok && !replica.IsFuture
		})
	}
}
