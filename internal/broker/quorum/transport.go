package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3/raftpb"
)

// NetworkOptions configures a Network. All fields except Dead, Name, Unreachable, Envelope,
// Rejected and Logger are required.
type NetworkOptions struct {
	Peer        peer.Options
	ClusterID   string
	NodeID      int32
	DirectoryID wire.UUID
	MaxLevel    int16 // see Envelope
	// Address returns a controller's address, or false if it is unknown.
	Address func(raftID uint64) (string, bool)
	// Dead is called when a controller's process has exited: its connection was closed and two further dials were
	// refused.
	Dead func(raftID uint64)
	// Name returns a controller's node ID for log messages.
	Name func(raftID uint64) string
	// Unreachable is called when messages to a controller may have been lost.
	Unreachable func(raftID uint64)
	// Envelope returns the Envelope to send with messages to a controller.
	Envelope func(raftID uint64) Envelope
	// Rejected is called when a controller has rejected messages.
	Rejected func()
	// RetryBackoff is the initial delay after a failed dial. Zero means the default.
	RetryBackoff time.Duration
	Logger       *slog.Logger
}

// Network is a Transport that connects to the controller listeners. Raft messages use a private API, and snapshots use
// FetchSnapshot (KIP-630).
type Network struct {
	opts     NetworkOptions
	stop     chan struct{}
	running  sync.WaitGroup
	querying sync.Map // raft IDs with a query in progress

	mu                    sync.Mutex
	closed, queriesClosed bool
	senders               map[lane]*sender
	fetches               map[uint64]*peer.Conn // connections for FetchSnapshot, by raft ID
	queries               map[uint64]*peer.Conn // connections for Query, by raft ID
}

// NewNetwork returns a Network without connections.
func NewNetwork(opts NetworkOptions) *Network {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if opts.RetryBackoff == 0 {
		opts.RetryBackoff = minRedial
	}
	if opts.Dead == nil {
		opts.Dead = func(uint64) {}
	}
	if opts.Name == nil {
		opts.Name = nameOf
	}
	if opts.Unreachable == nil {
		opts.Unreachable = func(uint64) {}
	}
	if opts.Envelope == nil {
		opts.Envelope = func(uint64) Envelope { return Envelope{} }
	}
	if opts.Rejected == nil {
		opts.Rejected = func() {}
	}

	return &Network{
		opts:    opts,
		stop:    make(chan struct{}),
		senders: make(map[lane]*sender),
		fetches: make(map[uint64]*peer.Conn),
		queries: make(map[uint64]*peer.Conn),
	}
}

// Send implements Transport.
func (n *Network) Send(msgs []*raftpb.Message) {
	for _, m := range msgs {
		if s := n.sender(laneOf(m)); s != nil {
			s.push(m)
		}
	}
}

// lane identifies one of the two connections to a controller. Messages with entries use a separate connection, so that
// large appends on a slow link do not delay heartbeats and responses, which would cause an election.
type lane struct {
	to   uint64
	bulk bool
}

func laneOf(m *raftpb.Message) lane { return lane{to: m.GetTo(), bulk: m.GetType() == raftpb.MsgApp} }

// sender returns the sender of a lane and starts it if needed. It returns nil after Close.
func (n *Network) sender(l lane) *sender {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil
	}

	s := n.senders[l]
	if s == nil {
		s = &sender{net: n, to: l.to, wake: make(chan struct{}, 1)}
		n.senders[l] = s
		n.running.Add(1)
		go s.run()
	}
	return s
}

// FetchSnapshot implements Transport.
func (n *Network) FetchSnapshot(from uint64, id SnapshotID, position int64, maxBytes int) ([]byte, int64, error) {
	conn, err := n.conn(n.fetches, from, true)
	if err != nil {
		return nil, 0, err
	}
	return RequestSnapshot(conn, n.opts.ClusterID, n.opts.NodeID, id, position, maxBytes)
}

var errQueryPending = errors.New("the previous query is still in progress")

// Query implements Peers. It uses a dedicated connection, so that a snapshot transfer cannot delay it.
func (n *Network) Query(raftID uint64, query Query) (PeerState, error) {
	conn, err := n.conn(n.queries, raftID, false) // no version negotiation: an unformatted voter only serves queries
	if err != nil {
		return PeerState{}, err
	}

	// A survey does not wait for slow members, so allow only one query at a time. Concurrent queries would accumulate
	// and share the connection's buffer.
	if _, busy := n.querying.LoadOrStore(raftID, true); busy {
		return PeerState{}, errQueryPending
	}
	defer n.querying.Delete(raftID)

	return QueryPeer(conn, n.opts.NodeID, n.opts.DirectoryID, query)
}

// conn returns the connection to a controller in conns, and creates it if needed.
func (n *Network) conn(conns map[uint64]*peer.Conn, raftID uint64, negotiate bool) (*peer.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed || n.queriesClosed {
		return nil, ErrClosed
	}

	conn := conns[raftID]
	if conn == nil {
		opts := n.opts.Peer
		opts.Negotiate = opts.Negotiate && negotiate
		conn = peer.NewConn(opts, func() (string, bool) { return n.opts.Address(raftID) })
		conns[raftID] = conn
	}
	return conn, nil
}

// Close closes all connections and waits for the goroutines.
func (n *Network) Close() {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return
	}
	n.closed = true
	close(n.stop)
	for _, conn := range n.fetches {
		_ = conn.Close() // the error is ignored because no data can be lost
	}
	n.mu.Unlock()

	n.CloseQueries()
	n.running.Wait()
}

// CloseQueries implements Peers.
func (n *Network) CloseQueries() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.queriesClosed = true
	for _, conn := range n.queries {
		_ = conn.Close() // the error is ignored because no data can be lost
	}
}

// fetchSnapshotVersion is the FetchSnapshot version used between nodes of this release.
const fetchSnapshotVersion = 1

// RequestSnapshot reads a part of another node's snapshot file. The part is valid until the
// next request on conn.
func RequestSnapshot(conn *peer.Conn, clusterID string, nodeID int32, id SnapshotID, position int64, maxBytes int) ([]byte, int64, error) {
	req := &wire.FetchSnapshotRequest{ClusterId: &clusterID, ReplicaId: nodeID, MaxBytes: int32(maxBytes)}
	part := wire.FetchSnapshotRequestPartitionSnapshot{Position: position, CurrentLeaderEpoch: -1}
	part.SnapshotId = wire.FetchSnapshotRequestSnapshotId{EndOffset: id.EndOffset, Epoch: id.Epoch}
	req.Topics = []wire.FetchSnapshotRequestTopicSnapshot{{
		Name: metadataTopic, Partitions: []wire.FetchSnapshotRequestPartitionSnapshot{part},
	}}

	var resp wire.FetchSnapshotResponse
	if err := conn.RoundTrip(req, fetchSnapshotVersion, &resp); err != nil {
		return nil, 0, err
	}
	if resp.ErrorCode != wire.None {
		return nil, 0, fmt.Errorf("failed to fetch a metadata snapshot: %w", resp.ErrorCode)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, 0, fmt.Errorf("failed to fetch a metadata snapshot: %w", errMessage)
	}

	partition := &resp.Topics[0].Partitions[0]
	if partition.ErrorCode != wire.None {
		return nil, 0, fmt.Errorf("failed to fetch a metadata snapshot: %w", partition.ErrorCode)
	}
	return partition.UnalignedRecords, partition.Size, nil
}

// metadataTopic is the topic name of the metadata log.
const metadataTopic = "__cluster_metadata"
