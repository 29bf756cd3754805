package quorum

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The types in this file are sent in tagged fields of RaftMessages (internal/broker/quorum/FORMAT.md). Later releases may append
// fields to each encoding, so the decoders ignore trailing bytes.

// Envelope accompanies raft messages.
type Envelope struct {
	// To is the receiver's metadata directory according to the sender's log, zero if it is not recorded.
	To wire.UUID
	// Replicated is an index up to which every member has stored the log.
	Replicated uint64
	// MaxLevel is the highest level of brolga.version that the sender supports.
	MaxLevel int16
}

func (e Envelope) encode() []byte {
	b := wire.AppendUUID(nil, e.To)
	b = wire.AppendInt64(b, int64(e.Replicated))
	return wire.AppendInt16(b, e.MaxLevel)
}

func decodeEnvelope(b []byte) (Envelope, error) {
	if b == nil {
		return Envelope{}, nil
	}
	r := wire.NewReader(b)
	e := Envelope{To: r.UUID(), Replicated: uint64(r.Int64()), MaxLevel: r.Int16()}
	if r.Err() != nil {
		return Envelope{}, fmt.Errorf("%w: envelope: %w", errMessage, r.Err())
	}
	return e, nil
}

// CheckSender returns an error if the sender of raft messages does not support the finalized level of brolga.version. Dropping
// its messages keeps it from winning an election, after which it would write metadata by the rules of a lower level.
func CheckSender(req *wire.RaftMessagesRequest, finalized int16) error {
	e, err := decodeEnvelope(req.Context)
	switch {
	case err != nil:
		return err
	case e.MaxLevel < finalized:
		return fmt.Errorf("controller %d does not support the finalized brolga.version %d; upgrade it", req.NodeId, finalized)
	}
	return nil
}

// Envelope returns the Envelope to send with messages to the given member.
func (q *Quorum) Envelope(raftID uint64) Envelope {
	q.mu.Lock()
	defer q.mu.Unlock()
	e := Envelope{Replicated: q.hard.Replicated}
	if m := q.members.find(raftID); m != nil {
		e.To = m.DirectoryID
	}
	return e
}

// Action is a membership change that a rejoining controller requests from the leader.
type Action int8

// The actions of a Query.
const (
	ActionNone Action = iota
	// ActionReadmit makes the sender a learner, with its current metadata directory and no acknowledged entries.
	ActionReadmit
	// ActionPromote makes the sender a voter again once it has caught up.
	ActionPromote
)

// Query is a request for a controller's PeerState.
type Query struct {
	// ClusterID is the sender's cluster ID. The receiver ignores Action unless it matches its own.
	ClusterID string
	// From is the first index for which the response should include a fingerprint, or 0 for no fingerprints.
	From   uint64
	Action Action
}

func (query Query) encode() []byte {
	b := wire.AppendCompactString(nil, query.ClusterID)
	b = wire.AppendInt64(b, int64(query.From))
	return wire.AppendInt8(b, int8(query.Action))
}

func decodeQuery(b []byte) (Query, error) {
	if b == nil {
		return Query{}, nil
	}
	r := wire.NewReader(b)
	query := Query{ClusterID: r.CompactString(), From: uint64(r.Int64()), Action: Action(r.Int8())}
	if r.Err() != nil {
		return Query{}, fmt.Errorf("%w: query: %w", errMessage, r.Err())
	}
	return query, nil
}

// maxFingerprints is the number of entries that two nodes compare.
const maxFingerprints = 64

