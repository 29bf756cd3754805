package replica

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// preferredReplica returns the replica from which a consumer in the given rack should read offset, or noReplica for the
// leader. It prefers the leader if it is in that rack, then the most up-to-date replica in the rack, and falls back to
// the leader (Kafka's RackAwareReplicaSelector, KIP-392). Only ISR members that have the offset are considered.
func (p *Partition) preferredReplica(rack string, offset int64) int32 {
	set := p.topic.set
	if set.inRack(set.opts.BrokerID, rack) {
		return noReplica
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	leader := p.lead.Load()
	if leader == nil {
		return noReplica
	}

	best := remoteReplica{id: noReplica}
	for _, r := range p.remotes {
		hasOffset := r.logStart <= offset && offset <= r.endOffset
		if !slices.Contains(leader.isr, r.id) || !hasOffset || !set.inRack(r.id, rack) {
			continue
		}

		moreUpToDate := r.endOffset > best.endOffset || (r.endOffset == best.endOffset && r.caughtUpMs > best.caughtUpMs)
		if best.id == noReplica || moreUpToDate {
			best = r
		}
	}
	return best.id
}

// inRack reports whether a broker is unfenced and in the given rack.
func (s *Set) inRack(id int32, rack string) bool {
	img := s.image.Load()
	if img == nil {
		return false
	}
	b := img.Broker(id)
	return b != nil && !b.Fenced && b.Rack != nil && *b.Rack == rack
}

// rackOf returns the consumer's rack for replica selection, or "" if this broker should always serve the request.
func (s *Set) rackOf(req *wire.FetchRequest) string {
	if !s.opts.Replication.RackAware || replicaOf(req) != noReplica {
		return ""
	}
	return req.RackId
}
