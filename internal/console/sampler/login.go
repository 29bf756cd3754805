package sampler

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// Login holds a user's SASL credentials.
type Login struct{ Mechanism, User, Password string }

// LoginMechanisms lists the supported SASL mechanisms in order of preference. SCRAM comes first because it does not
// send the password to the broker.
var LoginMechanisms = []string{"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"}

func (l *Login) option() kgo.Opt {
	switch l.Mechanism {
	case "SCRAM-SHA-512":
		return kgo.SASL(scram.Auth{User: l.User, Pass: l.Password}.AsSha512Mechanism())
	case "SCRAM-SHA-256":
		return kgo.SASL(scram.Auth{User: l.User, Pass: l.Password}.AsSha256Mechanism())
	}
	return kgo.SASL(plain.Auth{User: l.User, Pass: l.Password}.AsMechanism())
}

// ErrLogin is returned if the cluster rejects the credentials.
var ErrLogin = errors.New("authentication failed")

// CheckLogin authenticates on a new connection. It returns ErrLogin if the credentials are rejected, and another error
// if the cluster is unreachable.
func CheckLogin(ctx context.Context, o Options, log *slog.Logger) error {
	k, err := Open(ctx, "login", o, log, time.Now)
	if err != nil {
		return err
	}
	defer k.Close()
	for _, b := range k.Client.SeedBrokers() {
		_, err = b.Request(ctx, kmsg.NewPtrMetadataRequest())
		if err == nil {
			return nil
		}
		if errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerr.UnsupportedSaslMechanism) {
			return ErrLogin
		}
	}
	return err
}
