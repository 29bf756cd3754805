package api

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Logins authenticates clients with SASL. It handles all requests on a connection until the client has authenticated,
// and again during re-authentication (KIP-368).
type Logins struct {
	// Of returns the SASL configuration of a listener, or nil if it does not use SASL.
	Of func(listener string) *auth.Logins
	// Image returns the metadata, which contains the users.
	Image func() *metadata.Image
	// FailureDelay delays the response to a failed authentication (connection.failed.authentication.delay.ms). The
	// delay grows with repeated failures; see loginFailures.
	FailureDelay time.Duration
	// Log receives failed authentications, and Metrics counts all of them. Both may be nil.
	Log     *slog.Logger
	Metrics *metrics.Server
	// Audit receives successful authentications at DEBUG. It may be nil.
	Audit *slog.Logger
	// Events receives successful and failed authentications as structured records. It may be nil.
	Events *slog.Logger
	// TokenSecret is delegation.token.secret.key. If it is empty, delegation tokens are disabled.
	TokenSecret string

	failures         loginFailures
	clientErrors     clientErrorLog             // separate from the API's, because anyone can fill it
	groupsChecked    atomic.Pointer[auth.Index] // the last index that warnOfIgnoredGroups has examined
	tokenCredentials auth.TokenCredentials
}

// login is the SASL state of a connection.
type login struct {
	sawAPIVersions bool   // ApiVersions was received; it is allowed once before authentication
	mechanism      string // mechanism of the exchange in progress
	exchange       *auth.Exchange
	stored         bool  // the exchange has found the user's credential in the metadata
	rejected       error // authentication has failed, but the client may send one more message
	rawTokens      bool  // tokens have no request header, because the client used version 0 of SaslHandshake
	// lastMechanism is the mechanism of the last successful authentication, which completed at doneMs.
	lastMechanism string
	doneMs        int64
	expires       bool // the session expires, so the client may re-authenticate
}

// minReauthInterval is the minimum time between authentications on a connection.
const minReauthInterval = time.Second

func loginOf(c *server.Conn) *login {
	l, _ := c.Login.(*login)
	if l == nil {
		l = &login{}
		c.Login = l
	}
	return l
}

// Admit handles a frame on an unauthenticated connection. If done is true, the frame was a token without a header and
// its response is in out. Otherwise the frame is an ApiVersions or SASL request, which the caller may process.
func (s *Logins) Admit(conn *server.Conn, frame []byte, out *server.Response) (done bool, err error) {
	state := loginOf(conn)
	if state.rawTokens {
		reply, err := s.step(conn, state, frame)
		if err != nil {
			return true, err // without a header the response cannot contain an error
		}
		out.B = append(out.B, reply...)
		return true, nil
	}

	switch key := int16(binary.BigEndian.Uint16(frame)); { // a frame begins with its API key
	case key == wire.APIKeySaslHandshake, key == wire.APIKeySaslAuthenticate:
		return false, nil
	case key == wire.APIKeyApiVersions && !state.sawAPIVersions && state.mechanism == "":
		state.sawAPIVersions = true
		return false, nil
	default:
		return false, fmt.Errorf("%w: API key %d", server.ErrSASLRequired, key)
	}
}

// Serve handles requests on an unauthenticated connection, for listeners that run before the API exists. Any request
// that is not part of authentication closes the connection.
func (s *Logins) Serve(conn *server.Conn, frame []byte, out *server.Response) error {
	if done, err := s.Admit(conn, frame, out); done || err != nil {
		return err
	}

	reader := wire.NewReader(frame)
	header, err := wire.DecodeRequestHeader(reader)
	if err != nil {
		return err
	}

	out.B = wire.AppendResponseHeader(out.B, header.APIKey, header.APIVersion, header.CorrelationID)
	switch header.APIKey {
	case wire.APIKeySaslHandshake:
		return s.handshake(conn, reader, header.APIVersion, out)
	case wire.APIKeySaslAuthenticate:
		return s.authenticate(conn, reader, header.APIVersion, out)
	}
	return server.ErrSASLRequired
}

// handshake handles SaslHandshake.
func (s *Logins) handshake(conn *server.Conn, body *wire.Reader, version int16, out *server.Response) error {
	var req wire.SaslHandshakeRequest
	req.Decode(body, version)
	if body.Err() != nil {
		return body.Err()
	}

	resp, keepOpen := s.beginExchange(conn, &req, version)
	out.B = resp.Append(out.B, version)
	out.CloseAfter = !keepOpen
	return nil
}

// authenticate handles SaslAuthenticate.
func (s *Logins) authenticate(conn *server.Conn, body *wire.Reader, version int16, out *server.Response) error {
	var req wire.SaslAuthenticateRequest
	req.Decode(body, version)
	if body.Err() != nil {
		return body.Err()
	}

	resp, keepOpen := s.continueExchange(conn, &req)
	out.B = resp.Append(out.B, version)
	out.CloseAfter = !keepOpen
	return nil
}

