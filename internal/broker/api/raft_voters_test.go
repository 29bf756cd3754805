package api

import (
	"log/slog"
	"net"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// leaderRole is a quorum.Role that reports the start of a leadership.
type leaderRole chan int32

func (l leaderRole) Lead(epoch int32) { l <- epoch }
func (l leaderRole) Resign()          {}

// TestUpdateRaftVoter verifies that a voter can update its address, and that invalid requests are rejected as in Kafka,
// with the current leader in the response.
func TestUpdateRaftVoter(t *testing.T) {
	role := make(leaderRole, 1)
	q, err := quorum.Open(quorum.Options{FS: vfstest.NewMem(), Dir: "meta", NodeID: 1, DirectoryID: wire.UUID{5}, Role: role})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { q.Close() })
	q.Start()
	epoch := <-role
	b := newDataBroker(t)
	b.api.MetadataLog, b.api.Quorum, b.api.ClusterID = q, q.Status, "mine"
	b.api.Log = slog.New(slog.DiscardHandler)
	b.api.Dial = func(address string, _ time.Duration) (net.Conn, error) {
		if address != "new:77" {
			return nil, syscall.ECONNREFUSED
		}
		conn, _ := net.Pipe()
		return conn, nil
	}
	b.api.ControllerListeners = []string{listenerName}
	c := b.client()
	other, mine := "other", "mine"
	for _, tc := range []struct {
		name  string
		spoil func(r *wire.UpdateRaftVoterRequest)
		want  wire.ErrorCode
	}{
		{"another cluster", func(r *wire.UpdateRaftVoterRequest) { r.ClusterId = &other }, wire.InconsistentClusterId},
		{"an old epoch", func(r *wire.UpdateRaftVoterRequest) { r.CurrentLeaderEpoch-- }, wire.FencedLeaderEpoch},
		{"a future epoch", func(r *wire.UpdateRaftVoterRequest) { r.CurrentLeaderEpoch++ }, wire.UnknownLeaderEpoch},
		{"no directory", func(r *wire.UpdateRaftVoterRequest) { r.VoterDirectoryId = wire.UUID{} }, wire.InvalidRequest},
		{"no node", func(r *wire.UpdateRaftVoterRequest) { r.VoterId = -1 }, wire.InvalidRequest},
		{"no place", func(r *wire.UpdateRaftVoterRequest) { r.Listeners = nil }, wire.InvalidRequest},
		{"another listener", func(r *wire.UpdateRaftVoterRequest) { r.Listeners[0].Name = "X" }, wire.InvalidRequest},
		{"versions upside down", func(r *wire.UpdateRaftVoterRequest) { r.KRaftVersionFeature.MinSupportedVersion = 2 }, wire.InvalidRequest},
		{"too old", func(r *wire.UpdateRaftVoterRequest) { r.KRaftVersionFeature.MaxSupportedVersion = 0 }, wire.InvalidRequest},
		{"a stranger", func(r *wire.UpdateRaftVoterRequest) { r.VoterId = 9 }, wire.VoterNotFound},
		{"its former self", func(r *wire.UpdateRaftVoterRequest) { r.VoterDirectoryId = wire.UUID{6} }, wire.VoterNotFound},
		{"an unreachable address", func(r *wire.UpdateRaftVoterRequest) { r.Listeners[0].Port = 78 }, wire.RequestTimedOut},
		{"the voter", func(*wire.UpdateRaftVoterRequest) {}, wire.None},
		{"the voter again", func(*wire.UpdateRaftVoterRequest) {}, wire.None},
	} {
		req := &wire.UpdateRaftVoterRequest{ClusterId: &mine, CurrentLeaderEpoch: epoch, VoterId: 1, VoterDirectoryId: wire.UUID{5},
			Listeners: []wire.UpdateRaftVoterRequestListener{{Name: listenerName, Host: "new", Port: 77}}}
		req.KRaftVersionFeature.MaxSupportedVersion = 1
		tc.spoil(req)
		for q.Status().Changing { // the previous response did not wait for the commit
			runtime.Gosched()
		}
		var resp wire.UpdateRaftVoterResponse
		c.roundTrip(req, 0, &resp)
		expectEqual(t, resp.ErrorCode, tc.want, "%s: error", tc.name)
		expectEqual(t, resp.CurrentLeader.LeaderId, 1, "%s: leader", tc.name)
		expectEqual(t, resp.CurrentLeader.LeaderEpoch, epoch, "%s: leader epoch", tc.name)
	}
	var shown wire.DescribeQuorumResponse
	c.roundTrip(quorumRequest("__cluster_metadata", 0), 2, &shown)
	for len(shown.Nodes) != 1 || len(shown.Nodes[0].Listeners) != 1 { // the response did not wait for the commit
		c.roundTrip(quorumRequest("__cluster_metadata", 0), 2, &shown)
	}
	l := shown.Nodes[0].Listeners[0]
	expectEqual(t, l.Host, "new", "host of the voter")
	expectEqual(t, l.Port, 77, "port of the voter")
	expectEqual(t, l.Name, listenerName, "listener of the voter")
}

// TestUpdateRaftVoterOfALearner verifies that a learner does not get VOTER_NOT_FOUND, which would make it leave the
// quorum.
func TestUpdateRaftVoterOfALearner(t *testing.T) {
	role := make(leaderRole, 1)
	q, err := quorum.Open(quorum.Options{FS: vfstest.NewMem(), Dir: "meta", NodeID: 1, DirectoryID: wire.UUID{5}, Role: role})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { q.Close() })
	q.Start()
	epoch := <-role
	b := newDataBroker(t)
	b.api.MetadataLog, b.api.Quorum, b.api.ClusterID = q, q.Status, "mine"
	b.api.ControllerListeners = []string{listenerName}
	learner := quorum.Member{RaftID: quorum.JoinedRaftID(wire.UUID{7}), NodeID: 2, DirectoryID: wire.UUID{7}}
	if err := awaitChange(func(done func(error)) { q.AddLearner(learner, done) }); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[wire.UUID]wire.ErrorCode{{7}: wire.RequestTimedOut, {8}: wire.VoterNotFound} {
		req := &wire.UpdateRaftVoterRequest{CurrentLeaderEpoch: epoch, VoterId: 2, VoterDirectoryId: dir,
			Listeners: []wire.UpdateRaftVoterRequestListener{{Name: listenerName, Host: "h", Port: 77}}}
		req.KRaftVersionFeature.MaxSupportedVersion = 1
		var resp wire.UpdateRaftVoterResponse
		if b.client().roundTrip(req, 0, &resp); resp.ErrorCode != want {
			t.Errorf("directory %v: %s", dir, resp.ErrorCode.Name())
		}
	}
}
