//go:build integration

package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// sequenceHandler checks that each key's jobs, whose values count from 1, first succeed in order.
type sequenceHandler struct {
	t        *testing.T
	deployed atomic.Bool
	refused  atomic.Int64

	mu     sync.Mutex
	latest map[string]int // by key
	done   int
}

func (h *sequenceHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var job struct {
		Key   string
		Value int `json:",string"`
	}
	if !h.deployed.Load() || json.NewDecoder(r.Body).Decode(&job) != nil {
		h.refused.Add(1)
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	switch latest := h.latest[job.Key]; {
	case job.Value == latest+1:
		h.latest[job.Key] = job.Value
		h.done++
	case job.Value > latest:
		h.t.Errorf("job %d of key %s came after job %d", job.Value, job.Key, latest)
	}
}

func (h *sequenceHandler) await(jobs int) {
	h.t.Helper()
	waittest.Eventually(h.t, func() error {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.done < jobs {
			return fmt.Errorf("%d of %d jobs are done", h.done, jobs)
		}
		return nil
	})
}

// startWithLogins starts three brokers, and returns the addresses of a second listener that requires SCRAM.
func startWithLogins(t *testing.T) (f *fleet.Fleet, secured string) {
	f = fleet.New(t, 3, "offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=500", "sasl.enabled.mechanisms=SCRAM-SHA-512",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT")
	var addresses []string
	for _, node := range f.Nodes {
		address := fmt.Sprint("127.0.0.1:", harness.FreePort(t))
		node.Set("listeners=" + node.Get("listeners") + ",SASL_PLAINTEXT://" + address)
		addresses = append(addresses, address)
	}
	return f.Launch(t), strings.Join(addresses, ",")
}

func TestWorkSurvivesAnOrdinaryWeek(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka does not keep keys in order")
	}
	t.Parallel()
	f, secured := startWithLogins(t)
	brolga := func(args string) {
		t.Helper()
		if r := harness.BrolgaTools().Run(t, "", "brolga", append(strings.Fields(args), "-b", f.Bootstrap())...); r.Code != 0 {
			t.Fatalf("brolga %s: %s%s", args, r.Stdout, r.Stderr)
		}
	}
	passwordFile := filepath.Join(t.TempDir(), "password")
	setPassword := func(command, password string) {
		if err := os.WriteFile(passwordFile, []byte(password), 0o600); err != nil {
			t.Fatal(err)
		}
		brolga("user " + command + " worker --password-file " + passwordFile)
	}
	setPassword("create", "the-first-password")
	brolga("topic create jobs --partitions 3 --replication-factor 3")
	brolga("group alter g --set share.delivery.order=key --set share.auto.offset.reset=earliest")

	handler := &sequenceHandler{t: t, latest: map[string]int{}}
	handler.deployed.Store(true)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	const processes, workers, keysPerPartition = 2, 2, 4
	for range processes {
		harness.BrolgaTools().Start(t, "brolga", "work", "g", "jobs", "-b", secured, "--post", server.URL, "--workers", fmt.Sprint(workers),
			"--sasl-user", "worker", "--sasl-password-file", passwordFile)
	}

	partitions, produced, counts := 3, 0, map[string]int{}
	produce := func() {
		var records []*kgo.Record
		for i := range 5 * keysPerPartition * partitions {
			key := fmt.Sprint(i%partitions, "-", i/partitions%keysPerPartition)
			counts[key]++
			records = append(records, &kgo.Record{
				Topic: "jobs", Partition: int32(i % partitions), Key: []byte(key), Value: fmt.Append(nil, counts[key]),
			})
		}
		if err := f.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
		produced += len(records)
	}
	// A member has the added partitions only if its heartbeats reach the current coordinator.
	awaitGroup := func() {
		t.Helper()
		handler.await(produced)
		admin := f.Admin(t)
		waittest.Until(t, "all workers are members, and have all partitions", func() bool {
			groups, _ := admin.DescribeShareGroups(t.Context(), "g")
			group := groups["g"]
			return len(group.Members) == processes*workers && len(group.AssignedPartitions()["jobs"]) == partitions
		})
	}
	produce()
	awaitGroup()

	setPassword("set-password", "the-second-password")
	for _, node := range f.Nodes {
		produce()
		node.Stop(t)
		node.Start(t)
		f.AwaitBrokers(t, 3)
		admin := f.Admin(t)
		waittest.Until(t, "all replicas are in sync", func() bool {
			topics, err := admin.ListTopicsWithInternal(t.Context())
			inSync := err == nil
			topics.EachPartition(func(p kadm.PartitionDetail) { inSync = inSync && len(p.ISR) == len(p.Replicas) })
			return inSync
		})
	}

	// The coordinator moves while its broker stays up.
	admin := f.Admin(t)
	brolga(fmt.Sprint("cluster maintenance --yes ", admin.FindGroupCoordinators(t.Context(), "g")["g"].NodeID))
	brolga("topic add-partitions jobs --total 5 --yes")
	partitions = 5
	awaitGroup()

	// The deploy refuses more calls than the first jobs of all keys have attempts.
	brolga("group alter g --set share.delivery.count.limit=2 --set share.retry.duration.ms=0")
	handler.deployed.Store(false)
	produce()
	attempts := int64(2 * keysPerPartition * partitions)
	waittest.Until(t, "the handler has refused the calls", func() bool { return handler.refused.Load() > attempts })
	handler.deployed.Store(true)
	awaitGroup()
	waittest.Until(t, "the group has stored all completions", func() bool {
		groups, _ := admin.DescribeShareGroupOffsets(t.Context(), "g")
		var lag int64
		groups["g"].Offsets.Each(func(o kadm.ShareOffset) { lag += max(o.Lag, -o.Lag) })
		return len(groups["g"].Offsets["jobs"]) == partitions && lag == 0
	})
}
