package controller

import (
	"maps"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestFinalizingMovesSavedSearches(t *testing.T) {
	const first, second = metadata.SearchKeyPrefix + "1", metadata.SearchKeyPrefix + "2"
	cluster := metadata.Resource{Type: metadata.BrokerResource}
	f := newFixture(t)
	f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion})
	f.alter(cluster, first, "a")
	if image := f.image(); image.SavedSearches()[first] != "a" || len(image.Config(metadata.SearchResource, "")) > 0 {
		t.Fatal("at level 0, the search is in a record that Kafka does not know")
	}

	upgrade := featureUpdate{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.OwnFormatsLevel, UpgradeType: upgradeOnly}
	f.expectCode("upgrade", f.update(false, upgrade).ErrorCode, wire.None)
	f.alter(cluster, second, "b")
	if got := f.image().SavedSearches(); !maps.Equal(got, map[string]string{first: "a", second: "b"}) {
		t.Errorf("the searches are %v", got)
	}
	if got := slices.Sorted(maps.Keys(f.image().Config(metadata.BrokerResource, ""))); !slices.Equal(got, config.StoredKeys) {
		t.Errorf("the broker configs are %v", got)
	}

	downgrade := featureUpdate{Feature: metadata.BrolgaVersion, UpgradeType: unsafeDowngrade}
	f.expectCode("downgrade", f.update(false, downgrade).ErrorCode, wire.InvalidUpdateVersion)
	f.check()
}
