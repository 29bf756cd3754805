package api

import (
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// errorHistory lists, for each API, the newest version whose message definition was reviewed, and
// the error codes that were added after the oldest served version, with their first version.
var errorHistory = map[string]struct {
	reviewed int16
	added    map[string]int16
}{
	"Produce": {13, map[string]int16{"KAFKA_STORAGE_ERROR": 4, "TRANSACTION_ABORTABLE": 11, "CONCURRENT_TRANSACTIONS": 12,
		"UNKNOWN_TOPIC_ID": 13, "PRODUCER_FENCED": 99}},
	"Fetch": {18, map[string]int16{"KAFKA_STORAGE_ERROR": 6, "FENCED_LEADER_EPOCH": 9, "UNKNOWN_LEADER_EPOCH": 9, "UNKNOWN_TOPIC_ID": 13,
		"INCONSISTENT_TOPIC_ID": 13, "OFFSET_MOVED_TO_TIERED_STORAGE": 14}},
	"ListOffsets": {11, map[string]int16{"KAFKA_STORAGE_ERROR": 3, "FENCED_LEADER_EPOCH": 4, "UNKNOWN_LEADER_EPOCH": 4,
		"OFFSET_NOT_AVAILABLE": 5}},
	"Metadata":     {13, map[string]int16{"LISTENER_NOT_FOUND": 6, "UNKNOWN_TOPIC_ID": 10}},
	"OffsetCommit": {10, map[string]int16{"FENCED_INSTANCE_ID": 7, "GROUP_ID_NOT_FOUND": 9, "STALE_MEMBER_EPOCH": 9, "UNKNOWN_TOPIC_ID": 10}},
	"OffsetFetch": {10, map[string]int16{"UNSTABLE_OFFSET_COMMIT": 7, "UNKNOWN_MEMBER_ID": 9, "STALE_MEMBER_EPOCH": 9,
		"UNKNOWN_TOPIC_ID": 10}},
	"JoinGroup":              {9, map[string]int16{"MEMBER_ID_REQUIRED": 4, "FENCED_INSTANCE_ID": 5}},
	"Heartbeat":              {4, map[string]int16{"FENCED_INSTANCE_ID": 3}},
	"LeaveGroup":             {5, map[string]int16{"FENCED_INSTANCE_ID": 3}},
	"SyncGroup":              {5, map[string]int16{"FENCED_INSTANCE_ID": 3}},
	"DescribeGroups":         {6, map[string]int16{"GROUP_ID_NOT_FOUND": 6}},
	"DeleteGroups":           {3, map[string]int16{"GROUP_DELETION_FAILED": 3}},
	"ConsumerGroupHeartbeat": {1, map[string]int16{"INVALID_REGULAR_EXPRESSION": 1}},
	"CreateTopics":           {7, map[string]int16{"THROTTLING_QUOTA_EXCEEDED": 6}},
	"CreatePartitions":       {3, map[string]int16{"THROTTLING_QUOTA_EXCEEDED": 3}},
	"DeleteTopics":           {6, map[string]int16{"TOPIC_DELETION_DISABLED": 3, "THROTTLING_QUOTA_EXCEEDED": 5, "UNKNOWN_TOPIC_ID": 6}},
	"DeleteRecords":          {2, map[string]int16{"KAFKA_STORAGE_ERROR": 1}},
	"DescribeCluster":        {2, map[string]int16{"MISMATCHED_ENDPOINT_TYPE": 1, "UNSUPPORTED_ENDPOINT_TYPE": 1}},
	"InitProducerId":         {5, map[string]int16{"PRODUCER_FENCED": 4, "TRANSACTION_ABORTABLE": 5}},
	"AddPartitionsToTxn":     {5, map[string]int16{"PRODUCER_FENCED": 2, "TRANSACTION_ABORTABLE": 5}},
	"AddOffsetsToTxn":        {4, map[string]int16{"PRODUCER_FENCED": 2, "TRANSACTION_ABORTABLE": 4}},
	"EndTxn":                 {5, map[string]int16{"PRODUCER_FENCED": 2, "TRANSACTION_ABORTABLE": 4}},
	"TxnOffsetCommit": {6, map[string]int16{"COORDINATOR_LOAD_IN_PROGRESS": 2, "FENCED_INSTANCE_ID": 3, "TRANSACTION_ABORTABLE": 4,
		"CONCURRENT_TRANSACTIONS": 5, "GROUP_ID_NOT_FOUND": 6, "STALE_MEMBER_EPOCH": 6, "UNKNOWN_TOPIC_ID": 6, "PRODUCER_FENCED": 99}},

	// FindCoordinator 5 allows TRANSACTION_ABORTABLE and ApiVersions 5 REBOOTSTRAP_REQUIRED. Nothing
	// produces the first, and only fields of version 5 lead to the second.
	"FindCoordinator": {reviewed: 6}, "ApiVersions": {reviewed: 5},

	"CreateDelegationToken": {reviewed: 3}, "RenewDelegationToken": {reviewed: 2}, "ExpireDelegationToken": {reviewed: 2},
	"DescribeDelegationToken": {reviewed: 3},

	"ListGroups": {reviewed: 5}, "SaslHandshake": {reviewed: 1}, "SaslAuthenticate": {reviewed: 2}, "OffsetForLeaderEpoch": {reviewed: 4},
	"WriteTxnMarkers": {reviewed: 2}, "DescribeAcls": {reviewed: 3}, "CreateAcls": {reviewed: 3}, "DeleteAcls": {reviewed: 3},
	"DescribeConfigs": {reviewed: 4}, "AlterConfigs": {reviewed: 2}, "IncrementalAlterConfigs": {reviewed: 1},
	"AlterReplicaLogDirs": {reviewed: 2}, "DescribeLogDirs": {reviewed: 5}, "ElectLeaders": {reviewed: 2},
	"AlterPartitionReassignments": {reviewed: 1}, "DescribeClientQuotas": {reviewed: 1}, "DescribeQuorum": {reviewed: 2},
	"AlterClientQuotas": {reviewed: 1},
	"AlterPartition":    {reviewed: 3}, "UpdateFeatures": {reviewed: 2}, "FetchSnapshot": {reviewed: 1}, "BrokerRegistration": {reviewed: 4},
	"BrokerHeartbeat": {reviewed: 2}, "ListTransactions": {reviewed: 2}, "ConsumerGroupDescribe": {reviewed: 1},
	"StreamsGroupHeartbeat": {reviewed: 1}, "StreamsGroupDescribe": {reviewed: 1},
	"ListConfigResources": {reviewed: 1}, "ShareFetch": {reviewed: 2}, "ShareAcknowledge": {reviewed: 2}, "AddRaftVoter": {reviewed: 1},
	"WriteShareGroupState": {reviewed: 1}, "ReadShareGroupStateSummary": {reviewed: 1}, "DescribeShareGroupOffsets": {reviewed: 1},
}

func TestErrorCodesAreDowngradedForOldVersions(t *testing.T) {
	for _, r := range table() {
		if r.min == r.max {
			continue
		}
		api, _ := wire.LookupAPI(r.key)
		history := errorHistory[api.Name]
		if history.reviewed != r.max {
			t.Errorf("%s: check the error codes of version %d, and update downgradesOf and errorHistory", api.Name, r.max)
		}
		for version := r.min; version <= r.max; version++ {
			for code := wire.UnknownServerError; code <= wire.ControllerIdNotRegistered; code++ {
				got := downgradesOf(r.key).forVersion(version, code)
				if version < history.added[got.Name()] {
					t.Errorf("%s v%d returns %s for %s", api.Name, version, got.Name(), code.Name())
				}
				if version >= history.added[code.Name()] && got != code {
					t.Errorf("%s v%d knows %s, but returns %s", api.Name, version, code.Name(), got.Name())
				}
			}
		}
	}
}

func TestTypedHandlersDowngradeNestedErrorCodes(t *testing.T) {
	serve := typed(func(*API, *Call, *wire.TxnOffsetCommitRequest) *wire.TxnOffsetCommitResponse {
		return &wire.TxnOffsetCommitResponse{Topics: []wire.TxnOffsetCommitResponseTopic{{
			Partitions: []wire.TxnOffsetCommitResponsePartition{{ErrorCode: wire.StaleMemberEpoch}},
		}}}
	})
	synctest.Test(t, func(t *testing.T) {
		a := newDataBroker(t).api
		row := a.rows[wire.APIKeyTxnOffsetCommit]
		row.measured(a.Metrics)
		for version, want := range map[int16]wire.ErrorCode{3: wire.IllegalGeneration, 5: wire.IllegalGeneration, 6: wire.StaleMemberEpoch} {
			var r wire.Reader
			var out server.Response
			r.Reset((&wire.TxnOffsetCommitRequest{}).Append(nil, version))
			if err := serve(a, &Call{Version: version, row: row}, &r, &out); err != nil {
				t.Fatal(err)
			}
			var resp wire.TxnOffsetCommitResponse
			r.Reset(out.B)
			resp.Decode(&r, version)
			if got := resp.Topics[0].Partitions[0].ErrorCode; got != want {
				t.Errorf("v%d returns %s, want %s", version, got.Name(), want.Name())
			}
		}
	})
}

func TestOldProduceAndFetchVersionsGetNoStorageError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var broken atomic.Bool
		fs := vfstest.NewErrorFS(vfstest.NewMem(), func(vfstest.Op, string) error {
			if broken.Load() {
				return syscall.EIO
			}
			return nil
		})
		b := newDataBrokerOn(t, fs)
		b.topic("t", 1)
		c := b.client()
		broken.Store(true)
		for _, version := range []int16{3, 4, 3} {
			want := map[int16]wire.ErrorCode{3: wire.NotLeaderOrFollower, 4: wire.KafkaStorageError}[version]
			if got := c.produce(version, produceTo("t", 0, 1, records("a"))).ErrorCode; got != want {
				t.Errorf("Produce v%d returns %s, want %s", version, got.Name(), want.Name())
			}
		}
		b.topic("offline", 1)
		for version, want := range map[int16]wire.ErrorCode{5: wire.NotLeaderOrFollower, 6: wire.KafkaStorageError} {
			if got := c.fetchOne(version, fetchFrom("offline", 0, 0)).ErrorCode; got != want {
				t.Errorf("Fetch v%d returns %s, want %s", version, got.Name(), want.Name())
			}
		}
	})
}
