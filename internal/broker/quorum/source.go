package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Source supplies the committed log to an observer.
type Source interface {
	// Verify sends the query to the controller that the next Fetch will use and passes the response to check, at most
	// once per connection. After an error it moves on to another controller. The error wraps ErrNoSource if check has
	// returned ErrDiverged or ErrOtherVoters for all controllers.
	Verify(query Query, check func(PeerState) error) error
	// Fetch returns committed batches starting at offset; lastEpoch is the epoch of the batch that ends there. If there
	// are no new records, it returns after about half a second. The batches are valid until the next call.
	Fetch(offset int64, lastEpoch int32) (Fetched, error)
	// FetchSnapshot is like Transport.FetchSnapshot. It uses the controller that served the last Fetch.
	FetchSnapshot(id SnapshotID, position int64, maxBytes int) (part []byte, size int64, err error)
	// Close aborts calls in progress.
	Close()
}

// Fetched is the response to an observer's fetch.
type Fetched struct {
	FetchResult
	// LeaderID is the node ID of the active controller in LeaderEpoch, -1 if unknown.
	LeaderID, LeaderEpoch int32
}

const (
	// fetchWaitMs is how long a controller delays a fetch when there are no new records. A controller that does not
	// respond within fetchTimeout is considered unresponsive, and another one is tried.
	fetchWaitMs  = 500
	fetchTimeout = time.Second
	// maxSkipped is the number of times that an unresponsive controller is skipped during an election before it is
	// tried again.
	maxSkipped = 3
	// fetchMaxBytes is the approximate size of one response.
	fetchMaxBytes = 1 << 20
	// fetchVersion is the Fetch version between nodes of this release.
	fetchVersion = 17
)

// metadataTopicID is the topic ID of the metadata log.
var metadataTopicID = wire.UUID{15: 1}

// NetworkSource is a Source that connects to the controllers. It prefers the active controller, and otherwise uses the
// same controller until a request fails.
type NetworkSource struct {
	nodeID      int32
	directoryID wire.UUID
	clusterID   string
	candidates  func() []string
	addressOf   func(nodeID int32) (string, bool)
	conn        *peer.Conn

	req  wire.FetchRequest
	resp wire.FetchResponse

	// mu guards the fields of this group. It is not held during a request, because the connection calls address.
	mu        sync.Mutex
	next      int              // index of the next candidate, modulo their number
	endpoints map[int32]string // addresses of active controllers, by node ID
	current   string           // current address; empty to try the next candidate
	epoch     int32            // epoch of the last reported leader
	// unresponsive is the address of a controller that failed in unresponsiveEpoch. Until a new leader is elected,
	// redirects to it are ignored and it is skipped as a candidate up to maxSkipped times.
	unresponsive      string
	unresponsiveEpoch int32
	skipped           int

	// Owned by the goroutine that fetches.
	verified  string          // the address of the connection that Verify has accepted, or ""
	diverged  map[string]bool // addresses that Verify has rejected since the last accepted one
	observers map[string]bool // addresses that responded as non-members during the same period
	log       *slog.Logger
}

// ErrNoSource means that no controller has a log that is consistent with this observer's.
var ErrNoSource = errors.New("no controller has a metadata log that matches this node's")

// NetworkSourceOptions configures a NetworkSource; all fields are required.
type NetworkSourceOptions struct {
	Peer        peer.Options
	ClusterID   string
	NodeID      int32
	DirectoryID wire.UUID
	// Candidates returns the addresses of controllers. AddressOf returns the address of the
	// controller with a node ID, or false if it is unknown.
	Candidates func() []string
	AddressOf  func(nodeID int32) (string, bool)
	Logger     *slog.Logger
}

// NewNetworkSource returns a source that is not connected yet.
func NewNetworkSource(opts NetworkSourceOptions) *NetworkSource {
	s := &NetworkSource{
		nodeID:      opts.NodeID,
		directoryID: opts.DirectoryID,
		clusterID:   opts.ClusterID,
		candidates:  opts.Candidates,
		addressOf:   opts.AddressOf,
		diverged:    map[string]bool{},
		observers:   map[string]bool{},
		log:         opts.Logger,
	}

	opts.Peer.RequestTimeout, opts.Peer.ConnectTimeout = fetchTimeout, fetchTimeout
	opts.Peer.Repeatable = true // a broken connection then fails the request, so that Verify checks every new connection
	s.conn = peer.NewConn(opts.Peer, s.address)
	return s
}

// address returns the address for the next request.
func (s *NetworkSource) address() (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == "" {
		all := s.candidates()
		if len(all) == 0 {
			return "", false
		}
		if all[s.next%len(all)] == s.unresponsive && s.skipped < maxSkipped {
			s.skipped++
			s.next++
		}
		s.current = all[s.next%len(all)]
		s.next++
	}
	return s.current, true
}

// Verify implements Source.
func (s *NetworkSource) Verify(query Query, check func(PeerState) error) error {
	address, ok := s.address()
	if !ok {
		return peer.ErrNoAddress
	}
	if address == s.verified {
		return nil
	}

	state, err := QueryPeer(s.conn, s.nodeID, s.directoryID, query)
	noResponse := err != nil
	if !noResponse {
		err = check(state)
	}
	if err == nil {
		s.verified = address
		clear(s.diverged)
		clear(s.observers)
		return nil
	}

	s.mu.Lock()
	if noResponse {
		s.unresponsive, s.unresponsiveEpoch, s.skipped = s.current, s.epoch, 0
	}
	s.current, s.verified = "", ""
	s.mu.Unlock()

	if err == error(wire.NotController) { // the node is an observer, possibly this node itself
		s.observers[address] = true
	}
	if !errors.Is(err, ErrDiverged) && !errors.Is(err, ErrOtherVoters) {
		return err
	}

	if !s.diverged[address] {
		s.log.Error("Skipping a controller whose metadata log does not match this node's log", "controller", address, "err", err)
	}
	s.diverged[address] = true

	// The observer gives up only when every candidate is known to be useless. One that is merely unreachable may still match.
	mayMatch := func(address string) bool { return !s.diverged[address] && !s.observers[address] }
	if slices.ContainsFunc(s.candidates(), mayMatch) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrNoSource, err)
}