// beginExchange starts a SASL exchange. keepOpen is false if the connection must be closed.
func (s *Logins) beginExchange(
	conn *server.Conn, req *wire.SaslHandshakeRequest, version int16,
) (resp *wire.SaslHandshakeResponse, keepOpen bool) {
	resp = &wire.SaslHandshakeResponse{Mechanisms: []string{}}
	sasl := s.Of(conn.Listener())
	state := loginOf(conn)

	if sasl == nil {
		s.record(conn, wire.IllegalSaslState, "", "The client uses SASL, but listener "+conn.Listener()+" does not.")
	}
	if sasl == nil || (conn.HasValidSession() && !state.expires) {
		// The client is already authenticated, as every client of a listener without SASL is considered to be, and has no session to
		// renew. As in Kafka, the connection stays open.
		resp.ErrorCode = wire.IllegalSaslState
		return resp, true
	}
	if state.mechanism != "" { // an exchange is already in progress
		resp.ErrorCode = wire.IllegalSaslState
		return resp, false
	}

	if conn.Attached() { // the console may be reachable from hosts that cannot reach this listener
		sasl = sasl.WithoutNodeCredential()
	}
	resp.Mechanisms = sasl.Mechanisms
	if i := slices.Index(sasl.Mechanisms, req.Mechanism); i >= 0 {
		mechanism := sasl.Mechanisms[i]
		state.mechanism = mechanism
		state.rawTokens = version == 0
		findUser := func(user string) (credential auth.ScramCredential, found bool) {
			credential, state.stored = s.findUser(mechanism)(user)
			return credential, state.stored
		}
		state.exchange = sasl.Begin(mechanism, findUser, s.unknownUsers(mechanism))
		state.exchange.AcceptDelegationTokens(s.findToken(conn, mechanism))
		if state.rawTokens {
			conn.AcceptRawTokens(true)
		}
		return resp, true
	}

	requested := "an unknown mechanism" // its name may be a misplaced password
	if slices.Contains([]string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512, auth.OAuthBearer, "GSSAPI"}, req.Mechanism) {
		requested = req.Mechanism
	}
	resp.ErrorCode = wire.UnsupportedSaslMechanism
	s.record(conn, resp.ErrorCode, "",
		fmt.Sprintf("The client uses %s, but the listener offers %s.", requested, strings.Join(sasl.Mechanisms, ", ")))
	return resp, false
}

// continueExchange performs the next step of a SASL exchange. keepOpen is false if the connection must be closed.
func (s *Logins) continueExchange(
	conn *server.Conn, req *wire.SaslAuthenticateRequest,
) (resp *wire.SaslAuthenticateResponse, keepOpen bool) {
	resp = &wire.SaslAuthenticateResponse{AuthBytes: []byte{}}
	state := loginOf(conn)
	if state.mechanism == "" {
		message := "SaslAuthenticate request received after successful authentication"
		if !conn.HasValidSession() {
			message = "SaslAuthenticate request received before SaslHandshake"
		}
		resp.ErrorCode, resp.ErrorMessage = wire.IllegalSaslState, &message
		return resp, conn.HasValidSession()
	}

	reply, err := s.step(conn, state, req.AuthBytes)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = wire.SaslAuthenticationFailed, new(err.Error())
		return resp, false
	}
	resp.AuthBytes = reply
	if state.expires && state.mechanism == "" { // the exchange is complete, and has begun a session that expires
		resp.SessionLifetimeMs = conn.SessionEndMs() - conn.NowMs()
	}
	return resp, true
}

// step processes a token. The response to a failed authentication is delayed.
func (s *Logins) step(conn *server.Conn, state *login, token []byte) ([]byte, error) {
	if state.rejected != nil {
		return nil, state.rejected
	}

	reply, user, err := state.exchange.Step(token)
	if err == nil && user != "" { // a user is returned only by the last step
		reply, err = s.complete(conn, state, user, reply)
	}
	if err == nil {
		return reply, nil
	}

	var rejected *auth.LoginError
	errors.As(err, &rejected) // other errors leave it nil
	s.fail(conn, err, rejected)
	// Some mechanisms send a response first. The error then goes to the client's next message.
	if rejected != nil && rejected.Response != nil {
		state.rejected = err
		return rejected.Response, nil
	}
	return nil, err
}

// fail logs a failed authentication and delays the response.
func (s *Logins) fail(conn *server.Conn, err error, rejected *auth.LoginError) {
	from := conn.RemoteAddr().Addr().Unmap()
	if s.Metrics != nil {
		s.Metrics.AuthenticationFailures.Inc()
	}

	if s.Log != nil {
		details := []any{"listener", conn.Listener(), "from", from, slog.Group(logging.AuditKey, "verdict", "Refused", "host", hostText(from))}
		if rejected != nil && rejected.Reason != nil {
			details = append(details, "err", rejected.Reason)
		}
		s.Log.Info("Failed authentication: "+err.Error(), details...)
	}

	state := loginOf(conn)
	s.recordFailure(conn, state)
	logging.AuditRejectedLogin(s.Events, logging.Client{Host: hostText(from), Listener: conn.Listener()},
		state.mechanism, state.exchange.ClaimedUser())

	delay := s.failures.next(from, s.FailureDelay, conn.NowMs())
	sched.SleepUnless(conn.Stopping(), delay)
}

