package harness

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
)

// Profile returns BROLGA_TEST_PROFILE. With "everything", Start returns a cluster with every feature enabled instead of a single
// broker. With "restored", that cluster has also been restored from a backup.
func Profile() string { return os.Getenv("BROLGA_TEST_PROFILE") }

// Nodes returns the number of nodes that Start starts.
func Nodes() int {
	if Profile() == "" {
		return 1
	}
	return 3
}

// everything enables the features of the profile, together with the security settings, the store and grantAccess. Add each new
// feature here.
var everything = []string{
	"log.durability=fsync", "default.replication.factor=3", "min.insync.replicas=2", "quota.window.num=2", "log.journal.bytes=4194304",
	"log.local.retention.ms=1", "log.retention.check.interval.ms=300", "log.initial.task.delay.ms=0",
	"remote.log.manager.task.interval.ms=200",
	"tables.url=" + StoreURL + "-tables", "tables.allowed.topics=*", "tables.interval.ms=1000", "tables.listener=none",
	"log.retention.ms=-1", // tests use old timestamps
	"offsets.topic.num.partitions=5", "transaction.state.log.num.partitions=5", "share.coordinator.state.topic.num.partitions=5",
	"group.initial.rebalance.delay.ms=0", "console.listener=none", "metrics.listener=none",
	"inter.broker.listener.name=INTERNAL", "listener.name.client.sasl.enabled.mechanisms=SCRAM-SHA-512",
	"listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:SASL_SSL,CONTROLLER:SASL_SSL,WEB:SSL",
	// The console acts as User:ANONYMOUS on the listener WEB, because most of its tests do not log in.
	"console.allow.anonymous=true",
}

const (
	profileUser = "app"
	// profileByteRate is the produce and fetch quota of the profile's users on each broker, in bytes per second.
	profileByteRate = 200_000
)

// Cluster is three nodes with TLS, SCRAM, ACLs, quotas, log.durability=fsync and a slow object store. Every topic that can be
// tiered is, and its segments are evicted as soon as they have been uploaded. Clients connect in plaintext to a gateway per
// node, which authenticates as an ordinary user.
type Cluster struct {
	// Broker is the first node, which serves any HTTP listeners. Its Stop, Kill and Restart apply to all nodes.
	*Broker
	Store *SlowStore

	admin  *kadm.Client // a super user
	client *kgo.Client  // the client of admin
}

// clusters maps the address of each running Cluster to it.
var clusters sync.Map

// Peers returns the second and the third node.
func (c *Cluster) Peers() []*Broker { return c.peers }

