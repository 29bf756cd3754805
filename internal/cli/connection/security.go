package connection

import (
	"context"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"golang.org/x/time/rate"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/auth"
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
	return optionsOf(props, func() clientsecurity.Settings { return settings }, wrap)
}

// RenewingSecurityOptions is SecurityOptions for a command that outlives its passwords and certificates. Before it connects, it calls
// reread and loads the files again, at most once a second. While those are invalid, as in the middle of a write, it keeps what it has.
// reread must keep the protocol and the mechanism.
func RenewingSecurityOptions(reread func() Props, wrap func(dialFunc) dialFunc) ([]kgo.Opt, error) {
	props := reread()
	first, err := clientsecurity.Translate(props, Host())
	if err != nil {
		return nil, ConfigError(err.Error())
	}

	var latest atomic.Pointer[clientsecurity.Settings]
	latest.Store(&first)
	renewals := rate.Sometimes{Interval: time.Second}
	return optionsOf(props, func() clientsecurity.Settings {
		renewals.Do(func() {
			settings, err := clientsecurity.Translate(reread(), Host())
			if err != nil {
				return
			}
			if first.Login != nil && first.Login.Password == "" { // a source of tokens renews them itself, and has a cache
				settings.Login = first.Login
			}
			latest.Store(&settings)
		})
		return *latest.Load()
	}, wrap)
}

// optionsOf returns options that call current for each connection.
func optionsOf(props Props, current func() clientsecurity.Settings, wrap func(dialFunc) dialFunc) ([]kgo.Opt, error) {
	settings := current()
	opts, err := dialOptions(props, func() *auth.TLS { return current().TLS }, wrap)
	if err != nil || settings.Login == nil {
		return opts, err
	}

	if err := settings.Login.Prefetch(context.Background()); err != nil {
		return nil, ConfigError(err.Error())
	}
	return append(opts, kgo.SASL(patientLogin{settings.Login, current})), nil
}

// patientLogin waits out an outage of the source of its credentials, because a failed login is fatal to producers and consumers.
type patientLogin struct {
	*clientsecurity.Login
	current func() clientsecurity.Settings
}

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
	return l.current().Login.Authenticate(ctx, address)
}
