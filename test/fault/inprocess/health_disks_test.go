package inprocess

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/health"
)

// writeSteadily writes to each partition of t with acks=all until stop is called.
func (c *Cluster) writeSteadily() (stop func()) {
	client := c.Client(kgo.DisableIdempotentWrite(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return repeat(time.Second, func(context.Context) {
		for p := range int32(3) {
			client.Produce(context.Background(), &kgo.Record{Topic: "t", Partition: p}, nil)
		}
	})
}

// expectNoWrongAdvice fails if doctor says that a node was stopped, or advises starting it or repairing the network.
func (h *healthObserver) expectNoWrongAdvice() {
	h.c.T.Helper()
	for _, f := range h.diagnose().Findings {
		if strings.Contains(f.Remedy, "repair the network") || strings.Contains(f.Cause, "planned restart") {
			h.c.T.Errorf("the disk is not blamed in %+v", f)
		}
	}
}

func TestHealthOfSlowDisk(t *testing.T) {
	runObserved(t, []string{"log.durability=fsync", "log.journal.bytes=0"}, func(c *Cluster, h *healthObserver) {
		defer c.writeSteadily()()
		m := c.Members[1]
		m.SlowDisk(20 * time.Millisecond)
		time.Sleep(35 * time.Second)
		c.noError(h.problems())
		if facts := fmt.Sprint(h.console.Observe(c.T.Context()).Facts.Value); !strings.Contains(facts, "at most about 50 records a second") {
			t.Errorf("no fact has the rate: %s", facts)
		}

		m.SlowDisk(400 * time.Millisecond)
		time.Sleep(35 * time.Second)
		h.await(health.DiskSlow, "Syncs in /data on broker 2 have taken about 400ms")
		h.awaitMetric(m, health.DiskSlow)
	})
}

func TestHealthOfHungDisk(t *testing.T) {
	runObserved(t, []string{"log.durability=fsync", "log.journal.bytes=0"}, func(c *Cluster, h *healthObserver) {
		defer c.writeSteadily()()
		m := c.active()
		for i := range 3 {
			m.HangDisk()
			time.Sleep(8 * time.Second)
			h.await(health.DiskUnresponsive, fmt.Sprintf("on broker %d has not returned", m.ID))
			h.awaitMetric(m, health.DiskUnresponsive)
			h.expectNoWrongAdvice()
			m.Resume()
			if i < 2 {
				h.awaitHealthy()
				time.Sleep(5 * time.Second)
			}
		}
		h.await(health.BrokerFlapping, fmt.Sprintf("on broker %d has stalled 3 times", m.ID))
	})
}

func TestHealthOfBrokerThatExitsForItsDisk(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		m := c.Members[1]
		m.Stop()
		m.start(true)
		h.awaitHealthy()
		defer c.writeSteadily()()
		time.Sleep(time.Second)
		m.proc.disk.breakDir(dataDir)
		h.await(health.DiskFailed, fmt.Sprintf("Broker %d has shut itself down", m.ID))
		h.awaitMetric(c.Members[0], health.DiskFailed)
		time.Sleep(5 * time.Second)
		h.expectNoWrongAdvice()
		if m.exited() == nil {
			t.Fatal("the node has not exited")
		}
		m.Start()
		h.awaitHealthy()
	})
}

func TestRollingRestartsAreNotFlapping(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		for range 3 {
			c.Members[1].Stop()
			time.Sleep(time.Second)
			c.Members[1].Start()
			h.awaitHealthy()
		}
	})
}