// StartEverything starts a Cluster. Overrides are key=value broker configs.
func StartEverything(t testing.TB, overrides ...string) *Cluster {
	t.Helper()
	keys, err := provision.Make(provision.Options{Dir: t.TempDir(), Hosts: []string{"127.0.0.1"}, Ports: []int{9092}, Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	trust := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	trust.RootCAs.AppendCertsFromPEM([]byte(keys.ClientProperties()["ssl.truststore.certificates"]))
	superUser, err := auth.ParseJAAS(keys.ClientProperties()["sasl.jaas.config"])
	if err != nil {
		t.Fatal(err)
	}
	address := func() string { return fmt.Sprint("127.0.0.1:", FreePort(t)) }
	controllers := []string{address(), address(), address()}
	clusterID := rand.Text()[:21] + "A" // 128 bits in base64; a mirror rejects a source with its own cluster ID
	c := &Cluster{Store: startSlowStore(t)}
	for id := 1; id <= len(controllers); id++ {
		b := &Broker{Address: address(), Dir: t.TempDir(), target: member{}, overrides: map[string]string{}}
		client, internal := address(), address()
		others := ",INTERNAL://" + internal + ",WEB://" + address()
		security := strings.Split(strings.TrimSpace(keys.NodeProperties(id, "INTERNAL", "CONTROLLER")), "\n")
		b.set(slices.Concat(proctest.CombinedNode(id, controllers, "CLIENT://"+client+others), security, c.Store.properties(), everything))
		b.set(append(overrides, "advertised.listeners=CLIENT://"+b.Address+others, "log.dirs="+b.Dir+"/data",
			"audit.log.file="+b.Dir+"/audit.log"))
		startGateway(t, b.Address, client, trust, scram.Auth{User: profileUser, Pass: profileUser}.AsSha512Mechanism())
		if id == 1 {
			if front, ok := strings.CutPrefix(b.overrides["schema.registry.listener"], "http://"); ok {
				registry := address()
				b.overrides["schema.registry.listener"] = "http://" + registry
				startRegistryGateway(t, front, registry)
			}
			login := plain.Auth{User: provision.AdminUser, Pass: superUser.Options["password"]}
			c.client = NewFranz(t, internal, append(adminapi.ClientOptions(), kgo.DialTLSConfig(trust), kgo.SASL(login.AsMechanism()),
				kgo.MetadataMinAge(50*time.Millisecond), kgo.DisableClientMetrics())...)
			c.Broker, c.admin = b, kadm.NewClient(c.client)
		} else {
			b.set([]string{"console.listener=none", "metrics.listener=none", "schema.registry.listener=none", "http.proxy.listener=none"})
			c.peers = append(c.peers, b)
		}
		if err := proctest.FormatAs(clusterID, Binary(t), writeConfig(t, b.Dir, b.overrides)); err != nil {
			t.Fatal(err)
		}
		b.launch(t)
	}
	waittest.Eventually(t, func() error { return c.grantAccess(t.Context()) })
	c.await(t)
	clusters.Store(c.Address, c)
	t.Cleanup(func() { clusters.Delete(c.Address) })
	if Profile() == "restored" {
		c.restore(t)
	}
	go c.tierNewTopics(t.Context())
	return c
}

// member runs a node of a Cluster.
type member struct{ brolga }

func (member) command(t testing.TB, dir string, props map[string]string) *exec.Cmd {
	return exec.CommandContext(context.WithoutCancel(t.Context()), Binary(t), "server", writeConfig(t, dir, props))
}

func writeConfig(t testing.TB, dir string, props map[string]string) (file string) {
	file = filepath.Join(dir, "server.properties")
	if err := proctest.WriteConfig(file, proctest.Lines(props)); err != nil {
		t.Fatal(err)
	}
	return file
}

// grantAccess creates the role, the ACLs, the quotas and then the user, so that a gateway works only once all are in force.
func (c *Cluster) grantAccess(ctx context.Context) error {
	if brokers, err := c.admin.ListBrokers(ctx); len(brokers) != 1+len(c.peers) {
		return fmt.Errorf("%d brokers are ready: %w", len(brokers), err)
	}
	for _, user := range []string{profileUser, "ANONYMOUS"} {
		member := adminapi.RoleChange{Role: "applications", Add: []string{"User:" + user}}
		if _, err := adminapi.Call[adminapi.RoleChanged](ctx, c.client, adminapi.RoleChangeOperation, member); err != nil {
			return err
		}
		acls := kadm.NewACLs().Allow("Role:" + member.Role).Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral)
		if _, err := c.admin.CreateACLs(ctx, acls.Topics("*").Groups("*").TransactionalIDs("*").Clusters()); err != nil {
			return err
		}
		altered, err := c.admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &user}},
			Ops: []kadm.AlterClientQuotaOp{
				{Key: "producer_byte_rate", Value: profileByteRate}, {Key: "consumer_byte_rate", Value: profileByteRate},
			},
		}})
		if err != nil || altered[0].Err != nil {
			return fmt.Errorf("failed to set quotas: %v: %w", altered, err)
		}
	}
	user := kadm.UpsertSCRAM{User: profileUser, Password: profileUser, Mechanism: kadm.ScramSha512, Iterations: 4096}
	created, err := c.admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{user})
	return errors.Join(err, created.Error())
}

