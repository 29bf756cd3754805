package controller

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// wantDefaultFactor creates a topic without a replication factor, and checks how many replicas it gets.
func (f *fixture) wantDefaultFactor(name string, want int) *metadata.Partition {
	f.t.Helper()
	p := f.create(name, 1, -1).Partition(0)
	if len(p.Replicas) != want {
		f.t.Errorf("topic %s has the replicas %v, want %d", name, p.Replicas, want)
	}
	return p
}

func TestDefaultFactorFollowsTheBrokers(t *testing.T) {
	t.Parallel()
	for _, mode := range [][]string{nil, {replacesZooKeeper}} {
		f := newFixture(t, mode...)
		for i, want := range []int{1, 2, 3, 3} {
			f.startSharing(int32(i+1), mode...)
			f.wantDefaultFactor(fmt.Sprint("t", i), want)
		}
		if replicas := f.image().TopicByName("t0").Partition(0).Replicas; len(replicas) != 1 {
			t.Errorf("the first topic now has the replicas %v", replicas)
		}
		f.check()
	}
}

func TestConfiguredDefaultFactorWins(t *testing.T) {
	t.Parallel()
	const one, two = "default.replication.factor=1", "default.replication.factor=2"
	for name, test := range map[string]struct {
		controller, firstBroker []string
		want                    int
	}{
		"on the controller":     {[]string{one}, nil, 1},
		"on a broker":           {nil, []string{one}, 1},
		"on both":               {[]string{one}, []string{two}, 1},
		"in place of ZooKeeper": {[]string{replacesZooKeeper}, []string{replacesZooKeeper, one}, 1},
		"above three":           {[]string{"default.replication.factor=4"}, nil, 4},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, test.controller...)
			f.startSharing(1, test.firstBroker...)
			for id := int32(2); id <= 4; id++ {
				f.startSharing(id)
			}
			f.wantDefaultFactor("t", test.want)
		})
	}
}

func TestDefaultFactorCountsBrokersThatAreStoppingOrDown(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	epochs := f.start(3)
	f.create("led", 3, 3) // a broker that leads nothing would stop at once
	f.heartbeat(2, epochs[2], func(req *wire.BrokerHeartbeatRequest) { req.WantFence = true })
	f.heartbeat(3, epochs[3], func(req *wire.BrokerHeartbeatRequest) { req.WantShutDown = true })
	if b := f.image().Broker(3); b.Fenced || !b.InControlledShutdown {
		t.Fatalf("broker 3 is not stopping: %+v", b)
	}

	if p := f.wantDefaultFactor("t", 3); !slices.Equal(p.ISR, []int32{1}) {
		t.Errorf("the ISR is %v, want only the running broker", p.ISR)
	}
	if replicas := f.create("pair", 1, 2).Partition(0).Replicas; slices.Contains(replicas, 3) {
		t.Errorf("the stopping broker is among the replicas %v, although the others suffice", replicas)
	}
	f.check()
}

func TestDefaultFactorSkipsCordonedBrokers(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	epochs := f.start(3)
	f.heartbeat(3, epochs[3], func(req *wire.BrokerHeartbeatRequest) { req.CordonedLogDirs = registration(3, 1).LogDirs })
	f.wantDefaultFactor("t", 2)
}
