package inprocess

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRollingRestarts verifies that no record is lost when the nodes are restarted one at a time.
func TestRollingRestarts(t *testing.T) {
	runScenario(t, scenario{want: []string{"a leader stopped"}, inject: func(w *Workload, did faultCounts) {
		for _, m := range w.c.Members {
			did["a leader stopped"] += w.leads(m)
			w.c.logf("stop node %d", m.ID)
			m.Stop()
			time.Sleep(w.c.randomDuration(100*time.Millisecond, 2*time.Second))
			m.Start()
			time.Sleep(w.c.randomDuration(2*time.Second, 6*time.Second))
		}
	}})
}

// controller returns the member that leads the quorum, or nil if unknown.
func (c *Cluster) controller() *Member {
	for _, m := range c.Members {
		if n := m.Node(); n != nil && n.ActiveController() == m.ID {
			return m
		}
	}
	return nil
}

// TestControllerLoss kills, disconnects or powers off the active controller while topics are being created. Every
// acknowledged topic must exist at the end.
func TestControllerLoss(t *testing.T) {
	runScenario(t, scenario{want: []string{"the controller was lost", "topics were made"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		made := &topicCreator{c: c, stop: make(chan struct{})}
		made.running.Go(made.run)
		for i := range 4 {
			m := c.controller()
			if m == nil {
				time.Sleep(time.Second)
				continue
			}
			did["the controller was lost"]++
			c.logf("node %d, the controller, is lost", m.ID)
			switch i % 2 {
			case 0:
				m.Kill()
				time.Sleep(c.randomDuration(100*time.Millisecond, 4*time.Second))
				m.Start()
			case 1:
				c.Net.Split([]string{m.Host}, c.others(m))
				time.Sleep(c.randomDuration(time.Second, 6*time.Second))
				c.Net.Heal()
			}
			time.Sleep(c.randomDuration(time.Second, 3*time.Second))
		}
		did["topics were made"] = made.end()
	}})
}

// TestReassignmentUnderLoad reassigns replicas among four nodes under load. Meanwhile one node
// is killed and another is disconnected.
func TestReassignmentUnderLoad(t *testing.T) {
	runScenario(t, scenario{nodes: 4, want: []string{"moves", "partition"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		admin := c.Admin()
		for i := range 3 {
			var req kadm.AlterPartitionAssignmentsReq
			for p := range w.partitions {
				req.Assign(w.topic, p, c.pick(3))
			}
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			r, err := admin.AlterPartitionAssignments(ctx, req)
			cancel()
			if err == nil && r.Error() == nil {
				did["moves"]++
			}
			switch m := c.randomMember(); i {
			case 1:
				m.Kill()
				time.Sleep(c.randomDuration(100*time.Millisecond, 2*time.Second))
				m.Start()
			case 2:
				w.held(did, "partition", c.randomDuration(time.Second, 5*time.Second),
					func() { c.Net.Split([]string{m.Host}, c.others(m)) }, c.Net.Heal)
			}
			time.Sleep(c.randomDuration(200*time.Millisecond, 4*time.Second))
		}
	}})
}

// pick returns the IDs of n random nodes.
func (c *Cluster) pick(n int) []int32 {
	ids := make([]int32, 0, len(c.Members))
	for _, m := range c.Members {
		ids = append(ids, m.ID)
	}
	c.rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return ids[:n]
}

// TestTopicIsRecreated deletes a topic and creates it again, under load and with faults. No record of the old topic
// may appear in the new one (I21).
func TestTopicIsRecreated(t *testing.T) {
	runScenario(t, scenario{want: []string{"recreated"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		const topic = "again"
		var asleep *Member // this member is down during the deletion and must not recreate the old topic
		for life := range 3 {
			c.CreateTopic(topic, 1)
			if asleep != nil {
				time.Sleep(c.randomDuration(100*time.Millisecond, 2*time.Second))
				asleep.Start()
			}
			did["recreated"] += min(life, 1)
			for i := range 5 {
				c.mustProduce(topic, fmt.Sprint("life ", life), i)
			}
			c.mustRead(topic, fmt.Sprint("life ", life))
			if life == 1 {
				asleep = c.randomMember()
				asleep.Kill()
			}
			if life < 2 {
				c.deleteTopic(topic)
			}
		}
		c.Heal(topic)
		c.mustRead(topic, "life 2")
	}})
}

func (c *Cluster) mustProduce(topic, value string, i int) {
	client := c.Client(kgo.DisableIdempotentWrite())
	defer client.Close()
	c.Within(formTimeout, "a record for "+topic, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: fmt.Append(nil, i), Value: []byte(value)}).FirstErr()
	})
}

func (c *Cluster) deleteTopic(topic string) {
	admin := c.Admin()
	c.Within(formTimeout, "deleting "+topic, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_, err := admin.DeleteTopic(ctx, topic)
		if image := c.newestImage(); image.TopicByName(topic) == nil {
			return nil
		}
		return err
	})
}

// mustRead reads a topic with one partition from the start. It expects at least five records,
// all with this value.
func (c *Cluster) mustRead(topic, value string) {
	client := c.Client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), formTimeout)
	defer cancel()
	var values []string
	for len(values) < 5 && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
	}
	if len(values) < 5 || slices.ContainsFunc(values, func(v string) bool { return v != value }) {
		c.failf("topic %s holds %v, want only %q", topic, values, value)
	}
}
