package api

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// brokerRows returns the APIs that brokers offer to clients by default.
func brokerRows() (rows []row) {
	for _, r := range table() {
		if api, _ := wire.LookupAPI(r.key); api.Listeners.Has(wire.BrokerListener) && r.key < wire.PrivateAPIKeys && !isTelemetryAPI(r.key) {
			rows = append(rows, r)
		}
	}
	return rows
}

func TestApiVersionsInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.apply(&wire.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 25})
		c := b.client()
		for version := int16(0); version <= 5; version++ {
			var resp wire.ApiVersionsResponse
			c.roundTrip(softwareRequest("test", "1"), version, &resp)
			if resp.ErrorCode != 0 || len(resp.ApiKeys) != len(brokerRows()) {
				t.Fatalf("version %d: %v with %d APIs, want %d", version, resp.ErrorCode.Name(), len(resp.ApiKeys), len(brokerRows()))
			}
			for i, k := range resp.ApiKeys {
				r := brokerRows()[i]
				if r.key == wire.APIKeyProduce {
					r.min = 0
				}
				expectEqual(t, k.ApiKey, r.key, "version %d: key of entry %d", version, i)
				expectEqual(t, k.MinVersion, r.min, "version %d: lowest version of key %d", version, r.key)
				expectEqual(t, k.MaxVersion, r.max, "version %d: highest version of key %d", version, r.key)
			}
			if version < 3 {
				continue
			}
			supported := map[string]int16{}
			for _, f := range resp.SupportedFeatures {
				supported[f.Name] = f.MinVersion
				if version < 4 && f.MinVersion == 0 {
					t.Errorf("version %d lists %s from level 0", version, f.Name)
				}
			}
			if _, ok := supported["kraft.version"]; ok != (version >= 4) {
				t.Errorf("version %d: kraft.version listed %v", version, ok)
			}
			if len(resp.FinalizedFeatures) != 1 || resp.FinalizedFeatures[0].MaxVersionLevel != 25 {
				t.Errorf("version %d: got the finalized features %+v, want one at level 25", version, resp.FinalizedFeatures)
			}
			expectEqual(t, resp.FinalizedFeaturesEpoch, b.now().Offset(), "version %d: epoch of the finalized features", version)
		}
	})
}

func TestApiVersionsOfAnotherNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		here, elsewhere := b.api.ClusterID, "another-cluster"
		for _, tc := range []struct {
			cluster *string
			node    int32
			want    wire.ErrorCode
		}{
			{nil, -1, 0}, {nil, 7, 0}, {&here, -1, 0}, {&elsewhere, -1, 0},
			{&here, 1, 0}, {&here, 2, wire.RebootstrapRequired}, {&elsewhere, 1, wire.RebootstrapRequired},
		} {
			req := softwareRequest("test", "1")
			req.ClusterId, req.NodeId = tc.cluster, tc.node
			var resp wire.ApiVersionsResponse
			b.client().roundTrip(req, 5, &resp)
			if resp.ErrorCode != tc.want {
				t.Errorf("%+v: %v", tc, resp.ErrorCode.Name())
			}
		}
	})
}

// TestTableMatchesTheProtocol verifies that the table contains only APIs and versions that Kafka has.
func TestTableMatchesTheProtocol(t *testing.T) {
	last := int16(-1)
	for _, r := range table() {
		api, ok := wire.LookupAPI(r.key)
		if !ok {
			t.Errorf("key %d is served, but Kafka does not have it", r.key)
		} else if r.min < api.MinVersion || r.max > api.MaxVersion {
			t.Errorf("key %d serves %d-%d, Kafka has %d-%d", r.key, r.min, r.max, api.MinVersion, api.MaxVersion)
		}
		if r.key <= last {
			t.Errorf("key %d is out of order", r.key)
		}
		if r.serve == nil && r.key != wire.APIKeyProduce {
			t.Errorf("%s has no handler", api.Name)
		}
		last = r.key
	}
}
