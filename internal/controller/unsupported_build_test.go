package controller

import (
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// The cluster was created by an unsupported build, so no finalized feature keeps such nodes out.
func TestUnsupportedBuildsAreRejected(t *testing.T) {
	f := newFixture(t)
	f.inject(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion}, &wire.FeatureLevelRecord{Name: metadata.StorageVersion},
		&wire.RegisterBrokerRecord{BrokerId: 3, BrokerEpoch: 3, Fenced: true})
	req := registration(1, 1)
	remove := func(name string) {
		req.Features = slices.DeleteFunc(req.Features, func(f wire.BrokerRegistrationRequestFeature) bool { return f.Name == name })
	}
	remove(metadata.BrolgaVersion)
	f.register(req) // commit 055cb387

	remove(metadata.StorageVersion)
	broker, err := f.c.BrokerRegistration(Caller{Broker: 1}, req)
	if err != nil {
		t.Fatal(err)
	}
	f.expectCode("broker registration", broker.ErrorCode, wire.UnsupportedVersion)
	f.expectCode("heartbeat", f.heartbeat(3, 3).ErrorCode, wire.UnsupportedVersion)
	controller, err := f.c.ControllerRegistration(Caller{}, &wire.ControllerRegistrationRequest{ControllerId: 2})
	if err != nil {
		t.Fatal(err)
	}
	f.expectCode("controller registration", controller.ErrorCode, wire.UnsupportedVersion)
}
