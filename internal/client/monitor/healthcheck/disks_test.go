package healthcheck

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

func TestBrokersOwnWordOnAFullDirectoryReplacesItsFreeBytes(t *testing.T) {
	t.Parallel()
	full := []health.LogDir{{Broker: 1, Path: "/a", Full: true, Shortage: "why"}, {Broker: 1, Path: "/metadata", Full: true}}
	described := []health.LogDir{{Broker: 1, Path: "/a", Usable: 100}, {Broker: 1, Path: "/b", Usable: 100}}
	p := &Probe{endpoints: map[string]*endpoint{"1": {id: 1, dirs: described, replicas: adminapi.ReplicaStatus{FullDirs: full}}}}
	if diff := cmp.Diff(append(full, described[1]), p.LogDirs().Value); diff != "" {
		t.Errorf("directories (-want +got):\n%s", diff)
	}
}

func TestClockOfAnOlderBrokerIsNotCompared(t *testing.T) {
	t.Parallel()
	p := &Probe{endpoints: map[string]*endpoint{
		"1": {id: 1},
		"2": {id: 2, clock: &health.ClockOffset{Broker: 2}},
		"3": {id: 3, clock: &health.ClockOffset{Broker: 3, Ahead: time.Hour}},
	}}
	if facts := p.replicaStatus().Facts; len(facts) != 1 || facts[0].Broker != 3 {
		t.Errorf("got %+v, want one fact about broker 3", facts)
	}
}
