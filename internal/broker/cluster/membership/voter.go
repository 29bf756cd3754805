package membership

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Voter keeps this controller's entry in a dynamic quorum up to date (KIP-853). A voter reports changes to its
// endpoints. With controller.quorum.auto.join.enable, an observer requests to become a voter (KIP-1186). A voter
// without a leader checks whether it has been removed, because a removed voter receives no further messages.
type Voter struct {
	VoterOptions

	stop chan struct{}
	done chan struct{}

	leaderlessChecks int       // consecutive checks without a known leader
	warned           time.Time // time of the last warning about a former voter

	mu     sync.Mutex
	conn   *peer.Conn // connection of the request in progress, or nil
	closed bool
}

// VoterOptions configures a Voter.
type VoterOptions struct {
	Log         *slog.Logger
	ClusterID   string
	Self        int32
	DirectoryID wire.UUID         // ID of the metadata directory
	Endpoints   []quorum.Endpoint // this controller's endpoints
	AutoJoin    bool              // controller.quorum.auto.join.enable

	// Replace makes an observer join, even without AutoJoin, if a voter has the same node ID but a different directory.
	Replace bool

	Quorum *quorum.Quorum // nil while this controller is an observer
	// Leader returns the quorum's leader and epoch. Members returns the quorum's members.
	Leader  func() (id, epoch int32)
	Members func() []quorum.Member
	// LeaderAddress returns the active controller's address, or false if it is unknown. Candidates returns the
	// addresses of the controllers that may know the leader.
	LeaderAddress func() (string, bool)
	Candidates    func() []string
	Connection    peer.Options
	// Removed is called when the quorum has removed this controller.
	Removed func()
}

// NewVoter returns a Voter that is not running yet.
func NewVoter(o VoterOptions) *Voter {
	return &Voter{VoterOptions: o, stop: make(chan struct{}), done: make(chan struct{})}
}

// voterPause is the interval between membership checks. Kafka uses controller.quorum.fetch.timeout.ms for this.
const voterPause = 2 * time.Second

// maxLeaderlessChecks is the number of consecutive leaderless checks after which this controller verifies its membership. The
// period is longer than an election.
const maxLeaderlessChecks = 5

// Run performs periodic checks until Close is called. An observer that becomes a voter restarts its node.
func (v *Voter) Run() {
	defer close(v.done)
	for {
		if err := v.step(); err != nil {
			v.Log.Debug("Failed to update this controller's quorum membership", "err", err)
		}
		if !sched.SleepUnless(v.stop, voterPause) {
			return
		}
	}
}

// Close interrupts the current request, stops the running Voter and waits for it.
func (v *Voter) Close() {
	close(v.stop)
	v.mu.Lock()
	v.closed = true
	if v.conn != nil {
		_ = v.conn.Close() // interrupts the running request
	}
	v.mu.Unlock()
	<-v.done
}

// send sends a request to a controller. It uses a new connection, because these requests are rare.
func (v *Voter) send(address string, req wire.Request, resp wire.Message) error {
	return v.withConn(address, func(conn *peer.Conn) error { return conn.RoundTrip(req, NewestVersion(req), resp) })
}

// withConn calls use with a connection that Close interrupts.
func (v *Voter) withConn(address string, use func(*peer.Conn) error) error {
	conn := peer.NewConn(v.Connection, func() (string, bool) { return address, true })

	v.mu.Lock()
	if v.closed {
		v.mu.Unlock()
		return ErrStopped
	}
	v.conn = conn
	v.mu.Unlock()

	err := use(conn)

	v.mu.Lock()
	v.conn = nil
	v.mu.Unlock()
	_ = conn.Close() // the error is ignored because no data can be lost
	return err
}

// sendToLeader sends a request to the active controller, if it is known. code must point to the error code in resp, which is returned
// as the error.
func (v *Voter) sendToLeader(req wire.Request, resp wire.Message, code *wire.ErrorCode) error {
	address, ok := v.LeaderAddress()
	if !ok {
		return wire.NotController
	}
	err := v.send(address, req, resp)
	if err == nil && *code != wire.None {
		err = *code
	}
	return err
}

// step performs one membership check.
func (v *Voter) step() error {
	leader, epoch := v.Leader()
	switch {
	case v.Quorum == nil:
		return v.observe(leader)
	case !v.Quorum.Dynamic() || v.Quorum.Rejoining():
		return nil
	}

	v.leaderlessChecks++
	if leader >= 0 {
		v.leaderlessChecks = 0
	}

	// An update also serves as the check for a removal, because the leader rejects it with VOTER_NOT_FOUND.
	mayBeRemoved := v.leaderlessChecks >= maxLeaderlessChecks
	for _, m := range v.Quorum.Members() {
		if m.RaftID == v.Quorum.RaftID() && (!sameEndpoints(m.Endpoints, v.Endpoints) || mayBeRemoved) {
			return v.update(leader, epoch)
		}
	}
	return nil
}