// PeerState is a controller's description of its metadata log.
type PeerState struct {
	LeaderID  int32 // node ID of the controller's current leader, or -1
	LastEpoch int32 // epoch of the controller's last entry
	LastIndex uint64

	ClusterID string // empty if the controller has not been formatted yet
	NodeID    int32
	Term      uint64
	// Active reports whether the controller is the active controller, and has therefore applied every committed entry.
	Active bool
	// Rejoining reports whether the controller is barred from voting because its disk may have lost entries or votes.
	Rejoining bool
	// InUse reports whether the controller is currently exchanging raft messages, as leader or follower, with a process
	// that has the querying node's ID.
	InUse bool
	// Members includes the directory ID of every member that the controller has been in contact with.
	Members []Member
	Mode    Mode
	// Replicated is an index up to which every member has stored the log.
	Replicated uint64
	// Admitted is the result of ActionReadmit: an index at or after the readmission entry, or 0 if the request must be
	// retried.
	Admitted uint64
	// Fingerprints holds term<<32 | CRC for up to maxFingerprints entries, starting at index First.
	First        uint64
	Fingerprints []uint64
	// RestorePlan identifies the backup that a controller is going to restore, while it waits for the first start. It is zero otherwise.
	RestorePlan wire.UUID
	// BootstrapServers is the sorted controller.quorum.bootstrap.servers of an empty controller that is waiting to form a dynamic
	// quorum. It is empty otherwise.
	BootstrapServers string
}

// Member returns the member with the given node ID, or nil.
func (s *PeerState) Member(nodeID int32) *Member { return members(s.Members).ofNode(nodeID) }

// NeverContacted reports whether a node is a voter that has never contacted the controller. Such a voter cannot have
// lost a vote.
func (s *PeerState) NeverContacted(nodeID int32) bool {
	m := s.Member(nodeID)
	return m != nil && !m.Learner && m.DirectoryID.IsZero()
}

// Wire encodes the state as a RaftMessages response.
func (s *PeerState) Wire() *wire.RaftMessagesResponse {
	b := wire.AppendCompactString(nil, s.ClusterID)
	b = wire.AppendInt32(b, s.NodeID)
	for _, v := range []uint64{s.Term, s.Replicated, s.Admitted, s.First} {
		b = wire.AppendInt64(b, int64(v))
	}
	b = wire.AppendBool(b, s.Active)
	b = wire.AppendBool(b, s.Rejoining)
	b = wire.AppendBool(b, s.InUse)

	b = wire.AppendUVarint(b, uint32(len(s.Fingerprints)))
	for _, f := range s.Fingerprints {
		b = wire.AppendInt64(b, int64(f))
	}

	ms := slices.SortedFunc(slices.Values(s.Members), byRaftID)
	b = wire.AppendCompactString(b, string(appendConfig(nil, ms, s.Mode)))
	b = wire.AppendUUID(b, s.RestorePlan)
	b = wire.AppendCompactString(b, s.BootstrapServers)

	state := &wire.RaftState{LeaderId: s.LeaderID, LastEpoch: s.LastEpoch, LastIndex: int64(s.LastIndex)}
	return &wire.RaftMessagesResponse{State: state, Detail: b}
}

// decodePeerState is the inverse of Wire.
func decodePeerState(resp *wire.RaftMessagesResponse) (state PeerState, err error) {
	if resp.State == nil {
		return PeerState{}, fmt.Errorf("%w: the controller state is missing", errMessage)
	}
	state = PeerState{LeaderID: resp.State.LeaderId, LastEpoch: resp.State.LastEpoch, LastIndex: uint64(resp.State.LastIndex)}

	reader := wire.NewReader(resp.Detail)
	state.ClusterID, state.NodeID = reader.CompactString(), reader.Int32()
	state.Term = uint64(reader.Int64())
	state.Replicated = uint64(reader.Int64())
	state.Admitted = uint64(reader.Int64())
	state.First = uint64(reader.Int64())
	state.Active, state.Rejoining, state.InUse = reader.Bool(), reader.Bool(), reader.Bool()

	count := reader.UVarint()
	if count > maxFingerprints || state.First > maxIndex {
		return PeerState{}, fmt.Errorf("%w: %d fingerprints from index %d", errMessage, count, state.First)
	}
	for range count {
		state.Fingerprints = append(state.Fingerprints, uint64(reader.Int64()))
	}

	config := reader.CompactString()
	// The last two fields are optional in the encoding of brolga.version 6.
	if reader.Remaining() >= len(state.RestorePlan) {
		state.RestorePlan = reader.UUID()
	}
	if reader.Remaining() > 0 {
		state.BootstrapServers = reader.CompactString()
	}

	if err = reader.Err(); err == nil {
		state.Members, state.Mode, err = decodeConfig([]byte(config))
	}
	if err != nil {
		return PeerState{}, fmt.Errorf("%w: failed to decode the controller state: %w", errMessage, err)
	}
	return state, nil
}

