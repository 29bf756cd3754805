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
	// delay grows with repeated failures; see failures.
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

	failures         failures
	denials          denialLog                  // separate from the API's, because anyone can fill it
	groupsChecked    atomic.Pointer[auth.Index] // the last index that warnOfIgnoredGroups has examined
	tokenCredentials auth.TokenCredentials
}

// login is the SASL state of a connection.
type login struct {
	versions  bool   // ApiVersions was received; it is allowed once before authentication
	mechanism string // mechanism of the exchange in progress
	exchange  *auth.Exchange
	rejected  error // authentication has failed, but the client may send one more message
	rawTokens bool  // tokens have no request header, because the client used version 0 of SaslHandshake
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
func (s *Logins) Admit(c *server.Conn, frame []byte, out *server.Response) (done bool, err error) {
	l := loginOf(c)
	if l.rawTokens {
		reply, err := s.step(c, l, frame)
		if err != nil {
			return true, err // without a header the response cannot contain an error
		}
		out.B = append(out.B, reply...)
		return true, nil
	}

	switch key := int16(binary.BigEndian.Uint16(frame)); { // a frame begins with its API key
	case key == wire.APIKeySaslHandshake, key == wire.APIKeySaslAuthenticate:
		return false, nil
	case key == wire.APIKeyApiVersions && !l.versions && l.mechanism == "":
		l.versions = true
		return false, nil
	default:
		return false, fmt.Errorf("%w: API key %d", server.ErrSASLRequired, key)
	}
}

// Serve handles requests on an unauthenticated connection, for listeners that run before the API exists. Any request
// that is not part of authentication closes the connection.
func (s *Logins) Serve(c *server.Conn, frame []byte, out *server.Response) error {
	if done, err := s.Admit(c, frame, out); done || err != nil {
		return err
	}

	r := wire.NewReader(frame)
	h, err := wire.DecodeRequestHeader(r)
	if err != nil {
		return err
	}

	out.B = wire.AppendResponseHeader(out.B, h.APIKey, h.APIVersion, h.CorrelationID)
	switch h.APIKey {
	case wire.APIKeySaslHandshake:
		return s.handshake(c, r, h.APIVersion, out)
	case wire.APIKeySaslAuthenticate:
		return s.authenticate(c, r, h.APIVersion, out)
	}
	return server.ErrSASLRequired
}

// handshake handles SaslHandshake.
func (s *Logins) handshake(c *server.Conn, r *wire.Reader, version int16, out *server.Response) error {
	var req wire.SaslHandshakeRequest
	req.Decode(r, version)
	if r.Err() != nil {
		return r.Err()
	}

	resp, keepOpen := s.begin(c, &req, version)
	out.B = resp.Append(out.B, version)
	out.CloseAfter = !keepOpen
	return nil
}

// authenticate handles SaslAuthenticate.
func (s *Logins) authenticate(c *server.Conn, r *wire.Reader, version int16, out *server.Response) error {
	var req wire.SaslAuthenticateRequest
	req.Decode(r, version)
	if r.Err() != nil {
		return r.Err()
	}

	resp, keepOpen := s.next(c, &req)
	out.B = resp.Append(out.B, version)
	out.CloseAfter = !keepOpen
	return nil
}

// begin starts a SASL exchange. keepOpen is false if the connection must be closed.
func (s *Logins) begin(c *server.Conn, req *wire.SaslHandshakeRequest, version int16) (resp *wire.SaslHandshakeResponse, keepOpen bool) {
	resp = &wire.SaslHandshakeResponse{Mechanisms: []string{}}
	sasl := s.Of(c.Listener())
	l := loginOf(c)

	if sasl == nil {
		s.record(c, wire.IllegalSaslState, "", "The client uses SASL, but listener "+c.Listener()+" does not.")
	}
	if sasl == nil || (c.Open() && !l.expires) { // or the session cannot be renewed
		// On a listener without SASL the client is already considered authenticated. As in Kafka, the connection stays
		// open.
		resp.ErrorCode = wire.IllegalSaslState
		return resp, true
	}
	if l.mechanism != "" { // an exchange is already in progress
		resp.ErrorCode = wire.IllegalSaslState
		return resp, false
	}

	if c.Attached() { // the console may be reachable from hosts that cannot reach this listener
		sasl = sasl.WithoutNodeCredential()
	}
	resp.Mechanisms = sasl.Mechanisms
	for _, m := range sasl.Mechanisms {
		if m != req.Mechanism {
			continue
		}
		l.mechanism, l.rawTokens = m, version == 0
		l.exchange = sasl.Begin(m, s.find(m), s.unknownUsers(m))
		l.exchange.AcceptDelegationTokens(s.findToken(c, m))
		if l.rawTokens {
			c.AcceptRawTokens(true)
		}
		return resp, true
	}

	asked := "an unknown mechanism" // its name may be a misplaced password
	if slices.Contains([]string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512, auth.OAuthBearer, "GSSAPI"}, req.Mechanism) {
		asked = req.Mechanism
	}
	resp.ErrorCode = wire.UnsupportedSaslMechanism
	s.record(c, resp.ErrorCode, "", fmt.Sprintf("The client uses %s, but the listener offers %s.", asked, strings.Join(sasl.Mechanisms, ", ")))
	return resp, false
}

