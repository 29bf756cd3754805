package connection

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// Host returns what a command's properties may use: everything that its user can, including the JAAS file in KAFKA_OPTS.
func Host() clientsecurity.Host {
	host := clientsecurity.OperatorHost()
	host.JavaOptions = os.Getenv("KAFKA_OPTS")
	return host
}

// SecurityOptions converts security.protocol, the TLS and SASL settings and the socket buffer sizes to client options. wrap, if set,
// wraps the dialer. It obtains the first token or AWS credentials, so that a wrong secret is reported immediately.
func SecurityOptions(props Props, wrap func(dialFunc) dialFunc) ([]kgo.Opt, error) {
	settings, err := clientsecurity.Translate(props, Host())
	if err != nil {
		return nil, ConfigError(err.Error())
	}

	opts, err := dialOptions(props, settings.TLS, wrap)
	if err != nil || settings.Login == nil {
		return opts, err
	}

	if err := settings.Login.Prefetch(context.Background()); err != nil {
		return nil, ConfigError(err.Error())
	}
	return append(opts, kgo.SASL(patientLogin{settings.Login})), nil
}

// patientLogin waits out an outage of the source of its credentials, because a failed login is fatal to producers and consumers.
type patientLogin struct{ *clientsecurity.Login }

// Authenticate implements sasl.Mechanism. It waits for up to two minutes, the default of delivery.timeout.ms.
func (l patientLogin) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	err := l.Prefetch(ctx)
	if err != nil && ctx.Err() == nil {
		slog.Warn("Failed to renew the credentials; retrying", "err", err)
	}

	end := time.Now().Add(2 * time.Minute)
	for err != nil && time.Now().Before(end) && sched.Sleep(ctx, time.Second) == nil {
		err = l.Prefetch(ctx)
	}

	// If Prefetch still fails, the login is attempted anyway and reports the error.
	return l.Login.Authenticate(ctx, address)
}
