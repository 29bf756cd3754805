package clientsecurity

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/awscreds"
)

// Login holds SASL credentials. It implements sasl.Mechanism, and is safe for concurrent use.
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
	AWS *awscreds.Cache
	// OnSalt, unless it is nil, receives the salt of the user's SCRAM credential at each authentication.
	OnSalt func(salt string)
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

// token obtains an OAUTHBEARER token within tokenTimeout. The error is a CredentialsError.
func (l *Login) token(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()

	token, err := l.Token(ctx)
	if err != nil {
		return "", CredentialsError{err}
	}
	return token, nil
}

// awsKeys obtains the current AWS credentials. The error is a CredentialsError.
func (l *Login) awsKeys(ctx context.Context) (aws.Auth, error) {
	keys, err := l.AWS.Keys(ctx)
	if err != nil {
		return aws.Auth{}, CredentialsError{fmt.Errorf("%s requires AWS credentials, but %w", auth.MSKIAM, err)}
	}
	return aws.Auth{
		AccessKey:    keys.AccessKeyID,
		SecretKey:    keys.SecretAccessKey,
		SessionToken: keys.SessionToken,
		UserAgent:    "brolga",
	}, nil
}

// Name returns the mechanism.
func (l *Login) Name() string { return l.Mechanism }

// Authenticate starts an exchange with the broker at host:port, with a current token or current AWS credentials.
func (l *Login) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	switch l.Mechanism {
	case auth.OAuthBearer:
		return l.startBearer(ctx)
	case auth.MSKIAM:
		return l.startIAM(ctx, address)
	case auth.Plain:
		return plain.Auth{User: l.User, Pass: l.Password}.AsMechanism().Authenticate(ctx, address)
	}

	password := scram.Auth{User: l.User, Pass: l.Password, IsToken: l.DelegationToken}
	mechanism := password.AsSha512Mechanism()
	if l.Mechanism == auth.ScramSHA256 {
		mechanism = password.AsSha256Mechanism()
	}
	session, message, err := mechanism.Authenticate(ctx, address)
	return scramSession{session, l.OnSalt}, message, err
}

func (l *Login) startIAM(ctx context.Context, address string) (sasl.Session, []byte, error) {
	keys, err := l.awsKeys(ctx)
	if err != nil {
		return nil, nil, err
	}

	// The library signs for the region in the broker's host name, or else in the environment, and fails if it finds none.
	session, message, err := keys.AsManagedStreamingIAMMechanism().Authenticate(ctx, address)
	if err != nil {
		return nil, nil, CredentialsError{fmt.Errorf("%s %w: set AWS_REGION", auth.MSKIAM, err)}
	}
	return session, message, nil
}

// startBearer returns the first message of an OAUTHBEARER exchange (RFC 7628, section 3.1).
func (l *Login) startBearer(ctx context.Context) (sasl.Session, []byte, error) {
	token, err := l.token(ctx)
	if err != nil {
		return nil, nil, err
	}

	// This byte separates the fields of the message, so a value that contains it could add fields.
	if strings.Contains(l.User+token, "\x01") {
		return nil, nil, kerr.SaslAuthenticationFailed
	}

	// The GS2 header has the optional authorization ID, in which = and , are escaped (RFC 5801).
	header := "n,,"
	if l.User != "" {
		header = "n,a=" + strings.NewReplacer("=", "=3D", ",", "=2C").Replace(l.User) + ","
	}
	fields := append([]string{header, "auth=Bearer " + token}, l.Extensions...)
	return &bearerSession{}, []byte(strings.Join(fields, "\x01") + "\x01\x01"), nil
}

// bearerSession is SASL/OAUTHBEARER (RFC 7628). Unlike the library's, it reports a rejected token as a failed authentication.
type bearerSession struct{ rejected bool }

// Challenge implements sasl.Session. A broker sends a challenge only to reject the token, and reports the failure once
// the client has acknowledged it.
func (s *bearerSession) Challenge(challenge []byte) (done bool, response []byte, err error) {
	switch {
	case s.rejected:
		return false, nil, kerr.SaslAuthenticationFailed
	case len(challenge) == 0:
		return true, nil, nil
	}
	s.rejected = true
	return false, []byte{1}, nil // the acknowledgment is a single separator byte
}

// scramSession protects the library's session from a hostile server.
type scramSession struct {
	sasl.Session
	onSalt func(string)
}

// Challenge implements sasl.Session.
func (s scramSession) Challenge(challenge []byte) (done bool, response []byte, err error) {
	if regexp.MustCompile(`,i=[^,]{7}`).Match(challenge) { // hashing cannot be interrupted; Kafka's maximum is 16,384
		return false, nil, fmt.Errorf("the server requested a million SCRAM iterations or more: %w", kerr.SaslAuthenticationFailed)
	}

	if _, rest, hasSalt := strings.Cut(string(challenge), ",s="); hasSalt && s.onSalt != nil {
		salt, _, _ := strings.Cut(rest, ",")
		s.onSalt(salt)
	}

	if done, response, err = s.Session.Challenge(challenge); err != nil {
		reason, _, _ := strings.Cut(err.Error(), ";") // the rest is a signature that is derived from the password
		return false, nil, fmt.Errorf("%.200s: %w", reason, kerr.SaslAuthenticationFailed)
	}
	return done, response, nil
}
