package clientsecurity

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Login holds SASL credentials. It is safe for concurrent use.
type Login struct {
	Mechanism string
	// User and Password are for PLAIN and SCRAM. With OAUTHBEARER, User is the optional authorization ID, which a broker rejects unless
	// it derives the same principal from the token.
	User, Password string
	// DelegationToken means that User and Password are the ID and the HMAC of a delegation token (KIP-48).
	DelegationToken bool
	// Token returns a current token for OAUTHBEARER, and Extensions are the name=value pairs to send with it (KIP-342).
	Token      func(context.Context) (string, error)
	Extensions []string
	// AWS signs the requests of AWS_MSK_IAM.
	AWS *credentials.Credentials
}

// CredentialsError means that a token or AWS credentials could not be obtained. It says nothing about the brokers.
type CredentialsError struct{ error }

// Unwrap returns the cause.
func (e CredentialsError) Unwrap() error { return e.error }

// tokenTimeout limits the attempts to obtain one token. A Kafka client waits for them without a deadline.
const tokenTimeout = 20 * time.Second

// Prefetch obtains the token or the AWS credentials that the next connection will use, so that a program can fail before it connects.
func (l *Login) Prefetch(ctx context.Context) (err error) {
	switch l.Mechanism {
	case auth.OAuthBearer:
		_, err = l.token(ctx)
	case auth.MSKIAM:
		_, err = l.awsKeys(ctx)
	}
	return err
}

func (l *Login) token(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	token, err := l.Token(ctx)
	if err != nil {
		return "", CredentialsError{err}
	}
	return token, nil
}

func (l *Login) awsKeys(ctx context.Context) (aws.Auth, error) {
	keys, err := l.AWS.GetWithContext(&credentials.CredContext{Context: ctx})
	if err != nil {
		return aws.Auth{}, CredentialsError{fmt.Errorf("%s requires AWS credentials, but %w", auth.MSKIAM, err)}
	}
	return aws.Auth{AccessKey: keys.AccessKeyID, SecretKey: keys.SecretAccessKey, SessionToken: keys.SessionToken, UserAgent: "brolga"}, nil
}

// SASL returns the mechanism for a franz-go client. Each authentication uses a current token or current AWS credentials.
func (l *Login) SASL() sasl.Mechanism {
	password := scram.Auth{User: l.User, Pass: l.Password, IsToken: l.DelegationToken}
	switch l.Mechanism {
	case auth.OAuthBearer:
		return bearer{l}
	case auth.MSKIAM:
		return iam{l}
	case auth.ScramSHA256:
		return boundedScram{Mechanism: password.AsSha256Mechanism()}
	case auth.ScramSHA512:
		return boundedScram{Mechanism: password.AsSha512Mechanism()}
	}
	return plain.Auth{User: l.User, Pass: l.Password}.AsMechanism()
}

// bearer is SASL/OAUTHBEARER (RFC 7628). Unlike the library's mechanism, it reports a rejected token as a failed authentication.
type bearer struct{ login *Login }

// Name implements sasl.Mechanism.
func (bearer) Name() string { return auth.OAuthBearer }

// Authenticate implements sasl.Mechanism.
func (b bearer) Authenticate(ctx context.Context, _ string) (sasl.Session, []byte, error) {
	token, err := b.login.token(ctx)
	if err != nil {
		return nil, nil, err
	}
	if strings.Contains(b.login.User+token, "\x01") {
		return nil, nil, kerr.SaslAuthenticationFailed
	}
	header := "n,,"
	if b.login.User != "" {
		header = "n,a=" + strings.NewReplacer("=", "=3D", ",", "=2C").Replace(b.login.User) + ","
	}
	fields := append([]string{header, "auth=Bearer " + token}, b.login.Extensions...)
	return b, []byte(strings.Join(fields, "\x01") + "\x01\x01"), nil
}

// Challenge implements sasl.Session. A broker sends a challenge only to reject the token, and reports the failure once
// the client has acknowledged it.
func (bearer) Challenge(challenge []byte) (done bool, response []byte, err error) {
	if len(challenge) == 0 {
		return true, nil, nil
	}
	return false, auth.BearerRejected, nil
}

// iam is the library's AWS_MSK_IAM, with errors that say what to do.
type iam struct{ login *Login }

// Name implements sasl.Mechanism.
func (iam) Name() string { return auth.MSKIAM }

// Authenticate implements sasl.Mechanism.
func (m iam) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	keys, err := m.login.awsKeys(ctx)
	if err != nil {
		return nil, nil, err
	}
	session, message, err := keys.AsManagedStreamingIAMMechanism().Authenticate(ctx, address)
	if err != nil {
		return nil, nil, CredentialsError{fmt.Errorf("%s %w: set AWS_REGION", auth.MSKIAM, err)}
	}
	return session, message, nil
}

// boundedScram rejects a server that asks for a million iterations or more, which the library would compute without any way to
// interrupt it. Kafka's maximum is 16,384.
type boundedScram struct {
	sasl.Mechanism
	session sasl.Session
}

// Authenticate implements sasl.Mechanism.
func (m boundedScram) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	session, message, err := m.Mechanism.Authenticate(ctx, address)
	return boundedScram{session: session}, message, err
}

// Challenge implements sasl.Session.
func (m boundedScram) Challenge(challenge []byte) (done bool, response []byte, err error) {
	if regexp.MustCompile(`,i=[^,]{7}`).Match(challenge) {
		return false, nil, fmt.Errorf("the server asks for too many SCRAM iterations: %w", kerr.SaslAuthenticationFailed)
	}
	return m.session.Challenge(challenge)
}
