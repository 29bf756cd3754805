package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ErrLogin indicates that authentication failed. It does not imply that the other node is unhealthy.
var ErrLogin = errors.New("authentication failed")

// LogIn authenticates on a new connection to an address, and returns the session lifetime, or 0 if it is unlimited. The caller must set
// a deadline on nc.
func LogIn(nc net.Conn, address, clientID string, login *clientsecurity.Login) (lifetime time.Duration, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), tokenTimeout)
	defer cancel()
	session, message, err := login.Authenticate(ctx, address)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrLogin, err)
	}

	conn := loginConn{nc: nc, clientID: clientID, in: frameReader{maxBytes: maxLoginResponseBytes}}
	var handshake wire.SaslHandshakeResponse
	if err := conn.roundTrip(&wire.SaslHandshakeRequest{Mechanism: login.Mechanism}, handshakeVersion, &handshake); err != nil {
		return 0, err
	}
	if handshake.ErrorCode != wire.None {
		return 0, fmt.Errorf("%w: %s: %w (enabled mechanisms: %v)", ErrLogin, login.Mechanism, handshake.ErrorCode, handshake.Mechanisms)
	}

	for done := false; !done; {
		var resp wire.SaslAuthenticateResponse
		if err := conn.roundTrip(&wire.SaslAuthenticateRequest{AuthBytes: message}, authenticateVersion, &resp); err != nil {
			return 0, err
		}
		if resp.ErrorCode != wire.None {
			reason := resp.ErrorCode.Error()
			if resp.ErrorMessage != nil {
				reason = *resp.ErrorMessage
			}
			return 0, fmt.Errorf("%w: %s", ErrLogin, reason)
		}

		lifetime = time.Duration(resp.SessionLifetimeMs) * time.Millisecond
		if done, message, err = session.Challenge(resp.AuthBytes); err != nil {
			return 0, fmt.Errorf("%w: %w", ErrLogin, err)
		}
	}
	return lifetime, nil
}

const (
	handshakeVersion      = 1
	authenticateVersion   = 1
	maxLoginResponseBytes = 64 << 10
	tokenTimeout          = 10 * time.Second
)

// loginConn sends requests sequentially on a new connection.
type loginConn struct {
	nc            net.Conn
	clientID      string
	in            frameReader
	correlationID int32
}

func (c *loginConn) roundTrip(req wire.Request, version int16, resp wire.Message) error {
	c.correlationID++
	h := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, CorrelationID: c.correlationID, ClientID: &c.clientID}
	if _, err := c.nc.Write(appendRequest(nil, h, req)); err != nil {
		return err
	}
	frame, err := c.in.next(c.nc)
	if err != nil {
		return err
	}
	return decodeResponse(frame, &h, resp, nil)
}
