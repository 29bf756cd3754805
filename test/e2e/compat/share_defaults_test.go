//go:build integration

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// defaultWorkers are the outputs of three share consumers of the topic jobs, by group. The groups have no configs.
type defaultWorkers map[string]*harness.Output

// startDefaultWorkers returns once all three have subscribed, which is before the topic exists.
func startDefaultWorkers(t *testing.T) (*harness.Broker, defaultWorkers) {
	if harness.Kafka() {
		t.Skip("Kafka has other defaults")
	}
	harness.NotInProfile(t, "a leader change would repeat jobs")
	b := harness.Start(t, "auto.create.topics.enable=false", "group.share.min.heartbeat.interval.ms=100",
		"group.share.heartbeat.interval.ms=300")

	// franz-go joins its group only once one of its topics exists.
	harness.CreateTopic(t, b.Address, "other", 1)
	workers := defaultWorkers{
		"java":       harness.JavaProgram(t, "broker", "ShareWorker", b.Address, "java", "jobs", "metadata.max.age.ms=1000").Stdout,
		"librdkafka": harness.PythonProgram(t, "share_worker.py", b.Address, "librdkafka", "jobs").Stdout,
		"franz-go":   fleet.External(b.Address).ShareWorker(t, "franz-go", kgo.ConsumeTopics("jobs", "other")),
	}

	admin := harness.Admin(t, b.Address)
	for group := range workers {
		waittest.Until(t, group+" has subscribed", func() bool {
			described, _ := admin.DescribeShareGroups(t.Context(), group)
			members := described[group].Members
			return len(members) == 1 && slices.Contains(members[0].SubscribedTopicNames, "jobs")
		})
	}
	return b, workers
}

// await waits until each worker has processed exactly these offsets.
func (w defaultWorkers) await(t *testing.T, want string) {
	t.Helper()
	for group, out := range w {
		waittest.Eventually(t, func() error {
			var offsets []string
			for _, match := range regexp.MustCompile(`processed\t(\d+)\n`).FindAllStringSubmatch(out.String(), -1) {
				offsets = append(offsets, match[1])
			}
			if got := strings.Join(offsets, " "); got != want {
				return fmt.Errorf("%s has processed the offsets %q, want %q", group, got, want)
			}
			return nil
		})
	}
}

func TestShareConsumersGetTheFirstJobsAndNoAbortedOnes(t *testing.T) {
	t.Parallel()
	b, workers := startDefaultWorkers(t)
	const job = "needs nothing"

	harness.CreateTopic(t, b.Address, "jobs", 1)
	sendTexts(t, b, "jobs", job, job, job)
	workers.await(t, "0 1 2")

	abortText(t, b, "jobs", job) // offsets 3 and 4
	producer := harness.NewFranz(t, b.Address, kgo.TransactionalID("shop"))
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "jobs", Value: []byte(job)}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	for group := range workers {
		waittest.Eventually(t, func() error {
			r := harness.BrolgaTools().Run(t, "", "brolga", "group", "describe", group, "-b", b.Address)
			if !strings.Contains(r.Stdout, "Group "+group+" is blocked on jobs-0 by transaction shop of producer") {
				return fmt.Errorf("got %s%s", r.Stdout, r.Stderr)
			}
			return nil
		})
	}
	workers.await(t, "0 1 2")

	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	workers.await(t, "0 1 2 5")
}
