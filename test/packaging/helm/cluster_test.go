//go:build integration

package helm

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
)

const initialResources = `
topics:
  - {name: orders, partitions: 8, config: {retention.ms: 604800000}}
  - {name: payroll}
users:
  - name: shop
    acls: [{resource: topic, name: ord, patternType: prefixed, operations: [Read, Write]}]
provisioning:
  updateExisting: true
  roles: [{name: analysts, members: ["User:shop"]}]
  acls: [{principal: "Role:analysts", resource: group, name: reports, operations: [Read]}]
  quotas: [{user: shop, limits: {producer_byte_rate: 104857600}}]
`

// startCombined installs the default three nodes, with racks, the schema registry, two topics and a user.
func startCombined(t *testing.T) *release {
	r := newRelease(t, "--set", "rack.enabled=true,schemaRegistry.enabled=true")
	r.values = append(r.values, "--values", r.write("values.yaml", initialResources))
	r.install()
	r.connectGenerated()
	r.awaitRollout()
	r.awaitProvisioning()
	return r
}

func TestCombinedNodes(t *testing.T) {
	t.Parallel()
	r := startCombined(t)
	first, nodes, racks := r.metadata(), r.nodes(), map[string]bool{}
	for _, b := range first.Brokers {
		name := fmt.Sprint("brolga-", b.NodeID)
		want := nodes[r.pod(name).Spec.NodeName].zone
		if b.Rack == nil || *b.Rack != want || racks[want] || !strings.HasPrefix(b.Host, name) {
			t.Errorf("got broker %+v, want it alone in rack %s", b, want)
		}
		racks[want] = true
	}
	r.check(r.helmTest())
	if before, after := first.Topics.Names(), r.metadata().Topics.Names(); !slices.Equal(before, after) {
		t.Errorf("helm test changed the topics from %v to %v", before, after)
	}
	checkInitialResources(r)
	r.check(r.post("https://"+r.fqdn("brolga-console")+":8080/api/v1/login", object{"user": "admin", "password": r.password}))
	registry := "https://admin:" + r.password + "@brolga:8081"
	r.check(r.post(registry+"/subjects/orders-value/versions", object{"schema": `"string"`}))
	_, err := httpGet(r.web(), "https://brolga:8081/subjects")
	wantError(t, err, "401")
	if out := r.exec("brolga-1", "brolga", "config", "--changed"); !strings.Contains(out, nodes[r.pod("brolga-1").Spec.NodeName].zone) {
		t.Errorf("brolga config does not show the pod's configuration:\n%s", out)
	}
	if allowed := r.kubectl("get", "poddisruptionbudget", "brolga", "--output", "jsonpath={.status.disruptionsAllowed}"); allowed != "1" {
		t.Errorf("%s disruptions are allowed, want 1", allowed)
	}
	verify := r.load()

	t.Log("rolling update, at first with an invalid value")
	stopped := r.watchStops("admin", r.password)
	r.helm(upgrade(`config.log\.retention\.hours=forever`)...)
	r.awaitCrash("brolga-2 exited with 1", "log.retention.hours")
	r.helm(upgrade(`config.log\.retention\.hours=24`)...)
	r.awaitRollout()
	if order := stopped(); !slices.Equal(order, []string{"brolga-2", "brolga-2", "brolga-1", "brolga-0"}) {
		t.Errorf("the update replaced %v", order)
	}

	t.Log("lost volume")
	replaceVolumeSlowly(r)

	t.Log("new installation on the same volumes")
	r.uninstall()
	r.install()
	r.awaitRollout()
	r.awaitProvisioning()
	verify()
	waittest.EventuallyEvery(t, pollInterval, func() error {
		_, err := httpGet(r.web(), registry+"/subjects/orders-value/versions/1")
		return err
	})
	if id := r.metadata().Cluster; id != first.Cluster {
		t.Errorf("the cluster ID changed from %s to %s", first.Cluster, id)
	}
}

