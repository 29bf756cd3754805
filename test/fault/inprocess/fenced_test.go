package inprocess

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
)

// TestAllBrokersAreFenced verifies that fenced brokers keep their ports open and list themselves, but do not pass for healthy.
func TestAllBrokersAreFenced(t *testing.T) {
	run(t, &Cluster{Seed: 1, observers: 2}, 3, func(c *Cluster) {
		controller := c.Members[0]
		controller.Overrides = []string{
			"process.roles=controller", "listeners=CONTROLLER://" + controller.controllerAddress(), "broker.session.timeout.ms=5000",
		}
		controller.Start()
		for _, m := range c.Members[1:] {
			m.Overrides = []string{"broker.heartbeat.interval.ms=600000", "broker.session.timeout.ms=1800000"}
			m.Start()
		}
		c.AwaitBrokers(2)
		c.createAssigned("t", []int32{2, 3})
		c.AwaitBrokers(0)

		ctx := context.Background()
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.Client().SeedBrokers()[1])
		c.noError(err)
		p := resp.Topics[0].Partitions[0]
		if len(resp.Brokers) != 2 {
			t.Errorf("got the brokers %+v, want 2", resp.Brokers)
		}
		if resp.ControllerID != -1 {
			t.Errorf("the controller is %d, want -1", resp.ControllerID)
		}
		if p.Leader != -1 {
			t.Errorf("the leader is %d, want -1", p.Leader)
		}
		if p.ErrorCode != kerr.LeaderNotAvailable.Code {
			t.Errorf("the partition has the error %v, want %v", kerr.ErrorForCode(p.ErrorCode), kerr.LeaderNotAvailable)
		}

		o := sampler.Options{Bootstrap: []string{c.Members[1].Address()}, Dial: c.Net.dialer("10.0.2.1")}
		k, err := sampler.Open(ctx, "test", o, slog.New(slog.DiscardHandler), time.Now)
		c.noError(err)
		defer k.Close()
		if m, err := k.FetchMetadata(ctx, nil); err != nil || m.Online() != 0 {
			t.Errorf("the console sees %+v, %v", m, err)
		}
		report := health.Evaluate(k.Diagnose(ctx))
		if f := report.Find(health.BrokerFenced); f == nil || len(f.Brokers) != 2 {
			t.Errorf("doctor reports %+v", report.Findings)
		}
	})
}
