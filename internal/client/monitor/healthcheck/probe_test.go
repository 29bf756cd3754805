package healthcheck

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Right after an election, no voter has responded to the leader yet.
func TestVoterIsNotReportedByTheFirstProbeOfAnEpoch(t *testing.T) {
	now := time.Now()
	p := &Probe{At: now, source: &endpoint{controller: 1, quorum: kmsg.DescribeQuorumResponseTopicPartition{
		LeaderID: 1, LeaderEpoch: 7, CurrentVoters: []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			{ReplicaID: 1, LastCaughtUpTimestamp: now.UnixMilli()}, {ReplicaID: 2, LastCaughtUpTimestamp: -1},
		},
	}}}
	for _, p.newEpoch = range []bool{true, false} {
		reported := health.Evaluate(health.Observations{Now: now, Quorum: p.Quorum()}).Find(health.ControllerDown) != nil
		if conclusive := p.Conclusive(nil); reported == p.newEpoch || conclusive == p.newEpoch {
			t.Errorf("first probe: %t, reported: %t, conclusive: %t", p.newEpoch, reported, conclusive)
		}
	}
}

func TestOfflineBrokerDoesNotTakeTheAddressOfBrokerZero(t *testing.T) {
	online := clusterinfo.Broker{ID: 0, Host: "localhost", Port: 1, Online: true}
	offline := clusterinfo.Broker{ID: 1, Host: "localhost", Port: 1}
	meta := &clusterinfo.Metadata{Brokers: []clusterinfo.Broker{online, offline}}
	prober := &Prober{Pool: &connpool.Pool{}, Metadata: func() *clusterinfo.Metadata { return meta }, Now: time.Now}
	defer prober.Close()

	probe, err := prober.probeAll(t.Context(), &Probe{}, func(*endpoint) {})
	if err != nil {
		t.Fatal(err)
	}
	if id := probe.endpoints[online.Address()].id; id != online.ID {
		t.Errorf("the address is attributed to broker %d", id)
	}
}
