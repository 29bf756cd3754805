package controller

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// useKafkaFormats lowers brolga.version to 0, as after an import from Apache Kafka.
func (f *fixture) useKafkaFormats() {
	f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion})
}

func TestUnknownLevelsCannotBeFinalized(t *testing.T) {
	f := newFixture(t)
	f.useKafkaFormats()
	for _, u := range []featureUpdate{
		{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.OwnFormatsLevel - 1, UpgradeType: upgradeOnly},
		{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.LatestBrolgaLevel + 1, UpgradeType: upgradeOnly},
		{Feature: "brolga.storage.version", MaxVersionLevel: 1, UpgradeType: upgradeOnly},
	} {
		f.expectCode(fmt.Sprint(u), f.update(false, u).ErrorCode, wire.InvalidUpdateVersion)
	}
}

func TestRaisingTheLevelNeedsEveryNode(t *testing.T) {
	f := newFixture(t)
	f.useKafkaFormats()
	older := registration(1, 1)
	older.Features = slices.DeleteFunc(older.Features, func(f wire.BrokerRegistrationRequestFeature) bool {
		return f.Name == metadata.BrolgaVersion
	})
	f.register(older)
	raise := featureUpdate{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.OwnFormatsLevel, UpgradeType: upgradeOnly}
	f.expectCode("with an older broker", f.update(false, raise).ErrorCode, wire.InvalidUpdateVersion)
	f.register(registration(1, 1))
	f.expectCode("after its upgrade", f.update(false, raise).ErrorCode, wire.None)
	resp, err := f.c.BrokerRegistration(Caller{Broker: 1}, older)
	if err != nil {
		t.Fatal(err)
	}
	f.expectCode("rollback", resp.ErrorCode, wire.UnsupportedVersion)
}

func TestKeyOrderNeedsItsLevel(t *testing.T) {
	f := newFixture(t)
	set := func(value string) wire.ErrorCode {
		resp, err := f.c.IncrementalAlterConfigs(Caller{Broker: NoBroker}, &wire.IncrementalAlterConfigsRequest{
			Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
				ResourceType: metadata.GroupResource, ResourceName: "g",
				Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: "share.delivery.order", Value: &value}},
			}},
		})
		if err != nil {
			t.Fatal(err)
		}
		return resp.Responses[0].ErrorCode
	}

	for _, level := range []int16{0, metadata.OwnFormatsLevel} {
		f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: level})
		f.expectCode("key", set("key"), wire.InvalidConfig)
		f.expectCode("key with a space", set(" key"), wire.InvalidConfig)
		f.expectCode("none", set("none"), wire.None)
	}
	raise := featureUpdate{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.KeyOrderLevel, UpgradeType: upgradeOnly}
	f.expectCode("raising the level", f.update(false, raise).ErrorCode, wire.None)
	f.expectCode("key at its level", set("key"), wire.None)
}
