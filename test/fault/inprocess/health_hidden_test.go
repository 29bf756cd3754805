package inprocess

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
)

// The start of a transaction is hidden with its ID, and its last write is always recent while its producer is busy.
func TestDoctorFindsGroupBlockedByHiddenTransaction(t *testing.T) {
	secured := []string{
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found=true",
	}
	runObserved(t, secured, func(c *Cluster, _ *healthObserver) {
		const host = "10.0.2.1"
		ctx := context.Background()
		acls := kadm.NewACLs().TransactionalIDs("shop").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpAll)
		_, err := c.Admin().CreateACLs(ctx, acls.Allow("User:*").Deny("User:*").DenyHosts(host))
		c.noError(err)
		defer c.consume("g", kgo.GreedyAutoCommit())()
		producer := c.Client(kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute))
		c.noError(producer.BeginTransaction())
		stop := repeat(time.Second, func(ctx context.Context) { producer.ProduceSync(ctx, &kgo.Record{Topic: "t", Key: []byte("k")}) })
		defer stop()
		time.Sleep(10 * time.Second)
		live, refused := c.Members[0].Address(), "10.0.2.1:1"
		expect := func(want string, bootstrap ...string) {
			o := sampler.Options{Bootstrap: bootstrap, Dial: c.Net.dialer(host)}
			k, err := sampler.Open(ctx, "test", o, slog.New(slog.DiscardHandler), time.Now)
			c.noError(err)
			if got := health.Evaluate(k.Diagnose(ctx)).Summary; !strings.Contains(got, want) {
				t.Errorf("%s: %s", bootstrap, got)
			}
			k.Close()
		}
		const blocked = "An open transaction is blocking group g."
		expect("does not allow checking transactions.", live)
		c.configureQueue("g", "lag.warning.ms=8000")
		expect(blocked, live)
		expect(blocked, live, refused)
		expect(blocked, refused, live)

		// Without writes, it cannot be told from a hanging transaction.
		c.configureQueue("g", "lag.warning.ms=-1")
		stop()
		time.Sleep(10 * time.Second)
		expect(blocked, live)
	})
}
