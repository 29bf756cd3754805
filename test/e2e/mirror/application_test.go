//go:build integration

package mirror

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// The application's queue has jobs with a few keys. The first ones are complete.
const completedJobs, allJobs, jobKeys = 10, 40, 3

// application is what a cluster must still have after a disaster, apart from its jobs.
type application struct {
	// configs has the values of the topics jobs and dlq.workers, and of the groups workers and audit, by resource and key.
	configs map[string]map[string]string
	// ordered is set if the queue keeps each key in order, and schema is the registry's response for the subject of the jobs.
	ordered bool
	schema  string
}

// applicationSettings returns the settings of a cluster for the application, with a registry of its own.
func applicationSettings(t *testing.T, more ...string) []string {
	return slices.Concat(more, []string{
		"share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
		"share.coordinator.state.topic.num.partitions=1", fmt.Sprint("schema.registry.listener=http://127.0.0.1:", harness.FreePort(t)),
	})
}

func jobs(first, end int) []*kgo.Record {
	records := numbered("jobs", first, end)
	for i, r := range records {
		r.Key = fmt.Append(nil, (first+i)%jobKeys)
	}
	return records
}

// buildApplication creates a queue with a backlog that includes an aborted transaction. Kafka lacks key order, deletion protection and
// a registry.
func (c *cluster) buildApplication() application {
	c.t.Helper()
	c.create("jobs", 1, "retention.ms=86400000", "max.message.bytes=2000000")
	c.create("dlq.workers", 1, "errors.deadletterqueue.group.enable=true", "retention.ms=1209600000", "max.message.bytes=3000000")
	c.tool("configs --alter --group audit --add-config consumer.session.timeout.ms=50000")
	c.tool("configs --alter --group workers --add-config share.isolation.level=read_committed,share.delivery.count.limit=7," +
		"errors.deadletterqueue.topic.name=dlq.workers,errors.deadletterqueue.copy.record.enable=true")

	app := application{ordered: c.Kafka == ""}
	if app.ordered {
		c.tool("configs --alter --group workers --add-config share.delivery.order=key,share.retry.backoff.ms=2000")
		c.tool("configs --alter --topic jobs --add-config deletion.protection.enable=true")
		c.registry(http.MethodPost, "/subjects/jobs-value/versions", `{"schema": "\"string\""}`)
		app.schema = c.registry(http.MethodGet, "/subjects/jobs-value/versions/1", "")
	}

	// The group keeps share.auto.offset.reset=latest, so it would skip the backlog without its position.
	c.begin(jobs(0, completedJobs)...)(kgo.TryCommit)
	c.begin(jobs(1000, 1005)...)(kgo.TryAbort)
	c.begin(jobs(completedJobs, allJobs)...)(kgo.TryCommit)
	c.commit("audit", "jobs", 5)
	c.setStart("workers", "jobs", completedJobs)

	app.configs = c.applicationConfigs("jobs")
	return app
}

// setStart sets the start offset of a share group for partition 0.
func (c *cluster) setStart(group, topic string, offset int64) {
	c.t.Helper()
	req := kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: offset}}},
	}}
	waittest.Eventually(c.t, func() error {
		if _, err := req.RequestWith(c.t.Context(), c.client); err != nil {
			return err
		}
		described, err := c.admin.DescribeShareGroupOffsets(c.t.Context(), group)
		if got := described[group].Offsets[topic][0].StartOffset; err == nil && got != offset {
			return fmt.Errorf("%s starts at offset %d, want %d", group, got, offset)
		}
		return err
	})
}

// registry returns the first successful response to a request.
func (c *cluster) registry(method, path, body string) (text string) {
	c.t.Helper()
	waittest.Eventually(c.t, func() error {
		req, err := http.NewRequestWithContext(c.t.Context(), method, c.Nodes[0].Get("schema.registry.listener")+path, strings.NewReader(body))
		check(c.t, err)
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		response, err := io.ReadAll(resp.Body)
		if text = string(response); resp.StatusCode != http.StatusOK {
			return fmt.Errorf("%s %s returned %s", method, path, text)
		}
		return err
	})
	return text
}

