package api

import (
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// row describes an API: its key, the supported versions, the node that handles it and the handler.
type row struct {
	key int16
	versions
	servedBy nodeRole
	serve    handler
}

// versions is a range of API versions, which includes both ends.
type versions struct{ min, max int16 }

// table returns all supported APIs. A handler is built from the inside out: the method that serves the request, its authorization
// (authorize.go), and typed, which decodes the request and encodes the response.
func table() []row {
	return []row{
		{wire.APIKeyProduce, versions{3, 13}, servedLocally, nil}, // Produce is staged, see produce.go
		{wire.APIKeyFetch, versions{4, 18}, servedLocally, fetch},
		{wire.APIKeyListOffsets, versions{1, 11}, servedLocally, typed(authorized(authorizeListOffsets, (*API).listOffsets))},
		{wire.APIKeyMetadata, versions{0, 13}, servedLocally, withMetadataCache(typed(authorized(authorizeMetadata, (*API).metadata)))},
		{wire.APIKeyOffsetCommit, versions{2, 10}, servedLocally, typed(authorized(authorizeOffsetCommit, (*API).offsetCommit))},
		{wire.APIKeyOffsetFetch, versions{1, 10}, servedLocally, typed(authorized(authorizeOffsetFetch, (*API).offsetFetch))},
		{wire.APIKeyFindCoordinator, versions{0, 6}, servedLocally, typed(authorized(authorizeFindCoordinator, (*API).findCoordinator))},
		{wire.APIKeyJoinGroup, versions{0, 9}, servedLocally, typed(onGroup(auth.Read, func(q *wire.JoinGroupRequest) string {
			return q.GroupId
		}, func(r *wire.JoinGroupResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).joinGroup))},
		{wire.APIKeyHeartbeat, versions{0, 4}, servedLocally, typed(onGroup(auth.Read, func(q *wire.HeartbeatRequest) string {
			return q.GroupId
		}, func(r *wire.HeartbeatResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).heartbeat))},
		{wire.APIKeyLeaveGroup, versions{0, 5}, servedLocally, typed(onGroup(auth.Read, func(q *wire.LeaveGroupRequest) string {
			return q.GroupId
		}, func(r *wire.LeaveGroupResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).leaveGroup))},
		{wire.APIKeySyncGroup, versions{0, 5}, servedLocally, typed(onGroup(auth.Read, func(q *wire.SyncGroupRequest) string {
			return q.GroupId
		}, func(r *wire.SyncGroupResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).syncGroup))},
		{wire.APIKeyDescribeGroups, versions{0, 6}, servedLocally, typed(authorized(authorizeDescribeGroups, (*API).describeGroups))},
		{wire.APIKeyListGroups, versions{0, 5}, servedLocally, typed(authorized(authorizeListGroups, (*API).listGroups))},
		{wire.APIKeySaslHandshake, versions{0, 1}, servedLocally, saslHandshake},
		{wire.APIKeyApiVersions, versions{0, 5}, servedLocally, apiVersions},
		{wire.APIKeyCreateTopics, versions{2, 7}, servedByController, typed((*API).createTopicsOrPostpone)},
		{wire.APIKeyDeleteTopics, versions{1, 6}, servedByController, typed(authorized(authorizeDeleteTopics, (*API).deleteTopics))},
		{wire.APIKeyDeleteRecords, versions{0, 2}, servedLocally, typed(authorized(authorizeDeleteRecords, (*API).deleteRecords))},
		{wire.APIKeyInitProducerId, versions{0, 5}, servedLocally, typed(authorized(authorizeInitProducerID, (*API).initProducerID))},
		{wire.APIKeyOffsetForLeaderEpoch, versions{2, 4}, servedLocally,
			typed(authorized(authorizeOffsetForLeaderEpoch, (*API).offsetForLeaderEpoch))},
		{wire.APIKeyAddPartitionsToTxn, versions{0, 5}, servedLocally, typed(authorized(authorizeAddPartitionsToTxn, (*API).addPartitionsToTxn))},
		{wire.APIKeyAddOffsetsToTxn, versions{0, 4}, servedLocally, typed(authorized(authorizeAddOffsetsToTxn, (*API).addOffsetsToTxn))},
		{wire.APIKeyEndTxn, versions{0, 5}, servedLocally, typed(authorized(authorizeEndTxn, (*API).endTxn))},
		{wire.APIKeyWriteTxnMarkers, versions{1, 2}, servedLocally, typed(authorized(authorizeWriteTxnMarkers, (*API).writeTxnMarkers))},
		{wire.APIKeyTxnOffsetCommit, versions{0, 6}, servedLocally, typed(authorized(authorizeTxnOffsetCommit, (*API).txnOffsetCommit))},
		{wire.APIKeyDescribeAcls, versions{1, 3}, servedLocally, typed(onCluster(auth.Describe, (*API).describeAcls))},
		{wire.APIKeyCreateAcls, versions{1, 3}, servedByController, typed(onController(auth.Alter, (*API).createAcls))},
		{wire.APIKeyDeleteAcls, versions{1, 3}, servedByController, typed(onController(auth.Alter, (*API).deleteAcls))},
		{wire.APIKeyDescribeConfigs, versions{1, 4}, servedLocally, typed(authorized(authorizeDescribeConfigs, (*API).describeConfigs))},
		{wire.APIKeyAlterConfigs, versions{0, 2}, servedByBoth, typed(authorized(authorizeAlterConfigs, (*API).alterConfigs))},
		{wire.APIKeyAlterReplicaLogDirs, versions{1, 2}, servedLocally,
			typed(authorized(authorizeAlterReplicaLogDirs, (*API).alterReplicaLogDirs))},
		{wire.APIKeyDescribeLogDirs, versions{1, 5}, servedLocally, typed(onCluster(auth.Describe, (*API).describeLogDirs))},
		{wire.APIKeySaslAuthenticate, versions{0, 2}, servedLocally, saslAuthenticate},
		{wire.APIKeyCreatePartitions, versions{0, 3}, servedByController, typed(authorized(authorizeCreatePartitions, (*API).createPartitions))},
		{wire.APIKeyCreateDelegationToken, versions{1, 3}, servedByBoth, typed((*API).createDelegationToken)},
		{wire.APIKeyRenewDelegationToken, versions{1, 2}, servedByBoth, typed((*API).renewDelegationToken)},
		{wire.APIKeyExpireDelegationToken, versions{1, 2}, servedByBoth, typed((*API).expireDelegationToken)},
		{wire.APIKeyDescribeDelegationToken, versions{1, 3}, servedLocally, typed((*API).describeDelegationToken)},
		{wire.APIKeyDeleteGroups, versions{0, 3}, servedLocally, typed(authorized(authorizeDeleteGroups, (*API).deleteGroups))},
		{wire.APIKeyElectLeaders, versions{0, 2}, servedByController, typed(onController(auth.Alter, (*API).electLeaders))},
		{wire.APIKeyIncrementalAlterConfigs, versions{0, 1}, servedByBoth,
			typed(authorized(authorizeIncrementalAlterConfigs, (*API).incrementalAlterConfigs))},
		{wire.APIKeyAlterPartitionReassignments, versions{0, 1}, servedByController,
			typed(onCluster(auth.Alter, (*API).alterPartitionReassignments))},
		{wire.APIKeyListPartitionReassignments, versions{0, 0}, servedByController,
			typed(onCluster(auth.Describe, (*API).listPartitionReassignments))},
		{wire.APIKeyOffsetDelete, versions{0, 0}, servedLocally, typed(authorized(authorizeOffsetDelete, (*API).offsetDelete))},
		{wire.APIKeyDescribeClientQuotas, versions{0, 1}, servedLocally, typed(onCluster(auth.DescribeConfigs, (*API).describeClientQuotas))},
		{wire.APIKeyAlterClientQuotas, versions{0, 1}, servedByController, typed(onController(auth.AlterConfigs, (*API).alterClientQuotas))},
		{wire.APIKeyDescribeUserScramCredentials, versions{0, 0}, servedLocally,
			typed(onCluster(auth.Describe, (*API).describeUserScramCredentials))},
		{wire.APIKeyAlterUserScramCredentials, versions{0, 0}, servedByController,
			typed(onController(auth.Alter, (*API).alterUserScramCredentials))},
		{wire.APIKeyDescribeQuorum, versions{0, 2}, servedByController, typed(onCluster(auth.Describe, (*API).describeQuorum))},
		{wire.APIKeyAlterPartition, versions{2, 3}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).alterPartition))},
		{wire.APIKeyUpdateFeatures, versions{0, 2}, servedByController, typed(onCluster(auth.Alter, (*API).updateFeatures))},
		{wire.APIKeyEnvelope, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).envelope))},
		{wire.APIKeyFetchSnapshot, versions{0, 1}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).fetchSnapshot))},
		{wire.APIKeyDescribeCluster, versions{0, 2}, servedLocally, typed(authorized(authorizeDescribeCluster, (*API).describeCluster))},
		{wire.APIKeyDescribeProducers, versions{0, 0}, servedLocally, typed(authorized(authorizeDescribeProducers, (*API).describeProducers))},
		{wire.APIKeyBrokerRegistration, versions{0, 4}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).brokerRegistration))},
		{wire.APIKeyBrokerHeartbeat, versions{0, 2}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).brokerHeartbeat))},
		{wire.APIKeyUnregisterBroker, versions{0, 0}, servedByController, typed(onCluster(auth.Alter, (*API).unregisterBroker))},
		{wire.APIKeyDescribeTransactions, versions{0, 0}, servedLocally,
			typed(authorized(authorizeDescribeTransactions, (*API).describeTransactions))},
		{wire.APIKeyListTransactions, versions{0, 2}, servedLocally, typed(authorized(authorizeListTransactions, (*API).listTransactions))},
		{wire.APIKeyAllocateProducerIds, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).allocateProducerIDs))},
		{wire.APIKeyConsumerGroupHeartbeat, versions{0, 1}, servedLocally,
			typed(authorized(authorizeConsumerGroupHeartbeat, (*API).consumerGroupHeartbeat))},
		{wire.APIKeyConsumerGroupDescribe, versions{0, 1}, servedLocally,
			typed(authorized(authorizeConsumerGroupDescribe, (*API).consumerGroupDescribe))},
		{wire.APIKeyControllerRegistration, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).controllerRegistration))},
		{wire.APIKeyGetTelemetrySubscriptions, versions{0, 0}, servedLocally, typed((*API).getTelemetrySubscriptions)},
		{wire.APIKeyPushTelemetry, versions{0, 0}, servedLocally, allowNullMetrics(typed((*API).pushTelemetry))},
		{wire.APIKeyAssignReplicasToDirs, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).assignReplicasToDirs))},
		{wire.APIKeyListConfigResources, versions{0, 1}, servedLocally, typed(onCluster(auth.DescribeConfigs, (*API).listConfigResources))},
		{wire.APIKeyDescribeTopicPartitions, versions{0, 0}, servedLocally,
			typed(authorized(authorizeDescribeTopicPartitions, (*API).describeTopicPartitions))},
		{wire.APIKeyShareGroupHeartbeat, versions{1, 1}, servedLocally,
			typed(authorized(authorizeShareGroupHeartbeat, (*API).shareGroupHeartbeat))},
		{wire.APIKeyShareGroupDescribe, versions{1, 1}, servedLocally, typed(authorized(authorizeShareGroupDescribe, (*API).shareGroupDescribe))},
		{wire.APIKeyShareFetch, versions{1, 2}, servedLocally, shareFetch},
		{wire.APIKeyShareAcknowledge, versions{1, 2}, servedLocally, typed((*API).shareAcknowledge)},
		{wire.APIKeyAddRaftVoter, versions{0, 1}, servedByController, typed(onCluster(auth.Alter, (*API).addRaftVoter))},
		{wire.APIKeyRemoveRaftVoter, versions{0, 0}, servedByController, typed(onCluster(auth.Alter, (*API).removeRaftVoter))},
		{wire.APIKeyUpdateRaftVoter, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).updateRaftVoter))},
		{wire.APIKeyInitializeShareGroupState, versions{0, 0}, servedLocally,
			typed(onShareState(share.RejectInitialize, (*share.Coordinator).Initialize))},
		{wire.APIKeyReadShareGroupState, versions{0, 0}, servedLocally, typed(onShareState(share.RejectRead, (*share.Coordinator).Read))},
		{wire.APIKeyWriteShareGroupState, versions{0, 1}, servedLocally, typed(onShareState(share.RejectWrite, (*share.Coordinator).Write))},
		{wire.APIKeyDeleteShareGroupState, versions{0, 0}, servedLocally, typed(onShareState(share.RejectDelete, (*share.Coordinator).Delete))},
		{wire.APIKeyReadShareGroupStateSummary, versions{0, 1}, servedLocally,
			typed(onShareState(share.RejectReadSummary, (*share.Coordinator).ReadSummary))},
		{wire.APIKeyStreamsGroupHeartbeat, versions{0, 1}, servedLocally,
			typed(authorized(authorizeStreamsGroupHeartbeat, (*API).streamsGroupHeartbeat))},
		{wire.APIKeyStreamsGroupDescribe, versions{0, 1}, servedLocally,
			typed(authorized(authorizeStreamsGroupDescribe, (*API).streamsGroupDescribe))},
		{wire.APIKeyDescribeShareGroupOffsets, versions{0, 1}, servedLocally,
			typed(authorized(authorizeDescribeShareGroupOffsets, (*API).describeShareGroupOffsets))},
		{wire.APIKeyAlterShareGroupOffsets, versions{0, 0}, servedLocally,
			typed(authorized(authorizeAlterShareGroupOffsets, (*API).alterShareGroupOffsets))},
		{wire.APIKeyDeleteShareGroupOffsets, versions{0, 0}, servedLocally,
			typed(authorized(authorizeDeleteShareGroupOffsets, (*API).deleteShareGroupOffsets))},
		{wire.APIKeyStreamsGroupTopologyDescriptionUpdate, versions{0, 0}, servedLocally,
			typed(authorized(authorizeTopologyDescriptionUpdate, (*API).topologyDescriptionUpdate))},
		{wire.APIKeyUnregisterController, versions{0, 0}, servedByController, typed(onCluster(auth.Alter, (*API).unregisterController))},
		{wire.APIKeyRaftMessages, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).raftMessages))},
		{wire.APIKeyReportLogEnds, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).reportLogEnds))},
		{wire.APIKeyReportDiskUsage, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).reportDiskUsage))},
		{wire.APIKeyAdmin, versions{0, 0}, servedLocally, typed(authorized(authorizeAdmin, (*API).admin))},
		{wire.APIKeyUpdateRemoteLogs, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).updateRemoteLogs))},
		{wire.APIKeyUpdateStorage, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).updateStorage))},
		{wire.APIKeyChangeStorage, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).changeStorage))},
		{wire.APIKeyBackup, versions{0, 0}, servedLocally, typed(onCluster(auth.ClusterAction, (*API).backup))},
	}
}
