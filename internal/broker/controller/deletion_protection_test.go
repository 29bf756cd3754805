package controller

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestProtectedTopicsSurviveABatchOfDeletions(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.start(1)
	f.create("named", 1, 1, config.DeletionProtectionKey, "true")
	byID := f.create("identified", 1, 1, config.DeletionProtectionKey, " TRUE ")
	f.create("disabled", 1, 1, config.DeletionProtectionKey, "false")
	f.create("plain", 1, 1)

	resp, err := f.c.DeleteTopics(Caller{Version: 6}, &wire.DeleteTopicsRequest{Topics: []wire.DeleteTopicsRequestDeleteTopicState{
		{Name: new("named")}, {Name: new("plain")}, {TopicId: byID.ID}, {Name: new("disabled")},
	}})
	if err != nil {
		t.Fatal(err)
	}

	for i, want := range []wire.ErrorCode{wire.PolicyViolation, wire.None, wire.PolicyViolation, wire.None} {
		result, protected := resp.Responses[i], want != wire.None
		f.expectCode(*result.Name, result.ErrorCode, want)
		if exists := f.image().TopicByName(*result.Name) != nil; exists != protected {
			t.Errorf("%s exists: %v, want %v", *result.Name, exists, protected)
		}
		if protected && !strings.Contains(*result.ErrorMessage, config.DeletionProtectionKey) {
			t.Errorf("the result does not name the config: %s", *result.ErrorMessage)
		}
	}
}

func TestDeletionProtectionWaitsForItsLevel(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.start(1)
	f.create("t", 1, 1)
	expect := func(value string, want wire.ErrorCode) {
		t.Helper()
		for _, validateOnly := range []bool{true, false} {
			created, err := f.c.CreateTopics(Caller{Broker: 1}, &wire.CreateTopicsRequest{
				ValidateOnly: validateOnly, Topics: []wire.CreateTopicsRequestCreatableTopic{
					{Name: "new", NumPartitions: 1, ReplicationFactor: 1, Configs: topicConfigs(config.DeletionProtectionKey, value)},
				},
			})
			if err != nil {
				t.Fatal(err)
			}
			f.expectCode("CreateTopics", created.Topics[0].ErrorCode, want)

			replaced, err := f.c.AlterConfigs(Caller{Broker: 1}, &wire.AlterConfigsRequest{
				ValidateOnly: validateOnly, Resources: []wire.AlterConfigsRequestAlterConfigsResource{{
					ResourceType: metadata.TopicResource, ResourceName: "t",
					Configs: []wire.AlterConfigsRequestAlterableConfig{{Name: config.DeletionProtectionKey, Value: &value}},
				}},
			})
			if err != nil {
				t.Fatal(err)
			}
			f.expectCode("AlterConfigs", replaced.Responses[0].ErrorCode, want)
		}

		altered := f.alter(metadata.Resource{Type: metadata.TopicResource, Name: "t"}, config.DeletionProtectionKey, value)
		f.expectCode("IncrementalAlterConfigs", altered.Responses[0].ErrorCode, want)
	}

	for _, level := range []int16{0, metadata.OwnFormatsLevel, metadata.KeyOrderLevel} {
		f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: level})
		expect("true", wire.InvalidConfig)
		expect("false", wire.InvalidConfig)
	}

	raise := featureUpdate{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.DeletionProtectionLevel, UpgradeType: upgradeOnly}
	f.expectCode("raising the level", f.update(false, raise).ErrorCode, wire.None)
	expect("true", wire.None)

	lower := featureUpdate{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.KeyOrderLevel, UpgradeType: unsafeDowngrade}
	f.expectCode("lowering the level", f.update(false, lower).ErrorCode, wire.InvalidUpdateVersion)
}

func TestDeletionProtectionHasNoDefault(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.start(1)
	for _, broker := range []string{"", "1"} {
		altered := f.alter(metadata.Resource{Type: metadata.BrokerResource, Name: broker}, config.DeletionProtectionKey, "true")
		f.expectCode("broker "+broker, altered.Responses[0].ErrorCode, wire.InvalidConfig)
	}
}
