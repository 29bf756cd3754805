package apply

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// requestCounter counts the requests of a client by name.
type requestCounter struct {
	mu     sync.Mutex
	counts map[string]int
}

func (r *requestCounter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[kmsg.NameForKey(key)]++
}

func (r *requestCounter) count(name string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.counts[name]
}

// plan compares a file with the cluster through a new client, and counts the requests of that client.
func (c *cluster) plan(text string, prune ...apply.Kind) (*apply.Plan, *requestCounter) {
	c.t.Helper()
	requests := &requestCounter{counts: map[string]int{}}
	client, err := kgo.NewClient(append(adminapi.ClientOptions(), kgo.SeedBrokers(c.plain), kgo.WithHooks(requests))...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(client.Close)

	loader := &apply.Loader{Stdin: strings.NewReader(text), LookupEnv: func(string) (string, bool) { return "password", true }}
	file, err := loader.Load("-")
	if err != nil {
		c.t.Fatal(err)
	}
	plan, err := apply.NewPlan(c.t.Context(), file, apply.Target{Kafka: client}, apply.Options{Prune: prune})
	if err != nil {
		c.t.Fatal(err)
	}
	return plan, requests
}

// section returns a section with n entries, whose format has a verb for their number.
func section(name, entry string, n int) string {
	text := name + ":\n"
	for i := range n {
		text += "- " + fmt.Sprintf(entry, i) + "\n"
	}
	return text
}

func TestResourcesOfOneKindShareRequests(t *testing.T) {
	c := start(t)
	const n = 40
	for _, test := range []struct {
		file    string
		prune   []apply.Kind
		changes int
	}{
		{section("topics", "{name: t%d}", n), nil, n},
		{section("topics", "{name: t%d, partitions: 2, configs: {retention.ms: 1000}}", n), nil, 2 * n},
		{"topics: []", []apply.Kind{apply.Topics}, n},
		{section("groups", "{name: g%d, configs: {share.retry.backoff.ms: 1s}}", n), nil, n},
		{section("quotas", "{user: u%d, clientId: c, limits: {producer_byte_rate: 1000}}", n), nil, n},
		{"quotas: []", []apply.Kind{apply.Quotas}, n},
		{section("users", "{name: u%d, passwordEnv: P, mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]}", n), nil, 2 * n},
		{"users: []", []apply.Kind{apply.Users}, 2 * n},
	} {
		plan, requests := c.plan(test.file, test.prune...)
		if len(plan.Changes) != test.changes {
			t.Fatalf("%.60q: got %d changes, want %d", test.file, len(plan.Changes), test.changes)
		}
		for _, name := range []string{"DescribeConfigs", "ListGroups"} {
			if got := requests.count(name); got > 2 {
				t.Errorf("%.60q: got %d %s requests", test.file, got, name)
			}
		}

		if err := plan.Execute(t.Context()); err != nil {
			t.Fatal(err)
		}
		// The verification validates the changes again for as long as the broker has not learned of them.
		for _, name := range []string{
			"CreateTopics", "CreatePartitions", "DeleteTopics", "IncrementalAlterConfigs", "AlterClientQuotas", "AlterUserSCRAMCredentials",
		} {
			if got := requests.count(name); got >= n {
				t.Errorf("%.60q: got %d %s requests", test.file, got, name)
			}
		}
	}
}

func TestEachResourceOfARequestHasItsOwnOutcome(t *testing.T) {
	c := start(t)
	plan, _ := c.plan(section("topics", "{name: t%d}", 4) + "quotas: [{user: u, limits: {producer_byte_rate: 1000}}]")
	c.run("apply -", "topics: [{name: t0}, {name: t2}]", 0)

	err := plan.Execute(t.Context())
	for _, want := range []string{"stdin:2: failed to create topic t0: Topic 't0' already", "stdin:4: failed to create topic t2: Topic 't2'"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
	for i, want := range []bool{false, true, false, true, false} {
		if plan.Changes[i].Applied != want {
			t.Errorf("%s: Applied is %t", plan.Changes[i], !want)
		}
	}

	const file = "topics: [{name: t0, configs: {retention.ms: -1}}, {name: t1, configs: {retention.ms: 1000}}]"
	if plan, _ = c.plan(file); len(plan.Risky()) != 1 || plan.Risky()[0].Name != "t1" {
		t.Errorf("got the risky changes %v, want that of t1", plan.Risky())
	}
}

func TestRequestsStayWithinTheControllersLimit(t *testing.T) {
	c := start(t)
	c.run("diff -", section("topics", "{name: t%d, partitions: 400}", 30), native.ExitDifferences, "+ topic t29")
	c.unchangedBy("apply -", "topics:\n- {name: a}\n- {name: b, partitions: 10001}", 1, "nothing was changed:\nstdin:3: cannot create topic b")
}

func TestFewPasswordsAreHashedWithinOneRequestTimeout(t *testing.T) {
	plan, requests := start(t).plan(section("users", "{name: u%d, passwordEnv: P}", 41))
	if err := plan.Execute(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := requests.count("AlterUserSCRAMCredentials"); got != 3 {
		t.Errorf("got %d requests, want 3", got)
	}
}

func TestChangesWaitForTheMutationQuota(t *testing.T) {
	c := start(t)
	c.run("apply -", "quotas: [{user: ANONYMOUS, limits: {controller_mutation_rate: 10}}]", 0)
	c.run("apply -", section("topics", "{name: t%d, partitions: 6}", 11), 0, "Applied 11 changes")
}

func TestWaitForAQuotaIsExplained(t *testing.T) {
	c := start(t)
	c.run("apply -", "quotas: [{user: ANONYMOUS, limits: {controller_mutation_rate: 10}}]", 0)
	// The first topic exceeds the burst of 110 partitions, so the second has to wait.
	c.run("diff -", "topics: [{name: a, partitions: 130}, {name: b}]", native.ExitDifferences, "because of a quota")
}
