package inprocess

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
)

const (
	descriptorLimit = 256
	// widePartitions gives each of three brokers more leaderships than it may open partition files.
	widePartitions = 300
)

// runWithFewDescriptors is like Run with three members. It fails if one opens more files than its share of descriptorLimit.
func runWithFewDescriptors(t *testing.T, overrides []string, f func(c *Cluster)) {
	t.Parallel()
	run(t, &Cluster{Seed: 1, overrides: overrides}, 3, func(c *Cluster) {
		for _, m := range c.Members {
			m.DescriptorLimit = descriptorLimit
			m.Start()
		}
		c.AwaitBrokers(3)
		f(c)
		const allowed = descriptorLimit/4 + 24 // the metadata log and short-lived files are not in the cache
		for _, m := range c.Members {
			d := m.proc.disk
			m.Stop()
			if d.mostOpen > allowed {
				c.failf("node %d had %d files open at once, want at most %d", m.ID, d.mostOpen, allowed)
			}
		}
	})
}

// writeToEach writes a record of size bytes to each partition.
func (c *Cluster) writeToEach(topic string, partitions int32, size int) {
	c.T.Helper()
	var records []*kgo.Record
	for p := range partitions {
		records = append(records, &kgo.Record{Topic: topic, Partition: p, Key: []byte("key"), Value: wideValue(p, size)})
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// An idempotent client waits for its producer ID with a mutex held, which would stop the clock.
	client := c.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite())
	c.must(client.ProduceSync(ctx, records...).FirstErr())
}

func wideValue(partition int32, size int) []byte {
	return []byte(strings.Repeat(fmt.Sprintf("%10d", partition), size/10))
}

// readFromEach expects the records of one writeToEach.
func (c *Cluster) readFromEach(client *kgo.Client, size int) {
	c.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second) // less than the timeout for an unread response
	defer cancel()
	for seen := map[int32]bool{}; len(seen) < widePartitions; {
		fetches := client.PollFetches(ctx)
		c.must(fetches.Err())
		for _, r := range fetches.Records() {
			if string(r.Value) != string(wideValue(r.Partition, size)) {
				c.T.Fatalf("partition %d returned %.20q", r.Partition, r.Value)
			}
			seen[r.Partition] = true
		}
	}
}

// encodeFetch returns a request for the first partitions of a topic, from offset 0.
func encodeFetch(topic string, partitions int32) []byte {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MinBytes, req.MaxWaitMillis = 4, 1, 500
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic}}
	for p := range partitions {
		part := kmsg.FetchRequestTopicPartition{Partition: p, PartitionMaxBytes: 1 << 20}
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, part)
	}
	return kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)
}

func TestReturningFollowerNeedsFewDescriptors(t *testing.T) {
	for _, durability := range []string{"os", "fsync"} {
		t.Run(durability, func(t *testing.T) {
			runWithFewDescriptors(t, []string{"log.durability=" + durability}, func(c *Cluster) {
				c.CreateTopic("wide", widePartitions)
				c.writeToEach("wide", widePartitions, 100)
				c.Members[2].Stop()
				c.writeToEach("wide", widePartitions, 100)
				c.Members[2].Start()
				c.Heal("wide")
			})
		})
	}
}

func TestWideConsumersNeedFewDescriptors(t *testing.T) {
	overrides := []string{"share.coordinator.state.topic.num.partitions=2"}
	runWithFewDescriptors(t, overrides, func(c *Cluster) {
		const size = 12_000 // a response fills the connection's window, and is too large to be copied at once
		c.CreateTopic("wide", widePartitions)
		c.writeToEach("wide", widePartitions, size)
		for _, m := range c.Members {
			for range 5 {
				neverReads, err := c.Net.Dial("10.0.2.1", m.Address(), time.Second)
				c.must(err)
				defer neverReads.Close()
				_, err = neverReads.Write(encodeFetch("wide", widePartitions))
				c.must(err)
			}
		}
		time.Sleep(time.Second)
		c.readFromEach(c.Client(kgo.ConsumeTopics("wide")), size)

		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "workers",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: new("earliest")}},
		}}
		_, err := c.request(req)
		c.must(err)
		worker := c.Client(kgo.ConsumeTopics("wide"), kgo.ShareGroup("workers"), kgo.FetchMinBytes(1<<20), kgo.FetchMaxWait(time.Second))
		defer worker.Close()
		c.readFromEach(worker, size)
	})
}

