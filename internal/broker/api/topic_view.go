package api

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// brokerView determines which brokers a client can reach. It caches recent results, because the partitions of a topic
// refer to the same few brokers.
type brokerView struct {
	call *Call
	seen [16]struct {
		known bool
		id    int32
		code  wire.ErrorCode
	}
}

// reachabilityError returns the error code if a client on this listener cannot reach the broker, and wire.None otherwise.
func (v *brokerView) reachabilityError(id int32) wire.ErrorCode {
	slot := &v.seen[uint32(id)%uint32(len(v.seen))]
	if slot.known && slot.id == id {
		return slot.code
	}

	slot.known, slot.id = true, id
	slot.code = wire.None
	if b := v.call.Image.Broker(id); b == nil || b.Fenced {
		slot.code = wire.LeaderNotAvailable
	} else if _, ok := b.Endpoint(v.call.Conn.Listener()); !ok {
		slot.code = wire.ListenerNotFound
	}
	return slot.code
}

// leaderError returns the error code if a client on this listener cannot reach the partition's leader (Kafka's
// KRaftMetadataCache).
func (v *brokerView) leaderError(p *metadata.Partition) wire.ErrorCode {
	if p.Leader < 0 {
		return wire.LeaderNotAvailable
	}
	return v.reachabilityError(p.Leader)
}

// offlineReplicas returns the replicas on brokers that are fenced, unknown, or not on the
// connection's listener.
func (v *brokerView) offlineReplicas(p *metadata.Partition) []int32 {
	offline := []int32{}
	for _, id := range p.Replicas {
		if v.reachabilityError(id) != wire.None {
			offline = append(offline, id)
		}
	}
	return offline
}

// anyAliveBroker returns this broker if it is alive, else any other live one, else -1.
func (a *API) anyAliveBroker(img *metadata.Image) int32 {
	if b := img.Broker(a.BrokerID); b != nil && !b.Fenced {
		return a.BrokerID
	}
	for b := range img.Brokers() {
		if !b.Fenced {
			return b.ID
		}
	}
	return -1
}