func checkInitialResources(r *release) {
	topics := r.metadata().Topics
	if orders := topics["orders"].Partitions; len(orders) != 8 || orders.NumReplicas() != 3 {
		r.Errorf("got partitions %+v, want 8 with 3 replicas", orders)
	}
	out := r.exec("brolga-0", slices.Concat([]string{"kafka-topics", "--describe", "--topic", "orders"}, asAdmin)...)
	if !strings.Contains(out, "retention.ms=604800000") || !strings.Contains(out, "min.insync.replicas=2") {
		r.Errorf("unexpected configuration:\n%s", out)
	}
	out = r.exec("brolga-0", slices.Concat([]string{"brolga", "export", "--only", "roles,acls,quotas"}, asAdmin)...)
	if !strings.Contains(out, "- User:shop") || !strings.Contains(out, "Role:analysts") || !strings.Contains(out, "104857600") {
		r.Errorf("the role, its ACL or the quota is missing:\n%s", out)
	}
	shop := r.client("shop", string(r.secret("brolga-user-shop")["password"]))
	r.check(shop.ProduceSync(r.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	if err := shop.ProduceSync(r.Context(), &kgo.Record{Topic: "payroll"}).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		r.Errorf("got %v for a topic without an ACL", err)
	}
	// The node's credential is valid only on the internal listeners.
	node := string(r.secret("brolga-auth")["node-password"])
	for user, password := range map[string]string{"admin": "wrong", "node": node, "anonymous": ""} {
		if r.client(user, password).Ping(r.Context()) == nil {
			r.Errorf("the user %s was accepted", user)
		}
	}
}

// replaceVolumeSlowly replaces the volume of the first pod, which must not found a new cluster, while replication to it is
// throttled. The pod must not be ready although its node is, and the other pods must stay ready.
func replaceVolumeSlowly(r *release) {
	set := func(op kadm.IncrementalOp, key, value string) []kadm.AlterConfig {
		return []kadm.AlterConfig{{Op: op, Name: key, Value: &value}}
	}
	producer := r.client("admin", r.password, kgo.ProducerBatchCompression(kgo.NoCompression()))
	for range 10 {
		r.check(producer.ProduceSync(r.Context(), &kgo.Record{Topic: "payroll", Value: make([]byte, 900_000)}).FirstErr())
	}
	_, err := r.admin.AlterTopicConfigs(r.Context(), set(kadm.SetConfig, "follower.replication.throttled.replicas", "*"), "payroll")
	r.check(err)
	_, err = r.admin.AlterBrokerConfigs(r.Context(), set(kadm.SetConfig, "follower.replication.throttled.rate", "1000"), 0)
	r.check(err)
	r.loseVolume("brolga-0")
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		if _, err := httpGet(r.web(), "http://"+r.fqdn("brolga-0.brolga-headless")+":9404/readyz"); err != nil {
			return err
		}
		reason, err := httpGet(r.web(), "http://"+r.fqdn("brolga-0.brolga-headless")+":9405/readyz")
		if err == nil {
			r.Fatal("the pod is ready before it has caught up")
		}
		if reason != "1 replicas are not in sync, such as payroll-0\n" {
			return err
		}
		return nil
	})
	if !r.pod("brolga-1").container().Ready || !r.pod("brolga-2").container().Ready {
		r.Error("a healthy pod was taken out of service")
	}
	r.awaitEviction("brolga-1", false)
	_, err = r.tryExec("brolga-1", slices.Concat([]string{"brolga", "cluster", "maintenance", "1", "--dry-run"}, asAdmin)...)
	wantError(r.T, err, "min.insync.replicas")
	_, err = r.admin.AlterBrokerConfigs(r.Context(), set(kadm.DeleteConfig, "follower.replication.throttled.rate", ""), 0)
	r.check(err)
	r.awaitRollout()
	r.check(r.inSync())
	r.awaitVoters(0, 1, 2)
	r.awaitEviction("brolga-1", true)
	r.brolga("cluster", "maintenance", "1", "--dry-run")
}

