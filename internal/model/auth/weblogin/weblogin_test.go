package weblogin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// TestAbandonedLoginsDoNotAccumulate verifies that, while the brokers do not respond, only the logins that are being checked outlast
// their connections, and that those still count as failures.
func TestAbandonedLoginsDoNotAccumulate(t *testing.T) {
	for name, c := range map[string]struct {
		token, acceptedBefore bool
		addresses, want       int
	}{
		"password":       {addresses: 1, want: auth.MaxLoginAttempts},
		"token":          {token: true, addresses: 1, want: auth.MaxLoginAttempts},
		"many addresses": {addresses: 200, want: 64},
		"earlier token":  {token: true, acceptedBefore: true, addresses: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			accepted := make(chan bool, 1)
			check := func(context.Context, string, netip.Addr) (string, error) {
				if <-accepted {
					return "user", nil
				}
				return "", ErrCredentials
			}
			v := New(t.Context(), Options[string]{
				Password: func(ctx context.Context, _, password string, from netip.Addr) (string, error) {
					return check(ctx, password, from)
				},
				Token: check, Now: time.Now, Log: slog.New(slog.DiscardHandler),
				Client: func(string, netip.Addr) logging.Client { return logging.Client{} },
			})
			logIn := func(ctx context.Context, i int) (err error) {
				from := netip.AddrFrom4([4]byte{10, 0, 0, byte(i % c.addresses)})
				if c.token {
					_, err = v.Token(ctx, "token", from)
					return err
				}
				r := httptest.NewRequestWithContext(ctx, "GET", "/", nil)
				r.SetBasicAuth(fmt.Sprint("user", i), "guess")
				_, err = v.Password(r, from)
				return err
			}
			if c.acceptedBefore {
				accepted <- true
				_ = logIn(t.Context(), 0)
				time.Sleep(Lifetime)
			}
			ctx, disconnect := context.WithCancel(t.Context())
			ended := make(chan error, 200)
			for i := range cap(ended) {
				go func() { ended <- logIn(ctx, i) }()
			}
			synctest.Wait()
			disconnect()
			synctest.Wait()
			if got := cap(ended) - len(ended); got != c.want {
				t.Errorf("%s: %d requests remain, want %d", name, got, c.want)
			}
			close(accepted)
			synctest.Wait()
			if err := logIn(t.Context(), 0); errors.Is(err, ErrLockedOut) != (c.want == auth.MaxLoginAttempts) {
				t.Errorf("%s: the next login: %v", name, err)
			}
		})
	}
}
