package node

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const standardAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// TestAuthorizerDeniesByDefault verifies that an authorizer denies all requests unless the configuration allows them.
func TestAuthorizerDeniesByDefault(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]wire.ErrorCode{
		"super.users=User:other":                   wire.ClusterAuthorizationFailed,
		"super.users=User:other;User:ANONYMOUS":    wire.None,
		"allow.everyone.if.no.acl.found=true":      wire.None,
		"allow.everyone.if.no.acl.found=sometimes": wire.ClusterAuthorizationFailed,
	} {
		n := start(t, t.TempDir(), standardAuthorizer, setting)
		req := &wire.DescribeAclsRequest{ResourceTypeFilter: 1, PatternTypeFilter: 1, Operation: 1, PermissionType: 1}
		if got := roundTrip(n, req, 3, &wire.DescribeAclsResponse{}).ErrorCode; got != want {
			t.Errorf("%s: %v, want %v", setting, got, want)
		}
		n.stop()
	}
}

// TestDeniedTopicIsInaccessible verifies that a user who is denied a topic cannot read or write it by name or ID, gets the error
// immediately, and does not see the topic in listings. The ACL survives a restart and stops applying when it is
// deleted.
func TestDeniedTopicIsInaccessible(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, standardAuthorizer, "allow.everyone.if.no.acl.found=true")
	mustEqual(t, roundTrip(n, createRequest(small("secret"), small("open")), 7, &wire.CreateTopicsResponse{}).Topics[0].ErrorCode, wire.None)
	id := n.Image().TopicByName("secret").ID
	denied := wire.CreateAclsRequestAclCreation{
		ResourceType: 2, ResourceName: "secret", ResourcePatternType: 3, Principal: "User:ANONYMOUS", Host: "*", Operation: 2, PermissionType: 2,
	}
	mustEqual(t, produceAndFetch(t, n, id), "0 0 0 0 2")
	mustEqual(t, roundTrip(n, &wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{denied}}, 3,
		&wire.CreateAclsResponse{}).Results[0].ErrorCode, wire.None)
	mustEqual(t, produceAndFetch(t, n, id), "29 29 29 29 1")
	n.stop()
	n = start(t, dir, standardAuthorizer, "allow.everyone.if.no.acl.found=true")
	defer n.stop()
	mustEqual(t, produceAndFetch(t, n, id), "29 29 29 29 1")
	all := wire.DeleteAclsRequestDeleteAclsFilter{ResourceTypeFilter: 1, PatternTypeFilter: 1, Operation: 1, PermissionType: 1}
	removed := roundTrip(n, &wire.DeleteAclsRequest{Filters: []wire.DeleteAclsRequestDeleteAclsFilter{all}}, 3, &wire.DeleteAclsResponse{})
	mustEqual(t, len(removed.FilterResults[0].MatchingAcls), 1)
	mustEqual(t, produceAndFetch(t, n, id), "0 0 0 0 2")
}

// produceAndFetch produces to and fetches from the topic "secret", by name and by ID. It returns the error codes and the number
// of topics in a full listing.
func produceAndFetch(t *testing.T, n *testNode, id wire.UUID) string {
	t.Helper()
	text := ""
	for _, version := range []int16{9, 13} {
		req := &wire.ProduceRequest{}
		req.SetDefaults()
		req.Acks, req.TimeoutMs = 1, timeoutMs
		topic := wire.ProduceRequestTopicProduceData{Name: "secret", TopicId: id}
		topic.PartitionData = []wire.ProduceRequestPartitionProduceData{{Records: recordsAt(batch.None, 1, time.Now().UnixMilli())}}
		req.TopicData = append(req.TopicData, topic)
		text += fmt.Sprint(int16(roundTrip(n, req, version, &wire.ProduceResponse{}).Responses[0].PartitionResponses[0].ErrorCode), " ")
	}
	for _, version := range []int16{12, 13} {
		req := &wire.FetchRequest{}
		req.SetDefaults()
		req.ReplicaId, req.MaxBytes, req.MinBytes, req.MaxWaitMs, req.SessionEpoch = -1, 1<<20, 1, 3_600_000, -1
		part := wire.FetchRequestFetchPartition{PartitionMaxBytes: 1 << 20, CurrentLeaderEpoch: -1, LastFetchedEpoch: -1}
		req.Topics = []wire.FetchRequestFetchTopic{{Topic: "secret", TopicId: id, Partitions: []wire.FetchRequestFetchPartition{part}}}
		begin := time.Now()
		text += fmt.Sprint(int16(roundTrip(n, req, version, &wire.FetchResponse{}).Responses[0].Partitions[0].ErrorCode), " ")
		if waited := time.Since(begin); waited > waittest.Timeout {
			t.Errorf("a fetch took %v", waited)
		}
	}
	return text + fmt.Sprint(len(roundTrip(n, &wire.MetadataRequest{}, 9, &wire.MetadataResponse{}).Topics))
}

