package clusterauth

import (
	"context"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A request must not rely on an old answer that there is no authorizer just because another one is already asking.
func TestConcurrentRequestsNoticeANewAuthorizer(t *testing.T) {
	broker := kfake.MustCluster(kfake.NumBrokers(1))
	defer broker.Close()
	now := time.Now()
	k := New(Options{
		Own: []kgo.Opt{kgo.SeedBrokers(broker.ListenAddrs()...)}, Now: func() time.Time { return now }, Log: slog.New(slog.DiscardHandler),
	})
	defer k.Close()
	old := now.Add(-time.Hour)
	k.noAuthorizerAt.Store(&old)
	var trusted atomic.Bool
	broker.ControlKey(int16(kmsg.DescribeACLs), func(req kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		if at := k.noAuthorizerAt.Load(); at != nil && now.Sub(*at) < noAuthorizerTTL {
			trusted.Store(true)
		}
		return req.ResponseKind(), nil, true
	})
	found, err := k.Unsecured().Permissions(t.Context(), netip.Addr{}, nil)
	if found.Unrestricted || err == nil {
		t.Errorf("got %+v, %v", found, err)
	}
	if trusted.Load() {
		t.Error("other requests were unrestricted until the broker answered")
	}
}

func TestTimeoutLimitsALogin(t *testing.T) {
	for option, want := range map[time.Duration]time.Duration{0: brokerTimeout, time.Minute: time.Minute} {
		k := New(Options{Own: []kgo.Opt{kgo.SeedBrokers("127.0.0.1:1")}, Timeout: option, Now: time.Now})
		t.Cleanup(k.Close)

		var deadline time.Time
		start := time.Now()
		err := k.withSeed(t.Context(), credentials{own: true}, func(ctx context.Context, _ *kgo.Broker) error {
			deadline, _ = ctx.Deadline()
			return nil
		})
		if err != nil || deadline.Before(start.Add(want)) || deadline.After(time.Now().Add(want)) {
			t.Errorf("with the option %v, a login may take %v, want %v: %v", option, deadline.Sub(start), want, err)
		}
	}
}
