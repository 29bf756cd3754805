package membership

import (
	"encoding/binary"
	"io"
	"log/slog"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A broker that is fenced, or has had no controller contact for a session timeout, must not rely on its leaderships.
func TestAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewRegistrar(RegistrarOptions{Session: 7 * time.Second})
		if r.Alive() {
			t.Error("alive without a heartbeat response")
		}
		r.recordResponse(time.Now(), false)
		time.Sleep(6 * time.Second)
		if !r.Alive() {
			t.Error("not alive within the session")
		}
		time.Sleep(2 * time.Second)
		if r.Alive() {
			t.Error("alive after the session")
		}
		if r.recordResponse(time.Now(), true); r.Alive() {
			t.Error("alive while fenced")
		}
		if r.recordResponse(time.Now(), false); !r.Alive() {
			t.Error("not alive after it was unfenced")
		}
	})
}

// A broker shuts down if it cannot report a failed directory within log.dir.failure.timeout.ms.
func TestUnreportedDirectoryFailure(t *testing.T) {
	r := NewRegistrar(RegistrarOptions{ReportLimit: 7 * time.Millisecond})
	now := time.Now()
	for _, c := range []struct {
		offline int
		after   time.Duration
		ends    bool
	}{{1, 0, false}, {1, 6 * time.Millisecond, false}, {1, 7 * time.Millisecond, true}, {0, time.Hour, false}} {
		if err := r.unreportedFailure(c.offline, now.Add(c.after)); (err != nil) != c.ends {
			t.Errorf("%d unreported directories after %v: %v", c.offline, c.after, err)
		}
	}
}

func TestHeartbeatsAreSentAtTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []time.Duration
		begin := time.Now()
		conn := peer.NewConn(peer.Options{Dial: func(string, time.Duration) (net.Conn, error) {
			near, far := net.Pipe()
			go acceptBroker(far, func() { got = append(got, time.Since(begin)) })
			return near, nil
		}}, func() (string, bool) { return "controller", true })
		defer conn.Close()
		noDirs := func() []wire.UUID { return nil }
		r := NewRegistrar(RegistrarOptions{
			Log: slog.New(slog.DiscardHandler), Channel: &Channel{Heartbeats: conn}, Interval: 7 * time.Second, Image: metadata.Empty,
			RegisteredAs: func(int64) error { return nil }, OfflineDirs: noDirs, CordonedDirs: noDirs, WantsFence: func() bool { return false },
		})
		go r.Run(noMetadata{}, func(err error) { t.Error(err) })
		time.Sleep(20 * time.Second)
		r.Close()
		if want := []time.Duration{0, 7 * time.Second, 14 * time.Second}; !slices.Equal(got, want) {
			t.Errorf("heartbeats at %v, want %v", got, want)
		}
	})
}

// noMetadata is a metadataView that never waits.
type noMetadata struct{ metadataView }

func (noMetadata) Await(time.Duration, func(*metadata.Image) bool) *metadata.Image { return nil }

// acceptBroker is a controller that accepts every registration and heartbeat.
func acceptBroker(nc net.Conn, onHeartbeat func()) {
	for size := make([]byte, 4); ; {
		if _, err := io.ReadFull(nc, size); err != nil {
			return
		}
		frame := make([]byte, binary.BigEndian.Uint32(size))
		if _, err := io.ReadFull(nc, frame); err != nil {
			return
		}
		h, _ := wire.DecodeRequestHeader(wire.NewReader(frame))
		var resp wire.Message = &wire.BrokerRegistrationResponse{}
		if h.APIKey == wire.APIKeyBrokerHeartbeat {
			onHeartbeat()
			resp = &wire.BrokerHeartbeatResponse{}
		}
		out := resp.Append(wire.AppendResponseHeader(make([]byte, 4), h.APIKey, h.APIVersion, h.CorrelationID), h.APIVersion)
		binary.BigEndian.PutUint32(out, uint32(len(out)-4))
		if _, err := nc.Write(out); err != nil {
			return
		}
	}
}
