package controller

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const replacesZooKeeper = config.ReplacesZooKeeperKey + "=true"

var clusterDefaults = metadata.Resource{Type: metadata.BrokerResource}

// advertised returns the features of a node of this release whose file has the settings.
func (f *fixture) advertised(settings ...string) []metadata.FeatureRange {
	f.t.Helper()
	static, err := config.Load(config.Standalone(), settings)
	if err != nil {
		f.t.Fatal(err)
	}
	return metadata.SharedFeatures(static)
}

// startSharing starts or restarts a broker whose file has the settings.
func (f *fixture) startSharing(id int32, settings ...string) {
	f.t.Helper()
	f.startWithFeatures(id, f.advertised(settings...))
}

// startWithFeatures starts or restarts a broker. Without features, it resembles one of 0.1.0.
func (f *fixture) startWithFeatures(id int32, features []metadata.FeatureRange) {
	f.t.Helper()
	req := registration(id, byte(f.log.End()))
	for _, feature := range features {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{Name: feature.Name})
	}
	resp, err := f.c.BrokerRegistration(Caller{Broker: id, InProcess: true}, req)
	if err != nil || resp.ErrorCode != wire.None {
		f.t.Fatalf("registration of broker %d: %v, %v", id, resp, err)
	}
	f.heartbeat(id, resp.BrokerEpoch)
}

// startController registers a new process of another controller.
func (f *fixture) startController(id int32, features []metadata.FeatureRange) {
	f.t.Helper()
	req := &wire.ControllerRegistrationRequest{ControllerId: id, IncarnationId: wire.UUID{3, byte(f.log.End())}}
	for _, feature := range features {
		req.Features = append(req.Features, wire.ControllerRegistrationRequestFeature{Name: feature.Name})
	}
	if resp, err := f.c.ControllerRegistration(Caller{}, req); err != nil || resp.ErrorCode != wire.None {
		f.t.Fatalf("registration of controller %d: %v, %v", id, resp, err)
	}
}

func (f *fixture) expectStored(when, key, want string) {
	f.t.Helper()
	if got := f.image().Config(metadata.BrokerResource, "")[key]; got != want {
		f.t.Errorf("%s: %s is %q, want %q", when, key, got, want)
	}
}

// forget removes the value and the origin of each key, so that the metadata resembles that of an earlier release or of Kafka.
func (f *fixture) forget(keys ...string) {
	for _, key := range keys {
		f.inject(&wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: key},
			&wire.ConfigRecord{ResourceType: metadata.ConfigOriginResource, Name: key})
	}
}

// forEachStoredKey runs a test for each stored key, with a weak and a safe value, in both modes of the controller.
func forEachStoredKey(t *testing.T, test func(f *fixture, key, weak, safe string)) {
	for _, c := range [][3]string{{minISRKey, "2", "3"}, {durabilityKey, "os", "fsync"}} {
		for mode, settings := range map[string][]string{"KRaft": nil, "ZooKeeper": {replacesZooKeeper}} {
			t.Run(c[0]+"/"+mode, func(t *testing.T) {
				t.Parallel()
				f := newFixture(t, settings...)
				test(f, c[0], c[1], c[2])
				f.check()
			})
		}
	}
}

func TestSafestTopicDefaultsOfTheBrokersApply(t *testing.T) {
	f := newFixture(t, replacesZooKeeper)
	f.startSharing(1, replacesZooKeeper, "num.partitions=10", "default.replication.factor=1", "delete.topic.enable=false", uncleanKey+"=true")
	invalid := []metadata.FeatureRange{{Name: metadata.SharedConfigPrefix + minISRKey + "=x"}}
	f.startWithFeatures(2, append(invalid,
		f.advertised(replacesZooKeeper, "num.partitions=4", "default.replication.factor=2", uncleanKey+"=true")...))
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
	warnings := f.image().Files().Disagreements(f.image(), f.options().Static)
	if len(warnings) != 3 || !strings.Contains(warnings[0], "(1 on broker 1, 2 on broker 2)") {
		t.Errorf("the warnings are %q", warnings)
	}
	f.startSharing(1, replacesZooKeeper, "delete.topic.enable=true")
	_, _ = f.c.DeleteTopics(Caller{Version: 5}, &wire.DeleteTopicsRequest{TopicNames: []string{"orders"}})
	if f.image().TopicByName("orders") != nil {
		t.Error("the edited file has no effect")
	}
	f.check()
}

func TestKRaftControllerKeepsItsOwnTopicDefaults(t *testing.T) {
	f := newFixture(t)
	f.startSharing(1, replacesZooKeeper, "num.partitions=4")
	if n := f.create("orders", -1, -1).PartitionCount(); n != 1 {
		t.Errorf("got %d partitions", n)
	}
}