// QueryPeer sends a query to the controller at the other end of conn. It returns an error if that node is neither a
// member of a quorum nor about to form one.
func QueryPeer(conn *peer.Conn, nodeID int32, directoryID wire.UUID, query Query) (PeerState, error) {
	// The request carries no cluster ID, so that a controller of another cluster responds with its own ID instead of an
	// error.
	req := &wire.RaftMessagesRequest{NodeId: nodeID, DirectoryId: directoryID, Context: query.encode()}
	var resp wire.RaftMessagesResponse
	err := conn.RoundTrip(req, 0, &resp)
	switch {
	case err != nil:
		return PeerState{}, err
	case resp.ErrorCode != wire.None:
		return PeerState{}, resp.ErrorCode
	}
	return decodePeerState(&resp)
}

// HandleQuery responds to a RaftMessages request without messages. With an Action it waits until the change is committed
// or leadership is lost.
func (q *Quorum) HandleQuery(req *wire.RaftMessagesRequest) (*wire.RaftMessagesResponse, error) {
	query, err := decodeQuery(req.Context)
	if err != nil {
		return nil, err
	}

	admitted := false
	if query.Action != ActionNone && query.ClusterID == q.opts.ClusterID {
		done := make(chan error, 1)
		q.handleAction(query.Action, req.NodeId, req.DirectoryId, func(err error) { done <- err })
		admitted = <-done == nil // on failure, the sender retries
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	if q.failed != nil || q.stopped {
		return nil, ErrClosed
	}

	state := q.stateLocked(req.NodeId, query.From)
	if admitted {
		state.Admitted = q.applied
	}
	return state.Wire(), nil
}

// stateLocked returns this controller's state as reported to the node with ID requester. from is Query.From.
func (q *Quorum) stateLocked(requester int32, from uint64) PeerState {
	last := q.table.at(q.table.lastIndex())
	state := PeerState{
		LeaderID:   -1,
		LastEpoch:  int32(last.term),
		LastIndex:  last.index,
		ClusterID:  q.opts.ClusterID,
		NodeID:     q.opts.NodeID,
		Term:       q.hard.Term,
		Active:     q.activeLocked() != 0,
		Rejoining:  !q.mayVoteLocked(),
		Members:    q.knownMembersLocked(),
		Mode:       q.modeLocked(),
		Replicated: q.hard.Replicated,
	}

	if m := q.members.find(q.leaderLocked()); m != nil {
		state.LeaderID = m.NodeID
	}
	if m := q.members.ofNode(requester); m != nil {
		state.InUse = q.inUseLocked(m.RaftID)
	}

	if from > 0 && from <= last.index {
		state.First = max(from, q.table.firstIndex())
		for i := state.First; i <= last.index && i < from+maxFingerprints; i++ {
			state.Fingerprints = append(state.Fingerprints, q.table.fingerprint(i))
		}
	}
	return state
}

// knownMembersLocked returns the members, with every directory ID that this node knows filled in.
func (q *Quorum) knownMembersLocked() members {
	ms := slices.Clone(q.members)
	for i := range ms {
		ms[i].DirectoryID = q.directoryLocked(ms[i].RaftID)
	}
	return ms
}

// queryLocked returns a query for the fingerprints of this log's newest entries.
func (q *Quorum) queryLocked() Query {
	from := q.table.firstIndex()
	if last := q.table.lastIndex(); last >= from+maxFingerprints {
		from = last - maxFingerprints + 1
	}
	return Query{ClusterID: q.opts.ClusterID, From: from}
}
