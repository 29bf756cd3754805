package peer

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// openTestPipe opens a pipe that collects the hosts in the responses.
func openTestPipe(t *testing.T, o Options, address string) (*Pipe, *[]string) {
	t.Helper()
	var hosts []string
	p, err := OpenPipe(o, address, wire.APIKeyFindCoordinator, testVersion, func(r *wire.Reader) error {
		var resp wire.FindCoordinatorResponse
		resp.Decode(r, testVersion)
		hosts = append(hosts, resp.Host)
		return r.Err()
	})
	if err != nil {
		t.Fatal(err)
	}
	return p, &hosts
}

// TestPipeDoesNotWaitForResponses verifies that all requests are sent before the first response arrives.
func TestPipeDoesNotWaitForResponses(t *testing.T) {
	a := newFakeServer(t)
	var held []wire.RequestHeader
	last := make(chan struct{})
	a.on(func(nc net.Conn, h wire.RequestHeader, req *wire.FindCoordinatorRequest) bool {
		if held = append(held, h); len(held) < 4 {
			return true
		}
		for i, h := range held {
			send(nc, h.CorrelationID, fmt.Sprint(i))
		}
		close(last)
		return true
	})
	address, _ := listenLoopback(t, a)
	p, hosts := openTestPipe(t, Options{}, address)
	for range 4 {
		if err := p.Write(&wire.FindCoordinatorRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	<-last
	a.breakAll()
	<-p.Done()
	if !slices.Equal(*hosts, []string{"0", "1", "2", "3"}) || !p.Lost() {
		t.Errorf("answers %q, then %v", *hosts, p.Err())
	}
	p.Close()
}

func TestPipeReportsLossImmediately(t *testing.T) {
	a := newFakeServer(t)
	address, stop := listenLoopback(t, a)
	reported := make(chan error, 1)
	p, _ := openTestPipe(t, Options{OnLost: func(err error) { reported <- err }}, address)
	defer p.Close()
	p.Write(&wire.FindCoordinatorRequest{})
	<-a.connected
	stop()
	a.breakAll()
	if err := <-reported; !lost(err) {
		t.Errorf("told %v", err)
	}
	if _, err := OpenPipe(Options{}, address, wire.APIKeyFindCoordinator, testVersion, nil); !Refused(err) {
		t.Errorf("dial without a listener: %v", err)
	}
}

func TestPipeCloseIsNotReportedAsLoss(t *testing.T) {
	a := newFakeServer(t)
	p, _ := openTestPipe(t, Options{Dial: a.dial, OnLost: func(err error) { t.Errorf("lost: %v", err) }}, "x")
	p.Close()
	if !errors.Is(p.Err(), ErrClosed) || p.Lost() {
		t.Errorf("ended with %v", p.Err())
	}
	if err := p.Write(&wire.FindCoordinatorRequest{}); err == nil {
		t.Error("closed pipe accepted a request")
	}
}

// TestPipeFailsWhenPeerStopsReading verifies that a write times out if the peer stops reading.
func TestPipeFailsWhenPeerStopsReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		dial := func(string, time.Duration) (net.Conn, error) { return near, nil }
		p, _ := openTestPipe(t, Options{Dial: dial, RequestTimeout: time.Second}, "x")
		begin := time.Now()
		if err := p.Write(&wire.FindCoordinatorRequest{}); err == nil || time.Since(begin) != time.Second {
			t.Errorf("%v after %v", err, time.Since(begin))
		}
		<-p.Done()
		p.Close()
	})
}

func TestPipeRejectsOutOfOrderResponses(t *testing.T) {
	a := newFakeServer(t)
	a.on(func(nc net.Conn, h wire.RequestHeader, _ *wire.FindCoordinatorRequest) bool {
		return send(nc, h.CorrelationID+1, "x")
	})
	p, hosts := openTestPipe(t, Options{Dial: a.dial}, "x")
	defer p.Close()
	p.Write(&wire.FindCoordinatorRequest{})
	<-p.Done()
	if !errors.Is(p.Err(), errResponse) || len(*hosts) != 0 {
		t.Errorf("ended with %v after %q", p.Err(), *hosts)
	}
}