// applicationConfigs returns the value for application.configs, with queue in the place of the topic jobs. For Kafka, whose keys and
// defaults differ, it has only those that the resources set themselves.
func (c *cluster) applicationConfigs(queue string) map[string]map[string]string {
	c.t.Helper()
	req := kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: queue},
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "dlq.workers"},
		{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "workers"},
		{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "audit"},
	}}
	resp, err := req.RequestWith(c.t.Context(), c.client)
	check(c.t, err)

	all := map[string]map[string]string{}
	for _, r := range resp.Resources {
		values := map[string]string{}
		for _, entry := range r.Configs {
			own := entry.Source == kmsg.ConfigSourceDynamicTopicConfig || entry.Source == kmsg.ConfigSourceGroupConfig
			if entry.Value != nil && (own || c.Kafka == "") {
				values[entry.Name] = *entry.Value
			}
		}
		all[strings.Replace(r.ResourceName, queue, "jobs", 1)] = values
	}
	return all
}

// expectApplication compares a cluster with the original, and processes the queued jobs of the topic queue.
func (c *cluster) expectApplication(app application, queue string) {
	c.t.Helper()
	configs := c.applicationConfigs(queue)
	for resource, values := range app.configs {
		if len(values) == 0 {
			c.t.Errorf("the original %s has no configs", resource)
		}
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if got := configs[resource][key]; got != values[key] {
				c.t.Errorf("%s of %s is %q, want %q", key, resource, got, values[key])
			}
		}
	}

	if got := c.offset("audit", queue); got != 5 {
		c.t.Errorf("the consumer group is at offset %d, want 5", got)
	}
	if app.schema != "" {
		if got := c.registry(http.MethodGet, "/subjects/jobs-value/versions/1", ""); got != app.schema {
			c.t.Errorf("the schema is %s, want %s", got, app.schema)
		}
	}

	// The transactional producer continues behind the backlog.
	next := jobs(allJobs, allJobs+1)
	next[0].Topic = queue
	c.begin(next...)(kgo.TryCommit)
	c.expectJobs(queue, jobs(completedJobs, allJobs+1), app.ordered)
}

// expectJobs requires that the workers receive exactly these jobs, and if ordered is set, each only once its predecessor is complete.
func (c *cluster) expectJobs(queue string, queued []*kgo.Record, ordered bool) {
	c.t.Helper()
	want, got := map[string][]string{}, map[string][]string{}
	for _, r := range queued {
		want[string(r.Key)] = append(want[string(r.Key)], string(r.Value))
	}

	worker := c.Client(c.t, kgo.ShareGroup("workers"), kgo.ConsumeTopics(queue))
	defer worker.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), waittest.Timeout)
	defer cancel()
	for received := 0; received < len(queued) && ctx.Err() == nil; {
		held := map[string]bool{}
		for _, r := range worker.PollFetches(ctx).Records() {
			key := string(r.Key)
			if ordered && held[key] {
				c.t.Errorf("job %s was delivered before its predecessor was complete", r.Value)
			}
			held[key], got[key] = true, append(got[key], string(r.Value))
			received++
			r.Ack(kgo.AckAccept)
		}
		check(c.t, worker.FlushAcks(ctx))
	}
	if !maps.EqualFunc(got, want, slices.Equal) {
		c.t.Errorf("the jobs by key are %v, want %v", got, want)
	}
}

// in returns the cluster for use in a subtest.
func (c *cluster) in(t *testing.T) *cluster { return &cluster{c.Fleet, t, c.client, c.admin} }

