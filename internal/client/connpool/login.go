package connpool

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/clientsecurity"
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

// settings sends the user's name even with a token, so that the brokers confirm it and the console can rely on it.
func (l *Login) settings() *clientsecurity.Login {
	token := func(context.Context) (string, error) { return l.Tokens.Token() }
	return &clientsecurity.Login{Mechanism: l.Mechanism, User: l.User, Password: l.Password, Token: token}
}

// ErrMechanism is the ErrLogin for a SASL mechanism that the cluster has not enabled.
var ErrMechanism = fmt.Errorf("%w: unsupported SASL mechanism", ErrLogin)

// ErrLogin is returned if the cluster rejects the credentials.
var ErrLogin = errors.New("authentication failed")

// CheckLogin authenticates on a new connection. It returns ErrLogin if the credentials are rejected, and another error
// if the cluster is unreachable.
func CheckLogin(ctx context.Context, opts Options) error {
	pool, err := Open(opts, time.Now)
	if err != nil {
		return err
	}
	defer pool.Close()

	for _, b := range pool.Client.SeedBrokers() {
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

// HasAuthorizer reports whether a broker has an authorizer. Any Kafka broker reveals that, to any user.
func HasAuthorizer(ctx context.Context, broker kmsg.Requestor) (bool, error) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeCluster, kmsg.ACLResourcePatternTypeLiteral
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	resp, err := req.RequestWith(ctx, broker)
	return err == nil && resp.ErrorCode != kerr.SecurityDisabled.Code, err
}
