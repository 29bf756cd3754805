//go:build integration

package cluster

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestDelegationTokensInACluster verifies that every broker issues and accepts tokens, whether or not it forwards requests,
// and that tokens survive the loss of any node.
func TestDelegationTokensInACluster(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256", "listener.name.users.scram-sha-256.sasl.jaas.config="+auth.ScramModule+" required;",
		"delegation.token.secret.key=secret")
	var addresses []string
	for i, n := range f.Nodes {
		addresses = append(addresses, fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)))
		n.Set(fmt.Sprintf("listeners=PLAINTEXT://%s,USERS://%s,CONTROLLER://%s", n.Address, addresses[i], n.Controller))
		f.Format(t, n, "--add-scram", "SCRAM-SHA-256=[name=alice,password=a]")
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	as := func(a scram.Auth, address string) *kgo.Broker {
		return harness.NewFranz(t, address, kgo.SASL(a.AsSha256Mechanism())).SeedBrokers()[0]
	}
	create := func(b *kgo.Broker) (*kmsg.CreateDelegationTokenResponse, error) {
		resp, err := kmsg.NewPtrCreateDelegationTokenRequest().RequestWith(t.Context(), b)
		if err != nil {
			return nil, err
		}
		return resp, kerr.ErrorForCode(resp.ErrorCode)
	}
	alice := scram.Auth{User: "alice", Pass: "a"}
	for i, n := range f.Nodes {
		if _, err := create(harness.NewFranz(t, n.Address).SeedBrokers()[0]); !errors.Is(err, kerr.DelegationTokenRequestNotAllowed) {
			t.Errorf("broker %d, plaintext: got %v", n.ID, err)
		}
		var token *kmsg.CreateDelegationTokenResponse
		waittest.Eventually(t, func() (err error) {
			token, err = create(as(alice, addresses[i]))
			return err
		})
		bearer := scram.Auth{User: token.TokenID, Pass: base64.StdEncoding.EncodeToString(token.HMAC), IsToken: true}
		// The broker that issued the token accepts it at once, and does not let it create another one.
		if _, err := create(as(bearer, addresses[i])); !errors.Is(err, kerr.DelegationTokenRequestNotAllowed) {
			t.Errorf("broker %d, with a token: got %v", n.ID, err)
		}
		n.Stop(t)
		next := addresses[(i+1)%len(addresses)]
		waittest.Eventually(t, func() error {
			if _, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), as(bearer, next)); err != nil {
				return err
			}
			resp, err := (&kmsg.RenewDelegationTokenRequest{HMAC: token.HMAC}).RequestWith(t.Context(), as(alice, next))
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(resp.ErrorCode)
		})
		n.Start(t)
		f.AwaitBrokers(t, 3)
	}
}

// TestUnregisterController verifies that a voter cannot be unregistered. After its removal, a running controller registers again,
// and a stopped one stays unregistered.
func TestUnregisterController(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3)
	unregister := func(n *fleet.Node, want string) error {
		r := harness.BrolgaTools().Run(t, "", "kafka-cluster", "unregister-controller", "-b", f.Bootstrap(), "--id", strconv.Itoa(int(n.ID)))
		if !strings.Contains(r.Stdout+r.Stderr, want) {
			return fmt.Errorf("got %+v, want %q", r, want)
		}
		return nil
	}
	standby := f.Nodes[0]
	if unregister(standby, "cannot unregister itself") == nil {
		standby = f.Nodes[1]
	}
	if err := unregister(standby, "is still a voter"); err != nil {
		t.Fatal(err)
	}
	quorum := func(args string) string {
		return mustRun(t, "", "kafka-metadata-quorum", strings.Fields("--bootstrap-server "+f.Bootstrap()+" "+args)...)
	}
	makeDynamic(t, f, f.Nodes...)
	directory := regexp.MustCompile(fmt.Sprintf(`(?m)^%d\s+(\S+)`, standby.ID)).FindStringSubmatch(quorum("describe --replication"))
	quorum(fmt.Sprintf("remove-controller --controller-id %d --controller-directory-id=%s --unregister", standby.ID, directory[1]))
	for range 2 {
		waittest.Eventually(t, func() error { return unregister(standby, "is no longer registered") })
	}
	standby.Stop(t)
	waittest.Eventually(t, func() error { return unregister(standby, "is not currently registered") })
}