// standBy starts a mirror of the application, and waits until it has everything.
func standBy(t *testing.T, source *cluster) *cluster {
	c := startDestination(t, applicationSettings(t)...)
	c.mirrorFrom(source)
	c.AwaitMirror(t, 0, "status old --json", `"groups": \[\s*"audit",\s*"workers"`)
	return c
}

func TestApplicationSurvivesEachKindOfRecovery(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	source := launch(t, newSource(t, "", applicationSettings(t, "storage.url="+store)...))
	app := source.buildApplication()
	source.tool("backup create")
	promoted, standby := standBy(t, source), standBy(t, source)

	t.Run("promotion", func(t *testing.T) {
		promoted.Mirror(t, 0, "promote old --yes")
		promoted.in(t).expectApplication(app, "jobs")
	})
	t.Run("topic restore", func(t *testing.T) {
		standby.Mirror(t, 0, "update old --exclude-topics restored --yes")
		source.in(t).tool("restore topic jobs --as restored --with-offsets")
		source.in(t).expectApplication(app, "restored")
	})

	source.Nodes[0].Kill()
	t.Run("failover", func(t *testing.T) {
		standby.Mirror(t, 0, "failover old --yes")
		standby.in(t).expectApplication(app, "jobs")
	})
	t.Run("cluster restore", func(t *testing.T) {
		f := fleet.New(t, 1, slices.Concat(small, applicationSettings(t, "storage.url=file://"+t.TempDir()))...)
		f.Restore(t, "--from", store)
		client := f.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		restored := &cluster{f, t, client, kadm.NewClient(client)}
		restored.expectApplication(app, "jobs")
	})
}

func TestApplicationMovesFromKafka(t *testing.T) {
	t.Parallel()
	source := launch(t, newSource(t, harness.KafkaPinned, applicationSettings(t)...))
	app := source.buildApplication()
	promoted, standby := standBy(t, source), standBy(t, source)

	t.Run("promotion", func(t *testing.T) {
		promoted.Mirror(t, 0, "promote old --yes")
		promoted.in(t).expectApplication(app, "jobs")
	})
	source.Nodes[0].Kill()
	t.Run("failover", func(t *testing.T) {
		standby.Mirror(t, 0, "failover old --yes")
		standby.in(t).expectApplication(app, "jobs")
	})
}

func TestFinishedJobsStayFinishedAfterAPromotion(t *testing.T) {
	t.Parallel()
	for name, release := range map[string]harness.KafkaRelease{"brolga": "", "Kafka": harness.KafkaPinned} {
		t.Run(name, func(t *testing.T) {
			source := launch(t, newSource(t, release, applicationSettings(t)...))
			source.create("jobs", 1)
			check(t, source.client.ProduceSync(t.Context(), jobs(0, allJobs)...).FirstErr())
			source.commit("audit", "jobs", 5)
			source.setStart("workers", "jobs", 0)
			unfinished := source.workExceptForKey("0")

			c := standBy(t, source)
			c.Mirror(t, 0, "promote old --yes")
			next := jobs(allJobs, allJobs+1)
			check(t, c.client.ProduceSync(t.Context(), next...).FirstErr())
			c.expectJobs("jobs", append(unfinished, next...), false)
		})
	}
}

// workExceptForKey accepts the queued jobs, except for those of one key, which it returns.
func (c *cluster) workExceptForKey(key string) (unfinished []*kgo.Record) {
	c.t.Helper()
	worker := c.Client(c.t, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	defer worker.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), waittest.Timeout)
	defer cancel()

	for seen := map[int64]bool{}; len(seen) < allJobs; {
		for _, r := range worker.PollFetches(ctx).Records() {
			first := !seen[r.Offset]
			seen[r.Offset] = true
			if string(r.Key) != key {
				r.Ack(kgo.AckAccept)
				continue
			}

			r.Ack(kgo.AckRelease)
			if first {
				unfinished = append(unfinished, r)
			}
		}
		check(c.t, ctx.Err(), worker.FlushAcks(ctx))
	}
	return unfinished
}