// awaitEviction waits until the API server allows or denies the request with which kubectl drain evicts a pod. It evicts nothing.
func (r *release) awaitEviction(pod string, allowed bool) {
	r.Helper()
	eviction := object{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": object{"name": pod}}
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		err := r.call("POST", r.path("pods/"+pod+"/eviction?dryRun=All"), eviction, nil)
		switch {
		case allowed:
			return err
		case err == nil || !strings.Contains(err.Error(), "disruption budget"):
			return fmt.Errorf("the budget does not protect %s: %v", pod, err)
		}
		return nil
	})
}

// TestDevelopmentNodeGrows installs the development example, turns it into three combined nodes, and back.
func TestDevelopmentNodeGrows(t *testing.T) {
	t.Parallel()
	r := newRelease(t, "--values", chart+"/examples/development.yaml", "--set", "topics[0].name=orders")
	r.install()
	r.connect(nil, nil)
	r.awaitRollout()
	r.awaitProvisioning()
	r.check(r.helmTest())
	r.check(r.post("http://"+r.fqdn("brolga")+":8081/subjects/orders-value/versions", object{"schema": `"string"`}))
	verify := r.load()
	r.helm(upgrade("replicas=3", "external.enabled=true", "external.type=NodePort", "external.firstNodePort=30080",
		"external.allowUnauthenticated=true")...)
	r.awaitRollout()
	r.awaitVoters(0, 1, 2)
	routes := map[string]string{}
	for i := range 3 {
		address := fmt.Sprint(r.pod(fmt.Sprint("brolga-", i)).Status.HostIP, ":", 30080+i)
		routes[address] = address
	}
	checkExternal(r, routes)
	r.loseVolume("brolga-1")
	r.awaitRollout()
	r.awaitVoters(0, 1, 2)

	t.Log("back to one node")
	r.wantRejected("Node 2 is a voter", upgrade("replicas=1")...)
	r.cluster("decommission", "1", "2")
	r.helm(upgrade("replicas=1")...)
	r.awaitRollout()
	r.awaitVoters(0)
	verify()
}

// cluster runs an operation of brolga cluster to completion.
func (r *release) cluster(args ...string) {
	r.Helper()
	r.exec("brolga-0", slices.Concat([]string{"brolga", "cluster"}, args, asAdmin, []string{"--yes"})...)
}

// replicasOn returns the number of replicas that a broker hosts.
func (r *release) replicasOn(broker int32) (n int) {
	r.metadata().Topics.EachPartition(func(p kadm.PartitionDetail) {
		if slices.Contains(p.Replicas, broker) {
			n++
		}
	})
	return n
}

// TestFourthBroker follows the documentation to add a broker and to remove it, after three attempts that skip a step.
func TestFourthBroker(t *testing.T) {
	t.Parallel()
	r := startCombined(t)
	verify := r.load()
	first := r.pod("brolga-0").container().ContainerID
	r.helm(append(upgrade("replicas=4"), "--wait")...)
	r.cluster("rebalance")
	if r.replicasOn(3) == 0 {
		t.Fatal("the new broker is empty")
	}
	r.awaitVoters(0, 1, 2)

	const reason = "run brolga cluster decommission 3"
	r.wantRejected(reason, upgrade("replicas=3")...)
	r.wantRejected(reason, "rollback", "brolga", "1")
	r.helm("rollback", "brolga", "2") // Helm has left the release in the state pending-rollback

	t.Log("kubectl scale bypasses the check, and can be undone")
	r.kubectl("scale", "statefulset", "brolga", "--replicas", "3")
	r.awaitRollout()
	wantError(t, r.helmTest(), "brolga-test")
	r.kubectl("scale", "statefulset", "brolga", "--replicas", "4")
	r.awaitRollout()
	r.check(r.inSync())

	r.cluster("decommission", "3")
	scaleDown := upgrade("replicas=3")
	if !strings.HasPrefix(r.helm("version", "--short"), "v3.") {
		scaleDown = append(scaleDown, "--force-conflicts") // kubectl has become the owner of spec.replicas
	}
	r.helm(scaleDown...)
	r.kubectl("delete", "persistentvolumeclaim", "data-brolga-3")
	r.awaitRollout()
	r.check(r.inSync())
	waittest.EventuallyEvery(t, pollInterval, func() error {
		_, err := r.tryExec("brolga-0", append([]string{"brolga", "doctor"}, asAdmin...)...)
		return err
	})

	t.Log("larger volumes")
	r.kubectl("delete", "statefulset", "brolga", "--cascade=orphan")
	r.helm(upgrade("persistence.size=20Gi")...)
	r.awaitRollout()
	if r.replicasOn(3) > 0 || r.pod("brolga-0").container().ContainerID != first {
		t.Error("the removed broker still has replicas, or a pod was restarted")
	}
	verify()
}

