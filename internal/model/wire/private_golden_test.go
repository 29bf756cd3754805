package wire

import (
	"encoding/hex"
	"fmt"
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire/wiretest"
)

// goldenMessages returns examples of the private messages. They name their fields, so that reordering a definition changes the bytes.
func goldenMessages() []Message {
	pointer := RemoteLogRecord{
		TopicId: UUID{1}, PartitionId: 2, ManifestObject: UUID{3}, ManifestGeneration: 4, ManifestOffset: 500, ManifestLength: 6,
		StartOffset: 7, EndOffset: 1 << 40, LastEpoch: -1, Bytes: 10, Version: 11,
	}
	state := StorageRecord{StorageId: UUID{1}, Generation: 2, Version: 3, CollectedMs: 4, Tokens: []UUID{{5}, {6}}}
	return []Message{
		&RaftMessagesRequest{ClusterId: "c", NodeId: 1, DirectoryId: UUID{2}, Messages: [][]byte{{3}, {}, {4, 5}}, Context: []byte{6}},
		&RaftMessagesRequest{Context: []byte{}},
		&RaftMessagesResponse{ErrorCode: InconsistentClusterId, ErrorMessage: new("no")},
		&RaftMessagesResponse{State: &RaftState{LeaderId: -1, LastEpoch: 2, LastIndex: 3}, Detail: []byte{4}},
		&RaftMessagesResponse{State: &RaftState{}},
		&ReportLogEndsRequest{BrokerId: 1, BrokerEpoch: 2, Partitions: []LogEnd{
			{TopicId: UUID{3}, Partition: 4, CurrentLeaderEpoch: 5, LastEpoch: 6, EndOffset: 7}, {},
		}},
		&ReportLogEndsResponse{ErrorCode: StaleBrokerEpoch},
		&ReportDiskUsageRequest{BrokerId: 1, Survey: "s", FreeBytes: -1, Replicas: []ReplicaSize{{TopicId: UUID{2}, Partition: 3, Bytes: 4}, {}}},
		&ReportDiskUsageResponse{ErrorCode: NotController},
		&AdminRequest{Operation: "storage.status", Arguments: []byte("{}")},
		&DocumentResponse{ErrorCode: InvalidRequest, ErrorMessage: new("no"), Body: []byte("{}")},
		&UpdateRemoteLogsRequest{BrokerId: 1, BrokerEpoch: 2, Updates: []RemoteLogUpdate{
			{Log: pointer, LeaderEpoch: 3, OldestGeneration: -1}, {},
		}},
		&UpdateRemoteLogsResponse{ErrorCode: NotController, Results: []ErrorCode{None, FencedLeaderEpoch}},
		&UpdateStorageRequest{BrokerId: 1, BrokerEpoch: 2, State: state},
		&UpdateStorageResponse{ErrorCode: InvalidUpdateVersion},
		&ChangeStorageRequest{BrokerId: 1, BrokerEpoch: 2, Operation: "backup.register", Arguments: []byte("{}")},
		&BackupRequest{Operation: "pause", Arguments: []byte{1}},
		&BackupMessage{
			Attempt:  BackupAttempt{StorageId: UUID{1}, ProbeId: UUID{2}, ProbeGeneration: 3, Coordinator: 4, Offset: 5},
			Progress: BackupProgress{Done: true, PauseMicros: 6, Partitions: 7, Bytes: 8},
			Entries: []BackupEntry{{
				TopicId: UUID{9}, Partition: 10, ManifestObject: UUID{11}, ManifestGeneration: 12, ManifestOffset: 13, ManifestLength: 14,
				StartOffset: 15, EndOffset: 16, LastEpoch: 17, Bytes: 18, Version: 19, RewrittenMs: 20, Epoch: 21, Complete: true,
			}, {Epoch: -1}},
		},
		&pointer,
		&RemoveRemoteLogsRecord{TopicId: UUID{1}},
		&state,
		&BackupRecord{Id: UUID{1, 255}, Generation: 2, Length: 3, Name: "name", TimeMs: 4, Complete: true},
		&RemoveBackupRecord{Id: UUID{1}},
		&RemoveRemoteLogRecord{TopicId: UUID{1}, PartitionId: 2},
		&RestoreRecord{
			BackupId: UUID{1}, BackupTimeMs: 2, SourceUrl: "file:///x", SourceId: UUID{3}, SourceGeneration: 4, HoldId: UUID{5}, LeaderEpoch: 6,
			Lazy: true, FirstProducerId: 7, PlanId: UUID{8},
		},
		&SchemaIdsRecord{Topic: "t", Context: ".", Highest: 1, Skipped: 2, Ids: []SchemaFingerprint{{Id: 3, Fingerprint: UUID{4}}}},
		&SchemaUsageRecord{Principal: "User:a", Topics: 1, Contexts: 2, Fingerprints: 3},
		&MirrorRecord{
			Name: "a", Removed: true, SourceClusterId: "c", Topics: []string{"d"}, ExcludeTopics: []string{"e"},
			PermittedTopics: []string{"f"}, Groups: []string{"g"}, ExcludeGroups: []string{"h"}, Configs: []string{"i"},
			ReplicationFactor: 10, Throttle: 11, Reverse: true, Paused: true, Ended: true, Unreachable: true, Coordinator: 16,
			Version: 17, CreatedMs: 18, SnapshotMs: 19,
		},
		&MirrorTopicRecord{
			TopicId: UUID{1}, Mirror: "b", FormerMirror: "c", SourceClusterId: "d", SourceId: UUID{5}, State: 6, Cause: "g",
			Unverified: "h", UnverifiedAt: 9, IncompleteAt: 10, StartedMs: 11, CopiedMs: 12, DeleteRetentionMs: 13,
			RetentionChangedMs: 14, StoppedMs: 15, Failover: true,
			Outdated: true, Unreachable: true,
		},
		&MirrorPartitionRecord{
			TopicId: UUID{1}, PartitionId: 2, BaseEpoch: 3, LogStart: 4, RestartOffset: 5, SkippedFrom: 6, RestartEpoch: 7,
			StoppingEpoch: 8, ExpectedOffset: 9, StopOffset: 10, ResetOffset: 11, ResetEpoch: 12, Writable: true, CopiedOffset: 14,
		},
		&MirrorReleaseRecord{
			Mirror: "a", Topic: "b", Released: true,
		},
		&MirrorRecord{
			Name: "a", Topics: []string{}, ExcludeTopics: []string{}, PermittedTopics: []string{}, Groups: []string{},
			ExcludeGroups: []string{}, Configs: []string{}, Omitted: []string{"b"},
		},
		&MirrorTopicRecord{TopicId: UUID{1}, SourceLost: true, Overrides: "c"},
		&MirrorReleaseRecord{Mirror: "a", Topic: "b", Released: true, UntilRecreated: true, SourceId: UUID{5}},
		&MirrorRecord{
			Name: "a", Topics: []string{}, ExcludeTopics: []string{}, PermittedTopics: []string{}, Groups: []string{},
			ExcludeGroups: []string{}, Configs: []string{}, Inventory: "{}",
		},
		&ProducerIdJumpRecord{
			Floor: 1, Skipped: 2,
		},
		&RoleMemberRecord{Role: "r", Member: "User:u", Removed: true},
		&SchemaTopicRecord{Topic: "t", TopicId: UUID{1}, LeaderEpoch: 2, StartOffset: 3, EndOffset: 4, Truncated: true, Unread: true},
		&RestoredTopicRecord{TopicId: UUID{1}, Finished: true},
		&RestoredTopicRecord{TopicId: UUID{1}, Inherited: []string{"a"}},
	}
}

func TestPrivateMessagesMatchGolden(t *testing.T) {
	got, examples := map[string]string{}, map[string]int{}
	for _, m := range goldenMessages() {
		checkPrivateRoundTrip(t, m)
		typ := reflect.TypeOf(m).Elem()
		examples[typ.Name()]++
		name := fmt.Sprint(typ.Name(), " ", examples[typ.Name()])
		got[name] = hex.EncodeToString(m.Append(nil, 0))
		got[typ.Name()+" zero"] = hex.EncodeToString(reflect.New(typ).Interface().(Message).Append(nil, 0))
		switch m := m.(type) {
		case Record:
			got[name+" stored"] = hex.EncodeToString(AppendMetadataRecord(nil, m, 0))
			got[name+" printed"] = string(m.AppendJSON(nil, 0))
		case Request:
			api, _ := LookupAPI(m.APIKey())
			got[typ.Name()+" API"] = fmt.Sprintf("%+v", api)
		}
	}
	for _, info := range allPrivateMessages {
		if examples[info.name] == 0 {
			t.Errorf("goldenMessages has no %s", info.name)
		}
	}
	wiretest.Golden(t, "testdata/private.golden", got)
}
