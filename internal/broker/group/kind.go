package group

import "github.com/brolga-io/brolga/internal/model/wire"

// groupKind is the interface common to all group types. It is used for listing, deletion, offset commits and offset
// expiration.
type groupKind interface {
	// status returns the group's type and state.
	status() groupStatus
	// idle reports whether the group has no current or pending members and may therefore expire.
	idle() bool
	// checkCommit checks whether the client may commit all of the request's partitions.
	checkCommit(r *commitRequest) wire.ErrorCode
	// subscribesTo reports whether the group is, or might be, subscribed to the topic.
	subscribesTo(topic string) bool
	// retainedSince returns the start of an offset's retention period, or false if the offset cannot expire at present.
	retainedSince(c *committedOffset) (sinceMs int64, counts bool)
	// tombstones adds the tombstones for the group itself and reports whether they fit into the batch.
	tombstones(b *tombstones) bool
}

// groupStatus summarizes a group for ListGroups and the deletion checks.
type groupStatus struct {
	groupType    string
	protocolType string
	state        string
	empty        bool
	// opaque is set if the group has members whose subscriptions cannot be parsed.
	opaque bool
}

// groupKind returns the group, or nil if it does not exist.
func (m *machine) groupKind(id string) groupKind {
	if g := m.modernGroup(id); g != nil {
		switch {
		case g.share != nil:
			return &shareGroup{g}
		case g.streams != nil:
			return &streamsGroup{g}
		}
		return g
	}
	if g := m.group(id); g != nil {
		return g
	}
	return nil
}
