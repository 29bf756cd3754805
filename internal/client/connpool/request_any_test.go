package connpool

import (
	"cmp"
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// The client sets the version of a request and may still read it after a timeout, so attempts must not share one.
func TestRequestAnySendsACopy(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	k, err := Open(Options{Bootstrap: fake.ListenAddrs()}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	req := kmsg.NewPtrMetadataRequest()
	resp, err := k.RequestAny(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if req.GetVersion() != 0 || resp.GetVersion() == 0 {
		t.Errorf("the caller's request has version %d, and the response version %d", req.GetVersion(), resp.GetVersion())
	}
}

// Logging in to a distant cluster takes about eight round trips.
func TestRequestAnyWaitsForTheFirstConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := func(ctx context.Context, _, address string) (net.Conn, error) {
			if address == "frozen:1" {
				return nil, cmp.Or(sched.Sleep(ctx, time.Minute), context.DeadlineExceeded)
			}
			return nil, cmp.Or(sched.Sleep(ctx, 2*time.Second), error(kerr.SaslAuthenticationFailed))
		}
		for _, servers := range [][]string{{"a:1"}, {"a:1", "b:1", "c:1"}, {"frozen:1", "a:1"}, {"a:1", "frozen:1"}} {
			k, err := Open(Options{Bootstrap: servers, Dial: slow}, time.Now)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := k.RequestAny(t.Context(), kmsg.NewPtrMetadataRequest()); !errors.Is(err, kerr.SaslAuthenticationFailed) {
				t.Errorf("%s: got %v, want the result of the login", servers, err)
			}
			k.Close()
		}
	})
}

func TestSlowBootstrapServerIsNotAbandonedForADeadOne(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	nextTried, markTried := context.WithCancel(t.Context())
	defer markTried()
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == "dead:1" {
			markTried()
			return nil, syscall.ECONNREFUSED
		}
		<-nextTried.Done()
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	k, err := Open(Options{Bootstrap: append(fake.ListenAddrs(), "dead:1"), Dial: dial}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	if _, err := k.RequestAny(t.Context(), kmsg.NewPtrMetadataRequest()); err != nil {
		t.Error(err)
	}
}
