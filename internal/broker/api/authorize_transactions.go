package api

import (
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (a *API) checkTransactionAccess(c *Call, op auth.Operation, id string) bool {
	return a.checkAccess(c, op, auth.TransactionalID, id)
}

// authorizeInitProducerID requires WRITE on the transactional ID or, without one, the permission for idempotent writes.
func authorizeInitProducerID(
	a *API, c *Call, req *wire.InitProducerIdRequest,
) (*wire.InitProducerIdResponse, func(*wire.InitProducerIdResponse)) {
	resp := &wire.InitProducerIdResponse{}
	resp.SetDefaults()
	resp.ProducerEpoch = noProducerEpoch

	if req.TransactionalId != nil {
		if a.checkTransactionAccess(c, auth.Write, *req.TransactionalId) {
			return nil, nil
		}
		resp.ErrorCode = wire.TransactionalIdAuthorizationFailed
		return resp, nil
	}

	// WRITE on any topic includes idempotent writes (KIP-679).
	writesAnyTopic := a.Authorizer.DecideAny(c.Image.ACLIndex(), c.request(auth.Write, auth.Topic, ""))
	if writesAnyTopic || a.checkClusterAccess(c, auth.IdempotentWrite) {
		return nil, nil
	}
	resp.ErrorCode = wire.ClusterAuthorizationFailed
	return resp, nil
}

// authorizeAddPartitionsToTxn requires WRITE on the transactional ID and on every topic, or CLUSTER_ACTION in the versions that brokers
// send.
func authorizeAddPartitionsToTxn(
	a *API, c *Call, req *wire.AddPartitionsToTxnRequest,
) (*wire.AddPartitionsToTxnResponse, func(*wire.AddPartitionsToTxnResponse)) {
	if c.Version >= addPartitionsForLeaders {
		if a.checkClusterAccess(c, auth.ClusterAction) {
			return nil, nil
		}
		return &wire.AddPartitionsToTxnResponse{ErrorCode: wire.ClusterAuthorizationFailed}, nil
	}

	idCode := wire.None
	if !a.checkTransactionAccess(c, auth.Write, req.V3AndBelowTransactionalId) {
		idCode = wire.TransactionalIdAuthorizationFailed
	}

	// One denied topic fails the whole request. The allowed ones then get OPERATION_NOT_ATTEMPTED.
	codes := make([]wire.ErrorCode, len(req.V3AndBelowTopics))
	anyDenied := idCode != wire.None
	for i, t := range req.V3AndBelowTopics {
		switch {
		case idCode != wire.None:
			codes[i] = idCode
		case a.checkTopicAccess(c, auth.Write, t.Name):
			codes[i] = wire.OperationNotAttempted
		default:
			codes[i], anyDenied = wire.TopicAuthorizationFailed, true
		}
	}
	if !anyDenied {
		return nil, nil
	}

	resp := &wire.AddPartitionsToTxnResponse{}
	for i, t := range req.V3AndBelowTopics {
		row := wire.AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult{Name: t.Name}
		for _, p := range t.Partitions {
			row.ResultsByPartition = append(row.ResultsByPartition, wire.AddPartitionsToTxnResponseAddPartitionsToTxnPartitionResult{
				PartitionIndex: p, PartitionErrorCode: codes[i],
			})
		}
		resp.ResultsByTopicV3AndBelow = append(resp.ResultsByTopicV3AndBelow, row)
	}
	return resp, nil
}

// authorizeAddOffsetsToTxn requires WRITE on the transactional ID and READ on the group.
func authorizeAddOffsetsToTxn(
	a *API, c *Call, req *wire.AddOffsetsToTxnRequest,
) (*wire.AddOffsetsToTxnResponse, func(*wire.AddOffsetsToTxnResponse)) {
	switch {
	case !a.checkTransactionAccess(c, auth.Write, req.TransactionalId):
		return &wire.AddOffsetsToTxnResponse{ErrorCode: wire.TransactionalIdAuthorizationFailed}, nil
	case !a.checkAccess(c, auth.Read, auth.Group, req.GroupId):
		return &wire.AddOffsetsToTxnResponse{ErrorCode: wire.GroupAuthorizationFailed}, nil
	}
	return nil, nil
}

// authorizeEndTxn requires WRITE on the transactional ID.
func authorizeEndTxn(a *API, c *Call, req *wire.EndTxnRequest) (*wire.EndTxnResponse, func(*wire.EndTxnResponse)) {
	if a.checkTransactionAccess(c, auth.Write, req.TransactionalId) {
		return nil, nil
	}
	resp := &wire.EndTxnResponse{}
	resp.SetDefaults()
	resp.ErrorCode = wire.TransactionalIdAuthorizationFailed
	return resp, nil
}

// authorizeTxnOffsetCommit requires WRITE on the transactional ID, and READ on the group and on each topic.
func authorizeTxnOffsetCommit(
	a *API, c *Call, req *wire.TxnOffsetCommitRequest,
) (*wire.TxnOffsetCommitResponse, func(*wire.TxnOffsetCommitResponse)) {
	requestCode := wire.None
	switch {
	case !a.checkTransactionAccess(c, auth.Write, req.TransactionalId):
		requestCode = wire.TransactionalIdAuthorizationFailed
	case !a.checkAccess(c, auth.Read, auth.Group, req.GroupId):
		requestCode = wire.GroupAuthorizationFailed
	}
	deniedCode := requestCode
	if deniedCode == wire.None {
		deniedCode = wire.TopicAuthorizationFailed
	}

	kept, denied := splitAllowed(req.Topics, func(t *wire.TxnOffsetCommitRequestTopic) bool {
		name := topicNameOf(c.Image, t.Name, t.TopicId)
		return requestCode == wire.None && (name == "" || a.checkTopicAccess(c, auth.Read, name))
	})
	req.Topics = kept

	finish := func(resp *wire.TxnOffsetCommitResponse) {
		for _, t := range denied {
			row := wire.TxnOffsetCommitResponseTopic{Name: t.Name, TopicId: t.TopicId}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, wire.TxnOffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: deniedCode})
			}
			resp.Topics = append(resp.Topics, row)
		}
	}

	allTopicsDenied := len(kept) == 0 && len(denied) > 0
	if requestCode == wire.None && !allTopicsDenied {
		return nil, finish
	}

	// Nothing is left to commit, so the handler is not called.
	resp := &wire.TxnOffsetCommitResponse{}
	finish(resp)
	return resp, nil
}

