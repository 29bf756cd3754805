//go:build integration

package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// produceUntil writes numbered records of 1 kB to topic t until stop is called, which returns the acknowledged keys.
func produceUntil(t *testing.T, f *fleet.Fleet) (stop func() map[string]bool) {
	client := f.Client(t, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(100*time.Millisecond))
	ctx, cancel := context.WithCancel(t.Context())
	acknowledged := make(chan map[string]bool, 1)
	write := func(keys map[string]bool, n int) {
		var records []*kgo.Record
		for i := range n {
			records = append(records, &kgo.Record{Topic: "t", Key: fmt.Append(nil, len(keys)+i), Value: make([]byte, 1000)})
		}
		for _, result := range client.ProduceSync(t.Context(), records...) {
			if result.Err == nil {
				keys[string(result.Record.Key)] = true
			}
		}
	}
	keys := map[string]bool{}
	for range 40 {
		write(keys, 100)
	}
	go func() {
		for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
			write(keys, 1)
		}
		acknowledged <- keys
	}()
	return func() map[string]bool {
		cancel()
		return <-acknowledged
	}
}

// TestGrowAndShrinkACluster adds a broker and decommissions a voter with `brolga cluster`, while a producer is running.
// The active controller is killed during the first move.
func TestGrowAndShrinkACluster(t *testing.T) {
	if harness.Kafka() {
		t.Skip("the balancer is specific to brolga")
	}
	t.Parallel()
	f := fleet.New(t, 4, "replica.fetch.max.bytes=65536", "min.insync.replicas=2")
	added := f.Nodes[3]
	for _, n := range f.Nodes {
		n.Set("controller.quorum.voters=" + strings.Join(strings.Split(n.Get("controller.quorum.voters"), ",")[:3], ","))
		if n == added {
			n.Set("process.roles=broker", "listeners=PLAINTEXT://"+n.Address)
		}
		if f.Format(t, n); n != added {
			n.Start(t)
		}
	}
	run := func(code int, want string, tool string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), harness.Binary(t), slices.Concat([]string{tool, "--bootstrap-server", f.Bootstrap()}, args)...)
		var out, errs strings.Builder
		cmd.Stdout, cmd.Stderr = &out, &errs
		if err := cmd.Run(); cmd.ProcessState.ExitCode() != code || !strings.Contains(out.String()+errs.String(), want) {
			t.Fatalf("%s %v: %v, want exit code %d and %q:\n%s%s", tool, args, err, code, want, &out, &errs)
		}
		return out.String()
	}
	status := func() (s adminapi.BalanceStatus) {
		t.Helper()
		if err := json.Unmarshal([]byte(run(0, "", "cluster", "status", "--json")), &s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	f.AwaitBrokers(t, 3)
	run(0, "Created", "topics", "--create", "--topic", "t", "--partitions", "12", "--replication-factor", "3")
	stop := produceUntil(t, f)
	run(0, "Nothing to move", "cluster", "rebalance")
	added.Start(t)
	f.AwaitBrokers(t, 4)
	run(1, "upgrade --feature kraft.version=1", "cluster", "decommission", "3", "--yes")
	run(0, "0 -> 9", "cluster", "rebalance", "--dry-run")
	run(1, "add --yes", "cluster", "rebalance")
	if job := status().Job; job != nil {
		t.Fatalf("a job has started without confirmation: %+v", job)
	}

	run(0, "Started", "cluster", "rebalance", "--yes", "--no-wait", "--throttle", "10K")
	waittest.Eventually(t, func() error {
		if job := status().Job; job.CopiedBytes == 0 {
			return fmt.Errorf("job %+v", job)
		}
		return nil
	})
	quorum, err := describeQuorum(t, f)
	if err != nil {
		t.Fatal(err)
	}
	f.Node(quorum.LeaderID).Kill()
	run(0, "The rebalance is running", "cluster", "status")
	f.Node(quorum.LeaderID).Start(t)
	run(0, "throttled to 10.0 MiB/s", "cluster", "throttle", "10M")
	run(0, "", "cluster", "status", "--wait")
	if s := status(); s.Job.State != adminapi.Completed || s.Brokers[3].Replicas != 9 {
		t.Fatalf("job %+v, brokers %+v", s.Job, s.Brokers)
	}

	run(0, "upgraded", "features", "upgrade", "--feature", "kraft.version=1")
	run(0, "You can now shut down broker 3", "cluster", "decommission", "3", "--yes")
	mustVote(t, f, 1, 2)
	f.Node(3).Kill()
	f.AwaitBrokers(t, 3) // kafka-configs queries every broker that is listed
	for _, entity := range []string{"brokers", "topics"} {
		if out := run(0, "", "configs", "--describe", "--entity-type", entity); strings.Contains(out, "throttled") {
			t.Errorf("a throttle is left:\n%s", out)
		}
	}

	missing := stop()
	consumer := f.Client(t, kgo.ConsumeTopics("t"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for len(missing) > 0 && ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { delete(missing, string(r.Key)) })
	}
	if len(missing) > 0 {
		t.Errorf("%d acknowledged records are missing", len(missing))
	}
}
