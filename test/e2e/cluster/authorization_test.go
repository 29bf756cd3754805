//go:build integration

package cluster

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestACLsApplyClusterWide verifies that ACLs created through any broker apply on all brokers, to forwarded requests,
// and after a restart. Only the nodes' user and the administrator are super users.
func TestACLsApplyClusterWide(t *testing.T) {
	t.Parallel()
	const entry = `.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required ` +
		`username="node" password="s";`
	f := fleet.New(t, 3, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
		"inter.broker.listener.name=USERS",
		"sasl.enabled.mechanisms=SCRAM-SHA-256", "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256",
		"sasl.mechanism.controller.protocol=SCRAM-SHA-256",
		"listener.name.users"+entry, "listener.name.controller"+entry,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:node;User:admin")
	users := make([]string, len(f.Nodes))
	for i, n := range f.Nodes {
		users[i] = fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
		n.Set(fmt.Sprintf("listeners=PLAINTEXT://%s,USERS://%s,CONTROLLER://%s", n.Address, users[i], n.Controller))
		f.Format(t, n, "--add-scram", "SCRAM-SHA-256=[name=alice,password=a]", "--add-scram", "SCRAM-SHA-256=[name=admin,password=a]")
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	ctx := limit(t)
	as := func(user string, opts ...kgo.Opt) *kgo.Client {
		return f.Client(t, append(opts, kgo.SeedBrokers(users...), kgo.SASL(scram.Auth{User: user, Pass: "a"}.AsSha256Mechanism()))...)
	}
	admin, alice := kadm.NewClient(as("admin")), as("alice")
	if _, err := admin.CreateTopic(ctx, 3, 3, nil, "orders"); err != nil {
		t.Fatal(err)
	}
	write := func() error {
		return alice.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("a")}).FirstErr()
	}
	if err := write(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("a write without permission: %v", err)
	}
	allow := func(b *kadm.ACLBuilder) {
		t.Helper()
		created, err := admin.CreateACLs(ctx, b.ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:alice").AllowHosts("*"))
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range created {
			if c.Err != nil {
				t.Fatal(c.Err)
			}
		}
	}
	allow(kadm.NewACLs().Topics("orders").Operations(kadm.OpRead, kadm.OpWrite))
	allow(kadm.NewACLs().Groups("readers").Operations(kadm.OpRead))
	known := func() {
		t.Helper()
		for i := range f.Nodes {
			each := f.Client(t, kgo.SeedBrokers(users[i]), kgo.SASL(scram.Auth{User: "admin", Pass: "a"}.AsSha256Mechanism()))
			waittest.Eventually(t, func() error {
				all := kmsg.NewPtrDescribeACLsRequest()
				all.ResourceType, all.ResourcePatternType, all.Operation, all.PermissionType = 1, 1, 1, 1
				resp, err := each.SeedBrokers()[0].Request(ctx, all)
				if err != nil {
					return err
				}
				n := 0
				for _, r := range resp.(*kmsg.DescribeACLsResponse).Resources {
					n += len(r.ACLs)
				}
				if n != 3 {
					return fmt.Errorf("node %d knows %d ACLs", i+1, n)
				}
				return nil
			})
		}
	}
	known()
	if err := write(); err != nil {
		t.Fatal(err)
	}
	reader := as("alice", kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("readers"), kgo.FetchMaxWait(time.Second))
	read := func() {
		t.Helper()
		ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
		defer cancel()
		got := reader.PollFetches(ctx)
		// The client also reports connections that failed while the brokers restarted, and then rejoins the group.
		for got.NumRecords() == 0 && errors.Is(got.Err(), syscall.ECONNREFUSED) {
			got = reader.PollFetches(ctx)
		}
		if got.NumRecords() == 0 {
			t.Errorf("%d records, %v", got.NumRecords(), got.Err())
		}
	}
	read()
	// A request is authorized for its sender, whether or not it is forwarded to the active controller.
	for _, n := range users {
		one := kadm.NewClient(f.Client(t, kgo.SeedBrokers(n), kgo.SASL(scram.Auth{User: "alice", Pass: "a"}.AsSha256Mechanism())))
		if _, err := one.CreateTopic(ctx, 1, 1, nil, "mine"); !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("a topic without permission: %v", err)
		}
	}
	if _, err := f.Admin(t).CreateTopic(ctx, 1, 1, nil, "mine"); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("a topic without authentication: %v", err)
	}
	for _, n := range f.Nodes {
		n.Stop(t)
		n.Start(t)
	}
	known()
	if err := write(); err != nil {
		t.Fatal(err)
	}
	read()
}
