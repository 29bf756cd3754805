package api

import (
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/share"
	"github.com/brolga-io/brolga/internal/wire"
)

// row describes an API: its key, the supported versions, the node that handles it and the handler.
type row struct {
	key      int16
	min, max int16
	servedBy nodeRole
	serve    handler
}

// table returns all supported APIs.
func table() []row {
	return []row{
		{0, 3, 13, servedLocally, nil}, // Produce is staged, see produce.go
		{1, 4, 18, servedLocally, fetch},
		{2, 1, 11, servedLocally, typed(authorized(authorizeListOffsets, (*API).listOffsets))},
		{3, 0, 13, servedLocally, repeatedMetadata(typed(authorized(authorizeMetadata, (*API).metadata)))},
		{8, 2, 10, servedLocally, typed(authorized(authorizeOffsetCommit, (*API).offsetCommit))},
		{9, 1, 10, servedLocally, typed(authorized(authorizeOffsetFetch, (*API).offsetFetch))},
		{10, 0, 6, servedLocally, typed(authorized(authorizeFindCoordinator, (*API).findCoordinator))},
		{11, 0, 9, servedLocally, typed(onGroup(auth.Read, func(q *wire.JoinGroupRequest) string {
			return q.GroupId
		}, func(r *wire.JoinGroupResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).joinGroup))},
		{12, 0, 4, servedLocally, typed(onGroup(auth.Read, func(q *wire.HeartbeatRequest) string {
			return q.GroupId
		}, func(r *wire.HeartbeatResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).heartbeat))},
		{13, 0, 5, servedLocally, typed(onGroup(auth.Read, func(q *wire.LeaveGroupRequest) string {
			return q.GroupId
		}, func(r *wire.LeaveGroupResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).leaveGroup))},
		{14, 0, 5, servedLocally, typed(onGroup(auth.Read, func(q *wire.SyncGroupRequest) string {
			return q.GroupId
		}, func(r *wire.SyncGroupResponse, code wire.ErrorCode) { r.ErrorCode = code }, (*API).syncGroup))},
		{15, 0, 6, servedLocally, typed(authorized(authorizeDescribeGroups, (*API).describeGroups))},
		{16, 0, 5, servedLocally, typed(authorized(authorizeListGroups, (*API).listGroups))},
		{17, 0, 1, servedLocally, saslHandshake},
		{18, 0, 5, servedLocally, apiVersions},
		{19, 2, 7, servedByController, typed(authorized(authorizeCreateTopics, (*API).createTopics))},
		{20, 1, 6, servedByController, typed(authorized(authorizeDeleteTopics, (*API).deleteTopics))},
		{21, 0, 2, servedLocally, typed(authorized(authorizeDeleteRecords, (*API).deleteRecords))},
		{22, 0, 5, servedLocally, typed(authorized(authorizeInitProducerID, (*API).initProducerID))},
		{23, 2, 4, servedLocally, typed(authorized(authorizeOffsetForLeaderEpoch, (*API).offsetForLeaderEpoch))},
		{24, 0, 5, servedLocally, typed(authorized(authorizeAddPartitionsToTxn, (*API).addPartitionsToTxn))},
		{25, 0, 4, servedLocally, typed(authorized(authorizeAddOffsetsToTxn, (*API).addOffsetsToTxn))},
		{26, 0, 5, servedLocally, typed(authorized(authorizeEndTxn, (*API).endTxn))},
		{27, 1, 2, servedLocally, typed(authorized(authorizeWriteTxnMarkers, (*API).writeTxnMarkers))},
		{28, 0, 6, servedLocally, typed(authorized(authorizeTxnOffsetCommit, (*API).txnOffsetCommit))},
		{29, 1, 3, servedLocally, typed(onCluster(auth.Describe, (*API).describeAcls))},
		{30, 1, 3, servedByController, typed(onController(auth.Alter, (*API).createAcls))},
		{31, 1, 3, servedByController, typed(onController(auth.Alter, (*API).deleteAcls))},
		{32, 1, 4, servedLocally, typed(authorized(authorizeDescribeConfigs, (*API).describeConfigs))},
		{33, 0, 2, servedByBoth, typed(authorized(authorizeAlterConfigs, (*API).alterConfigs))},
		{34, 1, 2, servedLocally, typed(authorized(authorizeAlterReplicaLogDirs, (*API).alterReplicaLogDirs))},
		{35, 1, 5, servedLocally, typed(onCluster(auth.Describe, (*API).describeLogDirs))},
		{36, 0, 2, servedLocally, saslAuthenticate},
		{37, 0, 3, servedByController, typed(authorized(authorizeCreatePartitions, (*API).createPartitions))},
		{38, 1, 3, servedByBoth, typed((*API).createDelegationToken)},
		{39, 1, 2, servedByBoth, typed((*API).renewDelegationToken)},
		{40, 1, 2, servedByBoth, typed((*API).expireDelegationToken)},
		{41, 1, 3, servedLocally, typed((*API).describeDelegationToken)},
		{42, 0, 3, servedLocally, typed(authorized(authorizeDeleteGroups, (*API).deleteGroups))},
		{43, 0, 2, servedByController, typed(onController(auth.Alter, (*API).electLeaders))},
		{44, 0, 1, servedByBoth, typed(authorized(authorizeIncrementalAlterConfigs, (*API).incrementalAlterConfigs))},
		{45, 0, 1, servedByController, typed(onCluster(auth.Alter, (*API).alterPartitionReassignments))},
		{46, 0, 0, servedByController, typed(onCluster(auth.Describe, (*API).listPartitionReassignments))},
		{47, 0, 0, servedLocally, typed(authorized(authorizeOffsetDelete, (*API).offsetDelete))},
		{48, 0, 1, servedLocally, typed(onCluster(auth.DescribeConfigs, (*API).describeClientQuotas))},
		{49, 0, 1, servedByController, typed(onController(auth.AlterConfigs, (*API).alterClientQuotas))},
		{50, 0, 0, servedLocally, typed(onCluster(auth.Describe, (*API).describeUserScramCredentials))},
		{51, 0, 0, servedByController, typed(onController(auth.Alter, (*API).alterUserScramCredentials))},
		{55, 0, 2, servedByController, typed(onCluster(auth.Describe, (*API).describeQuorum))},
		{56, 2, 3, servedLocally, typed(onCluster(auth.ClusterAction, (*API).alterPartition))},
		{57, 0, 2, servedByController, typed(onCluster(auth.Alter, (*API).updateFeatures))},
		{58, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).envelope))},
		{59, 0, 1, servedLocally, typed(onCluster(auth.ClusterAction, (*API).fetchSnapshot))},
		{60, 0, 2, servedLocally, typed(authorized(authorizeDescribeCluster, (*API).describeCluster))},
		{61, 0, 0, servedLocally, typed(authorized(authorizeDescribeProducers, (*API).describeProducers))},
		{62, 0, 4, servedLocally, typed(onCluster(auth.ClusterAction, (*API).brokerRegistration))},
		{63, 0, 2, servedLocally, typed(onCluster(auth.ClusterAction, (*API).brokerHeartbeat))},
		{64, 0, 0, servedByController, typed(onCluster(auth.Alter, (*API).unregisterBroker))},
		{65, 0, 0, servedLocally, typed(authorized(authorizeDescribeTransactions, (*API).describeTransactions))},
		{66, 0, 2, servedLocally, typed(authorized(authorizeListTransactions, (*API).listTransactions))},
		{67, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).allocateProducerIDs))},
		{68, 0, 1, servedLocally, typed(authorized(authorizeConsumerGroupHeartbeat, (*API).consumerGroupHeartbeat))},
		{69, 0, 1, servedLocally, typed(authorized(authorizeConsumerGroupDescribe, (*API).consumerGroupDescribe))},
		{70, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).controllerRegistration))},
		{71, 0, 0, servedLocally, typed((*API).getTelemetrySubscriptions)},
		{72, 0, 0, servedLocally, allowNullMetrics(typed((*API).pushTelemetry))},
		{73, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).assignReplicasToDirs))},
		{74, 0, 1, servedLocally, typed(onCluster(auth.DescribeConfigs, (*API).listConfigResources))},
		{75, 0, 0, servedLocally, typed(authorized(authorizeDescribeTopicPartitions, (*API).describeTopicPartitions))},
		{76, 1, 1, servedLocally, typed(authorized(authorizeShareGroupHeartbeat, (*API).shareGroupHeartbeat))},
		{77, 1, 1, servedLocally, typed(authorized(authorizeShareGroupDescribe, (*API).shareGroupDescribe))},
		{78, 1, 2, servedLocally, shareFetch},
		{79, 1, 2, servedLocally, typed((*API).shareAcknowledge)},
		{80, 0, 1, servedByController, typed(onCluster(auth.Alter, (*API).addRaftVoter))},
		{81, 0, 0, servedByController, typed(onCluster(auth.Alter, (*API).removeRaftVoter))},
		{82, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).updateRaftVoter))},
		{83, 0, 0, servedLocally, typed(onShareState(share.RejectInitialize, (*share.Coordinator).Initialize))},
		{84, 0, 0, servedLocally, typed(onShareState(share.RejectRead, (*share.Coordinator).Read))},
		{85, 0, 1, servedLocally, typed(onShareState(share.RejectWrite, (*share.Coordinator).Write))},
		{86, 0, 0, servedLocally, typed(onShareState(share.RejectDelete, (*share.Coordinator).Delete))},
		{87, 0, 1, servedLocally, typed(onShareState(share.RejectReadSummary, (*share.Coordinator).ReadSummary))},
		{88, 0, 1, servedLocally, typed(authorized(authorizeStreamsGroupHeartbeat, (*API).streamsGroupHeartbeat))},
		{89, 0, 1, servedLocally, typed(authorized(authorizeStreamsGroupDescribe, (*API).streamsGroupDescribe))},
		{90, 0, 1, servedLocally, typed(authorized(authorizeDescribeShareGroupOffsets, (*API).describeShareGroupOffsets))},
		{91, 0, 0, servedLocally, typed(authorized(authorizeAlterShareGroupOffsets, (*API).alterShareGroupOffsets))},
		{92, 0, 0, servedLocally, typed(authorized(authorizeDeleteShareGroupOffsets, (*API).deleteShareGroupOffsets))},
		{93, 0, 0, servedLocally, typed(authorized(authorizeTopologyDescriptionUpdate, (*API).topologyDescriptionUpdate))},
		{94, 0, 0, servedByController, typed(onCluster(auth.Alter, (*API).unregisterController))},
		{wire.APIKeyRaftMessages, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).raftMessages))},
		{wire.APIKeyReportLogEnds, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).reportLogEnds))},
		{wire.APIKeyReportDiskUsage, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).reportDiskUsage))},
		{wire.APIKeyAdmin, 0, 0, servedLocally, typed(authorized(authorizeAdmin, (*API).admin))},
		{wire.APIKeyUpdateRemoteLogs, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).updateRemoteLogs))},
		{wire.APIKeyUpdateStorage, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).updateStorage))},
		{wire.APIKeyChangeStorage, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).changeStorage))},
		{wire.APIKeyBackup, 0, 0, servedLocally, typed(onCluster(auth.ClusterAction, (*API).backup))},
	}
}