func TestStoredValueFollowsTheSafestFile(t *testing.T) {
	t.Parallel()
	forEachStoredKey(t, func(f *fixture, key, weak, safe string) {
		f.startSharing(2, key+"="+weak)
		f.expectStored("the only broker names it", key, weak)
		f.startSharing(3, key+"="+safe)
		f.expectStored("the files differ", key, safe)

		f.heartbeat(3, f.image().Broker(3).Epoch, func(req *wire.BrokerHeartbeatRequest) { req.WantFence = true })
		f.startSharing(2, key+"="+weak)
		f.expectStored("the stricter broker is stopped", key, safe)
		if _, err := f.c.UnregisterBroker(Caller{}, &wire.UnregisterBrokerRequest{BrokerId: 3}); err != nil {
			f.t.Fatal(err)
		}
		f.expectStored("the stricter broker is gone", key, weak)

		f.startController(9, f.advertised(key+"="+safe))
		f.expectStored("a controller is stricter", key, safe)
		if _, err := f.c.UnregisterController(Caller{}, &wire.UnregisterControllerRequest{ControllerId: 9}); err != nil {
			f.t.Fatal(err)
		}
		f.expectStored("the stricter controller is gone", key, weak)

		f.startSharing(2)
		def, _ := config.Broker(key)
		f.expectStored("no file names it", key, def.Default)
	})
}

func TestBrokerThatDoesNotNameDurabilityAsksForFsync(t *testing.T) {
	t.Parallel()
	const optOut = durabilityKey + "=os"
	f := newFixture(t)
	f.startController(9, f.advertised())
	f.startSharing(1)
	f.startSharing(2, optOut, minISRKey+"=2")
	f.expectStored("broker 1 is silent", durabilityKey, "fsync")
	f.expectStored("silence has no say in the other key", minISRKey, "2")

	f.heartbeat(1, f.image().Broker(1).Epoch, func(req *wire.BrokerHeartbeatRequest) { req.WantFence = true })
	f.startSharing(2, optOut)
	f.expectStored("broker 1 is stopped", durabilityKey, "fsync")

	f.alter(clusterDefaults, durabilityKey, "os")
	f.startSharing(1)
	f.expectStored("a command has set it", durabilityKey, "os")
	f.alter(clusterDefaults, durabilityKey, "")
	f.expectStored("after the deletion", durabilityKey, "fsync")

	f.startSharing(1, optOut)
	f.expectStored("only controllers are silent", durabilityKey, "os")
	f.startWithFeatures(3, nil)
	f.startSharing(4)
	f.expectStored("a silent broker has joined, and a file is unknown", durabilityKey, "fsync")
	f.check()
}

func TestSilentBrokerKeepsOSWhileKafkaCanReturn(t *testing.T) {
	t.Parallel()
	f := newFixtureFromKafka(t)
	f.startSharing(1)
	f.expectStored("broker 1 is silent", durabilityKey, "")
}

func TestCommandWinsUntilItsValueIsDeleted(t *testing.T) {
	t.Parallel()
	forEachStoredKey(t, func(f *fixture, key, weak, safe string) {
		f.startSharing(1, key+"="+weak)
		f.alter(clusterDefaults, key, weak)
		f.startSharing(1, key+"="+safe)
		f.expectStored("a command has set the stored value", key, weak)
		if origin := f.image().Config(metadata.ConfigOriginResource, "")[key]; origin != "operator" {
			f.t.Errorf("got the origin %q, want the one that 0.1.0 reads", origin)
		}

		f.alter(clusterDefaults, key, "")
		f.expectStored("after the deletion", key, safe)
		f.startSharing(1, key+"="+weak)
		f.expectStored("after another edit", key, weak)
	})
}

func TestSaferFileIsNotSaidToCountWhileACommandWins(t *testing.T) {
	t.Parallel()
	forEachStoredKey(t, func(f *fixture, key, weak, safe string) {
		f.startSharing(1, key+"="+weak)
		f.startSharing(2, key+"="+safe)
		if warnings := f.image().Files().Disagreements(f.image(), f.options().Static); len(warnings) != 1 {
			f.t.Errorf("got the warnings %q, want one", warnings)
		}
		f.alter(clusterDefaults, key, weak)
		if warnings := f.image().Files().Disagreements(f.image(), f.options().Static); len(warnings) != 0 {
			f.t.Errorf("got the warnings %q after a command, want none", warnings)
		}
	})
}

// replaceDefaults sends a legacy AlterConfigs that names one cluster-wide key.
func (f *fixture) replaceDefaults(key, value string) {
	f.t.Helper()
	resp, err := f.c.AlterConfigs(Caller{Broker: 1}, &wire.AlterConfigsRequest{Resources: []wire.AlterConfigsRequestAlterConfigsResource{{
		ResourceType: metadata.BrokerResource, Configs: []wire.AlterConfigsRequestAlterableConfig{{Name: key, Value: &value}},
	}}})
	if err != nil || resp.Responses[0].ErrorCode != wire.None {
		f.t.Fatalf("AlterConfigs of %s: %v, %v", key, resp, err)
	}
}

