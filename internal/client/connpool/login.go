package connpool

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Login holds a user's SASL credentials.
type Login struct {
	Mechanism, User, Password string
	// Tokens replaces Password for OAUTHBEARER.
	Tokens Tokens
}

// Tokens provides the access token of a user.
type Tokens interface {
	// Token returns the current token.
	Token() (string, error)
	// Rejected returns the error to show if the cluster rejects the token.
	Rejected() error
}

// LoginMechanisms lists the supported SASL mechanisms in order of preference. SCRAM comes first because it does not
// send the password to the broker.
var LoginMechanisms = []string{"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"}

func (l *Login) option() kgo.Opt {
	switch l.Mechanism {
	case auth.OAuthBearer:
		return kgo.SASL(bearer{l})
	case "SCRAM-SHA-512":
		return kgo.SASL(scram.Auth{User: l.User, Pass: l.Password}.AsSha512Mechanism())
	case "SCRAM-SHA-256":
		return kgo.SASL(scram.Auth{User: l.User, Pass: l.Password}.AsSha256Mechanism())
	}
	return kgo.SASL(plain.Auth{User: l.User, Pass: l.Password}.AsMechanism())
}

// bearer is the client side of SASL/OAUTHBEARER (RFC 7628).
type bearer struct{ login *Login }

// Name implements sasl.Mechanism.
func (bearer) Name() string { return auth.OAuthBearer }

// Authenticate implements sasl.Mechanism. It sends the user's name as the authorization ID, which a broker rejects unless
// it derives the same principal from the token. The console can therefore rely on the name.
func (b bearer) Authenticate(context.Context, string) (sasl.Session, []byte, error) {
	token, err := b.login.Tokens.Token()
	name := strings.NewReplacer("=", "=3D", ",", "=2C").Replace(b.login.User)
	if err == nil && strings.Contains(name+token, "\x01") {
		err = kerr.SaslAuthenticationFailed
	}
	return b, []byte("n,a=" + name + ",\x01auth=Bearer " + token + "\x01\x01"), err
}

// Challenge implements sasl.Session. A broker sends a challenge only to reject the token, and reports the failure once
// the client has acknowledged it.
func (bearer) Challenge(challenge []byte) (done bool, response []byte, err error) {
	if len(challenge) == 0 {
		return true, nil, nil
	}
	return false, auth.BearerRejected, nil
}

// ErrMechanism is the ErrLogin for a SASL mechanism that the cluster has not enabled.
var ErrMechanism = fmt.Errorf("%w: unsupported SASL mechanism", ErrLogin)

// ErrLogin is returned if the cluster rejects the credentials.
var ErrLogin = errors.New("authentication failed")

// CheckLogin authenticates on a new connection. It returns ErrLogin if the credentials are rejected, and another error
// if the cluster is unreachable.
func CheckLogin(ctx context.Context, o Options) error {
	p, err := Open(o, time.Now)
	if err != nil {
		return err
	}
	defer p.Close()
	for _, b := range p.Client.SeedBrokers() {
		_, err = b.Request(ctx, kmsg.NewPtrMetadataRequest())
		if err == nil {
			return nil
		}
		if errors.Is(err, kerr.UnsupportedSaslMechanism) {
			return ErrMechanism
		}
		if errors.Is(err, kerr.SaslAuthenticationFailed) {
			return ErrLogin
		}
	}
	return err
}
