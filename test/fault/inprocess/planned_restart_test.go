package inprocess

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The followers are 20 ms behind, so a stopping leader that acknowledged at once would always lose its last records.
func TestPlannedRestartKeepsRecordsWithAcksOne(t *testing.T) {
	t.Parallel()
	for _, durability := range []string{"fsync", "os"} {
		t.Run(durability, func(t *testing.T) {
			t.Parallel()
			Run(t, 1, 3, []string{"log.durability=" + durability, "auto.leader.rebalance.enable=false"}, func(c *Cluster) {
				c.createAssigned("t", []int32{1, 2, 3})
				for _, follower := range c.Members[1:] {
					c.Net.Delay(c.Members[0].Host, follower.Host, 20*time.Millisecond)
				}

				acknowledged := c.produceWithAcksOne("t", func() {
					time.Sleep(time.Second)
					c.Members[0].Stop()
					time.Sleep(time.Second)
				})
				if len(acknowledged) < 100 {
					t.Fatalf("only %d records were acknowledged", len(acknowledged))
				}

				consumer := c.Client(kgo.ConsumeTopics("t"))
				ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
				defer cancel()
				for len(acknowledged) > 0 && ctx.Err() == nil {
					consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { delete(acknowledged, string(r.Value)) })
				}
				if len(acknowledged) > 0 {
					t.Errorf("%d acknowledged records are lost", len(acknowledged))
				}
			})
		})
	}
}

// produceWithAcksOne writes a record every few milliseconds while during runs, and returns the values that were acknowledged.
func (c *Cluster) produceWithAcksOne(topic string, during func()) map[string]bool {
	client := c.Client(kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()), kgo.ProducerLinger(0))
	acknowledged := map[string]bool{}
	ctx, stop := context.WithCancel(context.Background())
	var producer sync.WaitGroup
	producer.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			value := fmt.Sprint(n)
			if client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr() == nil {
				acknowledged[value] = true
			}
			time.Sleep(2 * time.Millisecond)
		}
	})

	during()
	stop()
	producer.Wait()
	return acknowledged
}
