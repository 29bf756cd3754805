//go:build integration

package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// load writes numbered records, one at a time, until it is stopped.
type load struct {
	stop    context.CancelFunc
	done    sync.WaitGroup
	written int // acknowledged records
	err     error
}

func startLoad(t *testing.T, f *fleet.Fleet, name string, opts ...kgo.Opt) *load {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	l := &load{stop: stop}
	client := f.Client(t, append(opts, kgo.DefaultProduceTopic("t"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))...)
	l.done.Go(func() {
		for ctx.Err() == nil {
			// The client retries all retriable errors, so an application would see any error here.
			if l.err = client.ProduceSync(context.WithoutCancel(ctx),
				kgo.StringRecord(fmt.Sprintf("%s-%d", name, l.written))).FirstErr(); l.err != nil {
				return
			}
			l.written++
		}
	})
	return l
}

// end stops the load and fails the test if the application has seen an error.
func (l *load) end(t *testing.T, name string) {
	t.Helper()
	l.stop()
	l.done.Wait()
	if l.err != nil {
		t.Fatalf("%s, after %d records: %v", name, l.written, l.err)
	}
	if l.written == 0 {
		t.Errorf("%s has written nothing", name)
	}
}

// TestFromPlainToSecured secures a plaintext cluster with rolling restarts, as docs/operate/secure-a-cluster.md
// describes. Clients write throughout; no application may see an error, and no record may be lost.
func TestFromPlainToSecured(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3, "offsets.topic.replication.factor=3", "min.insync.replicas=2")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // twelve restarts, possibly on a busy machine
	defer cancel()
	if _, err := f.Admin(t).CreateTopic(ctx, 3, 3, nil, "t"); err != nil {
		t.Fatal(err)
	}
	var clients, voters, ports []string
	for _, n := range f.Nodes {
		clients = append(clients, fmt.Sprintf("localhost:%d", harness.FreePort(t)))
		ports = append(ports, fmt.Sprintf("localhost:%d", harness.FreePort(t)))
		voters = append(voters, fmt.Sprintf("%d@%s", n.ID, ports[n.ID-1]))
	}
	made, err := provision.Make(provision.Options{Dir: t.TempDir(), Hosts: []string{"localhost"}, Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	var transport, rights []string
	for line := range strings.Lines(made.Properties("SECURED", "CONTROL")) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "authorizer.") || strings.HasPrefix(line, "super.") {
			rights = append(rights, line)
		} else {
			transport = append(transport, line)
		}
	}
	login := adminOptions(t, made, clients)
	admin := f.Admin(t, login...)

	plainLoad := startLoad(t, f, "plain")
	// Step 1: add secured listeners next to the plaintext ones.
	roll(t, f, f.Admin(t), func(n *fleet.Node) {
		n.Set(transport...)
		n.Set("listeners=PLAINTEXT://"+n.Address+",CONTROLLER://"+n.Controller+",SECURED://"+clients[n.ID-1]+",CONTROL://"+ports[n.ID-1],
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURED:SASL_SSL,CONTROL:SASL_SSL",
			"controller.listener.names=CONTROLLER,CONTROL", "sasl.node.migration.listeners=SECURED")
	})
	securedLoad := startLoad(t, f, "secured", login...)
	// Step 2: switch inter-node traffic to the secured listeners.
	roll(t, f, admin, func(n *fleet.Node) {
		n.Set("inter.broker.listener.name=SECURED", "controller.listener.names=CONTROL,CONTROLLER",
			"controller.quorum.voters="+strings.Join(voters, ","))
	})
	plainLoad.end(t, "the client of the plain listener") // all clients have moved to the secured listener
	// The last option is the administrator's SASL credentials.
	as := func(user string) []kgo.Opt {
		return append(slices.Clone(login[:len(login)-1]), kgo.SASL(scram.Auth{User: user, Pass: "pw"}.AsSha512Mechanism()))
	}
	for _, user := range []string{"app", "other"} {
		if _, err := admin.AlterUserSCRAMs(ctx, nil,
			[]kadm.UpsertSCRAM{{User: user, Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "pw"}}); err != nil {
			t.Fatal(err)
		}
	}
	appLoad := startLoad(t, f, "app", as("app")...)
	// Step 3: remove the plaintext listeners and enable the authorizer, allowing resources without ACLs.
	roll(t, f, admin, func(n *fleet.Node) {
		n.Set(rights...)
		n.Set("allow.everyone.if.no.acl.found=true", "sasl.node.migration.listeners=")
		n.Set("listeners=SECURED://"+clients[n.ID-1]+",CONTROL://"+ports[n.ID-1], "controller.listener.names=CONTROL")
	})
	other := f.Admin(t, as("other")...)
	if _, err := other.CreateTopic(ctx, 1, 3, nil, "before"); err != nil {
		t.Errorf("without ACLs, everybody may create topics: %v", err)
	}
	acl := kadm.NewACLs().Topics("t").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpWrite).Allow("User:app").AllowHosts()
	if made, err := admin.CreateACLs(ctx, acl); err != nil || made[0].Err != nil {
		t.Fatal(err, made)
	}
	// Step 4: deny everything that no ACL allows.
	roll(t, f, admin, func(n *fleet.Node) { n.Set("allow.everyone.if.no.acl.found=false") })
	securedLoad.end(t, "the administrator")
	appLoad.end(t, "a client with an ACL")
	if _, err := other.CreateTopic(ctx, 1, 3, nil, "after"); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("a user without an ACL creates a topic: %v", err)
	}

	if err := f.Client(t, kgo.RequestRetries(0)).Ping(ctx); err == nil {
		t.Error("the plain listeners are still open")
	}
	read, written := map[string]bool{}, plainLoad.written+securedLoad.written+appLoad.written
	consumer := f.Client(t, append(login, kgo.ConsumeTopics("t"))...)
	for len(read) < written {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("%d of %d acknowledged records were read: %v", len(read), written, err)
		}
		fetches.EachRecord(func(r *kgo.Record) { read[string(r.Value)] = true })
	}
}

// adminOptions returns the options with which a client connects as the administrator.
func adminOptions(t *testing.T, made *provision.Directory, addresses []string) []kgo.Opt {
	t.Helper()
	props := made.ClientProperties()
	entry, err := auth.ParseJAAS(props["sasl.jaas.config"])
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(props["ssl.truststore.certificates"]))
	return []kgo.Opt{
		kgo.SeedBrokers(addresses...), kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(plain.Auth{User: entry.Options["username"], Pass: entry.Options["password"]}.AsMechanism()),
	}
}

// roll performs a rolling restart with changed properties. It stops each node only when all replicas are in sync.
func roll(t *testing.T, f *fleet.Fleet, admin *kadm.Client, change func(*fleet.Node)) {
	t.Helper()
	for _, n := range f.Nodes {
		n.Stop(t)
		change(n)
		n.Start(t)
		waittest.Eventually(t, func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			topics, err := admin.ListTopics(ctx, "t")
			if err != nil {
				return err
			}
			for _, p := range topics["t"].Partitions {
				if len(p.ISR) != len(f.Nodes) {
					return fmt.Errorf("partition %d has %d replicas in sync", p.Partition, len(p.ISR))
				}
			}
			return nil
		})
	}
}
