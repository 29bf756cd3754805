// Package weblogin verifies the passwords and bearer tokens that HTTP clients send with every request, for the schema registry and
// the HTTP proxy. It remembers accepted credentials briefly, and throttles guessing with auth.Lockout.
package weblogin

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// The reasons to reject a request.
var (
	ErrMissing     = errors.New("missing or malformed credentials")
	ErrCredentials = errors.New("invalid credentials")
	ErrLockedOut   = errors.New("too many failed logins")
)

// Rejection is a reason to deny all requests of a client, which only the operator can remove. It is shown to the client.
type Rejection string

// Error implements error.
func (r Rejection) Error() string { return string(r) }

const (
	// Lifetime is how long verified credentials are accepted without verifying them again.
	Lifetime = 30 * time.Second
	// maxLogins limits the remembered logins, each of which can retain a token of 32 KiB.
	maxLogins = 2000
	// maxCredentialBytes limits a user name and a password, each.
	maxCredentialBytes = 1024
	checkTimeout       = 20 * time.Second
)

// attempt describes a login without its secret.
type attempt struct {
	Scheme string // Basic or Bearer
	Name   string // "" for a token
	From   netip.Addr
}

// Options configure a Verifier of users of type U.
type Options[U any] struct {
	// Password and Token return ErrCredentials for wrong credentials. Any other error means that they could not be checked.
	Password func(ctx context.Context, user, password string, from netip.Addr) (U, error)
	Token    func(ctx context.Context, token string, from netip.Addr) (U, error)
	// Revoked, if set, reports whether a remembered user must be verified again although its Lifetime has not passed.
	Revoked func(user U) bool
	// Client describes a user in the audit log. It is also called if the login has failed.
	Client func(user U, from netip.Addr) logging.Client
	// Service is what the log calls the server, such as "schema registry".
	Service string

	Now func() time.Time
	Log *slog.Logger
	// Audit, if set, receives the result of each check, and each attempt during a lockout.
	Audit *slog.Logger
}

// Verifier verifies credentials. It is safe for concurrent use.
type Verifier[U any] struct {
	opts    Options[U]
	ctx     context.Context
	lockout *auth.Lockout
	secret  []byte
	checks  singleflight.Group

	mu     sync.Mutex
	recent map[digest]*Login[U]
}

// digest stands for credentials and the address that they came from.
type digest = [sha256.Size]byte

// Login is a user whose credentials have been verified.
type Login[U any] struct {
	User U
	credentials[U]
	expires time.Time
}

type credentials[U any] struct {
	attempt  attempt
	digest   digest
	notAfter time.Time // zero if the credentials do not expire
	check    func(context.Context) (U, error)
}

// New returns a Verifier whose checks end when ctx is canceled.
func New[U any](ctx context.Context, opts Options[U]) *Verifier[U] {
	return &Verifier[U]{
		opts:    opts,
		ctx:     ctx,
		lockout: auth.NewLockout(opts.Now),
		secret:  []byte(rand.Text()),
		recent:  map[digest]*Login[U]{},
	}
}

// connKey is the context key of the digest of a connection's last login.
type connKey struct{}

// ConnContext is for web.Options. It lets Password recognize connections that have logged in.
func ConnContext(ctx context.Context) context.Context {
	return context.WithValue(ctx, connKey{}, new(atomic.Pointer[digest]))
}

// Password checks the credentials of HTTP Basic authentication. A lockout does not affect connections that have already logged in
// with the same credentials, just as it does not end the console's sessions.
func (v *Verifier[U]) Password(req *http.Request, from netip.Addr) (login *Login[U], err error) {
	name, password, ok := req.BasicAuth()
	if !ok || name == "" || password == "" || len(name) > maxCredentialBytes || len(password) > maxCredentialBytes {
		return nil, ErrMissing
	}

	creds := credentials[U]{
		attempt: attempt{Scheme: "Basic", Name: name, From: from},
		digest:  v.digest(fmt.Sprintf("Basic %s %s:%s", from, name, password)),
		check:   func(ctx context.Context) (U, error) { return v.opts.Password(ctx, name, password, from) },
	}

	lastOnConn, _ := req.Context().Value(connKey{}).(*atomic.Pointer[digest])
	if lastOnConn == nil {
		lastOnConn = new(atomic.Pointer[digest])
	}

	// The connection is exempt from the lockout only for the credentials of its last login, and loses the exemption if this one fails.
	if last := lastOnConn.Swap(nil); last != nil && *last == creds.digest {
		login, err = v.verify(req.Context(), creds)
	} else {
		login, err = v.verifyCounted(req.Context(), creds, v.lockout.Begin(req.Context(), name, from))
	}

	if err == nil {
		lastOnConn.Store(new(creds.digest))
	}
	return login, err
}

