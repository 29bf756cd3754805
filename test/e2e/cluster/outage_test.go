//go:build integration

package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestControllerOutage verifies that Java, librdkafka and franz-go clients keep copying a topic exactly once, in groups and
// transactions, while all controllers are down, and that no broker is fenced and no leader moves when they return.
func TestControllerOutage(t *testing.T) {
	t.Parallel()
	const session = 3 * time.Second // the default of broker.session.timeout.ms
	outage := 8 * time.Second
	if harness.Full() {
		outage = 5*time.Minute + 10*time.Second // exceeds the clients' timeouts and the maximum age of their metadata
	}
	f := separate(t, 3)
	controllers, brokers := f.Nodes[:3], f.Nodes[3:]
	for _, n := range f.Nodes {
		n.Set("min.insync.replicas=2", "transaction.state.log.num.partitions=5")
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, len(brokers))
	p := startPipeline(t, f, harness.Java(), harness.Librdkafka(), harness.Franz{})
	p.step(t)
	before, logged := leaderships(t, f), map[int]int{}
	for _, n := range brokers {
		logged[n.ID] = len(n.Log())
	}

	for _, n := range controllers {
		n.Kill()
	}
	p.run(t, "during the outage", outage)

	for _, n := range controllers {
		n.Start(t)
	}
	admin := f.Admin(t)
	waittest.Eventually(t, func() error {
		_, err := admin.CreateTopic(limit(t), 1, 3, nil, "afterwards")
		return unlessExists(err)
	})
	p.run(t, "after the outage", session+time.Second) // the new controller has had time to expire a session
	after := leaderships(t, f)
	delete(after, "afterwards-0")
	if !maps.Equal(before, after) {
		t.Errorf("the leaderships changed from\n%v to\n%v", before, after)
	}
	for _, n := range brokers {
		if strings.Contains(n.Log()[logged[n.ID]:], "has been fenced") {
			t.Errorf("broker %d was fenced", n.ID)
		}
	}
}

// leaderships waits until all replicas are in sync, and returns the leader and the leader epoch of every partition.
func leaderships(t *testing.T, f *fleet.Fleet) (all map[string]string) {
	t.Helper()
	admin := f.Admin(t)
	defer admin.Close()
	waittest.Eventually(t, func() error {
		topics, err := admin.ListTopicsWithInternal(limit(t))
		all = map[string]string{}
		topics.EachPartition(func(p kadm.PartitionDetail) {
			name := fmt.Sprint(p.Topic, "-", p.Partition)
			all[name] = fmt.Sprintf("broker %d in epoch %d", p.Leader, p.LeaderEpoch)
			if len(p.ISR) != len(p.Replicas) {
				err = fmt.Errorf("the ISR of %s is %v", name, p.ISR)
			}
		})
		return err
	})
	return all
}

// pipeline produces consecutive numbers, which each client copies to a topic of its own, and verifies the copies.
type pipeline struct {
	client *kgo.Client
	sent   int
	copies map[string]map[int]bool // the numbers that have been read, by topic
}

const pipelineInput = "input"

func startPipeline(t *testing.T, f *fleet.Fleet, clients ...harness.Client) *pipeline {
	t.Helper()
	p := &pipeline{copies: map[string]map[int]bool{}}
	topics := []string{pipelineInput}
	for _, c := range clients {
		topics = append(topics, c.Name())
		p.copies[c.Name()] = map[int]bool{}
	}
	created, err := f.Admin(t).CreateTopics(limit(t), 3, 3, nil, topics...)
	if err := errors.Join(err, created.Error()); err != nil {
		t.Fatal(err)
	}
	for _, c := range clients {
		name := c.Name()
		harness.StartTransform(t, c, f.Bootstrap(), harness.Transformation{Group: name, From: pipelineInput, To: name, TransactionalID: name})
	}
	p.client = f.Client(t, kgo.DefaultProduceTopic(pipelineInput), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
		kgo.ConsumeTopics(topics[1:]...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	return p
}

// run takes a step about once per second until d has passed.
func (p *pipeline) run(t *testing.T, when string, d time.Duration) {
	t.Helper()
	first, slowest := p.sent, time.Duration(0)
	pace := time.NewTicker(time.Second)
	defer pace.Stop()
	for end, last := time.Now().Add(d), false; !last; {
		<-pace.C
		begin := time.Now()
		last = begin.After(end)
		p.step(t)
		slowest = max(slowest, time.Since(begin))
	}
	t.Logf("%s: each client copied %d records in %s; the slowest step took %s", when, p.sent-first, d, slowest.Round(time.Millisecond))
}

// step produces some numbers to every partition, and waits until every client has committed each of them once. The librdkafka driver
// may add a few seconds, because it waits for its transaction to fill.
func (p *pipeline) step(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var records []*kgo.Record
	for range 5 { // the size of the clients' transactions
		records = append(records, kgo.StringRecord(strconv.Itoa(p.sent)))
		p.sent++
	}
	if err := p.client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatalf("failed to produce the numbers before %d: %v", p.sent, err)
	}
	for topic, numbers := range p.copies {
		for len(numbers) < p.sent {
			fetches := p.client.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				t.Fatalf("%s has copied %d of %d numbers: %v", topic, len(numbers), p.sent, err)
			}
			for _, r := range fetches.Records() {
				number, err := strconv.Atoi(string(r.Value))
				if err != nil || number >= p.sent {
					t.Fatalf("%s-%d has the aborted record %q at offset %d, want a number below %d", r.Topic, r.Partition, r.Value, r.Offset, p.sent)
				}
				if p.copies[r.Topic][number] {
					t.Fatalf("%s-%d has the duplicate record %q at offset %d", r.Topic, r.Partition, r.Value, r.Offset)
				}
				p.copies[r.Topic][number] = true
			}
		}
	}
}
