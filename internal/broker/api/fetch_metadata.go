package api

import (
	"net"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// metadataTopicID is the topic ID of __cluster_metadata.
var metadataTopicID = wire.UUID{15: 1}

// maxMetadataFetch limits the size of a response, regardless of the requested size.
const maxMetadataFetch = 8 << 20

// maxMetadataWait limits how long a fetch waits for new records. With a longer wait, an observer would be slow to
// detect a dead controller.
const maxMetadataWait = 500 * time.Millisecond

// fetchMetadata is Fetch (key 1) on a controller listener: observers of the quorum fetch the
// committed metadata log (KIP-595). Every controller serves it, because committed records are
// the same everywhere. Controllers themselves do not use it.
func (a *API) fetchMetadata(c *Call, req *wire.FetchRequest) *wire.FetchResponse {
	resp := &wire.FetchResponse{}
	resp.SetDefaults()
	switch {
	case a.MetadataLog == nil:
		resp.ErrorCode = wire.NotLeaderOrFollower
		return resp
	case req.ClusterId != nil && *req.ClusterId != a.ClusterID:
		resp.ErrorCode = wire.InconsistentClusterId
		return resp
	case !fetchesMetadataLog(c, req):
		resp.ErrorCode = wire.InvalidRequest
		return resp
	}

	requested := &req.Topics[0].Partitions[0]
	maxBytes := max(1, min(int(req.MaxBytes), int(requested.PartitionMaxBytes), maxMetadataFetch))
	committed, err := a.MetadataLog.FetchCommitted(requested.FetchOffset, requested.LastFetchedEpoch, maxBytes)
	nothingToSend := len(committed.Batches) == 0 && committed.Snapshot == nil && !committed.Diverged
	if err == nil && nothingToSend {
		wait := min(time.Duration(req.MaxWaitMs)*time.Millisecond, maxMetadataWait)
		a.MetadataLog.AwaitCommitted(requested.FetchOffset, wait, c.Conn.Stopping())
		committed, err = a.MetadataLog.FetchCommitted(requested.FetchOffset, requested.LastFetchedEpoch, maxBytes)
	}

	row := metadataLogPartition(&committed)
	if err != nil {
		a.log.Error("Failed to read the metadata log for an observer", "err", err)
		row = metadataLogPartition(&quorum.FetchResult{})
		row.ErrorCode = wire.KafkaStorageError
	}

	row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch = a.MetadataLog.Leader()
	resp.NodeEndpoints = a.leaderEndpoint(row.CurrentLeader.LeaderId)
	a.MetadataLog.ObserverFetched(quorum.ObserverID{NodeID: replicaID(req), DirectoryID: requested.ReplicaDirectoryId}, requested.FetchOffset)

	resp.Responses = []wire.FetchResponseFetchableTopicResponse{{
		Topic: metadata.ClusterMetadataTopic, TopicId: metadataTopicID, Partitions: []wire.FetchResponsePartitionData{row},
	}}
	return resp
}

// fetchesMetadataLog reports whether a request names the metadata log's partition and nothing else.
func fetchesMetadataLog(c *Call, req *wire.FetchRequest) bool {
	if len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 || req.Topics[0].Partitions[0].Partition != 0 {
		return false
	}
	if c.Version >= 13 { // topics have IDs instead of names
		return req.Topics[0].TopicId == metadataTopicID
	}
	return req.Topics[0].Topic == metadata.ClusterMetadataTopic
}

// replicaID returns the sender's node ID, which moved to ReplicaState in version 15.
func replicaID(req *wire.FetchRequest) int32 {
	if req.ReplicaId >= 0 {
		return req.ReplicaId
	}
	return req.ReplicaState.ReplicaId
}

// metadataLogPartition converts the result of reading the metadata log.
func metadataLogPartition(log *quorum.FetchResult) wire.FetchResponsePartitionData {
	var row wire.FetchResponsePartitionData
	row.SetDefaults()
	row.HighWatermark = log.HighWatermark
	row.LogStartOffset = log.LogStartOffset
	row.Records = log.Batches
	if log.Snapshot != nil {
		row.SnapshotId = wire.FetchResponseSnapshotId{EndOffset: log.Snapshot.EndOffset, Epoch: log.Snapshot.Epoch}
	}
	if log.Diverged {
		row.DivergingEpoch = wire.FetchResponseEpochEndOffset{Epoch: log.Diverging.Epoch, EndOffset: log.Diverging.EndOffset}
	}
	return row
}

// leaderEndpoint returns the address of the active controller.
func (a *API) leaderEndpoint(leader int32) []wire.FetchResponseNodeEndpoint {
	if leader < 0 || a.ControllerAddress == nil {
		return nil
	}

	address, ok := a.ControllerAddress(leader)
	host, port, splitErr := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	if !ok || splitErr != nil || portErr != nil {
		return nil
	}
	return []wire.FetchResponseNodeEndpoint{{NodeId: leader, Host: host, Port: int32(number)}}
}