// authorizeDescribeTransactions requires DESCRIBE on each transactional ID, and omits the topics that the client may not describe.
func authorizeDescribeTransactions(
	a *API, c *Call, req *wire.DescribeTransactionsRequest,
) (*wire.DescribeTransactionsResponse, func(*wire.DescribeTransactionsResponse)) {
	kept, denied := splitAllowed(req.TransactionalIds, func(id *string) bool { return a.checkTransactionAccess(c, auth.Describe, *id) })
	req.TransactionalIds = kept

	return nil, func(resp *wire.DescribeTransactionsResponse) {
		for i := range resp.TransactionStates {
			s := &resp.TransactionStates[i]
			s.Topics, _ = splitAllowed(s.Topics, func(t *wire.DescribeTransactionsResponseTopicData) bool {
				return a.isAllowed(c, auth.Describe, auth.Topic, t.Topic)
			})
		}
		for _, id := range denied {
			resp.TransactionStates = append(resp.TransactionStates, wire.DescribeTransactionsResponseTransactionState{
				TransactionalId: id, ErrorCode: wire.TransactionalIdAuthorizationFailed,
			})
		}
	}
}

// authorizeListTransactions lists only the transactional IDs that the client may describe.
func authorizeListTransactions(
	a *API, c *Call, _ *wire.ListTransactionsRequest,
) (*wire.ListTransactionsResponse, func(*wire.ListTransactionsResponse)) {
	return nil, func(resp *wire.ListTransactionsResponse) {
		resp.TransactionStates, _ = splitAllowed(resp.TransactionStates, func(t *wire.ListTransactionsResponseTransactionState) bool {
			return a.isAllowed(c, auth.Describe, auth.TransactionalID, t.TransactionalId)
		})
	}
}

// authorizeWriteTxnMarkers requires ALTER or CLUSTER_ACTION on the cluster. As in Kafka, only a denial of the latter is logged.
func authorizeWriteTxnMarkers(
	a *API, c *Call, req *wire.WriteTxnMarkersRequest,
) (*wire.WriteTxnMarkersResponse, func(*wire.WriteTxnMarkersResponse)) {
	if a.isAllowed(c, auth.Alter, auth.Cluster, auth.ClusterName) || a.checkClusterAccess(c, auth.ClusterAction) {
		return nil, nil
	}

	resp := &wire.WriteTxnMarkersResponse{}
	for _, m := range req.Markers {
		marker := wire.WriteTxnMarkersResponseWritableTxnMarkerResult{ProducerId: m.ProducerId}
		for _, t := range m.Topics {
			row := wire.WriteTxnMarkersResponseWritableTxnMarkerTopicResult{Name: t.Name}
			for _, p := range t.PartitionIndexes {
				row.Partitions = append(row.Partitions, wire.WriteTxnMarkersResponseWritableTxnMarkerPartitionResult{
					PartitionIndex: p, ErrorCode: wire.ClusterAuthorizationFailed,
				})
			}
			marker.Topics = append(marker.Topics, row)
		}
		resp.Markers = append(resp.Markers, marker)
	}
	return resp, nil
}