// TestGroupsHideTopics verifies that describing a group does not reveal topics that the user may not describe.
func TestGroupsHideTopics(t *testing.T) {
	t.Parallel()
	n := startForGroups(t, standardAuthorizer, "allow.everyone.if.no.acl.found=true")
	defer n.stop()
	mustEqual(t, roundTrip(n, createRequest(small("secret"), small("open")), 7, &wire.CreateTopicsResponse{}).Topics[0].ErrorCode, wire.None)
	commit := &wire.OffsetCommitRequest{GroupId: "g", GenerationIdOrMemberEpoch: -1}
	for _, name := range []string{"secret", "open"} {
		part := wire.OffsetCommitRequestPartition{CommittedLeaderEpoch: -1}
		commit.Topics = append(commit.Topics, wire.OffsetCommitRequestTopic{Name: name, Partitions: []wire.OffsetCommitRequestPartition{part}})
	}
	mustEqual(t, roundTrip(n, commit, 9, &wire.OffsetCommitResponse{}).Topics[0].Partitions[0].ErrorCode, wire.None)
	join := &wire.ConsumerGroupHeartbeatRequest{
		GroupId: "new", MemberId: "m", RebalanceTimeoutMs: 10_000, SubscribedTopicNames: []string{"secret"},
		TopicPartitions: []wire.ConsumerGroupHeartbeatRequestTopicPartitions{},
	}
	mustEqual(t, roundTrip(n, join, 1, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode, wire.None)

	describe := func() wire.ConsumerGroupDescribeResponseDescribedGroup {
		return roundTrip(n, &wire.ConsumerGroupDescribeRequest{GroupIds: []string{"new"}}, 1, &wire.ConsumerGroupDescribeResponse{}).Groups[0]
	}
	fetched := func() string {
		one := wire.OffsetFetchRequestTopics{Name: "open", PartitionIndexes: []int32{0}}
		all, some := wire.OffsetFetchRequestGroup{GroupId: "g", MemberEpoch: -1}, wire.OffsetFetchRequestGroup{GroupId: "g", MemberEpoch: -1}
		some.Topics = []wire.OffsetFetchRequestTopics{one}
		var names []string
		for _, g := range roundTrip(n, &wire.OffsetFetchRequest{Groups: []wire.OffsetFetchRequestGroup{all, some}}, 8,
			&wire.OffsetFetchResponse{}).Groups {
			for _, topic := range g.Topics {
				names = append(names, topic.Name)
			}
		}
		slices.Sort(names)
		return strings.Join(names, " ")
	}
	mustEqual(t, fetched(), "open open secret")
	mustEqual(t, len(describe().Members), 1)
	denied := wire.CreateAclsRequestAclCreation{
		ResourceType: 2, ResourceName: "secret", ResourcePatternType: 3, Principal: "User:ANONYMOUS", Host: "*", Operation: 2, PermissionType: 2,
	}
	mustEqual(t, roundTrip(n, &wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{denied}}, 3,
		&wire.CreateAclsResponse{}).Results[0].ErrorCode, wire.None)
	mustEqual(t, fetched(), "open open")
	hidden := describe()
	mustEqual(t, hidden.ErrorCode, wire.TopicAuthorizationFailed)
	mustEqual(t, len(hidden.Members), 0)
}

// TestDataFilesAreNotWorldReadable verifies that other users of the machine cannot read the files with records and password
// hashes.
func TestDataFilesAreNotWorldReadable(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	n := start(t, dir)
	mustEqual(t, roundTrip(n, createRequest(small("secret")), 7, &wire.CreateTopicsResponse{}).Topics[0].ErrorCode, wire.None)
	n.stop()
	found := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		found++
		info, err := d.Info()
		if err == nil && info.Mode()&0o007 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		return err
	})
	if err != nil || found < 3 {
		t.Errorf("%d directories: %v", found, err)
	}
}
