package harness

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// WireClient sends requests exactly as given, without the retries and version negotiation of a real client.
type WireClient struct {
	t    testing.TB
	conn net.Conn
}

// DialWire connects to a plaintext listener. The connection is closed when the test ends.
func DialWire(t testing.TB, address string) *WireClient {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &WireClient{t, conn}
}

// Login authenticates with SASL/PLAIN.
func (c *WireClient) Login(user, password string) {
	c.t.Helper()
	c.RoundTrip(&wire.SaslHandshakeRequest{Mechanism: "PLAIN"}, 1, new(wire.SaslHandshakeResponse))
	var resp wire.SaslAuthenticateResponse
	c.RoundTrip(&wire.SaslAuthenticateRequest{AuthBytes: []byte("\x00" + user + "\x00" + password)}, 1, &resp)
	if resp.ErrorCode != wire.None {
		c.t.Fatalf("failed to authenticate %s: %v", user, resp.ErrorCode)
	}
}

// RoundTrip sends a request and decodes the response into resp. It fails the test on a connection or decoding error.
func (c *WireClient) RoundTrip(req wire.Request, version int16, resp wire.Message) {
	c.t.Helper()
	if err := errors.Join(c.conn.SetDeadline(time.Now().Add(time.Minute)), roundTrip(c.conn, req, version, resp)); err != nil {
		c.t.Fatalf("API %d: %v", req.APIKey(), err)
	}
}