// TestQuorumRecovery follows the documentation after two of three volumes have been lost.
func TestQuorumRecovery(t *testing.T) {
	t.Parallel()
	r := startCombined(t)
	r.load()()
	before, err := r.admin.ListEndOffsets(t.Context(), "orders")
	r.check(errors.Join(err, before.Error()))
	restart := func(diagnosticMode string) {
		r.helm(upgrade("diagnosticMode=" + diagnosticMode)...)
		r.replacePods("--selector", "app.kubernetes.io/instance=brolga")
	}
	r.kubectl("delete", "persistentvolumeclaim", "data-brolga-0", "data-brolga-1", "--wait=false")
	restart("true")
	waittest.EventuallyEvery(t, pollInterval, func() error {
		_, err := r.tryExec("brolga-2", "brolga", "quorum", "recover", "--dry-run")
		return err
	})
	r.exec("brolga-2", "brolga", "quorum", "recover", "--other-voters-stopped")
	restart("false")
	r.awaitRollout()
	r.awaitVoters(0, 1, 2)
	waittest.EventuallyEvery(t, pollInterval, func() error {
		after, err := r.admin.ListEndOffsets(t.Context(), "orders")
		if err == nil && !maps.Equal(offsetsOf(after), offsetsOf(before)) {
			err = fmt.Errorf("the end offsets changed from %v to %v", offsetsOf(before), offsetsOf(after))
		}
		return errors.Join(err, r.inSync())
	})
}

func offsetsOf(listed kadm.ListedOffsets) map[int32]int64 {
	offsets := map[int32]int64{}
	listed.Each(func(o kadm.ListedOffset) { offsets[o.Partition] = o.Offset })
	return offsets
}

// checkExternal produces through the external listeners. routes maps each address that must be advertised to the one to dial.
func checkExternal(r *release, routes map[string]string) {
	r.Helper()
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return r.dial(ctx, network, routes[address])
	}
	want := slices.Sorted(maps.Keys(routes))
	client := r.client("admin", r.password, kgo.SeedBrokers(want...), r.secured(dial))
	brokers, err := kadm.NewClient(client).ListBrokers(r.Context())
	r.check(err)
	var got []string
	for _, b := range brokers {
		got = append(got, fmt.Sprintf("%s:%d", b.Host, b.Port))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		r.Fatalf("the brokers advertise %v, want %v", got, want)
	}
	_, err = kadm.NewClient(client).ApiVersions(r.Context())
	r.check(errors.Join(err, client.ProduceSync(r.Context(), &kgo.Record{Topic: "orders"}).FirstErr()))
}

