package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Login holds the SASL credentials with which a node authenticates to other nodes.
type Login struct {
	Mechanism, User, Password string
	// Token returns an OAUTHBEARER token, which is used instead of User and Password.
	Token func(context.Context) (string, error)
	// Message, if set, replaces the credentials. It returns the only message of OAUTHBEARER or AWS_MSK_IAM.
	Message func(context.Context) ([]byte, error)
}

// ErrLogin indicates that authentication failed. It does not imply that the other node is unhealthy.
var ErrLogin = errors.New("authentication failed")

// Do authenticates on a new connection and returns the session lifetime, or 0 if it is unlimited. The caller must set a
// deadline on nc.
func (l Login) Do(nc net.Conn, clientID string) (life time.Duration, err error) {
	message, err := l.message()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrLogin, err)
	}
	x := exchange{nc: nc, clientID: clientID, in: frameReader{maxBytes: maxLoginResponseBytes}}
	var handshake wire.SaslHandshakeResponse
	if err := x.roundTrip(&wire.SaslHandshakeRequest{Mechanism: l.Mechanism}, handshakeVersion, &handshake); err != nil {
		return 0, err
	}
	if handshake.ErrorCode != wire.None {
		return 0, fmt.Errorf("%w: %s: %w (enabled mechanisms: %v)", ErrLogin, l.Mechanism, handshake.ErrorCode, handshake.Mechanisms)
	}
	send := func(token []byte) ([]byte, error) {
		var resp wire.SaslAuthenticateResponse
		if err := x.roundTrip(&wire.SaslAuthenticateRequest{AuthBytes: token}, authenticateVersion, &resp); err != nil {
			return nil, err
		}
		if resp.ErrorCode != wire.None {
			reason := resp.ErrorCode.Error()
			if resp.ErrorMessage != nil {
				reason = *resp.ErrorMessage
			}
			return nil, fmt.Errorf("%w: %s", ErrLogin, reason)
		}
		life = time.Duration(resp.SessionLifetimeMs) * time.Millisecond
		return resp.AuthBytes, nil
	}
	switch l.Mechanism {
	case auth.Plain:
		_, err = send(auth.PlainToken(l.User, l.Password))
	case auth.MSKIAM:
		_, err = send(message)
	case auth.OAuthBearer:
		var rejection []byte
		if rejection, err = send(message); err == nil && len(rejection) > 0 {
			_, err = send(auth.BearerRejected)
		}
	default:
		err = l.doScram(send)
	}
	return life, err
}

// message returns nil for the mechanisms that use a password.
func (l Login) message() ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), tokenTimeout)
	defer cancel()
	switch {
	case l.Message != nil:
		return l.Message(ctx)
	case l.Mechanism == auth.OAuthBearer:
		token, err := l.Token(ctx)
		return auth.BearerMessage(token), err
	}
	return nil, nil
}

func (l Login) doScram(send func([]byte) ([]byte, error)) error {
	client, err := auth.NewScramClient(l.Mechanism, l.User, l.Password)
	if err != nil {
		return err
	}
	for challenge := []byte(nil); ; {
		token, err := client.Step(challenge)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrLogin, err)
		}
		if token == nil {
			return nil
		}
		if challenge, err = send(token); err != nil {
			return err
		}
	}
}

const (
	handshakeVersion      = 1
	authenticateVersion   = 1
	maxLoginResponseBytes = 64 << 10
	tokenTimeout          = 10 * time.Second
)

// exchange sends requests sequentially on a new connection.
type exchange struct {
	nc       net.Conn
	clientID string
	in       frameReader
	next     int32
}

func (x *exchange) roundTrip(req wire.Request, version int16, resp wire.Message) error {
	x.next++
	h := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, CorrelationID: x.next, ClientID: &x.clientID}
	if _, err := x.nc.Write(appendRequest(nil, h, req)); err != nil {
		return err
	}
	frame, err := x.in.next(x.nc)
	if err != nil {
		return err
	}
	return decodeResponse(frame, &h, resp, nil)
}
