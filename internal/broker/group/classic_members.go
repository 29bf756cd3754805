package group

import (
	"bytes"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// protocol is a protocol that a member supports. A member lists its protocols in order of preference.
type protocol struct {
	name     string
	metadata []byte
}

// member is one member of a classic group.
type member struct {
	group                *classicGroup
	id                   string
	instanceID           *string // nil for a dynamic member
	clientID, clientHost string
	sessionTimeoutMs     int32
	rebalanceTimeoutMs   int32
	protocols            []protocol
	// assignment is from the last generation that completed its sync phase.
	assignment []byte
	// join and sync are the member's pending requests.
	join *shard.Reply[*wire.JoinGroupResponse]
	sync *shard.Reply[*wire.SyncGroupResponse]
	// isNew is set until the member receives its first generation. Until then it cannot send heartbeats, so its failure
	// cannot be detected.
	isNew bool
	// awaitingSync is set from the start of a generation until the member sends its SyncGroup or another rebalance begins.
	awaitingSync bool
	// expire is called when the session timer fires.
	expire shard.Decide
}

// newMember returns a member that is not in the group's member set yet.
func (g *classicGroup) newMember(id string) *member {
	m := &member{group: g, id: id}
	m.expire = g.m.Decision(nil, m.expired)
	return m
}

// touch restarts the member's session.
func (m *member) touch() { m.touchFor(int64(m.sessionTimeoutMs)) }

// touchFor restarts the member's session with the given timeout.
func (m *member) touchFor(timeoutMs int64) {
	m.group.m.Shard.Schedule(m, timeoutMs, m.expire)
}

// metadataOf returns the member's metadata for a protocol.
func (m *member) metadataOf(name *string) []byte {
	if name != nil {
		for i := range m.protocols {
			if m.protocols[i].name == *name {
				return m.protocols[i].metadata
			}
		}
	}
	return nil
}

// matches reports whether the member has the same protocols as the request.
func (m *member) matches(requested []wire.JoinGroupRequestProtocol) bool {
	return slices.EqualFunc(m.protocols, requested, func(p protocol, r wire.JoinGroupRequestProtocol) bool {
		return p.name == r.Name && bytes.Equal(p.metadata, r.Metadata)
	})
}

// metadataBytes returns the memory used by the member's protocols.
func (m *member) metadataBytes() int {
	n := 0
	for i := range m.protocols {
		n += len(m.protocols[i].name) + len(m.protocols[i].metadata)
	}
	return n
}

// leastRecordBytes returns the minimum size of the member in a group record, assuming its shortest protocol metadata
// and no assignment.
func (m *member) leastRecordBytes() int {
	shortest := 0
	for i := range m.protocols {
		if n := len(m.protocols[i].metadata); i == 0 || n < shortest {
			shortest = n
		}
	}
	return memberOverheadBytes + len(m.id) + lengthOf(m.instanceID) + len(m.clientID) + len(m.clientHost) + shortest
}

// copyProtocols copies the protocols of a request, whose bytes belong to the connection's
// buffer.
func copyProtocols(requested []wire.JoinGroupRequestProtocol) []protocol {
	total := 0
	for i := range requested {
		total += len(requested[i].Metadata)
	}

	// One allocation holds the metadata of all protocols.
	buf := make([]byte, 0, total)
	own := make([]protocol, len(requested))
	for i := range requested {
		from := len(buf)
		buf = append(buf, requested[i].Metadata...)
		own[i] = protocol{strings.Clone(requested[i].Name), buf[from:len(buf):len(buf)]}
	}
	return own
}

// memberSet holds the members of a group in the order in which they joined, and counts how many
// support each protocol.
type memberSet struct {
	list   []*member
	byID   map[string]*member
	static map[string]*member // by instance ID
	counts map[string]int     // number of members that support each protocol
	bytes  int                // total size of all members' protocol metadata
	least  int                // minimum size of the members in a record
}

func (r *memberSet) len() int { return len(r.list) }

func (r *memberSet) add(m *member) {
	if r.byID == nil {
		r.byID, r.counts = map[string]*member{}, map[string]int{}
	}
	r.list = append(r.list, m)
	r.index(m)
}

func (r *memberSet) remove(m *member) {
	i := slices.Index(r.list, m)
	r.list = slices.Delete(r.list, i, i+1)
	r.unindex(m)
}

// replace puts next in the place of old.
func (r *memberSet) replace(old, next *member) {
	r.list[slices.Index(r.list, old)] = next
	r.unindex(old)
	r.index(next)
}

// setProtocols changes the member's protocols.
func (r *memberSet) setProtocols(m *member, protocols []protocol) {
	r.count(m, -1)
	m.protocols = protocols
	r.count(m, 1)
}

// index adds a member of the list to the maps and totals, and unindex removes it.
func (r *memberSet) index(m *member) {
	r.byID[m.id] = m
	if m.instanceID != nil {
		if r.static == nil {
			r.static = map[string]*member{}
		}
		r.static[*m.instanceID] = m
	}
	r.count(m, 1)
}

func (r *memberSet) unindex(m *member) {
	delete(r.byID, m.id)
	if m.instanceID != nil {
		delete(r.static, *m.instanceID)
	}
	r.count(m, -1)
}

// count adds the member to the protocol counts and the sizes if by is 1, and subtracts it if by is -1.
func (r *memberSet) count(m *member, by int) {
	for i := range m.protocols {
		name := m.protocols[i].name
		if r.counts[name] += by; r.counts[name] == 0 {
			delete(r.counts, name)
		}
	}
	r.bytes += by * m.metadataBytes()
	r.least += by * m.leastRecordBytes()
}

// common reports whether every member supports the protocol.
func (r *memberSet) common(name string) bool { return r.counts[name] == len(r.list) }

// vote returns the protocol that most members prefer among those that all support, or nil if there is none. Ties are
// broken in join order, so the result is deterministic.
func (r *memberSet) vote() *string {
	votes := map[string]int{}
	var order []string
	// Each member votes for its first protocol that all support.
	for _, m := range r.list {
		for i := range m.protocols {
			name := m.protocols[i].name
			if !r.common(name) {
				continue
			}
			if votes[name]++; votes[name] == 1 {
				order = append(order, name)
			}
			break
		}
	}

	var winner *string
	for i := range order {
		if winner == nil || votes[order[i]] > votes[*winner] {
			winner = &order[i]
		}
	}
	return winner
}
