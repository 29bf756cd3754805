//go:build integration

package cluster

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// withUsersListener starts a dedicated controller and two brokers, and returns the addresses of the brokers' SASL listeners. Only the
// brokers' configuration defines the PLAIN user admin.
func withUsersListener(t *testing.T) (f *fleet.Fleet, addresses []string) {
	f = fleet.New(t, 3, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512,PLAIN", "delegation.token.secret.key=secret",
		"connection.failed.authentication.delay.ms=0")
	controller := f.Nodes[0]
	controller.Set("process.roles=controller", "listeners=CONTROLLER://"+controller.Controller)
	controller.Address = ""

	for _, n := range f.Nodes {
		n.Set("controller.quorum.voters=1@" + controller.Controller)
		if n != controller {
			address := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
			addresses = append(addresses, address)
			n.Set("process.roles=broker", fmt.Sprintf("listeners=PLAINTEXT://%s,USERS://%s", n.Address, address),
				"listener.name.users.plain.sasl.jaas.config="+auth.PlainModule+` required user_admin="pw";`,
				"listener.name.users.scram-sha-256.sasl.jaas.config="+auth.ScramModule+" required;",
				"listener.name.users.scram-sha-512.sasl.jaas.config="+auth.ScramModule+" required;")
		}
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 2)
	return f, addresses
}

// connectOnce returns a broker whose client cannot reconnect after its first successful request, so that its requests fail once that
// connection is closed.
func connectOnce(t *testing.T, address string, login sasl.Mechanism) *kgo.Broker {
	t.Helper()
	var mu sync.Mutex
	connected := false
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		mu.Lock()
		defer mu.Unlock()
		if connected {
			return nil, errors.New("the first connection was closed")
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}

	broker := harness.NewFranz(t, address, kgo.SASL(login), kgo.Dialer(dial), kgo.DisableClientMetrics()).SeedBrokers()[0]
	waittest.Eventually(t, func() error { return ping(t, broker) })
	mu.Lock()
	defer mu.Unlock()
	connected = true
	return broker
}

func ping(t *testing.T, broker *kgo.Broker) error {
	_, err := broker.Request(t.Context(), &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
	return err
}

func awaitRejected(t *testing.T, address string, login sasl.Mechanism) {
	t.Helper()
	waittest.Until(t, "the login is rejected", func() bool {
		return errors.Is(ping(t, harness.NewFranz(t, address, kgo.SASL(login)).SeedBrokers()[0]), kerr.SaslAuthenticationFailed)
	})
}

func TestDeletingAUserRevokesItOnEveryBroker(t *testing.T) {
	t.Parallel()
	f, addresses := withUsersListener(t)
	at := " --bootstrap-server " + f.Nodes[1].Address

	tokens, passwordConns, tokenConns := map[string]sasl.Mechanism{}, map[string][]*kgo.Broker{}, map[string][]*kgo.Broker{}
	for _, user := range []string{"alice", "admin"} {
		wantOutput(t, 0, "user create "+user+at)
		password := scram.Auth{User: user, Pass: "the-new-password"}.AsSha512Mechanism()
		for _, address := range addresses {
			passwordConns[user] = append(passwordConns[user], connectOnce(t, address, password))
		}

		creator := harness.NewFranz(t, addresses[0], kgo.SASL(password)).SeedBrokers()[0]
		token, err := kmsg.NewPtrCreateDelegationTokenRequest().RequestWith(t.Context(), creator)
		if err != nil {
			t.Fatal(err)
		}
		tokens[user] = scram.Auth{User: token.TokenID, Pass: base64.StdEncoding.EncodeToString(token.HMAC), IsToken: true}.AsSha512Mechanism()
		for _, address := range addresses {
			tokenConns[user] = append(tokenConns[user], connectOnce(t, address, tokens[user]))
		}
	}

	wantOutput(t, 0, "user delete admin alice --yes"+at)
	for i, address := range addresses {
		for _, conn := range []*kgo.Broker{passwordConns["admin"][i], passwordConns["alice"][i], tokenConns["alice"][i]} {
			waittest.Until(t, "the connection is closed", func() bool { return ping(t, conn) != nil })
		}
		awaitRejected(t, address, tokens["alice"])

		if err := ping(t, tokenConns["admin"][i]); err != nil {
			t.Errorf("the connection with the token of a configured user: %v", err)
		}
		connectOnce(t, address, tokens["admin"])
	}
}

// TestNodesSurviveTheDeletionOfTheirStoredPassword verifies that nodes which have logged in with a stored credential, as they must with
// Kafka, go on with the password in their configuration.
func TestNodesSurviveTheDeletionOfTheirStoredPassword(t *testing.T) {
	t.Parallel()
	f := securedControllers(t, 3, authtest.NewAuthority(t))
	for _, n := range f.Nodes {
		f.Format(t, n, "--add-scram", "SCRAM-SHA-512=[name=node,password=right]")
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)

	// A node that restarts logs in to nodes that have the metadata by then.
	n := f.Nodes[2]
	n.Stop(t)
	n.Start(t)
	f.AwaitBrokers(t, 3)

	wantOutput(t, 0, "user delete node --yes --bootstrap-server "+n.Address)
	produceOneRecord(t, f)
}

func TestConsoleChangesAPasswordForAllMechanisms(t *testing.T) {
	t.Parallel()
	address := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	f := fleet.New(t, 1, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512", "connection.failed.authentication.delay.ms=0",
		"console.allow.anonymous=true",
		"listener.name.users.scram-sha-256.sasl.jaas.config="+auth.ScramModule+" required;",
		"listener.name.users.scram-sha-512.sasl.jaas.config="+auth.ScramModule+" required;")
	n := f.Nodes[0]
	n.Set(fmt.Sprintf("listeners=PLAINTEXT://%s,USERS://%s,CONTROLLER://%s", n.Address, address, n.Controller))
	console := observe(t, n)
	f.Launch(t)
	console.awaitOverview("Healthy")

	send := func(method, body string, want int) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, console.console+"/api/v1/clusters/brolga/users", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if text, _ := io.ReadAll(resp.Body); resp.StatusCode != want {
			t.Fatalf("%s %s: got %d %s, want %d", method, body, resp.StatusCode, text, want)
		}
	}
	first, second, third := scram.Auth{User: "a", Pass: "1"}, scram.Auth{User: "a", Pass: "2"}, scram.Auth{User: "a", Pass: "3"}

	send("POST", `{"name": "a", "mechanism": "SCRAM-SHA-256", "password": "1"}`, http.StatusOK)
	send("POST", `{"name": "a", "mechanism": "SCRAM-SHA-512", "password": "2"}`, http.StatusBadRequest)
	connectOnce(t, address, first.AsSha256Mechanism())

	send("PATCH", `{"name": "a", "mechanism": "SCRAM-SHA-512", "password": "2"}`, http.StatusOK)
	awaitRejected(t, address, first.AsSha256Mechanism())
	connectOnce(t, address, second.AsSha512Mechanism())

	send("PATCH", `{"name": "a", "password": "3"}`, http.StatusOK)
	connectOnce(t, address, third.AsSha256Mechanism())
	connectOnce(t, address, third.AsSha512Mechanism())
}