// next performs the next step of a SASL exchange. keepOpen is false if the connection must be closed.
func (s *Logins) next(c *server.Conn, req *wire.SaslAuthenticateRequest) (resp *wire.SaslAuthenticateResponse, keepOpen bool) {
	resp = &wire.SaslAuthenticateResponse{AuthBytes: []byte{}}
	l := loginOf(c)
	if l.mechanism == "" {
		message := "SaslAuthenticate request received after successful authentication"
		if !c.Open() {
			message = "SaslAuthenticate request received before SaslHandshake"
		}
		resp.ErrorCode, resp.ErrorMessage = wire.IllegalSaslState, &message
		return resp, c.Open()
	}

	reply, err := s.step(c, l, req.AuthBytes)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = wire.SaslAuthenticationFailed, new(err.Error())
		return resp, false
	}
	resp.AuthBytes = reply
	if l.expires && l.mechanism == "" { // the exchange is complete, and has begun a session that expires
		resp.SessionLifetimeMs = c.SessionEndMs() - c.NowMs()
	}
	return resp, true
}

// step processes a token. The response to a failed authentication is delayed.
func (s *Logins) step(c *server.Conn, l *login, token []byte) ([]byte, error) {
	if l.rejected != nil {
		return nil, l.rejected
	}

	reply, user, err := l.exchange.Step(token)
	if err == nil && user != "" { // a user is returned only by the last step
		reply, err = s.admitted(c, l, user, reply)
	}
	if err == nil {
		return reply, nil
	}

	var rejected *auth.LoginError
	errors.As(err, &rejected) // other errors leave it nil
	s.fail(c, err, rejected)
	// Some mechanisms send a response first. The error then goes to the client's next message.
	if rejected != nil && rejected.Response != nil {
		l.rejected = err
		return rejected.Response, nil
	}
	return nil, err
}

// fail logs a failed authentication and delays the response.
func (s *Logins) fail(c *server.Conn, err error, rejected *auth.LoginError) {
	from := c.RemoteAddr().Addr().Unmap()
	if s.Metrics != nil {
		s.Metrics.AuthenticationFailures.Inc()
	}

	if s.Log != nil {
		details := []any{"listener", c.Listener(), "from", from, slog.Group(logging.AuditKey, "verdict", "Refused", "host", hostText(from))}
		if rejected != nil && rejected.Reason != nil {
			details = append(details, "err", rejected.Reason)
		}
		s.Log.Info("Failed authentication: "+err.Error(), details...)
	}

	l := loginOf(c)
	s.recordFailure(c, l)
	logging.AuditRejectedLogin(s.Events, logging.Client{Host: hostText(from), Listener: c.Listener()}, l.mechanism, l.exchange.ClaimedUser())
	sched.SleepUnless(c.Stopping(), s.failures.next(from, s.FailureDelay, c.NowMs()))
}

// Errors of re-authentication (KIP-368).
var (
	errOtherPrincipal = errors.New("Cannot change principals during re-authentication")
	errOtherMechanism = errors.New("Cannot change SASL mechanism during re-authentication")
	errReauthTooSoon  = errors.New("Re-authentication attempted too soon")
)

// admitted completes a successful authentication. The session expires with the client's credential or after
// connections.max.reauth.ms, whichever comes first.
func (s *Logins) admitted(c *server.Conn, l *login, user string, reply []byte) ([]byte, error) {
	principal, until, err := s.identify(c, l, user)
	if err != nil {
		return nil, err
	}

	again := l.lastMechanism != ""
	if again {
		switch {
		case !principal.Is(c.Principal()):
			return nil, errOtherPrincipal
		case l.mechanism != l.lastMechanism:
			return nil, errOtherMechanism
		case c.NowMs()-l.doneMs < minReauthInterval.Milliseconds():
			return nil, errReauthTooSoon
		}
	}

	if l.rawTokens {
		c.AcceptRawTokens(false)
	}
	// A value of 0 means no limit, for both the session's maximum life and the credential's expiry.
	if life := s.Of(c.Listener()).LifeMs[l.mechanism]; life > 0 && (until == 0 || c.NowMs()+life < until) {
		until = c.NowMs() + life
	}
	if l.mechanism == auth.OAuthBearer && !principal.Groups.Reported() {
		s.warnOfIgnoredGroups(c.Listener())
	}

	s.logLogin(principal, c.RemoteAddr().Addr(), c.Listener(), l.mechanism, again)
	// The exchange is over, so only what a re-authentication needs is kept.
	*l = login{versions: true, lastMechanism: l.mechanism, doneMs: c.NowMs(), expires: until != 0}
	c.LoggedIn(principal, until)
	if s.Metrics != nil {
		s.Metrics.LoggedIn(again)
	}
	return reply, nil
}

// find returns a function that looks up users in the metadata.
func (s *Logins) find(mechanism string) auth.ScramLookup {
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
	for b := range image.Brokers() {
		id := b.IncarnationID // metadata versions before 3.7 have no directories
		if len(b.LogDirs) > 0 {
			id = slices.MinFunc(b.LogDirs, func(x, y wire.UUID) int { return bytes.Compare(x[:], y[:]) })
		}
		fake.Secret = id[:]
		break
	}

	// Fake credentials imitate the iterations and salts of real ones, so that they do not reveal that a user is unknown.
	const sampleSize = 100
	var sample []auth.ScramCredential
	for c := range image.ScramCredentials() {
		if c.Mechanism == number {
			sample = append(sample, auth.ScramCredential{Salt: c.Salt, Iterations: int(c.Iterations)})
		}
		if len(sample) == sampleSize {
			break
		}
	}

	slices.SortStableFunc(sample, func(x, y auth.ScramCredential) int { return cmp.Or(x.Iterations-y.Iterations, len(x.Salt)-len(y.Salt)) })
	for _, c := range sample {
		fake.Iterations = append(fake.Iterations, c.Iterations)
		fake.Salts = append(fake.Salts, c.Salt)
	}
	return fake
}
