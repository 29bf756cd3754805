package membership

import (
	"cmp"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/quorum"
	"github.com/brolga-io/brolga/internal/wire"
)

// Voter keeps this controller's entry in a dynamic quorum (KIP-853) up to date. A voter
// whose endpoints have changed reports them. With controller.quorum.auto.join.enable, an
// observer asks to become a voter (KIP-1186). A controller without a leader asks others
// whether it is still a voter, because a removed one is sent nothing any more.
type Voter struct {
	VoterOptions

	stop chan struct{}
	done chan struct{}

	silent int // consecutive checks without a known leader

	mu     sync.Mutex
	conn   *peer.Conn // of the running request, or nil
	closed bool
}

// VoterOptions describe this controller and how it reaches the others.
type VoterOptions struct {
	Log         *slog.Logger
	ClusterID   string
	Self        int32
	DirectoryID wire.UUID         // of its metadata directory
	Endpoints   []quorum.Endpoint // of this controller
	AutoJoin    bool              // controller.quorum.auto.join.enable

	Quorum *quorum.Quorum // nil while it only observes
	// Leader returns the leader of the quorum and its epoch, Members the voters and observers.
	Leader  func() (id, epoch int32)
	Members func() []quorum.Member
	// LeaderAddress is where the active controller listens, false if unknown; candidates
	// are all that may know.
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

// voterPause is the interval of the checks. Kafka's is controller.quorum.fetch.timeout.ms.
const voterPause = 2 * time.Second

// silentChecks is how many checks without a leader it takes until this controller doubts its
// membership: longer than an election.
const silentChecks = 5

// Run checks for as long as this controller is a voter or wants to be one. An observer that
// becomes a voter restarts its quorum, which ends Run too.
func (v *Voter) Run() {
	defer close(v.done)
	for {
		if done, err := v.step(); err != nil {
			v.Log.Debug("The quorum was asked for this controller's place in it and refused", "err", err)
		} else if done {
			return
		}
		select {
		case <-v.stop:
			return
		case <-time.After(voterPause):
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

// ask sends a request to a controller on a new connection, because these requests are rare.
func (v *Voter) ask(address string, req wire.Request, resp wire.Message) error {
	conn := peer.NewConn(v.Connection, func() (string, bool) { return address, true })
	v.mu.Lock()
	if v.closed {
		v.mu.Unlock()
		return ErrStopped
	}
	v.conn = conn
	v.mu.Unlock()
	err := conn.RoundTrip(req, NewestVersion(req), resp)
	v.mu.Lock()
	v.conn = nil
	v.mu.Unlock()
	_ = conn.Close() // nothing is lost with it
	return err
}

// askLeader sends a request to the active controller, if it is known.
func (v *Voter) askLeader(req wire.Request, resp wire.Message, code *wire.ErrorCode) error {
	address, ok := v.LeaderAddress()
	if !ok {
		return wire.NotController
	}
	err := v.ask(address, req, resp)
	if err == nil && *code != wire.None {
		err = *code
	}
	return err
}

// step does what is needed next, if anything.
func (v *Voter) step() (done bool, err error) {
	leader, epoch := v.Leader()
	switch {
	case v.Quorum == nil && !v.AutoJoin:
		return true, nil
	case v.Quorum == nil:
		return false, v.join()
	}
	if v.silent++; leader >= 0 {
		v.silent = 0
	}
	for _, m := range v.Quorum.Members() {
		if m.RaftID == v.Quorum.RaftID() && (!sameEndpoints(m.Endpoints, v.Endpoints) || v.silent >= silentChecks) {
			return false, v.update(leader, epoch)
		}
	}
	return false, nil
}

func sameEndpoints(a, b []quorum.Endpoint) bool {
	order := func(list []quorum.Endpoint) []quorum.Endpoint {
		return slices.SortedFunc(slices.Values(list), func(a, b quorum.Endpoint) int { return cmp.Compare(a.Name, b.Name) })
	}
	return slices.Equal(order(a), order(b))
}

// update reports this voter's endpoints. If it has moved, the leader looks for it at its old
// address, so it does not know the leader. Then it asks other controllers, whose responses
// name the leader.
func (v *Voter) update(leader, epoch int32) (err error) {
	if leader == v.Self {
		v.Quorum.Update(v.Quorum.RaftID(), v.Endpoints, func(e error) { err = e })
		return err
	}
	addresses, known := v.Candidates(), epoch
	if address, ok := v.LeaderAddress(); ok {
		addresses = []string{address}
	}
	for _, address := range addresses {
		var next string
		for range 3 { // the first controller, and later leaders
			if next, epoch, err = v.updateAt(address, epoch); err == nil || next == "" {
				break
			}
			address = next
		}
		if err == nil {
			return nil
		}
		// A leader with older metadata may not know its own election yet.
		if errors.Is(err, wire.VoterNotFound) && v.silent >= silentChecks && epoch >= known {
			v.Removed()
			return nil
		}
	}
	return err
}

// updateAt asks one controller. If it refuses, its response names the leader and the epoch.
func (v *Voter) updateAt(address string, epoch int32) (leaderAt string, leaderEpoch int32, err error) {
	req := &wire.UpdateRaftVoterRequest{ClusterId: &v.ClusterID, CurrentLeaderEpoch: epoch,
		VoterId: v.Self, VoterDirectoryId: v.DirectoryID}
	req.KRaftVersionFeature.MaxSupportedVersion = 1
	for _, e := range v.Endpoints {
		req.Listeners = append(req.Listeners, wire.UpdateRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: e.Port})
	}
	var resp wire.UpdateRaftVoterResponse
	if err = v.ask(address, req, &resp); err != nil {
		return "", epoch, err
	}
	if resp.ErrorCode == wire.None {
		return "", epoch, nil
	}
	if l := &resp.CurrentLeader; l.LeaderId >= 0 && l.Host != "" {
		leaderAt, epoch = net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port))), l.LeaderEpoch
	}
	return leaderAt, epoch, resp.ErrorCode
}

// join asks to become a voter. A former member with the same node id but another metadata
// directory has to be removed first: it can never vote again.
func (v *Voter) join() error {
	for _, m := range v.Members() {
		if m.NodeID == v.Self && m.DirectoryID != v.DirectoryID && !m.DirectoryID.IsZero() && !m.Learner {
			return v.removeFormer(m)
		}
	}
	req := &wire.AddRaftVoterRequest{ClusterId: &v.ClusterID, TimeoutMs: int32(ForwardTimeout.Milliseconds()),
		VoterId: v.Self, VoterDirectoryId: v.DirectoryID}
	for _, e := range v.Endpoints {
		req.Listeners = append(req.Listeners, wire.AddRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: e.Port})
	}
	var resp wire.AddRaftVoterResponse
	err := v.askLeader(req, &resp, &resp.ErrorCode)
	if err == nil {
		v.Log.Info("This controller has asked the quorum to take it in, and may", "directoryId", v.DirectoryID.String())
	}
	return err
}

func (v *Voter) removeFormer(m quorum.Member) error {
	v.Log.Info("Removing the controller that this node was with an earlier metadata directory from the quorum",
		"directoryId", m.DirectoryID.String())
	req := &wire.RemoveRaftVoterRequest{ClusterId: &v.ClusterID, VoterId: m.NodeID, VoterDirectoryId: m.DirectoryID}
	var resp wire.RemoveRaftVoterResponse
	return v.askLeader(req, &resp, &resp.ErrorCode)
}
