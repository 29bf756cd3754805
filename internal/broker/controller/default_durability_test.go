package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestNewClusterStoresFsyncBeforeAnyBrokerRegisters(t *testing.T) {
	t.Parallel()
	newFixture(t).expectStored("by default", durabilityKey, "fsync")
	newFixture(t, durabilityKey+"=os").expectStored("the controller's file opts out", durabilityKey, "os")
}

func TestExistingClusterSwitchesAfterItsLastNode(t *testing.T) {
	t.Parallel()
	for want, file := range map[string][]string{"fsync": nil, "os": {durabilityKey + "=os"}} {
		f := newFixture(t)
		f.startWithFeatures(1, nil)
		f.startWithFeatures(2, nil)
		f.startController(9, nil)
		f.forget(durabilityKey)

		f.startSharing(1, file...)
		f.startSharing(3, file...)
		f.expectStored("broker 2 runs 0.1.0", durabilityKey, "")
		f.startSharing(2, file...)
		f.expectStored("controller 9 runs 0.1.0", durabilityKey, "")
		f.startController(9, f.advertised(file...))
		f.expectStored("all are upgraded", durabilityKey, want)
		f.startWithFeatures(2, nil)
		f.expectStored("broker 2 is rolled back", durabilityKey, want)
		f.check()
	}
}

// soleVoter is a quorum of controller 1.
type soleVoter struct{ Quorum }

func (soleVoter) IsVoter(id int32) bool { return id == 1 }

func TestRemovedControllerDoesNotPreventTheSwitch(t *testing.T) {
	t.Parallel()
	f := newFixtureWith(t, func(o *Options) { o.Quorum = soleVoter{} })
	f.startController(9, nil)
	f.startWithFeatures(1, nil)
	f.forget(durabilityKey)
	f.startSharing(1)
	f.expectStored("the last broker is upgraded", durabilityKey, "fsync")
}

func TestClusterFromKafkaSwitchesWhenItsWayBackEnds(t *testing.T) {
	t.Parallel()
	f := newFixtureFromKafka(t)
	f.startSharing(1)
	f.expectStored("after the takeover", durabilityKey, "")

	resp, err := f.c.UpdateFeatures(Caller{}, &wire.UpdateFeaturesRequest{FeatureUpdates: []wire.UpdateFeaturesRequestFeatureUpdateKey{
		{Feature: metadata.BrolgaVersion, MaxVersionLevel: metadata.LatestBrolgaLevel, UpgradeType: upgradeOnly},
	}})
	if err != nil || resp.ErrorCode != wire.None {
		t.Fatalf("failed to raise the level: %v, %v", resp, err)
	}
	f.expectStored("after the way back has ended", durabilityKey, "fsync")
	f.startSharing(1, durabilityKey+"=os")
	f.expectStored("after an edit", durabilityKey, "os")
}
