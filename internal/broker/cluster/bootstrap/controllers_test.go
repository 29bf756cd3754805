package bootstrap

import (
	"context"
	"encoding/binary"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fakeController responds to queries with its state, unless connections fail with err or the login takes too long.
type fakeController struct {
	state quorum.PeerState
	login time.Duration
	err   error
	code  wire.ErrorCode // of its responses
}

func (f fakeController) dial(timeout time.Duration) (net.Conn, error) {
	if f.err != nil {
		return nil, f.err
	}
	if f.login > timeout {
		return nil, os.ErrDeadlineExceeded
	}
	client, conn := net.Pipe()
	go func() {
		defer conn.Close()
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		h, err := wire.DecodeRequestHeader(wire.NewReader(frame))
		if err != nil {
			return
		}
		response := wire.AppendResponseHeader(nil, h.APIKey, h.APIVersion, h.CorrelationID)
		body := f.state.Wire()
		body.ErrorCode = f.code
		response = body.Append(response, h.APIVersion)
		_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(response))), response...))
	}()
	return client, nil
}

func TestNewBrokerWaitsForTheClusterID(t *testing.T) {
	const id = "MkU3OEVBNTcwNTJENDM2Qg"
	cfg, err := config.Load(config.Standalone(), []string{"log.dirs=/a", "process.roles=broker", "node.id=2",
		"listeners=PLAINTEXT://localhost:9092", "controller.listener.names=CONTROLLER", "controller.quorum.voters=1@localhost:1"})
	if err != nil {
		t.Fatal(err)
	}
	var (
		leader    = fakeController{state: quorum.PeerState{NodeID: 1, LeaderID: 1, ClusterID: id, LastIndex: 1, Members: ConfiguredVoters(cfg)}}
		slow      = fakeController{state: leader.state, login: 2 * time.Second}
		starting  = fakeController{state: quorum.PeerState{NodeID: 1, LeaderID: -1, Members: ConfiguredVoters(cfg)}}
		down      = fakeController{err: syscall.ECONNREFUSED}
		rejecting = fakeController{err: peer.ErrLogin}
	)
	foreign := leader
	foreign.state.Members = ConfiguredVoters(cfg)
	foreign.state.Members[0].NodeID = 7
	for name, c := range map[string]struct {
		minutes []fakeController // the controller in each minute, after which the broker is stopped
		await   bool
		wantErr string
	}{
		"slow login":       {minutes: []fakeController{slow}},
		"slow first start": {minutes: []fakeController{starting, down, leader}},
		"pod":              {minutes: []fakeController{down, leader}, await: true},
		"stopped":          {minutes: []fakeController{starting, down}, wantErr: context.DeadlineExceeded.Error()},
		"error response":   {minutes: []fakeController{{code: wire.InvalidRequest}, down, leader}},
		"no answer":        {minutes: []fakeController{down}, wantErr: "no controller reported a cluster ID"},
		"not authorized":   {minutes: []fakeController{{code: wire.ClusterAuthorizationFailed}}, wantErr: "was rejected"},
		"rejected login":   {minutes: []fakeController{down, rejecting}, await: true, wantErr: "was rejected"},
		"other voters":     {minutes: []fakeController{down, foreign}, await: true, wantErr: "has the voters [7]"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), time.Duration(len(c.minutes))*time.Minute-time.Second)
				defer cancel()
				var log strings.Builder
				o := Options{Config: cfg, FS: vfstest.NewMem(), Log: slog.New(slog.NewTextHandler(&log, nil)), AwaitControllers: c.await}
				o.Peer.ConnectTimeout = time.Second
				o.Peer.Dial = func(_ string, timeout time.Duration) (net.Conn, error) {
					return c.minutes[time.Since(began)/time.Minute].dial(timeout)
				}
				got, err := Identify(ctx, o)
				if c.wantErr == "" && (err != nil || got.ClusterID != id) {
					t.Errorf("Identify() = %+v, %v, want the cluster ID %s", got, err, id)
				}
				if c.wantErr != "" && (err == nil || !strings.Contains(err.Error(), c.wantErr)) {
					t.Errorf("Identify() = %+v, %v, want an error with %q", got, err, c.wantErr)
				}
				if len(c.minutes) > 1 && !strings.Contains(log.String(), down.err.Error()) {
					t.Errorf("the log does not say why the broker waited:\n%s", &log)
				}
			})
		})
	}
}

// The third controller starts while the broker's first query is still waiting for the two that are down.
func TestNewBrokerWaitsForAControllerThatAnswersLate(t *testing.T) {
	const id = "MkU3OEVBNTcwNTJENDM2Qg"
	cfg, err := config.Load(config.Standalone(), []string{"log.dirs=/a", "process.roles=broker", "node.id=4",
		"listeners=PLAINTEXT://localhost:9092", "controller.listener.names=CONTROLLER", "controller.quorum.voters=1@a:1,2@b:1,3@c:1"})
	if err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		o := Options{Config: cfg, FS: vfstest.NewMem(), Log: slog.New(slog.DiscardHandler)}
		o.Peer.Dial = func(address string, timeout time.Duration) (net.Conn, error) {
			third := fakeController{state: quorum.PeerState{NodeID: 3, LeaderID: -1, Members: ConfiguredVoters(cfg)}}
			switch {
			case address != "c:1":
				time.Sleep(timeout + time.Millisecond)
				return nil, os.ErrDeadlineExceeded
			case time.Since(began) < time.Second:
				return nil, syscall.ECONNREFUSED
			case time.Since(began) > time.Minute:
				third.state.ClusterID = id
			}
			return third.dial(timeout)
		}

		got, err := Identify(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if got.ClusterID != id {
			t.Errorf("the cluster ID is %q, want %q", got.ClusterID, id)
		}
	})
}
