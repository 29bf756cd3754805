package inprocess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

const smallDisk = 4 << 20

// useSmallDisks limits the disks of all members, and waits until the nodes have noticed.
func (c *Cluster) useSmallDisks() {
	for _, m := range c.Members {
		m.files.Mount("/", smallDisk)
	}
	time.Sleep(3 * time.Second)
}

// fillDisk simulates another process that uses all free space on the member's disk.
func (m *Member) fillDisk() {
	m.freeDisk()
	if err := vfs.WriteFile(m.files, "/other", make([]byte, smallDisk)); !vfs.IsNoSpace(err) {
		m.c.T.Fatalf("filling the disk: %v", err)
	}
}

func (m *Member) freeDisk() { m.c.noError(m.files.RemoveAll("/other")) }

func (c *Cluster) noError(err error) {
	c.T.Helper()
	if err != nil {
		c.T.Fatalf("%v\n%s", err, c.log.tail())
	}
}

// firstPartition returns the state of partition 0 of a topic.
func (c *Cluster) firstPartition(topic string) *metadata.Partition {
	return c.newestImage().TopicByName(topic).Partition(0)
}

// produceOnce sends a record of the given size to partition 0, and gives up after a minute.
func produceOnce(client *kgo.Client, topic string, size int) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: make([]byte, size)}).FirstErr()
}

// wantRecords reads a topic up to its last stable offset and checks the number of records.
func (c *Cluster) wantRecords(topic string, want int) {
	c.T.Helper()
	client := c.Client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	got := 0
	for more := true; more; {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		n := client.PollFetches(ctx).NumRecords()
		cancel()
		got, more = got+n, n > 0
	}
	if got != want {
		c.T.Fatalf("%s has %d records, want %d\n%s", topic, got, want, c.log.tail())
	}
}

// fillTopic produces until the broker rejects a record because its disk is full.
func (c *Cluster) fillTopic(topic string) (records int) {
	c.T.Helper()
	client := c.Client(kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))
	for ; records < smallDisk/50_000; records++ {
		if err := produceOnce(client, topic, 50_000); err != nil {
			if !errors.Is(err, kerr.KafkaStorageError) {
				c.noError(err)
			}
			return records
		}
	}
	c.T.Fatal("no record was rejected")
	return records
}

func (c *Cluster) createSingleReplicaTopic(name string, configs map[string]*string) {
	_, err := c.Admin().CreateTopic(context.Background(), 1, 1, configs, name)
	c.noError(err)
}

func (c *Cluster) commitOffset(topic string, at int64) {
	c.T.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, at, -1)
	c.noError(c.Admin().CommitAllOffsets(context.Background(), "g", offsets))
}

var singleNode = []string{
	"offsets.topic.replication.factor=1", "min.insync.replicas=1", "transaction.state.log.replication.factor=1",
	"transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1",
}

// TestFullDiskRejectsOnlyClientWrites lets a producer fill the disk that also holds the metadata, and then another
// process take the remaining space.
func TestFullDiskRejectsOnlyClientWrites(t *testing.T) {
	ctx := context.Background()
	for name, free := range map[string]func(*kadm.Client) error{
		"topic deletion": func(a *kadm.Client) error { _, err := a.DeleteTopic(ctx, "big"); return err },
		"retention": func(a *kadm.Client) error {
			_, err := a.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: kmsg.StringPtr("1")}}, "big")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			Run(t, 1, 1, singleNode, func(c *Cluster) {
				m := c.Members[0]
				c.useSmallDisks()
				c.createSingleReplicaTopic("big", nil)
				c.createSingleReplicaTopic("txn", nil)
				txn := c.Client(kgo.TransactionalID("id"), kgo.TransactionTimeout(10*time.Minute))
				c.noError(txn.BeginTransaction())
				c.noError(produceOnce(txn, "txn", 10))
				records := c.fillTopic("big")
				if records < smallDisk/50_000*3/4 {
					t.Errorf("only %d records fit", records)
				}
				m.fillDisk()
				c.noError(txn.EndTransaction(ctx, kgo.TryCommit))
				c.wantRecords("txn", 1)
				for _, end := range []func(){m.Kill, m.Stop} {
					c.commitOffset("big", 1)
					end()
					m.fillDisk()
					m.Start()
					c.AwaitBrokers(1)
					c.wantRecords("big", records)
				}
				m.fillDisk()
				c.createSingleReplicaTopic("new", nil)
				retried := make(chan error, 1)
				go func() { retried <- produceOnce(c.Client(), "new", 10) }()
				time.Sleep(10 * time.Second)
				if len(retried) > 0 {
					t.Fatalf("a produce request on a full disk returned %v", <-retried)
				}
				c.noError(free(c.Admin()))
				c.noError(<-retried)
				c.wantRecords("new", 1)
			})
		})
	}
}

func TestFullFollowerPausesUserTopics(t *testing.T) {
	Run(t, 1, 3, []string{"transaction.state.log.num.partitions=1"}, func(c *Cluster) {
		c.useSmallDisks()
		c.CreateTopic("t", 1)
		c.commitOffset("t", 0)
		txn, client := c.Client(kgo.TransactionalID("id")), c.Client()
		c.noError(txn.BeginTransaction())
		c.noError(produceOnce(txn, "t", 10))
		follower := c.Members[c.firstPartition("t").Replicas[1]-1]
		inSync := func(topic string) bool {
			for _, p := range c.newestImage().TopicByName(topic).Partitions() {
				if !slices.Contains(p.ISR, follower.ID) {
					return false
				}
			}
			return true
		}
		follower.fillDisk()
		time.Sleep(3 * time.Second)
		c.noError(txn.EndTransaction(context.Background(), kgo.TryCommit))
		c.wantRecords("t", 1)
		time.Sleep(10 * time.Second)
		if !inSync("t") {
			t.Fatal("the follower did not replicate the marker")
		}
		for range 20 {
			c.noError(produceOnce(client, "t", 5000))
		}
		c.commitOffset("t", 1)
		time.Sleep(30 * time.Second)
		if inSync("t") {
			t.Fatalf("the follower is still in sync for the user topic\n%s", c.log.tail())
		}
		if !inSync("__consumer_offsets") {
			t.Fatalf("the follower is out of sync for __consumer_offsets\n%s", c.log.tail())
		}
		if c.newestImage().Broker(follower.ID).Fenced {
			t.Fatalf("the follower is fenced\n%s", c.log.tail())
		}
		follower.freeDisk()
		c.Within(5*time.Second, "replication resumes", func() error {
			if !inSync("t") {
				return fmt.Errorf("the ISR is %v", c.firstPartition("t").ISR)
			}
			return nil
		})
		c.wantRecords("t", 21)
	})
}
