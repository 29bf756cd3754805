//go:build integration

package helm

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// TestDrainAndDeleteAllPods drains each Kubernetes node as documented, and then deletes all pods at once, while an application
// produces. It does not run in parallel, because a drain would evict the pods of other tests.
func TestDrainAndDeleteAllPods(t *testing.T) {
	guide, err := os.ReadFile("docs/operate/kubernetes.md")
	drain := string(regexp.MustCompile(`(?m)^kubectl drain NODE .*`).Find(guide))
	if drain == "" {
		t.Fatalf("the guide has no kubectl drain: %v", err)
	}
	r := newRelease(t, "--set", "topics[0].name=orders,topics[0].partitions=6",
		"--set", "external.enabled=true,external.type=NodePort,external.firstNodePort=30090")
	nodes := r.nodes()
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.address)
	}
	r.values = append(r.values, "--set", "tls.extraHosts={"+strings.Join(addresses, ",")+"}")
	if notes := r.install(); !strings.Contains(notes, "tls.extraHosts") {
		t.Errorf("the notes do not mention tls.extraHosts:\n%s", notes)
	}
	r.connectGenerated()
	r.awaitRollout()
	r.awaitProvisioning()
	verify := r.load()

	// Nothing but the PodDisruptionBudget makes a drain wait for the brokers that the previous one has evicted.
	stopped := r.watchStops("admin", r.password)
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		_, err := r.tryKubectl("", append(strings.Fields(strings.Replace(drain, "NODE", name, 1))[1:], "--timeout=5m")...)
		r.kubectl("uncordon", name)
		r.check(err)
	}
	r.awaitRollout()
	if evicted := slices.Compact(slices.Sorted(slices.Values(stopped()))); len(evicted) != 3 {
		t.Errorf("the drains evicted %v", evicted)
	}

	t.Log("all pods at once")
	r.replacePods("--selector", instance)
	r.awaitRollout()
	waittest.EventuallyEvery(t, pollInterval, r.inSync)
	verify()

	t.Log("any node's address is a bootstrap address, wherever the pods are now")
	for _, address := range addresses {
		r.check(r.client("admin", r.password, kgo.SeedBrokers(fmt.Sprint(address, ":30090"))).Ping(t.Context()))
	}
}
