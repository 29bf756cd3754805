//go:build integration

package cluster

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestInterNodeSecurity verifies that brokers and controllers connect through listeners that require certificates or
// SASL, while clients use a plaintext listener. Requests are forwarded, records are replicated, and leaders change.
func TestInterNodeSecurity(t *testing.T) {
	t.Parallel()
	t.Run("SSL", func(t *testing.T) { testInterNodeSecurity(t, "SSL", "ssl.client.auth=required") })
	t.Run("SASL_SSL", func(t *testing.T) {
		const entry = `.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="s";`
		testInterNodeSecurity(t, "SASL_SSL", "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
			"sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256",
			"sasl.mechanism.controller.protocol=SCRAM-SHA-512", "listener.name.among.scram-sha-256"+entry,
			"listener.name.controller.scram-sha-512"+entry)
	})
	t.Run("OAUTHBEARER", func(t *testing.T) {
		// The nodes obtain tokens with a signed assertion, and the tokens expire while the cluster is running.
		p := oauthtest.Start(t, 4*time.Second)
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), "key.pem")
		if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600); err != nil {
			t.Fatal(err)
		}
		p.Trust(key.Public())
		const at = "sasl.oauthbearer."
		testInterNodeSecurity(t, "SASL_SSL", "sasl.enabled.mechanisms=OAUTHBEARER", "sasl.mechanism.inter.broker.protocol=OAUTHBEARER",
			"sasl.mechanism.controller.protocol=OAUTHBEARER",
			at+"jwks.endpoint.url="+p.KeysURL(), at+"expected.issuer="+p.URL, at+"expected.audience="+oauthtest.Audience, at+"clock.skew.seconds=4",
			at+"token.endpoint.url="+p.TokenURL(), at+"assertion.claim.iss=node", at+"assertion.claim.sub=node",
			at+"assertion.claim.aud="+p.TokenURL(),
			at+"assertion.algorithm=ES256", at+"assertion.private.key.file="+file)
	})
}

func testInterNodeSecurity(t *testing.T, protocol string, overrides ...string) {
	stores, err := filepath.Abs("../../../internal/model/auth/testdata")
	if err != nil {
		t.Fatal(err)
	}
	f := fleet.New(t, 3, fmt.Sprintf("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,AMONG:%s,CONTROLLER:%[1]s", protocol),
		"inter.broker.listener.name=AMONG",
		"ssl.keystore.location="+stores+"/node.jks", "ssl.keystore.password=secret", "ssl.key.password=other1",
		"ssl.truststore.location="+stores+"/trust.jks", "ssl.truststore.password=secret")
	var among string
	for _, n := range f.Nodes {
		among = fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
		n.Set(overrides...)
		n.Set(fmt.Sprintf("listeners=PLAINTEXT://%s,AMONG://%s,CONTROLLER://%s", n.Address, among, n.Controller))
		f.Format(t, n, "--add-scram", "SCRAM-SHA-256=[name=alice,password=a]")
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	ctx := limit(t)
	if slices.ContainsFunc(overrides, func(o string) bool { return strings.Contains(o, "SCRAM-SHA-256,") }) {
		alice := f.Admin(t, kgo.SeedBrokers(among), kgo.DialTLSConfig(&tls.Config{InsecureSkipVerify: true}),
			kgo.SASL(scram.Auth{User: "alice", Pass: "a"}.AsSha256Mechanism()))
		if brokers, err := alice.ListBrokers(ctx); err != nil || len(brokers) != 3 {
			t.Errorf("a user made by kafka-storage sees %d brokers, %v", len(brokers), err)
		}
	}
	if _, err := f.Admin(t).CreateTopic(ctx, 3, 3, nil, "t"); err != nil {
		t.Fatal(err)
	}
	client := f.Client(t, kgo.DefaultProduceTopic("t"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	write := func() {
		t.Helper()
		for range 30 {
			if err := client.ProduceSync(ctx, kgo.StringRecord("a")).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	write()
	f.Nodes[0].Kill()
	write()
	f.Nodes[0].Start(t)
	waittest.Eventually(t, func() error {
		topics, err := f.Admin(t).ListTopics(ctx, "t")
		if err != nil {
			return err
		}
		for _, p := range topics["t"].Partitions {
			if len(p.ISR) != 3 {
				return fmt.Errorf("partition %d has %d replicas in sync", p.Partition, len(p.ISR))
			}
		}
		return nil
	})
}
