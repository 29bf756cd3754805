package api

import (
	"encoding/binary"
	"net/netip"
	"testing"
	"time"
)

// TestAuthenticationFailureDelayGrows verifies that the delay after a failed authentication doubles per address up to one second and
// resets after a minute without failures, and that the number of tracked addresses is limited.
func TestAuthenticationFailureDelayGrows(t *testing.T) {
	var f loginFailures
	const first = 100 * time.Millisecond
	a, b := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	for i, want := range []time.Duration{100, 200, 400, 800, 1000, 1000} {
		if got := f.next(a, first, int64(i)); got != want*time.Millisecond {
			t.Errorf("failure %d waits %v", i, got)
		}
	}
	if got := f.next(b, first, 0); got != first {
		t.Errorf("another address waits %v", got)
	}
	if got := f.next(a, first, 60_005); got != first {
		t.Errorf("a minute later it waits %v", got)
	}
	if got := f.next(a, 0, 0); got != 0 {
		t.Errorf("without a delay it waits %v", got)
	}
	if got := f.next(a, 3*time.Second, 60_006); got != 3*time.Second {
		t.Errorf("a longer delay becomes %v", got)
	}
	six := []netip.Addr{netip.MustParseAddr("fd00::1"), netip.MustParseAddr("fd00::2:1"), netip.MustParseAddr("fd00:0:0:1::1")}
	for i, want := range []time.Duration{first, 2 * first, first} {
		if got := f.next(six[i], first, 0); got != want {
			t.Errorf("%v waits %v", six[i], got)
		}
	}
	for i := range uint32(2 * maxFailures) {
		f.next(netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, i))), first, 60_010)
	}
	if len(f.last) > maxFailures {
		t.Errorf("%d addresses are kept", len(f.last))
	}
}