// observe joins the quorum if configured to. Otherwise it logs a warning if a voter has this node's ID but a directory
// that no longer exists, because that voter silently reduces the quorum's fault tolerance.
func (v *Voter) observe(leader int32) error {
	members := v.Members()
	// A member with this node's ID and another directory is its former self, from before its disk was replaced.
	former := slices.IndexFunc(members, func(m quorum.Member) bool {
		return m.NodeID == v.Self && m.RaftID != quorum.JoinedRaftID(v.DirectoryID) && !m.DirectoryID.IsZero()
	})

	switch {
	case leader < 0: // joining needs a leader
	case former >= 0 && (v.AutoJoin || v.Replace):
		err := v.removeFormer(members[former])
		v.AutoJoin = v.AutoJoin || err == nil // with Replace alone, the next check would find no former voter and not join
		return err
	case v.AutoJoin:
		return v.join()
	case former >= 0 && time.Since(v.warned) >= formerVoterInterval:
		v.warned = time.Now()
		v.Log.Warn(fmt.Sprintf("This controller has lost its metadata log and does not vote. To make it a voter again, run "+
			"kafka-metadata-quorum remove-controller --controller-id %d --controller-directory-id=%s, and then "+
			"kafka-metadata-quorum --command-config <this node's properties> add-controller", v.Self, members[former].DirectoryID))
	}
	return nil
}

// formerVoterInterval is the time between warnings about a voter whose directory has been replaced.
const formerVoterInterval = time.Minute

func sameEndpoints(a, b []quorum.Endpoint) bool {
	order := func(list []quorum.Endpoint) []quorum.Endpoint {
		return slices.SortedFunc(slices.Values(list), func(a, b quorum.Endpoint) int { return cmp.Compare(a.Name, b.Name) })
	}
	return slices.Equal(order(a), order(b))
}

// update reports this voter's endpoints to the leader. A voter whose address has changed does not know the leader,
// because the leader still sends to the old address. In that case it contacts other controllers, whose responses
// identify the leader.
func (v *Voter) update(leader, epoch int32) (err error) {
	if leader == v.Self {
		v.Quorum.Update(v.Quorum.RaftID(), v.Endpoints, func(e error) { err = e })
		return err
	}

	knownEpoch := epoch
	addresses := v.Candidates()
	if address, ok := v.LeaderAddress(); ok {
		addresses = []string{address}
	}

	for _, address := range addresses {
		var redirect string
		for range 3 { // the first controller, plus up to two redirects
			if leader < 0 {
				// A process running on a cloned disk also has no leader, and must not replace the original voter.
				if err = v.checkNotInUse(address); err != nil {
					break
				}
			}
			if redirect, epoch, err = v.updateAt(address, epoch); err == nil || redirect == "" {
				break
			}
			address = redirect
		}

		if err == nil {
			return nil
		}
		// Ignore a leader of an older epoch, which may not know about this voter yet.
		if errors.Is(err, wire.VoterNotFound) && v.leaderlessChecks >= maxLeaderlessChecks && epoch >= knownEpoch {
			v.Removed()
			return nil
		}
	}
	return err
}

// updateAt sends UpdateRaftVoter to one controller. If that rejects it and knows the leader, updateAt returns the leader's address
// and epoch along with the error. Otherwise it returns "" and the given epoch.
func (v *Voter) updateAt(address string, epoch int32) (leaderAddress string, leaderEpoch int32, err error) {
	req := &wire.UpdateRaftVoterRequest{
		ClusterId: &v.ClusterID, CurrentLeaderEpoch: epoch,
		VoterId: v.Self, VoterDirectoryId: v.DirectoryID,
	}
	req.KRaftVersionFeature.MaxSupportedVersion = 1
	for _, e := range v.Endpoints {
		req.Listeners = append(req.Listeners, wire.UpdateRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: e.Port})
	}

	var resp wire.UpdateRaftVoterResponse
	if err = v.send(address, req, &resp); err != nil {
		return "", epoch, err
	}
	if resp.ErrorCode == wire.None {
		return "", epoch, nil
	}

	if l := &resp.CurrentLeader; l.LeaderId >= 0 && l.Host != "" {
		leaderAddress, epoch = net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port))), l.LeaderEpoch
	}
	return leaderAddress, epoch, resp.ErrorCode
}

// join sends AddRaftVoter for this controller.
func (v *Voter) join() error {
	req := &wire.AddRaftVoterRequest{
		ClusterId: &v.ClusterID, TimeoutMs: int32(ForwardTimeout.Milliseconds()),
		VoterId: v.Self, VoterDirectoryId: v.DirectoryID,
	}
	for _, e := range v.Endpoints {
		req.Listeners = append(req.Listeners, wire.AddRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: e.Port})
	}

	var resp wire.AddRaftVoterResponse
	err := v.sendToLeader(req, &resp, &resp.ErrorCode)
	if err == nil {
		v.Log.Info("Request to join the quorum as a voter was accepted", "directoryId", v.DirectoryID.String())
	}
	return err
}

// checkNotInUse returns an error if the controller at an address is in contact with another process with this node ID.
func (v *Voter) checkNotInUse(address string) error {
	return v.withConn(address, func(conn *peer.Conn) error {
		state, err := quorum.QueryPeer(conn, v.Self, v.DirectoryID, quorum.Query{})
		if err == nil && state.InUse {
			return quorum.ErrDuplicateNode
		}
		return err
	})
}

// removeFormer removes the member that has this node ID but a different directory ID, unless that member is still
// running.
func (v *Voter) removeFormer(m quorum.Member) error {
	address, ok := v.LeaderAddress()
	if !ok {
		return wire.NotController
	}
	if err := v.checkNotInUse(address); err != nil {
		return err
	}

	v.Log.Info("Removing this node's previous metadata directory from the quorum", "directoryId", m.DirectoryID.String())
	req := &wire.RemoveRaftVoterRequest{ClusterId: &v.ClusterID, VoterId: m.NodeID, VoterDirectoryId: m.DirectoryID}
	var resp wire.RemoveRaftVoterResponse
	return v.sendToLeader(req, &resp, &resp.ErrorCode)
}
