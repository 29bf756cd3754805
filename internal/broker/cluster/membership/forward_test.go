package membership

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// envelopes is a fake controller that echoes the data of each Envelope request, or never responds if hold is not nil.
type envelopes struct {
	t     *testing.T
	dials atomic.Int32
	hold  chan struct{}
	// arrived receives a value for each envelope that is held.
	arrived chan struct{}
}

func (e *envelopes) forwarder() *Forwarder {
	return NewForwarder(func() *peer.Conn {
		return peer.NewConn(peer.Options{Dial: e.dial}, func() (string, bool) { return "x", true })
	})
}

func (e *envelopes) dial(string, time.Duration) (net.Conn, error) {
	e.dials.Add(1)
	near, far := net.Pipe()
	go e.serve(far)
	return near, nil
}

func (e *envelopes) serve(nc net.Conn) {
	defer nc.Close()
	for {
		size := make([]byte, 4)
		if _, err := io.ReadFull(nc, size); err != nil {
			return
		}
		frame := make([]byte, binary.BigEndian.Uint32(size))
		if _, err := io.ReadFull(nc, frame); err != nil {
			return
		}
		if e.hold != nil {
			if e.arrived != nil {
				e.arrived <- struct{}{}
			}
			<-e.hold
			return
		}
		r := wire.NewReader(frame)
		h, err := wire.DecodeRequestHeader(r)
		var req wire.EnvelopeRequest
		if req.Decode(r, h.APIVersion); err != nil || r.Err() != nil {
			e.t.Error(err, r.Err())
			return
		}
		out := wire.AppendResponseHeader([]byte{0, 0, 0, 0}, h.APIKey, h.APIVersion, h.CorrelationID)
		out = (&wire.EnvelopeResponse{ResponseData: req.RequestData}).Append(out, h.APIVersion)
		binary.BigEndian.PutUint32(out, uint32(len(out)-4))
		if _, err := nc.Write(out); err != nil {
			return
		}
	}
}

// Many concurrent requests share a few connections, and each gets its own response.
func TestForwarding(t *testing.T) {
	e := &envelopes{t: t}
	f := e.forwarder()
	defer f.Close()
	var wg sync.WaitGroup
	for i := range 100 {
		wg.Go(func() {
			data := bytes.Repeat([]byte{byte(i)}, 1000)
			resp, err := f.Forward(&wire.EnvelopeRequest{RequestData: data})
			if err != nil || !bytes.Equal(resp.ResponseData, data) {
				t.Errorf("request %d: %v", i, err)
			}
		})
	}
	wg.Wait()
	if n := e.dials.Load(); n > maxForwarding {
		t.Errorf("%d connections", n)
	}
}

// If a request could not be sent, the error must indicate that it is safe to retry.
func TestForwardingWithoutController(t *testing.T) {
	refuse := func(string, time.Duration) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
	for name, address := range map[string]func() (string, bool){
		"unknown": func() (string, bool) { return "", false },
		"dead":    func() (string, bool) { return "x", true },
	} {
		f := NewForwarder(func() *peer.Conn { return peer.NewConn(peer.Options{Dial: refuse}, address) })
		if _, err := f.Forward(&wire.EnvelopeRequest{}); !errors.Is(err, wire.NotController) {
			t.Errorf("%s: %v", name, err)
		}
		f.Close()
		if _, err := f.Forward(&wire.EnvelopeRequest{}); !errors.Is(err, wire.NotController) {
			t.Errorf("%s, closed: %v", name, err)
		}
	}
}

// The outcome of a request that was sent is unknown, so the error must not be NotController.
func TestForwardingConnectionLost(t *testing.T) {
	e := &envelopes{t: t, hold: make(chan struct{})}
	f := e.forwarder()
	defer f.Close()
	close(e.hold)
	if _, err := f.Forward(&wire.EnvelopeRequest{}); err == nil || errors.Is(err, wire.NotController) {
		t.Errorf("cut off: %v", err)
	}
}

// Close fails the requests that are waiting for an unresponsive controller.
func TestForwarderClose(t *testing.T) {
	e := &envelopes{t: t, hold: make(chan struct{}), arrived: make(chan struct{})}
	defer close(e.hold)
	f := e.forwarder()
	result := make(chan error, 1)
	go func() {
		_, err := f.Forward(&wire.EnvelopeRequest{RequestData: []byte("x")})
		result <- err
	}()
	<-e.arrived
	f.Close()
	select {
	case err := <-result:
		if err == nil || errors.Is(err, wire.NotController) {
			t.Errorf("closed: %v", err)
		}
	case <-time.After(waittest.Timeout):
		t.Error("a request is still in progress")
	}
}
