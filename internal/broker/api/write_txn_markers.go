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
	if !a.markerConns.newest(c.ClientID(), stateOf(c.Conn).number) {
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

// newest reports whether no later connection with the same client ID has sent markers, and if so remembers this one.
func (n *latestCoordinatorConns) newest(name string, number uint64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	if number < n.number[name] {
		return false
	}
	if n.number == nil || len(n.number) >= maxCoordinators {
		n.number = map[string]uint64{}
	}
	n.number[name] = number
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
	waits := make(markerResults, count)

	for i := range req.Markers {
		m, out := &req.Markers[i], &resp.Markers[i]
		out.ProducerId = m.ProducerId
		out.Topics = make([]wire.WriteTxnMarkersResponseWritableTxnMarkerTopicResult, len(m.Topics))
		for j := range m.Topics {
			t := &out.Topics[j]
			t.Name = m.Topics[j].Name
			t.Partitions = make([]wire.WriteTxnMarkersResponseWritableTxnMarkerPartitionResult, len(m.Topics[j].PartitionIndexes))
			for k, number := range m.Topics[j].PartitionIndexes {
				// The error code stays if no result arrives in time.
				t.Partitions[k].PartitionIndex, t.Partitions[k].ErrorCode = number, wire.RequestTimedOut
				codes = append(codes, &t.Partitions[k].ErrorCode)
				a.writeMarker(m, t.Name, number, nowMs, waits, uint64(len(codes)-1))
			}
		}
	}

	late := time.NewTimer(markersWait)
	defer late.Stop()
	for range count {
		select {
		case done := <-waits:
			*codes[done.ticket] = done.code
		case <-late.C:
			return resp
		}
	}
	return resp
}

// writeMarker writes one marker and reports the result to waits.
func (a *API) writeMarker(
	m *wire.WriteTxnMarkersRequestWritableTxnMarker, topic string, number int32, nowMs int64, waits markerResults, ticket uint64,
) {
	bumped := m.TransactionVersion >= 2 // the marker has a higher epoch than the transaction (KIP-890)
	if topic == metadata.OffsetsTopic {
		marker := group.Marker{
			ProducerID: m.ProducerId, ProducerEpoch: m.ProducerEpoch, Commit: m.TransactionResult,
			CoordinatorEpoch: m.CoordinatorEpoch, Bumped: bumped,
		}
		a.Groups.EndTransaction(number, marker, func(code wire.ErrorCode) { waits.Complete(ticket, int16(code)) })
		return
	}

	p, err := a.Replicas.Find(a.Image(), topic, number)
	var required int64
	var epoch int32
	if err == nil {
		required, epoch, err = p.AppendMarker(replica.Marker{
			ProducerID: m.ProducerId, ProducerEpoch: m.ProducerEpoch, Commit: m.TransactionResult,
			CoordinatorEpoch: m.CoordinatorEpoch, Bumped: bumped,
		}, nowMs)
	}

	if err != nil {
		waits.Complete(ticket, int16(errorCode(err)))
		return
	}
	p.Await(required, epoch, waits, ticket, nowMs, nowMs+markersWait.Milliseconds())
}