// TestDedicatedControllers uses existing Secrets, as cert-manager and a GitOps tool would provide them.
func TestDedicatedControllers(t *testing.T) {
	t.Parallel()
	r := newRelease(t, "--set", "replicas=2,controllers.dedicated=true,tls.existingSecret=my-tls,auth.existingSecret=my-auth",
		"--set", "topics[0].name=orders,users[0].name=shop,users[0].existingSecret=my-shop,auth.superUsers={shop}",
		"--set-json", `external={"enabled": true, "host": "kafka-{ordinal}.example.com", "port": 443}`)
	const password = `a "quoted" \ password $HOME`
	ca := createCertificate(r, "my-tls", "*."+r.fqdn("brolga-headless"), "brolga", r.fqdn("brolga"), "*.example.com")
	r.kubectl("create", "secret", "generic", "my-auth",
		"--from-literal", "node-password="+password+"\n", "--from-literal", "admin-password="+password)
	r.kubectl("create", "secret", "generic", "my-shop", "--from-literal", "password=shop-secret")
	r.install()
	r.connect(ca, []byte(password))
	r.awaitRollout()
	r.awaitProvisioning()
	r.awaitVoters(3000, 3001, 3002)
	r.check(r.client("shop", "shop-secret").ProduceSync(r.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	checkExternal(r, map[string]string{
		"kafka-0.example.com:443": "brolga-0-external:443", "kafka-1.example.com:443": "brolga-1-external:443",
	})
	r.check(r.helmTest())
	verify := r.load()

	r.loseVolume("brolga-controller-0")
	r.awaitRollout()
	r.awaitVoters(3000, 3001, 3002)

	t.Log("five controllers")
	r.helm(upgrade("controllers.replicas=5")...)
	r.awaitRollout()
	r.awaitVoters(3000, 3001, 3002, 3003, 3004)
	r.wantRejected("Node 3004 is a voter", upgrade("controllers.replicas=3")...)
	verify()
}

// createCertificate creates a Secret like those of cert-manager, and returns the authority's certificate.
func createCertificate(r *release, secret string, hosts ...string) []byte {
	dir, err := provision.Make(provision.Options{Dir: r.file("secure"), Hosts: hosts, Ports: []int{9092}, Now: time.Now()})
	r.check(err)
	text, err := os.ReadFile(dir.Certificate(1))
	r.check(err)
	key, chain := pem.Decode(text)
	r.kubectl("create", "secret", "generic", secret, "--from-file", "ca.crt="+r.file("secure/ca.pem"),
		"--from-file", r.write("tls.crt", string(chain)), "--from-file", r.write("tls.key", string(pem.EncodeToMemory(key))))
	return r.secret(secret)["ca.crt"]
}

// wantRejected runs a Helm command that the scale-down check must reject for a reason, without changing a StatefulSet.
func (r *release) wantRejected(reason string, args ...string) {
	r.Helper()
	r.wantRejectedBy("check-scale", reason, args...)
}

func (r *release) wantRejectedBy(hook, reason string, args ...string) {
	r.Helper()
	specs := func() string { return r.kubectl("get", "statefulsets", "--output", "jsonpath={.items[*].spec}") }
	before := specs()
	_, err := r.tryHelm(args...)
	wantError(r.T, err, hook)
	logs := r.kubectl("logs", "job/brolga-"+hook)
	if !strings.Contains(logs, reason) || specs() != before {
		r.Fatalf("want a rejection with %q and no change, got:\n%s", reason, logs)
	}
}

// TestLoadBalancer verifies that a broker waits for the address of its load balancer, and that its certificate includes it.
func TestLoadBalancer(t *testing.T) {
	t.Parallel()
	r := newRelease(t, "--set", "replicas=1,persistence.enabled=false,external.enabled=true,topics[0].name=orders")
	r.install()
	r.connectGenerated()
	waittest.EventuallyEvery(t, pollInterval, func() error {
		if logs, err := r.tryKubectl("", "logs", "brolga-0"); !strings.Contains(logs, "has no external address yet") {
			return fmt.Errorf("%v: %s", err, logs)
		}
		return nil
	})
	wantError(t, r.helmTest(), "brolga-test")
	status := object{"status": object{"loadBalancer": object{"ingress": []object{{"ip": "203.0.113.7"}}}}}
	r.check(r.call("PATCH", r.path("services/brolga-0-external/status"), status, nil))
	r.awaitRollout()
	r.awaitProvisioning()
	checkExternal(r, map[string]string{"203.0.113.7:9094": "brolga-0-external:9094"})
}