// Token checks a bearer token. Tokens cannot be guessed, so a lockout does not affect those that have been accepted.
func (v *Verifier[U]) Token(ctx context.Context, token string, from netip.Addr) (*Login[U], error) {
	creds := credentials[U]{
		attempt: attempt{Scheme: "Bearer", From: from},
		digest:  v.digest(fmt.Sprintf("Bearer %s %s", from, token)),
		check:   func(ctx context.Context) (U, error) { return v.opts.Token(ctx, token, from) },
	}

	// The claim is not verified yet, but it can only shorten the time for which the token is remembered.
	if expiry := ClaimsOf(token).Exp; expiry != 0 {
		creds.notAfter = time.Unix(int64(expiry), 0)
	}

	if v.last(creds.digest) != nil {
		return v.verify(ctx, creds)
	}
	return v.verifyCounted(ctx, creds, v.lockout.BeginToken(ctx, from))
}

// Recheck returns an error unless the credentials of an earlier login are still valid. A lockout does not affect it.
func (v *Verifier[U]) Recheck(l *Login[U]) error {
	_, err := v.verify(v.ctx, l.credentials)
	return err
}

// Claims are some of the claims of a JWT.
type Claims struct {
	Exp      float64 // Unix time in seconds
	Iss, Sub any
}

// ClaimsOf returns what a token claims, without verifying it. The result is empty unless the token is a JWT.
func ClaimsOf(token string) (claims Claims) {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	text, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || json.Unmarshal(text, &claims) != nil {
		return Claims{}
	}
	return claims
}

// verifyCounted is verify for an attempt that counts towards a lockout. end comes from auth.Lockout.
func (v *Verifier[U]) verifyCounted(ctx context.Context, creds credentials[U], end func(accepted bool, err error)) (*Login[U], error) {
	// The lockout returns nil both for an attempt that it rejects and for one whose wait was abandoned.
	if end == nil && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if end == nil {
		var nobody U
		v.report(creds.attempt, nobody, ErrLockedOut)
		return nil, ErrLockedOut
	}

	login, err := v.verify(context.WithoutCancel(ctx), creds) // the result counts even if the client is gone
	if errors.Is(err, ErrCredentials) {
		end(false, nil)
	} else {
		end(err == nil, err)
	}
	return login, err
}

// verify checks credentials, unless they were accepted recently. It stops waiting when ctx ends, because a request whose connection is
// closed counts against no limit.
func (v *Verifier[U]) verify(ctx context.Context, creds credentials[U]) (*Login[U], error) {
	if login := v.last(creds.digest); login != nil && v.opts.Now().Before(login.expires) {
		if v.opts.Revoked == nil || !v.opts.Revoked(login.User) {
			return login, nil
		}
	}

	// Concurrent requests with the same credentials share one check.
	select {
	case result := <-v.checks.DoChan(string(creds.digest[:]), func() (any, error) { return v.check(creds) }):
		return result.Val.(*Login[U]), result.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// check verifies credentials with the caller's function, reports the result, and remembers them if they are accepted.
func (v *Verifier[U]) check(creds credentials[U]) (*Login[U], error) {
	// A client that disconnects must not cancel the check: a broker delays only failures, so the client would learn the
	// result without being counted.
	ctx, cancel := context.WithTimeout(v.ctx, checkTimeout)
	defer cancel()
	user, err := creds.check(ctx)
	v.report(creds.attempt, user, err)

	v.mu.Lock()
	defer v.mu.Unlock()
	// Wrong credentials are forgotten. Those that merely could not be checked keep their entry, which verify uses only until it expires.
	if errors.Is(err, ErrCredentials) {
		delete(v.recent, creds.digest)
	}
	if err != nil {
		return nil, err
	}

	if len(v.recent) >= maxLogins {
		clear(v.recent)
	}

	login := &Login[U]{User: user, credentials: creds, expires: v.opts.Now().Add(Lifetime)}
	if !creds.notAfter.IsZero() && creds.notAfter.Before(login.expires) {
		login.expires = creds.notAfter
	}
	v.recent[creds.digest] = login
	return login, nil
}

// report logs the outcome of a login.
func (v *Verifier[U]) report(attempt attempt, user U, err error) {
	client := v.opts.Client(user, attempt.From)
	switch {
	case err == nil:
		logging.AuditLogin(v.opts.Audit, client, attempt.Scheme)
	case errors.Is(err, ErrCredentials):
		v.opts.Log.Info("Failed authentication at the "+v.opts.Service, "scheme", attempt.Scheme, "user", logging.Clip(attempt.Name),
			"host", client.Host, slog.Group(logging.AuditKey, "verdict", "Refused"))
		fallthrough
	case errors.Is(err, ErrLockedOut): // these attempts are free, so they are kept out of the log
		logging.AuditRejectedLogin(v.opts.Audit, client, attempt.Scheme, attempt.Name)
	default:
		v.opts.Log.Warn("The "+v.opts.Service+" failed to verify credentials", "err", err)
	}
}

// digest returns a keyed hash of credentials.
func (v *Verifier[U]) digest(text string) digest {
	mac := hmac.New(sha256.New, v.secret)
	mac.Write([]byte(text))
	return digest(mac.Sum(nil))
}

// last returns the login of credentials that were valid when they were last verified, or nil.
func (v *Verifier[U]) last(d digest) *Login[U] {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.recent[d]
}
