package group

import "github.com/brolga-io/brolga/internal/model/wire"

// shareType is the type of share groups, and their protocol type.
const shareType = "share"

// shareGroup is a view of a share group (KIP-932) for the duration of one operation. Like a consumer group, it has members,
// epochs and a target assignment. It has no committed offsets, because the share coordinators store its progress.
type shareGroup struct{ *consumerGroup }

// shareGroup returns the group if it is a share group, or nil.
func (m *machine) shareGroup(id string) *shareGroup {
	if g := m.modernGroup(id); g != nil && g.share != nil {
		return &shareGroup{g}
	}
	return nil
}

// status implements groupKind. As in Kafka, a share group is stable as soon as it has a member.
func (g *shareGroup) status() groupStatus {
	s := groupStatus{groupType: shareType, protocolType: shareType, state: "Stable", empty: len(g.members) == 0}
	if s.empty {
		s.state = "Empty"
	}
	return s
}

// idle implements groupKind. A share group never expires, because its progress must be preserved.
func (g *shareGroup) idle() bool { return false }

// checkCommit implements groupKind.
func (g *shareGroup) checkCommit(*commitRequest) wire.ErrorCode {
	return wire.GroupIdNotFound
}

// tombstones implements groupKind.
func (g *shareGroup) tombstones(b *tombstones) bool {
	return b.add(shareGroupTombstones(g.id, g.consumerState)...)
}
