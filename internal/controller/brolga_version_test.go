package controller

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

func developmentLevels(version, storage int16) []wire.Record {
	return []wire.Record{
		&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: version},
		&wire.FeatureLevelRecord{Name: metadata.RetiredStorageVersion, FeatureLevel: storage},
	}
}

// reopen replaces the controller with a new one on the same log.
func (f *fixture) reopen() {
	f.c.Close()
	f.c = New(f.options())
	f.log.Elect(2)
	f.c.Lead(2)
	<-f.active
}

func TestLevelsOfDevelopmentBuildsAreReplaced(t *testing.T) {
	const search = metadata.SearchKeyPrefix + "1"
	for version := range metadata.OwnFormatsLevel {
		for storage := range int16(3) {
			t.Run(fmt.Sprint(version, storage), func(t *testing.T) {
				f := newFixture(t)
				f.start(1)
				f.create(metadata.SchemasTopic, 1, 1)
				f.inject(developmentLevels(version, storage)...)
				saved := &wire.ConfigRecord{ResourceType: metadata.SearchResource, Name: search, Value: new("query")}
				if version == 0 {
					saved.ResourceType = metadata.BrokerResource
				}
				f.inject(saved)
				f.register(registration(2, 1)) // without the retired feature

				f.reopen()
				image, want := f.image(), metadata.OwnFormatsLevel
				if version == 0 && storage == 0 {
					want = 0
				}
				if image.BrolgaLevel() != want || image.Feature(metadata.RetiredStorageVersion) != 0 {
					t.Errorf("got the features %v, want brolga.version %d", image.FinalizedFeatures(), want)
				}
				if got := image.SavedSearches()[search]; got != "query" {
					t.Errorf("the saved search is %q", got)
				}
				if schemas, _ := image.SchemaTopic(metadata.SchemasTopic); schemas.Unread != (want > 0 && version < 3) {
					t.Errorf("the registry's topic is %+v", schemas)
				}
				f.check()
			})
		}
	}
}

func TestRestoredLevelsOfDevelopmentBuildsAreReplaced(t *testing.T) {
	f := newFixtureWith(t, func(o *Options) { o.Bootstrap = append(restoredRecords(1, 1), developmentLevels(0, 2)...) })
	if image := f.image(); image.BrolgaLevel() != metadata.OwnFormatsLevel || image.Feature(metadata.RetiredStorageVersion) != 0 {
		t.Errorf("got the features %v", image.FinalizedFeatures())
	}
}

func TestLevelsOfDevelopmentBuildsCannotBeFinalized(t *testing.T) {
	f := newFixture(t)
	f.inject(developmentLevels(0, 0)...)
	for _, u := range []featureUpdate{
		{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.OwnFormatsLevel - 1, UpgradeType: upgradeOnly},
		{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.LatestBrolgaLevel + 1, UpgradeType: upgradeOnly},
		{Feature: metadata.RetiredStorageVersion, MaxVersionLevel: 1, UpgradeType: upgradeOnly},
	} {
		f.expectCode(fmt.Sprint(u), f.update(false, u).ErrorCode, wire.InvalidUpdateVersion)
	}
}

func TestRaisingTheLevelNeedsEveryNode(t *testing.T) {
	f := newFixture(t)
	f.inject(developmentLevels(0, 0)...)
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
