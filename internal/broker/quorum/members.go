package quorum

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strconv"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxMembers bounds the size of a decoded member list. Real quorums have 1 to 9 controllers.
	maxMembers = 1000
	// memberVersion is the version of the encoding of a member list, and configVersion that of a list with a Mode. Earlier
	// releases reject configVersion, so it is only written after an explicit command or in a new dynamic quorum.
	memberVersion = 1
	configVersion = 2
)

// Endpoint is one listener of a controller.
type Endpoint struct {
	Name string
	Host string
	Port uint16
}

// Address returns the endpoint as host:port.
func (e Endpoint) Address() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

// Member is a controller of the quorum.
type Member struct {
	// RaftID identifies the member in raft messages and is never 0. See InitialRaftID and JoinedRaftID.
	RaftID uint64
	NodeID int32
	// DirectoryID is the metadata directory that the raft ID is bound to. For an initial voter it is zero until first
	// contact.
	DirectoryID wire.UUID
	// Learner is set for a controller that receives the log but has no vote.
	Learner   bool
	Endpoints []Endpoint
}

// Vacant reports whether m is a placeholder for a voter that was lost in a recovery and has not rejoined yet.
func (m Member) Vacant() bool { return m.Learner && m.DirectoryID.IsZero() }

// Mode records the administrative commands that have been applied to a quorum. Both fields are monotonic.
type Mode struct {
	// Dynamic means kraft.version 1: voters are added and removed by requests (KIP-853).
	Dynamic bool
	// Recoveries is the number of times that Recover has been run on this log.
	Recoveries uint32
}

// Explicit reports whether the stored membership overrides controller.quorum.voters.
func (m Mode) Explicit() bool { return m != Mode{} }

// InitialRaftID returns the raft ID of a voter of the initial configuration.
func InitialRaftID(nodeID int32) uint64 { return uint64(nodeID) + 1 }

// JoinedRaftID returns the raft ID of a controller that joined a running quorum. It is derived
// from the directory ID, so that a controller that has lost its disk cannot vote again with
// its old raft ID.
func JoinedRaftID(directoryID wire.UUID) uint64 {
	id := binary.BigEndian.Uint64(directoryID[:8]) ^ binary.BigEndian.Uint64(directoryID[8:])
	// Clear the top bit to avoid raft's reserved local targets, which are the two highest IDs.
	return id&^(1<<63) | firstJoined
}

// firstJoined is the lowest raft ID that JoinedRaftID returns.
const firstJoined = 1 << 62

// members is a configuration, sorted by raft ID.
type members []Member

// find returns the member with the given raft ID, or nil.
func (ms members) find(raftID uint64) *Member {
	for i := range ms {
		if ms[i].RaftID == raftID {
			return &ms[i]
		}
	}
	return nil
}

// ofNode returns the member with the given node ID, or nil.
func (ms members) ofNode(nodeID int32) *Member {
	for i := range ms {
		if ms[i].NodeID == nodeID {
			return &ms[i]
		}
	}
	return nil
}

// NodeIDs returns the sorted node IDs of all members, including learners.
func NodeIDs(ms []Member) []int32 {
	ids := make([]int32, len(ms))
	for i, m := range ms {
		ids[i] = m.NodeID
	}
	slices.Sort(ids)
	return ids
}

// hasJoined reports whether a member was added at run time. A stored configuration with such a member may lack Mode.Dynamic.
func (ms members) hasJoined() bool {
	return slices.ContainsFunc(ms, func(m Member) bool { return m.RaftID >= firstJoined })
}

// voters returns the number of members with a vote.
func (ms members) voters() int {
	n := 0
	for i := range ms {
		if !ms[i].Learner {
			n++
		}
	}
	return n
}

// confState returns the configuration in raft's form. All changes are single steps, so there
// is never a joint configuration.
func (ms members) confState() *raftpb.ConfState {
	cs := &raftpb.ConfState{}
	for i := range ms {
		if ms[i].Learner {
			cs.Learners = append(cs.Learners, ms[i].RaftID)
		} else {
			cs.Voters = append(cs.Voters, ms[i].RaftID)
		}
	}
	return raftpb.EnsureConfState(cs)
}

// sortedConf sorts a configuration so that it can be compared.
func sortedConf(cs *raftpb.ConfState) *raftpb.ConfState {
	slices.Sort(cs.Voters)
	slices.Sort(cs.Learners)
	return raftpb.EnsureConfState(cs)
}

// with returns a copy in which m replaces the member with the same raft ID.
func (ms members) with(m Member) members {
	out := ms.without(m.RaftID)
	out = append(out, m)
	slices.SortFunc(out, byRaftID)
	return out
}

// without returns a copy without the member that has the given raft ID.
func (ms members) without(raftID uint64) members {
	out := make(members, 0, len(ms)+1)
	for _, m := range ms {
		if m.RaftID != raftID {
			out = append(out, m)
		}
	}
	return out
}