func TestLegacyAlterConfigsChangesOnlyTheStoredKeysThatItNames(t *testing.T) {
	t.Parallel()
	const other = "log.retention.ms"
	forEachStoredKey(t, func(f *fixture, key, weak, safe string) {
		f.startSharing(1, key+"="+weak)
		f.replaceDefaults(other, "1000")
		f.startSharing(1, key+"="+safe)
		f.expectStored("an omitted key still follows the files", key, safe)

		f.replaceDefaults(key, safe)
		f.expectStored("any other omitted key is deleted", other, "")
		f.startSharing(1, key+"="+weak)
		f.expectStored("a repeated value counts as a command", key, safe)

		f.replaceDefaults(other, "1000")
		f.expectStored("an omitted key keeps its value", key, safe)
		f.startSharing(1, key+"="+weak)
		f.expectStored("an omitted key keeps its origin", key, safe)
	})
}

func TestValueOfAnEarlierReleaseWinsUntilItIsDeleted(t *testing.T) {
	t.Parallel()
	forEachStoredKey(t, func(f *fixture, key, weak, safe string) {
		f.startSharing(1, key+"="+safe)
		f.inject(clusterConfig(key, weak))
		f.startSharing(1, key+"="+safe)
		f.expectStored("it differs from its origin", key, weak)

		f.forget(key)
		f.inject(clusterConfig(key, weak))
		f.startSharing(1, key+"="+safe)
		f.expectStored("it has no origin", key, weak)
		f.alter(clusterDefaults, key, "")
		f.expectStored("after the deletion", key, safe)

		f.inject(configOrigin(key, "brokers"))
		f.startSharing(1, key+"="+weak)
		f.expectStored("0.1.0 took it from the brokers", key, weak)
	})
}

func TestUnknownFilePreventsOnlyALowerValue(t *testing.T) {
	t.Parallel()
	forEachStoredKey(t, func(f *fixture, key, weak, safe string) {
		f.startSharing(1, key+"="+weak)
		f.startWithFeatures(2, nil)
		f.startSharing(1, key+"="+safe)
		f.expectStored("a file is stricter", key, safe)
		f.startSharing(1, key+"="+weak)
		f.expectStored("broker 2 may be stricter", key, safe)
		f.startSharing(2, key+"="+weak)
		f.expectStored("broker 2 is upgraded", key, weak)
	})
}

func TestAdoptedMinISRClearsEligibleLeaders(t *testing.T) {
	t.Parallel()
	f := newFixture(t, minISRKey+"=2")
	f.startSharing(1)
	f.startSharing(2)
	f.create("orders", 1, 2)
	f.heartbeat(2, f.image().Broker(2).Epoch, func(req *wire.BrokerHeartbeatRequest) { req.WantFence = true })
	eligible := func() int { return len(f.image().TopicByName("orders").Partition(0).ELR) }

	f.startSharing(3)
	if eligible() != 1 {
		t.Fatalf("got %d eligible leaders before the change, want 1", eligible())
	}
	f.startSharing(3, minISRKey+"=3")
	if eligible() != 0 {
		t.Errorf("got %d eligible leaders after the change, want none", eligible())
	}
}

// newFixtureFromKafka returns a controller whose metadata must stay readable by Apache Kafka, which has stored min.insync.replicas.
func newFixtureFromKafka(t *testing.T) *fixture {
	f := newFixture(t)
	f.forget(config.StoredKeys...)
	f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion}, clusterConfig(minISRKey, "1"))
	return f
}

func TestNoOriginIsRecordedWhileKafkaCanReturn(t *testing.T) {
	t.Parallel()
	f := newFixtureFromKafka(t)
	f.startSharing(1, durabilityKey+"=os", minISRKey+"=2")
	f.expectStored("os needs no record", durabilityKey, "")
	f.expectStored("Kafka's value has no origin", minISRKey, "1")
	f.startSharing(1, durabilityKey+"=fsync", minISRKey+"=2")
	f.expectStored("a file names fsync", durabilityKey, "fsync")

	f.startSharing(1, minISRKey+"=2")
	f.alter(clusterDefaults, minISRKey, "3")
	f.alter(clusterDefaults, durabilityKey, "", minISRKey, "")
	f.expectStored("after the deletion", durabilityKey, "")
	f.expectStored("after the deletion", minISRKey, "2")

	f.startWithFeatures(2, nil)
	if code := f.alter(clusterDefaults, minISRKey, "").Responses[0].ErrorCode; code != wire.InvalidConfig {
		t.Errorf("got %v for a deletion while a file is unknown", code)
	}
	if origins := f.image().Config(metadata.ConfigOriginResource, ""); len(origins) > 0 {
		t.Errorf("got the origins %v", origins)
	}
	f.check()
}
