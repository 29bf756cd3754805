package api

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// markersWait is the timeout for replicating markers. After it, the response is sent with the results so far, so that
// one slow partition does not delay the others.
const markersWait = 500 * time.Millisecond

// WriteTxnMarkers (key 27), versions 1–2; v2: transaction version (KIP-1228).
//
// The coordinator sends it to the leaders of a transaction's partitions to commit or abort the transaction.
func (a *API) writeTxnMarkers(c *Call, req *wire.WriteTxnMarkersRequest) *wire.WriteTxnMarkersResponse {
	if !a.markerConns.recordIfNewest(c.ClientID(), stateOf(c.Conn).number) {
		return nil // closes the connection
	}
	return a.WriteTxnMarkers(c.NowMs, req)
}

// latestCoordinatorConns holds the newest connection of each coordinator. An abandoned one may still
// deliver a marker, which would end the next transaction.
type latestCoordinatorConns struct {
	mu     sync.Mutex
	number map[string]uint64
}

// maxCoordinators limits the number of tracked client IDs.
const maxCoordinators = 10_000

// recordIfNewest reports whether no later connection with the same client ID has sent markers, and if so remembers this one.
func (n *latestCoordinatorConns) recordIfNewest(clientID string, number uint64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	if number < n.number[clientID] {
		return false
	}
	if n.number == nil || len(n.number) >= maxCoordinators {
		n.number = map[string]uint64{}
	}
	n.number[clientID] = number
	return true
}

// markerResults collects the results of markers. It implements replica.Completer.
type markerResults chan markerDone

type markerDone struct {
	ticket uint64
	code   wire.ErrorCode
}

// Complete implements replica.Completer.
func (w markerResults) Complete(ticket uint64, code int16) {
	w <- markerDone{ticket, wire.ErrorCode(code)}
}

// WriteTxnMarkers writes markers to the partitions that this broker leads, and waits until
// they are committed.
func (a *API) WriteTxnMarkers(nowMs int64, req *wire.WriteTxnMarkersRequest) *wire.WriteTxnMarkersResponse {
	resp := &wire.WriteTxnMarkersResponse{Markers: make([]wire.WriteTxnMarkersResponseWritableTxnMarkerResult, len(req.Markers))}
	var codes []*wire.ErrorCode // the partitions' error codes, indexed by ticket

	count := 0
	for i := range req.Markers {
		for j := range req.Markers[i].Topics {
			count += len(req.Markers[i].Topics[j].PartitionIndexes)
		}
	}
	// The channel has room for every result, so that Complete does not block, even after the timeout.
	results := make(markerResults, count)

	for i := range req.Markers {
		marker, result := &req.Markers[i], &resp.Markers[i]
		result.ProducerId = marker.ProducerId
		result.Topics = make([]wire.WriteTxnMarkersResponseWritableTxnMarkerTopicResult, len(marker.Topics))
		for j := range marker.Topics {
			topic := &result.Topics[j]
			topic.Name = marker.Topics[j].Name
			topic.Partitions = make([]wire.WriteTxnMarkersResponseWritableTxnMarkerPartitionResult, len(marker.Topics[j].PartitionIndexes))
			for k, number := range marker.Topics[j].PartitionIndexes {
				// The error code stays if no result arrives in time.
				topic.Partitions[k].PartitionIndex, topic.Partitions[k].ErrorCode = number, wire.RequestTimedOut
				codes = append(codes, &topic.Partitions[k].ErrorCode)
				a.writeMarker(marker, topic.Name, number, nowMs, results, uint64(len(codes)-1))
			}
		}
	}

	timeout := time.NewTimer(markersWait)
	defer timeout.Stop()
	for range count {
		select {
		case done := <-results:
			*codes[done.ticket] = done.code
		case <-timeout.C:
			return resp
		}
	}
	return resp
}

// writeMarker writes one marker and reports its error code to results.
func (a *API) writeMarker(
	req *wire.WriteTxnMarkersRequestWritableTxnMarker, topic string, number int32, nowMs int64, results markerResults, ticket uint64,
) {
	bumped := req.TransactionVersion >= 2 // the marker has a higher epoch than the transaction (KIP-890)
	if topic == metadata.OffsetsTopic {
		marker := group.Marker{
			ProducerID: req.ProducerId, ProducerEpoch: req.ProducerEpoch, Commit: req.TransactionResult,
			CoordinatorEpoch: req.CoordinatorEpoch, Bumped: bumped,
		}
		a.Groups.EndTransaction(number, marker, func(code wire.ErrorCode) { results.Complete(ticket, int16(code)) })
		return
	}

	part, err := a.Replicas.Find(a.Image(), topic, number)
	var required int64
	var epoch int32
	if err == nil {
		required, epoch, err = part.AppendMarker(replica.Marker{
			ProducerID: req.ProducerId, ProducerEpoch: req.ProducerEpoch, Commit: req.TransactionResult,
			CoordinatorEpoch: req.CoordinatorEpoch, Bumped: bumped,
		}, nowMs)
	}

	if err != nil {
		results.Complete(ticket, int16(errorCode(err)))
		return
	}
	part.Await(required, epoch, results, ticket, nowMs, nowMs+markersWait.Milliseconds())
}
