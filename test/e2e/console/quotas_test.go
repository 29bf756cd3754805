//go:build integration

package console

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestQuotas tests the Quotas page while the client "importer" produces about 100 KB/s. root is a super user, ada may only
// describe the cluster and its configs, and bob has no permissions.
func TestQuotas(t *testing.T) {
	t.Parallel()
	address := func() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(harness.FreePort(t))) }
	w := newWorld(t, "listeners=PLAINTEXT://"+address()+",SASL_PLAINTEXT://"+address(), "inter.broker.listener.name=PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN",
		`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule `+
			`required user_root="pw" user_ada="pw" user_bob="pw";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:root")
	acl := kadm.NewACLs().Allow("User:ada").AllowHosts().Clusters().Operations(kadm.OpDescribe, kadm.OpDescribeConfigs).
		ResourcePatternType(kadm.ACLPatternLiteral)
	if results, err := harness.Admin(t, w.broker.Address).CreateACLs(t.Context(), acl); err != nil || results[0].Err != nil {
		t.Fatal(err, results)
	}
	harness.CreateTopic(t, w.broker.Address, "imports", 1)
	importer := harness.NewFranz(t, w.broker.Address, kgo.ClientID("importer"), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedRecords(2))
	ctx, stop := context.WithTimeout(t.Context(), 5*time.Minute)
	defer stop()
	go func() {
		for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
			importer.Produce(ctx, &kgo.Record{Topic: "imports", Value: make([]byte, 10_000)}, nil)
		}
	}()
	runBrowser(t, "quotas.test.mjs", w.env()...)
}