// restore replaces the cluster by one that is restored from its backup, and verifies a transaction that was written before. The
// users, ACLs, quotas and coordinator state that tests then use all come from the backup.
func (c *Cluster) restore(t testing.TB) {
	t.Helper()
	const from, to = "restored-input", "restored-output"
	CreateTopic(t, c.Address, from, 1)
	CreateTopic(t, c.Address, to, 1)
	Send(t, Franz{}, c.Address, To(from), []Record{{Value: []byte("restored")}})
	Franz{}.Transform(t, c.Address, Transformation{Count: 1, Group: from, From: from, To: to, TransactionalID: from})
	brolga := func(args ...string) error {
		if r := BrolgaTools().Run(t, "", "brolga", args...); r.Code != 0 {
			return fmt.Errorf("brolga %v: %+v", args, r)
		}
		return nil
	}
	err := brolga("backup", "create", "--bootstrap-server", c.Address)
	c.Kill()
	for _, b := range c.nodes() {
		err = errors.Join(err, os.RemoveAll(b.Dir+"/data"), brolga("restore", "cluster", writeConfig(t, b.Dir, b.overrides), "--from", StoreURL))
	}
	if err != nil {
		t.Fatal(err)
	}
	c.Restart(t)
	reader := NewFranz(t, c.Address, kgo.ConsumeTopics(to), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer reader.Close()
	ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
	defer cancel()
	if got := reader.PollFetches(ctx).Records(); len(got) != 1 || string(got[0].Value) != "restored" {
		t.Fatalf("the restored topic has %d records", len(got))
	}
	waittest.Eventually(t, func() error { return brolga("restore", "finish", "--yes", "--bootstrap-server", c.Address) })
	// Tests expect to find only their own topics and groups.
	admin := Admin(t, c.Address)
	_, err = admin.DeleteGroups(ctx, from)
	if _, topicsErr := admin.DeleteTopics(ctx, from, to); err != nil || topicsErr != nil {
		t.Fatal(err, topicsErr)
	}
}

// tier enables tiering and returns the topics that support it.
func (c *Cluster) tier(ctx context.Context, topics ...string) (tiered []string, err error) {
	altered, err := c.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "remote.storage.enable", Value: new("true")}}, topics...)
	for _, a := range altered {
		if a.Err == nil {
			tiered = append(tiered, a.Name)
		}
	}
	return tiered, err
}

// tierNewTopics tiers every topic, however it was created. There is no broker config for that.
func (c *Cluster) tierNewTopics(ctx context.Context) {
	seen := kadm.TopicDetails{}
	for sched.Sleep(ctx, 300*time.Millisecond) == nil {
		topics, _ := c.admin.ListTopics(ctx) // the test may have stopped the cluster
		maps.DeleteFunc(topics, func(name string, d kadm.TopicDetail) bool { return seen[name].ID == d.ID })
		if _, err := c.tier(ctx, topics.Names()...); err == nil {
			maps.Copy(seen, topics)
		}
	}
}

// AwaitEviction waits until the records of the topics are only in the object store, if address belongs to a Cluster. It reports
// whether that happened within ten seconds, which an open transaction or a running producer can prevent.
func AwaitEviction(t testing.TB, address string, topics ...string) bool {
	found, ok := clusters.Load(address)
	if !ok {
		return false
	}
	c := found.(*Cluster)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	topics, _ = c.tier(ctx, topics...)
	for len(topics) > 0 && sched.Sleep(ctx, 100*time.Millisecond) == nil {
		ends, endErr := c.admin.ListEndOffsets(ctx, topics...)
		local, err := c.admin.ListLocalLogStartOffsets(ctx, topics...)
		evicted := errors.Join(endErr, err, ends.Error(), local.Error()) == nil
		ends.Each(func(end kadm.ListedOffset) { evicted = evicted && local[end.Topic][end.Partition].Offset >= end.Offset })
		if evicted {
			return true
		}
	}
	return false
}

// NotInProfile skips a test that cannot run against a Cluster, for the given reason.
func NotInProfile(t testing.TB, reason string) {
	t.Helper()
	if Profile() != "" {
		t.Skip("not in the profile: " + reason)
	}
}

// startProfile implements Start for BROLGA_TEST_PROFILE.
func startProfile(t testing.TB, overrides []string) *Broker {
	t.Helper()
	if Profile() != "everything" && Profile() != "restored" {
		t.Fatalf("BROLGA_TEST_PROFILE is %q; use everything or restored", Profile())
	}
	for _, o := range overrides {
		if key, _ := cut(o); slices.Contains([]string{"listeners", "authorizer.class.name", "storage.url", "ssl.keystore.password"}, key) {
			NotInProfile(t, "it tests its own value of "+key+", which the profile depends on")
		}
	}
	return StartEverything(t, overrides...).Broker
}