// check rejects a configuration that raft cannot use.
func (ms members) check() error {
	for i, m := range ms {
		switch {
		case m.RaftID == 0 || m.RaftID >= 1<<63: // the upper half contains raft's local targets
			return fmt.Errorf("invalid raft ID %d for controller %d", m.RaftID, m.NodeID)
		case i > 0 && ms[i-1].RaftID >= m.RaftID:
			return fmt.Errorf("controllers are not sorted by raft ID at %d", m.RaftID)
		}
	}

	if ms.voters() == 0 {
		return fmt.Errorf("no voter among %d controllers", len(ms))
	}
	return nil
}

// votersRecord returns the voters in the format that Kafka's tools read (KIP-853).
func (ms members) votersRecord() *wire.VotersRecord {
	rec := &wire.VotersRecord{}
	for _, m := range ms {
		if m.Learner {
			continue
		}
		v := wire.VotersRecordVoter{VoterId: m.NodeID, VoterDirectoryId: m.DirectoryID}
		v.KRaftVersionFeature.MaxSupportedVersion = 1
		for _, e := range m.Endpoints {
			v.Endpoints = append(v.Endpoints, wire.VotersRecordEndpoint{Name: e.Name, Host: e.Host, Port: e.Port})
		}
		rec.Voters = append(rec.Voters, v)
	}
	return rec
}

// append appends brolga's own encoding of the members, which, unlike VotersRecord, includes learners and raft IDs.
func (ms members) append(dst []byte) []byte {
	dst = append(dst, memberVersion)

	dst = wire.AppendUVarint(dst, uint32(len(ms)))
	for _, m := range ms {
		dst = wire.AppendInt64(dst, int64(m.RaftID))
		dst = wire.AppendInt32(dst, m.NodeID)
		dst = wire.AppendUUID(dst, m.DirectoryID)
		dst = wire.AppendBool(dst, m.Learner)
		dst = wire.AppendUVarint(dst, uint32(len(m.Endpoints)))
		for _, e := range m.Endpoints {
			dst = wire.AppendCompactString(dst, e.Name)
			dst = wire.AppendCompactString(dst, e.Host)
			dst = wire.AppendUint16(dst, e.Port)
		}
	}
	return dst
}

// appendConfig appends the members and the mode, in the oldest encoding that can express them.
func appendConfig(dst []byte, ms members, mode Mode) []byte {
	if mode.Explicit() {
		dst = append(dst, configVersion)
		dst = wire.AppendBool(dst, mode.Dynamic)
		dst = wire.AppendInt32(dst, int32(mode.Recoveries))
	}
	return ms.append(dst)
}

// decodeConfig is the inverse of appendConfig.
func decodeConfig(b []byte) (ms members, mode Mode, err error) {
	if len(b) > 0 && b[0] == configVersion {
		r := wire.NewReader(b[1:])
		mode = Mode{Dynamic: r.Bool(), Recoveries: r.Uint32()}
		if r.Err() != nil {
			return nil, mode, fmt.Errorf("failed to decode the quorum mode: %w", r.Err())
		}
		b = r.Rest()
	}

	ms, err = decodeMembers(b)
	return ms, mode, err
}

// decodeMembers is the inverse of members.append.
func decodeMembers(b []byte) (members, error) {
	reader := wire.NewReader(b)
	if v := reader.Int8(); reader.Err() == nil && v != memberVersion {
		return nil, newerFormat("the controller list", int(v), configVersion)
	}

	count := reader.UVarint()
	// A member takes at least 30 bytes.
	if reader.Err() == nil && (count > maxMembers || int(count) > reader.Remaining()/30) {
		return nil, fmt.Errorf("invalid controller list: %d controllers in %d bytes", count, reader.Remaining())
	}

	var ms members
	for range count {
		if reader.Err() != nil {
			break
		}
		ms = append(ms, decodeMember(reader))
	}
	if err := reader.Err(); err != nil {
		return nil, fmt.Errorf("failed to decode the controller list: %w", err)
	}

	if reader.Remaining() != 0 {
		return nil, fmt.Errorf("%d trailing bytes after the controller list", reader.Remaining())
	}
	return ms, ms.check()
}

func decodeMember(reader *wire.Reader) Member {
	member := Member{RaftID: uint64(reader.Int64()), NodeID: reader.Int32(), DirectoryID: reader.UUID(), Learner: reader.Bool()}

	remaining := reader.UVarint()
	// An endpoint takes at least 4 bytes.
	for ; remaining > 0 && reader.Err() == nil && int(remaining) <= reader.Remaining()/4; remaining-- {
		member.Endpoints = append(member.Endpoints, Endpoint{Name: reader.CompactString(), Host: reader.CompactString(), Port: reader.Uint16()})
	}

	if remaining > 0 && reader.Err() == nil {
		// The endpoint count exceeds the remaining bytes. Read past the end, so that the reader reports an error.
		for reader.Err() == nil {
			reader.Int64()
		}
	}
	return member
}

func byRaftID(a, b Member) int { return cmp.Compare(a.RaftID, b.RaftID) }
