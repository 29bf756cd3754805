package node

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestFactsExplainAStoredKey(t *testing.T) {
	t.Parallel()
	const minISR, old = "min.insync.replicas", "0.1.0"
	for name, test := range map[string]struct {
		key, stored, origin string
		broker, controller  string // the value in each file, or old
		readableByKafka     bool
		want                health.Name
		detail              string
		deletes             bool
	}{
		"the files agree": {key: durabilityKey, stored: "os", broker: "os"},
		"a controller's file wins": {key: durabilityKey, stored: "fsync", origin: "files:fsync", broker: "os", controller: "fsync",
			want: health.OverriddenSetting, detail: "fsync on controller 9, os on broker 1."},
		"a silent broker overrules a file": {key: durabilityKey, stored: "fsync", origin: "files:fsync", controller: "os",
			want:   health.OverriddenSetting,
			detail: "name os on controller 9. A broker whose file does not name the key asks for fsync: broker 1."},
		"a command overrides no file": {key: durabilityKey, stored: "os"},
		"a weaker value overrides a file": {key: durabilityKey, stored: "os", broker: "fsync",
			want: health.OverriddenSetting, detail: "with a command", deletes: true},
		"a safer value overrides a file":  {key: durabilityKey, stored: "fsync", broker: "os", want: health.OverriddenSetting},
		"the file needs too many brokers": {key: minISR, stored: "1", broker: "2", want: health.OverriddenSetting},
		"Kafka can return": {key: minISR, stored: "2", broker: "1", readableByKafka: true,
			want: health.OverriddenSetting, detail: "applies the files once"},
		"an old node delays fsync":         {key: durabilityKey, controller: old, want: health.FsyncPending, detail: "upgraded: controller 9."},
		"an old controller ignores a file": {key: durabilityKey, broker: "fsync", controller: old, want: health.FsyncPending},
		"a file opts out of fsync":         {key: durabilityKey, broker: "os", controller: old},
		"an old node has stored fsync":     {key: durabilityKey, stored: "fsync", controller: old},
		"a takeover keeps os anyway":       {key: durabilityKey, controller: old, readableByKafka: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			prefix := metadata.SharedConfigPrefix + test.key + "="
			controller := &wire.RegisterControllerRecord{ControllerId: 9}
			if test.controller != old {
				controller.Features = []wire.RegisterControllerRecordControllerFeature{{Name: prefix + test.controller}}
			}
			records := []wire.Record{controller, &wire.RegisterBrokerRecord{
				BrokerId: 1, Features: []wire.RegisterBrokerRecordBrokerFeature{{Name: prefix + test.broker}},
			}}
			if !test.readableByKafka {
				records = append(records, &wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: metadata.LatestBrolgaLevel})
			}
			if test.stored != "" {
				records = append(records, &wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: test.key, Value: &test.stored},
					&wire.ConfigRecord{ResourceType: metadata.ConfigOriginResource, Name: test.key, Value: &test.origin})
			}
			if test.key != durabilityKey {
				records = append(records, &wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: durabilityKey, Value: new("os")})
			}
			image, _, err := metadata.Empty().Apply(records, int64(len(records)), 1)
			if err != nil {
				t.Fatal(err)
			}

			var got health.BrokerFact
			if facts := storedKeyFacts(image, 1); len(facts) > 0 {
				got = facts[0]
			}
			if got.Name != test.want || !strings.Contains(got.Detail, test.detail) || (got.Key == test.key) != test.deletes {
				t.Errorf("got %+v, want %+v", got, test)
			}
		})
	}
}