// A small response is sent at once, so it needs no open files to be safe from compaction.
func TestSmallResponseHasAllCompactedPartitions(t *testing.T) {
	runWithFewDescriptors(t, nil, func(c *Cluster) {
		c.CreateTopic("wide", widePartitions, "cleanup.policy=compact")
		c.writeToEach("wide", widePartitions, 1000)
		nc, err := c.Net.Dial("10.0.2.1", c.Members[0].Address(), time.Second)
		c.must(err)
		defer nc.Close()
		_, err = nc.Write(encodeFetch("wide", widePartitions))
		c.must(err)
		var length int32
		c.must(binary.Read(nc, binary.BigEndian, &length))
		if led := widePartitions / 3; int(length) < led*1000 {
			c.T.Errorf("the response has %d bytes, want 1000 for each of %d partitions", length, led)
		}
	})
}

// A response that is read slowly must not be cut off when compaction replaces the segment of one of its many partitions.
func TestCompactionDoesNotCutOffAWideResponse(t *testing.T) {
	overrides := []string{"log.initial.task.delay.ms=0", "log.cleaner.backoff.ms=500"}
	runWithFewDescriptors(t, overrides, func(c *Cluster) {
		const size = 40_000
		c.CreateTopic("wide", widePartitions, "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0")
		c.writeToEach("wide", widePartitions, size)
		nc, err := c.Net.Dial("10.0.2.1", c.Members[0].Address(), time.Second)
		c.must(err)
		defer nc.Close()
		_, err = nc.Write(encodeFetch("wide", widePartitions))
		c.must(err)
		for range 2 {
			time.Sleep(time.Second)
			c.writeToEach("wide", widePartitions, size)
		}
		time.Sleep(15 * time.Second)
		var length int32
		c.must(binary.Read(nc, binary.BigEndian, &length))
		_, err = io.CopyN(io.Discard, nc, int64(length))
		c.must(err)
		c.readFromEach(c.Client(kgo.ConsumeTopics("wide")), size)
	})
}

// pollUntil keeps a fetch waiting at address, and reconnects after an error.
func (c *Cluster) pollUntil(stop <-chan struct{}, address string, request []byte, rejected *atomic.Int32) {
	poll := func(nc net.Conn) error {
		if _, err := nc.Write(request); err != nil {
			return err
		}
		var size int32
		if err := binary.Read(nc, binary.BigEndian, &size); err != nil {
			return err
		}
		_, err := io.CopyN(io.Discard, nc, int64(size))
		return err
	}
	for sched.SleepUnless(stop, 300*time.Millisecond) {
		nc, err := c.Net.Dial("10.0.2.1", address, time.Second)
		if err != nil {
			continue
		}
		for err == nil && !sched.Closed(stop) {
			err = poll(nc)
		}
		if err != nil {
			rejected.Add(1)
		}
		nc.Close()
	}
}

func TestConsumersCannotLockOutReplication(t *testing.T) {
	for name, port := range map[string]int{"shared listener": 9092, "separate listener": 9094} {
		t.Run(name, func(t *testing.T) {
			overrides := []string{"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CLIENTS:PLAINTEXT"}
			runWithFewDescriptors(t, overrides, func(c *Cluster) {
				leader, follower := c.Members[0], c.Members[2]
				if port != 9092 {
					leader.Stop()
					leader.Overrides = []string{fmt.Sprintf("listeners=PLAINTEXT://%s,CONTROLLER://%s,CLIENTS://%s:%d",
						leader.Address(), leader.controllerAddress(), leader.Host, port)}
					leader.Start()
					c.AwaitBrokers(3)
				}
				c.createAssigned("idle", []int32{1, 2, 3})
				c.Heal("idle")
				follower.Stop()

				stop := make(chan struct{})
				var consumers sync.WaitGroup
				var rejected atomic.Int32
				defer consumers.Wait()
				defer close(stop)
				for range descriptorLimit / 2 {
					consumers.Go(func() {
						c.pollUntil(stop, fmt.Sprint(leader.Host, ":", port), encodeFetch("idle", 1), &rejected)
					})
					time.Sleep(7 * time.Millisecond)
				}
				time.Sleep(15 * time.Second) // consumers take the places of all idle connections
				if rejected.Load() == 0 {
					c.T.Fatal("the consumers have not used up the connections")
				}
				follower.Start()
				c.Within(20*time.Second, "the follower rejoins the ISR", func() error { return c.inSync([]string{"idle"}) })
			})
		})
	}
}
