package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// canStore reports whether the group can still be stored after the join request is applied to mem, which may be a new
// or existing member. The group's record, without assignments, must fit into a batch of __consumer_offsets, and the
// metadata of all protocols must not exceed the group's memory limit.
func (g *classicGroup) canStore(mem *member, req *joinRequest) bool {
	after := member{id: mem.id, instanceID: mem.instanceID, clientID: mem.clientID, clientHost: mem.clientHost}
	after.protocols = make([]protocol, len(req.Protocols))
	for i := range req.Protocols {
		after.protocols[i] = protocol{req.Protocols[i].Name, req.Protocols[i].Metadata}
	}

	// least is a lower bound for the members' part of the record, and all is the size of their metadata. An existing member is
	// already included in the totals.
	least, all := g.members.least+after.leastRecordBytes(), g.members.bytes+after.metadataBytes()
	if g.members.byID[mem.id] == mem {
		least, all = least-mem.leastRecordBytes(), all-mem.metadataBytes()
	}

	limit := g.m.maxBytes()
	return g.recordBytes(least) <= limit && all <= maxMetadataFactor*limit
}

// recordBytes estimates the size of a batch with the group's record, given the size of its members. It omits the leader's ID, so
// syncLeader checks the real size.
func (g *classicGroup) recordBytes(memberBytes int) int {
	const fixed = batchOverheadBytes + recordOverheadBytes + 2 + 2 + 2 + 4 + 4*2 + 8 + 4
	return fixed + len(g.id) + lengthOf(g.protocolType) + lengthOf(g.protocol) + memberBytes
}

// batchFits reports whether records of that size fit into one batch.
func (m *machine) batchFits(bytes int) bool { return batchOverheadBytes+bytes <= m.maxBytes() }

// decisionFits reports whether records of this total size can be written atomically, as one oversized batch.
func decisionFits(bytes int) bool { return batchOverheadBytes+bytes <= shard.MaxBatchBytes }

// uniqueProtocols removes duplicate protocols in place, keeping the first of each name.
func uniqueProtocols(list []wire.JoinGroupRequestProtocol) []wire.JoinGroupRequestProtocol {
	unique := list[:0]
	for i := range list {
		seen := false
		for k := range unique {
			seen = seen || unique[k].Name == list[i].Name
		}
		if !seen {
			unique = append(unique, list[i])
		}
	}
	return unique
}
