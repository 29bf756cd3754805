package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

func provisionResources(t *testing.T, bootstrap, resources string) error {
	file := filepath.Join(mount(t, "resources.json", resources), "resources.json")
	return (&provisioner{log: discard(), bootstrap: bootstrap, file: file, brokers: 1, timeout: time.Minute}).run(t.Context())
}

func adminOf(t *testing.T, bootstrap string) *kadm.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap))
	must(t, err)
	t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

func TestProvisionCreatesOnlyWhatIsMissing(t *testing.T) {
	t.Parallel()
	broker := clitest.StartBroker(t, 1,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS")
	admin := adminOf(t, broker.Bootstrap)
	const customIterations = 5000
	_, err := admin.AlterUserSCRAMs(t.Context(), nil,
		[]kadm.UpsertSCRAM{{User: "old", Mechanism: kadm.ScramSha512, Iterations: customIterations, Password: "changed"}})
	must(t, err)
	must(t, provisionResources(t, broker.Bootstrap, `{"topics": [{"name": "old", "partitions": 2}]}`))

	err = provisionResources(t, broker.Bootstrap, `{"topics": [{"name": "bad", "replicationFactor": 3}]}`)
	wantError(t, err, "resources.json:1: cannot create topic bad")

	err = provisionResources(t, broker.Bootstrap, fmt.Sprintf(`{
		"topics": [{"name": "old", "partitions": 9}, {"name": "new"}],
		"users": [{"name": "old", "passwordFile": %q}, {"name": "new", "passwordFile": %[1]q}], "acls": [
			{"principal": "User:new", "resource": "transactionalId", "name": "tx-", "patternType": "prefixed", "operations": ["Write", "Describe"]},
			{"principal": "User:new", "resource": "cluster", "operations": ["DescribeConfigs"]}]}`,
		filepath.Join(mount(t, "p", "secret"), "p")))
	must(t, err)
	waittest.Eventually(t, func() error {
		ctx := t.Context()
		topics, err1 := admin.ListTopics(ctx, "old", "new")
		users, err2 := admin.DescribeUserSCRAMs(ctx)
		filter := kadm.NewACLs().AnyResource().ResourcePatternType(kadm.ACLPatternAny).Operations().Allow("User:new").AllowHosts()
		acls, err3 := admin.DescribeACLs(ctx, filter)
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		var rules []string
		for _, a := range acls[0].Described {
			rules = append(rules, fmt.Sprint(a.Operation, a.Type, a.Pattern, ":"+a.Name))
		}
		slices.Sort(rules)
		got := fmt.Sprint(len(topics["old"].Partitions), len(topics["new"].Partitions), users["old"].CredInfos, users["new"].CredInfos, rules)
		want := "2 1 [SCRAM-SHA-512=iterations=5000] [SCRAM-SHA-512=iterations=4096] " +
			"[DESCRIBE TRANSACTIONAL_ID PREFIXED:tx- DESCRIBE_CONFIGS CLUSTER LITERAL:kafka-cluster WRITE TRANSACTIONAL_ID PREFIXED:tx-]"
		if got != want {
			return fmt.Errorf("got %s, want %s", got, want)
		}
		return nil
	})
}

// dnsWith returns a resolver that knows only these hosts.
func dnsWith(hosts ...string) func(context.Context, string) ([]string, error) {
	return func(_ context.Context, host string) ([]string, error) {
		if slices.Contains(hosts, strings.TrimSuffix(host, ".")) {
			return []string{"192.0.2.1"}, nil
		}
		return nil, &net.DNSError{IsNotFound: true}
	}
}

func TestScaleDownRequiresEmptyNodes(t *testing.T) {
	t.Parallel()
	cluster := clitest.StartBroker(t, 2)
	check := func(brokers int, voters string) error {
		s := &scaleCheck{
			log: discard(), bootstrap: cluster.Bootstrap, domain: "k", firstID: 1, brokers: brokers, timeout: time.Minute, lookup: dnsWith("k"),
		}
		must(t, s.controllers.Set(voters))
		return s.run(t.Context())
	}
	const both = "1@a:1,2@b:1"
	wantError(t, check(1, both), "")
	wantError(t, check(1, "1@a:1"), "Node 2 is a voter")
	must(t, provisionResources(t, cluster.Bootstrap, `{"topics": [{"name": "t", "partitions": 4, "replicationFactor": 1}]}`))
	waittest.Eventually(t, func() error {
		ctx := t.Context()
		self := &syncCheck{id: 1, broker: cluster.Bootstrap}
		topics, err := adminOf(t, cluster.Bootstrap).ListTopics(ctx, "t")
		return errors.Join(err, topics.Error(), self.check(ctx))
	})
	wantError(t, check(1, both), "Broker 2 hosts 2 replicas: run brolga cluster decommission 2")
	wantError(t, check(2, both), "")
}

func TestScaleDownOfAnUnavailableCluster(t *testing.T) {
	t.Parallel()
	brokenDNS := func(context.Context, string) ([]string, error) { return nil, &net.DNSError{IsTimeout: true} }
	for _, c := range []struct {
		lookup func(context.Context, string) ([]string, error)
		want   string
	}{
		{dnsWith(), ""},    // the first sync of a GitOps tool
		{dnsWith("k"), ""}, // an upgrade that may repair the cluster
		{dnsWith("k", "k-3.k"), "cannot confirm that k-3.k holds no data"},
		{brokenDNS, "cannot confirm"},
	} {
		s := &scaleCheck{
			log: discard(), bootstrap: "127.0.0.1:" + clitest.ClosedPort(t), domain: "k", removedHosts: "k-3.k", brokers: 3,
			timeout: time.Millisecond, lookup: c.lookup,
		}
		wantError(t, s.run(t.Context()), c.want)
	}
}

// TestNewControllerJoinsARunningQuorum verifies that only a pod whose voters differ from the running ones avoids
// controller.quorum.voters, with which it would be rejected.
func TestNewControllerJoinsARunningQuorum(t *testing.T) {
	t.Parallel()
	running := "1@" + clitest.StartBroker(t, 1).Controller
	absent := "2@127.0.0.1:" + clitest.ClosedPort(t)
	for _, c := range []struct{ name, voters, want string }{
		{"k-2", running + "," + absent, "true"},
		{"k-1", running, ""},
		{"k-2", absent, ""},
	} {
		got, err := configure(t, newPod(t, c.name, "--broker --diagnostic=false --controllers="+c.voters))
		must(t, err)
		if got["controller.quorum.auto.join.enable"] != c.want || (got["controller.quorum.voters"] == "") != (c.want == "true") {
			t.Errorf("%s with %s: got %v", c.name, c.voters, got)
		}
	}
}

func TestProvisionUpdatesUnlessRecordsAreAtRisk(t *testing.T) {
	t.Parallel()
	broker := clitest.StartBroker(t, 1)
	update := func(resources string) error {
		file := filepath.Join(mount(t, "r.yaml", resources), "r.yaml")
		p := &provisioner{log: discard(), bootstrap: broker.Bootstrap, file: file, brokers: 1, timeout: time.Minute, updateExisting: true}
		return p.run(t.Context())
	}
	must(t, update(`topics: [{name: t, partitions: 1}]`))
	must(t, update(`topics: [{name: t, partitions: 2}]`))
	wantError(t, update(`topics: [{name: t, partitions: 3, configs: {retention.ms: 1}}]`), "without confirmation")
	wantError(t, update(`topics: [{name: t, partitions: 1}]`), "has 2 partitions")
}
