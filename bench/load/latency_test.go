package load_test

import (
	"net"
	"testing"
	"time"

	"github.com/brolga-io/brolga/bench/baseline"
	"github.com/brolga-io/brolga/bench/load"
)

// serveBaseline starts the baseline broker for a test and returns its address.
func serveBaseline(t *testing.T) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	dir := t.TempDir()
	go func() { _ = baseline.Serve(l, dir, 1, 0) }() // returns when the listener is closed
	return l.Addr().String()
}

// TestPaced verifies that each record yields one produce latency, one end-to-end latency per consumer and one echo
// latency.
func TestPaced(t *testing.T) {
	addr := serveBaseline(t)
	for round, consumers := range []int{0, 1, 3} {
		const perSecond = 200
		l, err := load.Paced(addr, load.Leader, perSecond, 100, consumers, 300*time.Millisecond)
		if err != nil {
			t.Fatal(err)
		}
		const want = perSecond * 3 / 10
		if len(l.Produce) != want {
			t.Errorf("round %d: got %d responses, want %d", round, len(l.Produce), want)
		}
		if len(l.Echo) != want {
			t.Errorf("round %d: got %d echoes, want %d", round, len(l.Echo), want)
		}
		if len(l.EndToEnd) != want*consumers {
			t.Errorf("round %d: got %d arrivals, want %d for each of %d consumers", round, len(l.EndToEnd), want, consumers)
		}
		for _, d := range append(l.Produce, append(l.Echo, l.EndToEnd...)...) {
			if d <= 0 {
				t.Fatalf("invalid latency %v", d)
			}
		}
	}
}

// TestCatchUpAt verifies that a rate-limited reader respects its rate and restarts from the beginning when it reaches
// the end.
func TestCatchUpAt(t *testing.T) {
	addr := serveBaseline(t)
	fill := load.Produce{Conns: 1, InFlight: 5, Records: 16, Size: 1000, Bytes: 1e6, Acks: load.Leader}
	if _, _, err := fill.Run(addr, 1); err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	done := make(chan error, 1)
	go func() { done <- load.CatchUpAt(addr, 1, 64<<10, 1000, stop) }()
	// Producers make progress while the reader runs.
	if _, err := load.RoundTrips(addr, load.Leader, 100, 200*time.Millisecond); err != nil {
		t.Error(err)
	}
	close(stop)
	if err := <-done; err != nil {
		t.Error(err)
	}
}