// Fetch implements Source.
func (s *NetworkSource) Fetch(offset int64, lastEpoch int32) (Fetched, error) {
	fetched, err := s.fetch(offset, lastEpoch)

	// addressOf may call Endpoint, so it runs before mu is acquired.
	leader := ""
	if err == nil && fetched.LeaderID >= 0 {
		leader, _ = s.addressOf(fetched.LeaderID)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil:
		s.unresponsive = s.current
		s.unresponsiveEpoch = s.epoch
		s.skipped = 0
		s.current = ""
		s.verified = ""
	case fetched.LeaderID < 0:
		s.current = "" // the controller has no leader and may be partitioned
	default:
		s.epoch = fetched.LeaderEpoch
		// Until the next election, a controller may keep naming a leader that has already failed this observer.
		leaderFailed := leader == s.unresponsive && fetched.LeaderEpoch <= s.unresponsiveEpoch
		if leader != "" && !leaderFailed {
			s.current = leader
		}
	}
	return fetched, err
}

// fetch sends one Fetch request to the current controller.
func (s *NetworkSource) fetch(offset int64, lastEpoch int32) (Fetched, error) {
	req, resp := &s.req, &s.resp
	req.SetDefaults()
	req.ClusterId = &s.clusterID
	req.ReplicaState = wire.FetchRequestReplicaState{ReplicaId: s.nodeID, ReplicaEpoch: -1}
	req.MaxWaitMs, req.MinBytes, req.MaxBytes = fetchWaitMs, 1, fetchMaxBytes

	var part wire.FetchRequestFetchPartition
	part.SetDefaults()
	part.FetchOffset, part.LastFetchedEpoch, part.PartitionMaxBytes = offset, lastEpoch, fetchMaxBytes
	part.ReplicaDirectoryId = s.directoryID
	req.Topics = append(req.Topics, wire.FetchRequestFetchTopic{TopicId: metadataTopicID, Partitions: []wire.FetchRequestFetchPartition{part}})

	if err := s.conn.RoundTrip(req, fetchVersion, resp); err != nil {
		return Fetched{}, err
	}
	if resp.ErrorCode != wire.None {
		return Fetched{}, fmt.Errorf("failed to fetch the metadata log: %w", resp.ErrorCode)
	}
	if len(resp.Responses) != 1 || len(resp.Responses[0].Partitions) != 1 {
		return Fetched{}, fmt.Errorf("failed to fetch the metadata log: %w", errMessage)
	}

	for _, e := range resp.NodeEndpoints {
		s.cacheEndpoint(e.NodeId, net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))))
	}
	return s.parsePartition(&resp.Responses[0].Partitions[0])
}

// maxEndpoints limits the number of cached addresses.
const maxEndpoints = 100

// cacheEndpoint caches the address of a controller. A full cache is emptied.
func (s *NetworkSource) cacheEndpoint(nodeID int32, address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.endpoints == nil || len(s.endpoints) >= maxEndpoints {
		s.endpoints = make(map[int32]string)
	}
	s.endpoints[nodeID] = address
}

// Endpoint returns the address of a node that a fetch response reported as the active controller.
func (s *NetworkSource) Endpoint(nodeID int32) (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	address, ok := s.endpoints[nodeID]
	return address, ok
}

// parsePartition converts the partition of a Fetch response. A negative end offset marks an absent snapshot or diverging epoch.
func (s *NetworkSource) parsePartition(partition *wire.FetchResponsePartitionData) (Fetched, error) {
	if partition.ErrorCode != wire.None {
		return Fetched{}, fmt.Errorf("failed to fetch the metadata log: %w", partition.ErrorCode)
	}

	fetched := Fetched{LeaderID: partition.CurrentLeader.LeaderId, LeaderEpoch: partition.CurrentLeader.LeaderEpoch}
	fetched.Batches, fetched.HighWatermark, fetched.LogStartOffset = partition.Records, partition.HighWatermark, partition.LogStartOffset
	if partition.SnapshotId.EndOffset >= 0 {
		fetched.Snapshot = &SnapshotID{EndOffset: partition.SnapshotId.EndOffset, Epoch: partition.SnapshotId.Epoch}
	}
	if partition.DivergingEpoch.EndOffset >= 0 {
		fetched.Diverged = true
		fetched.Diverging = SnapshotID{EndOffset: partition.DivergingEpoch.EndOffset, Epoch: partition.DivergingEpoch.Epoch}
	}
	return fetched, nil
}

// FetchSnapshot implements Source. A retry after an error goes to the same controller, because others may not have this
// snapshot. The next Fetch detects whether the controller is down.
func (s *NetworkSource) FetchSnapshot(id SnapshotID, position int64, maxBytes int) ([]byte, int64, error) {
	part, size, err := RequestSnapshot(s.conn, s.clusterID, s.nodeID, id, position, maxBytes)
	if err != nil {
		s.verified = ""
	}
	return part, size, err
}

// Close implements Source.
func (s *NetworkSource) Close() { _ = s.conn.Close() } // the error is ignored because no data can be lost