// Errors of re-authentication (KIP-368).
var (
	errOtherPrincipal = errors.New("Cannot change principals during re-authentication")
	errOtherMechanism = errors.New("Cannot change SASL mechanism during re-authentication")
	errReauthTooSoon  = errors.New("Re-authentication attempted too soon")
)

// complete finishes a successful authentication. The session expires with the client's credential or after
// connections.max.reauth.ms, whichever comes first.
func (s *Logins) complete(conn *server.Conn, state *login, user string, reply []byte) ([]byte, error) {
	principal, untilMs, err := s.identify(conn, state, user)
	if err != nil {
		return nil, err
	}

	reauthenticated := state.lastMechanism != ""
	if reauthenticated {
		switch {
		case !principal.Is(conn.Principal()):
			return nil, errOtherPrincipal
		case state.mechanism != state.lastMechanism:
			return nil, errOtherMechanism
		case conn.NowMs()-state.doneMs < minReauthInterval.Milliseconds():
			return nil, errReauthTooSoon
		}
	}

	var credential *server.Credential // nil for a password from the configuration, and for OAuth
	if principal.Token {
		credential = &server.Credential{User: principal.Name, TokenID: user}
	} else if state.stored {
		credential = &server.Credential{User: user}
	}
	if !s.track(conn, credential) { // the user was deleted during the exchange
		return nil, auth.InvalidCredentials(state.mechanism)
	}

	if state.rawTokens {
		conn.AcceptRawTokens(false)
	}
	// A value of 0 means no limit, for both the session's maximum life and the credential's expiry.
	lifeMs := s.Of(conn.Listener()).LifeMs[state.mechanism]
	if lifeMs > 0 && (untilMs == 0 || conn.NowMs()+lifeMs < untilMs) {
		untilMs = conn.NowMs() + lifeMs
	}
	if state.mechanism == auth.OAuthBearer && !principal.Groups.Reported() {
		s.warnOfIgnoredGroups(conn.Listener())
	}

	s.logLogin(principal, conn.RemoteAddr().Addr(), conn.Listener(), state.mechanism, reauthenticated)
	// The exchange is over, so only what a re-authentication needs is kept.
	*state = login{sawAPIVersions: true, lastMechanism: state.mechanism, doneMs: conn.NowMs(), expires: untilMs != 0}
	conn.LoggedIn(principal, untilMs)
	if s.Metrics != nil {
		s.Metrics.LoggedIn(reauthenticated)
	}
	return reply, nil
}

// findUser returns a function that looks up users in the metadata.
func (s *Logins) findUser(mechanism string) auth.ScramLookup {
	return func(user string) (auth.ScramCredential, bool) {
		c := s.Image().ScramCredential(metadata.ScramKey{User: user, Mechanism: auth.ScramNumber(mechanism)})
		if c == nil {
			return auth.ScramCredential{}, false
		}
		return auth.ScramCredential{Salt: c.Salt, StoredKey: c.StoredKey, ServerKey: c.ServerKey, Iterations: int(c.Iterations)}, true
	}
}

// processSecret is the secret for fake salts while the metadata contains no broker.
var processSecret = sync.OnceValue(rand.Text)

// unknownUsers returns the source of fake salts for unknown users. Its secret is the ID of a log directory of the first
// broker, which is random, independent of passwords, the same on all nodes and stable across restarts. A client needs
// DESCRIBE on the cluster to see such an ID, and with that permission it can list the users anyway.
func (s *Logins) unknownUsers(mechanism string) auth.UnknownUsers {
	number := auth.ScramNumber(mechanism)
	if number == 0 {
		return auth.UnknownUsers{}
	}

	image := s.Image()
	fake := auth.UnknownUsers{Secret: []byte(processSecret())}
	for broker := range image.Brokers() {
		id := broker.IncarnationID // metadata versions before 3.7 have no directories
		if len(broker.LogDirs) > 0 {
			id = slices.MinFunc(broker.LogDirs, func(x, y wire.UUID) int { return bytes.Compare(x[:], y[:]) })
		}
		fake.Secret = id[:]
		break
	}

	// Fake credentials imitate the iterations and salts of real ones, so that they do not reveal that a user is unknown.
	const sampleSize = 100
	var sample []auth.ScramCredential
	for credential := range image.ScramCredentials() {
		if credential.Mechanism == number {
			sample = append(sample, auth.ScramCredential{Salt: credential.Salt, Iterations: int(credential.Iterations)})
		}
		if len(sample) == sampleSize {
			break
		}
	}

	slices.SortStableFunc(sample, func(x, y auth.ScramCredential) int { return cmp.Or(x.Iterations-y.Iterations, len(x.Salt)-len(y.Salt)) })
	for _, credential := range sample {
		fake.Iterations = append(fake.Iterations, credential.Iterations)
		fake.Salts = append(fake.Salts, credential.Salt)
	}
	return fake
}
