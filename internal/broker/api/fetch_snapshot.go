package api

import (
	"errors"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// FetchSnapshot (key 59), versions 0–1 (KIP-630).
//
//	v1: directory id of the sender, endpoints of the leader (KIP-853)
//
// A snapshot is the same on every controller that has it, so any of them serves it, not only
// the leader.
func (a *API) fetchSnapshot(_ *Call, req *wire.FetchSnapshotRequest) *wire.FetchSnapshotResponse {
	resp := &wire.FetchSnapshotResponse{}
	if req.ClusterId != nil && *req.ClusterId != a.ClusterID {
		resp.ErrorCode = wire.InconsistentClusterId
		return resp
	}

	bytesLeft := int(req.MaxBytes)
	for i := range req.Topics {
		t := &req.Topics[i]
		out := wire.FetchSnapshotResponseTopicSnapshot{Name: t.Name}
		for j := range t.Partitions {
			p := a.snapshotPart(t.Name, &t.Partitions[j], bytesLeft)
			bytesLeft -= len(p.UnalignedRecords)
			out.Partitions = append(out.Partitions, p)
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

// maxSnapshotPart limits the size of a response, regardless of the requested size.
const maxSnapshotPart = 8 << 20

// snapshotPart reads at most maxBytes of a snapshot, from the requested position.
func (a *API) snapshotPart(
	topic string, req *wire.FetchSnapshotRequestPartitionSnapshot, maxBytes int,
) wire.FetchSnapshotResponsePartitionSnapshot {
	var row wire.FetchSnapshotResponsePartitionSnapshot
	row.SetDefaults()
	row.Index, row.Position = req.Partition, req.Position
	row.SnapshotId = wire.FetchSnapshotResponseSnapshotId{EndOffset: req.SnapshotId.EndOffset, Epoch: req.SnapshotId.Epoch}

	if topic != metadata.ClusterMetadataTopic || req.Partition != 0 || a.MetadataLog == nil {
		row.ErrorCode = wire.UnknownTopicOrPartition
		return row
	}
	row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch = a.MetadataLog.Leader()

	id := quorum.SnapshotID{EndOffset: req.SnapshotId.EndOffset, Epoch: req.SnapshotId.Epoch}
	part, size, err := a.MetadataLog.ReadSnapshot(id, req.Position, min(max(maxBytes, 0), maxSnapshotPart))
	switch {
	case errors.Is(err, quorum.ErrSnapshotNotFound):
		row.ErrorCode = wire.SnapshotNotFound
	case err != nil:
		a.log.Error("Failed to read a metadata snapshot", "snapshot", id.String(), "err", err)
		row.ErrorCode = wire.UnknownServerError
	case req.Position < 0 || req.Position >= size:
		row.ErrorCode = wire.PositionOutOfRange
	default:
		row.Size, row.UnalignedRecords = size, part
	}
	return row
}
