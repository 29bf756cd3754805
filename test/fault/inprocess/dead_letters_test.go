package inprocess

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/health"
)

// Each broker leads a partition of the queue, so at least two of them must ask other nodes to create and to write the topic.
func TestBrokersNeedNoACLsForDeadLetters(t *testing.T) {
	t.Parallel()
	overrides := append([]string{
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found=true",
	}, smallShareState...)
	Run(t, 1, 3, overrides, func(c *Cluster) {
		const groups, partitions = 3, 3
		ctx := context.Background()
		c.CreateTopic("jobs", partitions)
		producer := c.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		for partition := range int32(partitions) {
			c.noError(producer.ProduceSync(ctx, &kgo.Record{Topic: "jobs", Partition: partition, Value: []byte("job")}).FirstErr())
		}

		// Clients and brokers are all anonymous, so these are the permissions of both.
		allow := func() *kadm.ACLBuilder { return kadm.NewACLs().Allow("User:*").AllowHosts("*") }
		for _, acls := range []*kadm.ACLBuilder{
			allow().Topics("dlq.").ResourcePatternType(kadm.ACLPatternPrefixed).Operations(kadm.OpRead),
			allow().Clusters().ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpClusterAction),
		} {
			_, err := c.Admin().CreateACLs(ctx, acls)
			c.noError(err)
		}

		for i := range groups {
			group := fmt.Sprint("g", i)
			c.configureQueue(group, "share.delivery.count.limit=2")
			defer c.runWorker(group, "jobs", func(*kgo.Record) bool { return false })()

			reader := c.Client(kgo.ConsumeTopics("dlq." + group))
			c.awaitLetters(reader, partitions, "job") // copied, because everybody may read the topic jobs
			if copies := len(c.newestImage().TopicByName("dlq." + group).Partition(0).Replicas); copies != 3 {
				t.Errorf("the dead-letter topic has %d replicas, want as many as its source", copies)
			}
		}
	})
}

// awaitLetters reads n dead letters, which must all have the given value.
func (c *Cluster) awaitLetters(reader *kgo.Client, n int, value string) {
	c.Within(2*time.Minute, "the dead letters", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		for _, letter := range reader.PollFetches(ctx).Records() {
			if n--; string(letter.Value) != value {
				c.failf("a dead letter has the value %q, want %q", letter.Value, value)
			}
		}
		if n > 0 {
			return fmt.Errorf("%d are missing", n)
		}
		return nil
	})
}

func TestDeadLettersWaitForTheirTopicWithAFinding(t *testing.T) {
	runObserved(t, smallShareState, func(c *Cluster, h *healthObserver) {
		c.CreateTopic("jobs", 1)
		c.noError(c.Client().ProduceSync(context.Background(), &kgo.Record{Topic: "jobs", Value: []byte("job")}).FirstErr())
		c.configureQueue("g", "share.delivery.count.limit=2", "errors.deadletterqueue.topic.name=dlq.jobs",
			"errors.deadletterqueue.copy.record.enable=true")
		defer c.runWorker("g", "jobs", func(*kgo.Record) bool { return false })()
		time.Sleep(15 * time.Second)
		h.await(health.QueueDeadLettersWaiting, "share group g ")

		c.CreateTopic("dlq.jobs", 1, "errors.deadletterqueue.group.enable=true")
		c.awaitLetters(c.Client(kgo.ConsumeTopics("dlq.jobs")), 1, "job")
		h.await(health.QueueDeadLetters, "share group g ")
	})
}

func TestDeadLettersAreWrittenAfterARestartWithoutMembers(t *testing.T) {
	t.Parallel()
	Run(t, 1, 3, smallShareState, func(c *Cluster) {
		const partitions = 3 // so that some are not led by their coordinator
		c.CreateTopic("jobs", partitions)
		producer := c.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		for partition := range int32(partitions) {
			c.noError(producer.ProduceSync(context.Background(), &kgo.Record{Topic: "jobs", Partition: partition}).FirstErr())
		}
		c.configureQueue("g", "errors.deadletterqueue.topic.name=dlq.jobs")

		member := c.Client(kgo.ShareGroup("g"), kgo.ConsumeTopics("jobs"))
		for rejected := 0; rejected < partitions; {
			for _, r := range member.PollFetches(context.Background()).Records() {
				r.Ack(kgo.AckReject)
				rejected++
			}
			c.noError(member.FlushAcks(context.Background()))
		}
		member.Close()
		for _, m := range c.Members {
			m.Kill()
		}
		for _, m := range c.Members {
			m.Start()
		}
		c.AwaitBrokers(3)

		c.CreateTopic("dlq.jobs", 1, "errors.deadletterqueue.group.enable=true")
		c.awaitLetters(c.Client(kgo.ConsumeTopics("dlq.jobs")), partitions, "")
	})
}
