//go:build integration

package compat

import (
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// rawConn is a single connection, for tests of state that a broker keeps per connection.
type rawConn struct {
	net.Conn
	t *testing.T
}

func dialRaw(t *testing.T, address string) *rawConn {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return &rawConn{c, t}
}

// try sends a request with the client ID "raw" and decodes the response.
func (c *rawConn) try(req wire.Request, version int16, resp wire.Message) error {
	h := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, ClientID: new("raw")}
	frame := req.Append(h.Append(make([]byte, 4)), version)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	if _, err := c.Write(frame); err != nil {
		return err
	}
	if _, err := io.ReadFull(c, frame[:4]); err != nil {
		return err
	}
	frame = make([]byte, binary.BigEndian.Uint32(frame))
	if _, err := io.ReadFull(c, frame); err != nil {
		return err
	}
	r := wire.NewReader(frame)
	if _, err := wire.DecodeResponseHeader(r, req.APIKey(), version); err != nil {
		return err
	}
	resp.Decode(r, version)
	return r.Err()
}

// callRaw is like try, but fails the test if there is no response.
func callRaw[R any, PR interface {
	*R
	wire.Message
}](c *rawConn, req wire.Request, version int16) *R {
	c.t.Helper()
	resp := new(R)
	if err := c.try(req, version, PR(resp)); err != nil {
		c.t.Fatalf("API key %d: %v", req.APIKey(), err)
	}
	return resp
}

// authenticate runs a SASL exchange and returns the broker's last response.
func (c *rawConn) authenticate(m sasl.Mechanism) *wire.SaslAuthenticateResponse {
	c.t.Helper()
	callRaw[wire.SaslHandshakeResponse](c, &wire.SaslHandshakeRequest{Mechanism: m.Name()}, 1)
	session, message, err := m.Authenticate(c.t.Context(), "")
	for done := false; err == nil; {
		resp := callRaw[wire.SaslAuthenticateResponse](c, &wire.SaslAuthenticateRequest{AuthBytes: message}, 1)
		if resp.ErrorCode != wire.None {
			return resp
		}
		if done, message, err = session.Challenge(resp.AuthBytes); done && err == nil {
			return resp
		}
	}
	c.t.Fatal(err)
	return nil
}

func expectCode(t *testing.T, what string, got, want wire.ErrorCode) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %s, want %s", what, got.Name(), want.Name())
	}
}
