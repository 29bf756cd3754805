package controller

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const replacesZooKeeper = config.ReplacesZooKeeperKey + "=true"

// startSharing starts or restarts a broker that advertises the settings.
func (f *fixture) startSharing(id int32, settings ...string) {
	f.t.Helper()
	req := registration(id, byte(f.log.End()))
	for _, setting := range settings {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{Name: metadata.SharedConfigPrefix + setting})
	}
	resp, err := f.c.BrokerRegistration(Caller{Broker: id, InProcess: true}, req)
	if err != nil || resp.ErrorCode != wire.None {
		f.t.Fatalf("registration of broker %d: %v, %v", id, resp, err)
	}
	f.heartbeat(id, resp.BrokerEpoch)
}

func (f *fixture) expectMinISR(when, want string) {
	f.t.Helper()
	if got := f.image().Config(metadata.BrokerResource, "")[minISRKey]; got != want {
		f.t.Errorf("%s: min.insync.replicas is %s, want %s", when, got, want)
	}
}

func TestSafestTopicDefaultsOfTheBrokersApply(t *testing.T) {
	f := newFixture(t, replacesZooKeeper)
	f.startSharing(1, "num.partitions=10", "default.replication.factor=1", "delete.topic.enable=false", uncleanKey+"=true")
	f.startSharing(2, "num.partitions=4", "default.replication.factor=2", "delete.topic.enable=true", uncleanKey+"=true", minISRKey+"=x")
	topic := f.create("orders", -1, -1)
	if topic.PartitionCount() != 10 || len(topic.Partition(0).Replicas) != 2 {
		t.Errorf("the topic has %d partitions with the replicas %v", topic.PartitionCount(), topic.Partition(0).Replicas)
	}
	_, _ = f.c.DeleteTopics(Caller{Version: 5}, &wire.DeleteTopicsRequest{TopicNames: []string{"orders"}})
	if f.image().TopicByName("orders") == nil {
		t.Error("the topic was deleted")
	}
	if unclean, _ := decide(f.c, func(d *decision) (bool, error) { return d.electionSettings("orders").unclean, nil }); !unclean {
		t.Error("unclean elections are disabled")
	}
	_, warnings := metadata.SharedConfigs(slices.Collect(f.image().Brokers()))
	if len(warnings) != 3 || !strings.Contains(warnings[0], "(1 on broker 1, 2 on broker 2)") {
		t.Errorf("the warnings are %q", warnings)
	}
	f.startSharing(1, "delete.topic.enable=true")
	_, _ = f.c.DeleteTopics(Caller{Version: 5}, &wire.DeleteTopicsRequest{TopicNames: []string{"orders"}})
	if f.image().TopicByName("orders") != nil {
		t.Error("the edited file has no effect")
	}
	f.check()
}

func TestMinISRFollowsTheBrokersUnlessAnOperatorSetsIt(t *testing.T) {
	f, cluster := newFixture(t, replacesZooKeeper), metadata.Resource{Type: metadata.BrokerResource}
	f.startSharing(1, minISRKey+"=3")
	f.startSharing(2, minISRKey+"=1")
	f.expectMinISR("the brokers disagree", "3")
	f.startSharing(1, minISRKey+"=2")
	f.expectMinISR("after an edit", "2")
	f.alter(cluster, minISRKey, "2")
	f.startSharing(1, minISRKey+"=3")
	f.expectMinISR("an operator has set the current value", "2")
	f.alter(cluster, minISRKey, "")
	f.expectMinISR("the operator has deleted it", "3")
	if _, err := f.c.UnregisterBroker(Caller{}, &wire.UnregisterBrokerRequest{BrokerId: 1}); err != nil {
		t.Fatal(err)
	}
	f.expectMinISR("the stricter broker is gone", "1")
	f.check()
}

func TestMinISRSetInAnEarlierReleaseIsKept(t *testing.T) {
	f := newFixture(t, replacesZooKeeper)
	f.inject(clusterConfig(minISRKey, "2"))
	f.startSharing(1, minISRKey+"=1")
	f.expectMinISR("after the upgrade", "2")
}

func TestKRaftControllerKeepsItsOwnTopicDefaults(t *testing.T) {
	f := newFixture(t)
	f.startSharing(1, minISRKey+"=2", "num.partitions=4")
	f.expectMinISR("after the registration", "1")
	f.alter(metadata.Resource{Type: metadata.BrokerResource}, minISRKey, "3")
	if n, origin := f.create("orders", -1, -1).PartitionCount(), f.image().ConfigOrigin(minISRKey); n != 1 || origin != "" {
		t.Errorf("got %d partitions and the origin %q", n, origin)
	}
}
