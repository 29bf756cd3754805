package failure

import (
	"context"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
)

// A broker that has accepted a request is reachable, even if it cannot answer, as while the controllers are down.
func TestExplainDistinguishesTimeoutsFromUnreachableBrokers(t *testing.T) {
	broker := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9092}
	for _, c := range []struct {
		err           error
		message, hint string
	}{
		{context.DeadlineExceeded, "timed out", "may still take effect"},
		{&net.OpError{Op: "read", Addr: broker, Err: os.ErrDeadlineExceeded}, "timed out", "may still take effect"},
		{&net.OpError{Op: "dial", Addr: broker, Err: os.ErrDeadlineExceeded}, "unreachable: cannot connect to 127.0.0.1:9092", "advertised"},
		{&net.OpError{Op: "dial", Addr: broker, Err: syscall.ECONNREFUSED}, "unreachable: cannot connect to 127.0.0.1:9092", "advertised"},
	} {
		if f, _ := Explain(c.err); !strings.Contains(f.Message, c.message) || !strings.Contains(f.CommandHint, c.hint) {
			t.Errorf("%v is explained as %q with the hint %q, want %q and %q", c.err, f.Message, f.CommandHint, c.message, c.hint)
		}
	}
}
