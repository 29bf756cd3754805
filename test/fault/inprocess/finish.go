package inprocess

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/dump"
	"github.com/brolga-io/brolga/test/framework/history"
)

// healTimeout is the timeout for replicas to be in sync again after all faults are healed, in simulated time (invariant
// I24).
const healTimeout = 60 * time.Second

// Heal ends all faults, starts all stopped members and waits until all replicas of the topics
// are in sync.
func (c *Cluster) Heal(topics ...string) {
	c.T.Helper()
	c.Net.Heal()
	for _, m := range c.Members {
		m.unstall()
		m.SlowDisk(0)
		if !m.Running() {
			m.Start()
		}
	}
	c.AwaitBrokers(len(c.Members))
	c.Within(healTimeout, "all replicas in sync", func() error { return c.inSync(topics) })
}

func (c *Cluster) inSync(topics []string) error {
	for _, m := range c.Members {
		image := m.image()
		for _, name := range topics {
			t := image.TopicByName(name)
			if t == nil {
				return fmt.Errorf("node %d has no metadata for topic %s", m.ID, name)
			}
			for number, p := range t.Partitions() {
				if p.Leader < 0 || len(p.ISR) != len(p.Replicas) || len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
					return fmt.Errorf("node %d sees %s-%d led by %d, ISR %v of %v", m.ID, name, number, p.Leader, p.ISR, p.Replicas)
				}
			}
		}
	}
	return nil
}

// Verify ends a workload and verifies it. It heals all faults, reads everything with a new consumer, stops the nodes,
// and runs the checkers on the history and the nodes' files. It returns the history.
func (w *Workload) Verify() *history.History {
	c := w.c
	c.T.Helper()
	begin := c.now()
	c.Heal(w.topic)
	w.h.Waits = append(w.h.Waits, history.Wait{What: "all replicas in sync", Took: c.now() - begin, Limit: history.ISRLimit, Done: true})
	w.h.Healed = c.now()
	w.pause(3 * time.Second) // let the clients run against the healed cluster
	w.Stop()
	if !c.noGroup {
		w.recordCommittedOffsets(c.Admin())
	}
	w.readAll()
	w.recordImages("live")
	for _, m := range c.Members {
		m.Stop()
		if _, err := m.files.Stat(dataDir + "/.kafka_cleanshutdown"); err != nil {
			c.failf("node %d was stopped but has no clean-shutdown file: %v", m.ID, err)
		}
	}
	c.T.Logf("seed %d: %v of simulated time, %d records sent, %d acknowledged, %d read, %d trial recoveries",
		c.Seed, c.now().Round(time.Millisecond),
		len(w.h.Produces), w.h.Acked(), len(w.h.Polls), len(w.h.Recoveries))
	for _, m := range c.Members {
		w.dump(m, "at the end", true)
	}
	if err := c.recordMetadata(w.h); err != nil {
		c.failf("%v", err)
	}
	for _, f := range w.h.Check() {
		c.failf("%s", f)
	}
	return w.h
}

// dump adds a member's replicas to the history.
func (w *Workload) dump(m *Member, when string, final bool) {
	replicas, err := m.dump(when, final, w.topic)
	if err != nil {
		w.c.failf("%v", err)
	}
	w.h.Record(func(h *history.History) { h.Replicas = append(h.Replicas, replicas...) })
	if !final {
		w.trialRecovery(m, when)
	}
}

// recordImages adds the metadata images of the running nodes to the history.
func (w *Workload) recordImages(source string) {
	for _, m := range w.c.Members {
		if image := m.image(); image != nil {
			one := history.Metadata{Node: m.ID, How: source, EndOffset: image.EndOffset(), Hash: dump.HashImage(image)}
			w.h.Record(func(h *history.History) { h.Metadata = append(h.Metadata, one) })
		}
	}
}

// readAll reads the topic from start to end.
func (w *Workload) readAll() {
	w.c.T.Helper()
	var ends map[int32]int64
	admin := w.c.Admin()
	w.c.Within(healTimeout, "the final end offsets", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		listed, err := admin.ListEndOffsets(ctx, w.topic)
		if err = errors.Join(err, listed.Error()); err != nil {
			return err
		}
		ends = map[int32]int64{}
		for p, o := range listed[w.topic] {
			ends[p] = o.Offset
		}
		return nil
	})
	offsets := map[int32]kgo.Offset{}
	for p := range ends {
		offsets[p] = kgo.NewOffset().AtStart()
	}
	client := w.c.Client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{w.topic: offsets}), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	ctx, cancel := context.WithTimeout(context.Background(), healTimeout)
	defer cancel()
	for next := map[int32]int64{}; !reached(next, ends); {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			w.c.failf("the final read reached %v of %v: %v", next, ends, fetches.Err())
			return
		}
		fetches.EachRecord(func(r *kgo.Record) {
			next[r.Partition] = r.Offset + 1
			w.h.Final = append(w.h.Final, history.Poll{
				Partition: w.at(r.Partition), Consumer: "the last read", Offset: r.Offset, Epoch: r.LeaderEpoch, Value: string(r.Value), At: w.c.now(),
			})
		})
	}
}

func reached(next, ends map[int32]int64) bool {
	for p, end := range ends {
		if next[p] < end {
			return false
		}
	}
	return true
}
