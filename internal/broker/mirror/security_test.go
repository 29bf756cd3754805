package mirror_test

import (
	"cmp"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

func (c *cluster) allow(acls *kadm.ACLBuilder, operations ...kadm.ACLOperation) {
	c.t.Helper()
	results, err := c.admin.CreateACLs(c.ctx(), acls.Allow("User:ann").ResourcePatternType(kadm.ACLPatternLiteral).Operations(operations...))
	check(c.t, err)
	check(c.t, results[0].Err)
}

func TestCredentialsAreCheckedAndCanBeRotated(t *testing.T) {
	t.Parallel()
	source, dest := newSecureCluster(t), newCluster(t)
	source.createTopic("t", 1)
	source.produce("t", "a")
	source.commit("g", "t", 1)
	source.allow(kadm.NewACLs().Topics("t"), kadm.OpDescribe, kadm.OpDescribeConfigs)
	source.allow(kadm.NewACLs().Groups("g"), kadm.OpDescribe)
	p := newProxy(t, source.BootstrapServers())
	install := func(password string) {
		dest.install(p.listener.Addr().String(), "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN",
			"sasl.jaas.config="+plainModule+`username="ann" password="`+password+`";`)
		p.reconnect(func() {})
	}
	install("wrong")
	dest.run("create", everything(), "authentication failed.*check the credentials in m.properties")
	install("ann-secret")
	dest.run("create", everything(), done)
	dest.expectStatus("grant the mirror's principal READ")
	source.allow(kadm.NewACLs().Topics("t"), kadm.OpRead)
	dest.expectOffset("g", "t", 1)
	install("expired")
	dest.expectStatus(`"unreachable":true,"error":"[^"]*authentication failed`)
	source.produce("t", "b")
	install("ann-secret")
	dest.run("promote", topics(), done)
	dest.expect("t", "0:a 1:b")
}

func TestConnectionFileLimitsWhatIsCopied(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t)
	for _, name := range []string{"secret", "open"} {
		source.createTopic(name, 1)
		source.produce(name, "a")
	}
	source.commit("secret", "open", 1)
	source.commit("open", "open", 1)
	q := everything()
	dest.run("create", q, "failed to read the connection file")
	dest.install(source.BootstrapServers(), "mirror.topics=open.*", "mirror.groups=open")
	q.Settings.Topics = []string{"secret"}
	dest.run("create", q, "m.properties does not permit secret")
	q = everything()
	q.Confirmed = false
	dest.run("create", q, `"done":false,"confirm":\["this cluster has no authorizer`)
	dest.expectStatus(`"mirrors":\[\]`)
	dest.run("create", everything(), `"topics":\["open"\]`)
	dest.expectOffset("open", "open", 1)
	dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "secret"}, "do not select the group")
	if dest.end("secret") != -1 || dest.committed("secret", "open") != -1 {
		t.Fatal("a forbidden name was copied")
	}
	dest.install(source.BootstrapServers(), "mirror.topics=other")
	dest.expectStatus("partition 0: the connection file does not permit the topic")
}

func TestEveryBrokerNeedsTheConnectionFile(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t, embedded.WithNodes(3), embedded.WithNodeConfig(3, "mirror.config.dir", ""))
	dest.install(source.BootstrapServers())
	dest.run("create", everything(), "Broker 3 cannot read from the source: mirror.config.dir is not set")
}

func TestReportsOmitNamesThatTheCallerMayNotDescribe(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newSecureCluster(t)
	for _, name := range []string{"secret", "open"} {
		source.createTopic(name, 1)
		source.commit(name, name, 0)
	}
	q := everything()
	q.Confirmed, q.Settings.Topics = false, []string{"open|secret"}
	dest.install(source.BootstrapServers())
	dest.run("create", q, done)
	dest.expectStatus(`"groups":\["open","secret"\]`)
	source.begin("secret", "hanging")
	dest.expectStatus(`"offsetObstacles":\[{"topic":"secret"`)
	dest.allow(kadm.NewACLs().Clusters().Topics("open"), kadm.OpDescribe)
	ann := dest.as("ann")
	status, err := ann.status()
	check(t, cmp.Or(err, matches(`may not describe.*"topic":"open"`, status)))
	if matches("secret", status) == nil {
		t.Errorf("the status reveals a name: %+v", status)
	}
	ann.run("failover", topics(), "(?i)needs the ALTER permission")
	dest.allow(kadm.NewACLs().Topics("*"), kadm.OpRead)
	dest.run("update", q, `"confirm":\["an ACL lets User:ann read all copies"\]`)
}

func TestPlanWithAHiddenTopicIsRejected(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newSecureCluster(t)
	for _, name := range []string{"secret", "open"} {
		source.createTopic(name, 1)
		source.commit(name, "secret", 0)
	}
	source.commit("secret", "open", 0)
	dest.mirror(source)
	dest.allow(kadm.NewACLs().Clusters().Topics("open"), kadm.OpDescribe, kadm.OpAlter)
	q := adminapi.MirrorChange{Name: "m", DryRun: true, PlanOnly: true}
	const plan = `"plan":\[{"topic":"open","state":"MIRRORING","lastWriteMs":\w+}\]`
	dest.as("ann").run("promote", q, "may not describe all selected topics")
	q.Topics = []string{"open"}
	dest.as("ann").run("promote", q, done+".*"+plan)
}
