package peer

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// serveVersions simulates a node running another release. It advertises a version range for FindCoordinator and records
// the versions of the requests that it receives.
func serveVersions(t *testing.T, lowest, highest int16, requested *[]int16) Dial {
	return func(string, time.Duration) (net.Conn, error) {
		here, there := net.Pipe()
		go func() {
			defer there.Close()
			in := frameReader{maxBytes: 1 << 20}
			for {
				frame, err := in.next(there)
				if err != nil {
					return
				}
				h, err := wire.DecodeRequestHeader(wire.NewReader(frame))
				if err != nil {
					t.Error(err)
					return
				}
				var resp wire.Message = &wire.FindCoordinatorResponse{}
				if h.APIKey == wire.APIKeyApiVersions {
					resp = &wire.ApiVersionsResponse{
						ApiKeys: []wire.ApiVersionsResponseApiVersion{{ApiKey: wire.APIKeyFindCoordinator, MinVersion: lowest, MaxVersion: highest}},
					}
				} else {
					*requested = append(*requested, h.APIVersion)
				}
				out := wire.AppendResponseHeader(make([]byte, frameSizeBytes), h.APIKey, h.APIVersion, h.CorrelationID)
				out = resp.Append(out, h.APIVersion)
				out[2], out[3] = byte((len(out)-frameSizeBytes)>>8), byte(len(out)-frameSizeBytes)
				if _, err := there.Write(out); err != nil {
					return
				}
			}
		}()
		return here, nil
	}
}

// TestVersionsAreNegotiated verifies that the newest common version is used with both older and newer nodes, and that
// requests fail if there is none.
func TestVersionsAreNegotiated(t *testing.T) {
	ours, _ := wire.LookupAPI(wire.APIKeyFindCoordinator)
	for _, c := range []struct {
		lowest, highest, want int16 // want is -1 if the request must fail
	}{
		{0, ours.MaxVersion - 2, ours.MaxVersion - 2}, {0, ours.MaxVersion, ours.MaxVersion}, {2, ours.MaxVersion + 3, ours.MaxVersion},
		{ours.MaxVersion + 1, ours.MaxVersion + 3, -1},
	} {
		var requested []int16
		conn := NewConn(Options{Dial: serveVersions(t, c.lowest, c.highest, &requested), Negotiate: true}, at("x"))
		for range 2 {
			err := conn.RoundTrip(&wire.FindCoordinatorRequest{}, ours.MaxVersion, &wire.FindCoordinatorResponse{})
			if c.want < 0 && !errors.Is(err, ErrVersion) {
				t.Errorf("%d to %d: got %v, want %v", c.lowest, c.highest, err, ErrVersion)
			}
			if c.want >= 0 && err != nil {
				t.Errorf("%d to %d: %v", c.lowest, c.highest, err)
			}
		}
		if _, highest, ok := conn.Serves(wire.APIKeyFindCoordinator); !ok || highest != c.highest {
			t.Errorf("serves up to %d, %v; want %d", highest, ok, c.highest)
		}
		conn.Close()
		if c.want >= 0 && (len(requested) != 2 || requested[0] != c.want || requested[1] != c.want) {
			t.Errorf("%d to %d: sent versions %v, want %d", c.lowest, c.highest, requested, c.want)
		}
	}
}

func TestUnlistedPrivateAPIIsNotSent(t *testing.T) {
	var requested []int16
	conn := NewConn(Options{Dial: serveVersions(t, 0, 0, &requested), Negotiate: true}, at("x"))
	defer conn.Close()
	if err := conn.RoundTrip(&wire.ReportLogEndsRequest{}, 0, &wire.ReportLogEndsResponse{}); !errors.Is(err, ErrVersion) ||
		len(requested) > 0 {
		t.Errorf("got %v after %d requests", err, len(requested))
	}
}
