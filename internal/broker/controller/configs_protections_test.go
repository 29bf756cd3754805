package controller

import (
	"maps"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// replaceConfigs sends a legacy AlterConfigs request with pairs of keys and values.
func (f *fixture) replaceConfigs(resource metadata.Resource, pairs ...string) wire.ErrorCode {
	f.t.Helper()
	entry := wire.AlterConfigsRequestAlterConfigsResource{ResourceType: resource.Type, ResourceName: resource.Name}
	for i := 0; i < len(pairs); i += 2 {
		entry.Configs = append(entry.Configs, wire.AlterConfigsRequestAlterableConfig{Name: pairs[i], Value: &pairs[i+1]})
	}
	resp, err := f.c.AlterConfigs(Caller{Broker: 1}, &wire.AlterConfigsRequest{
		Resources: []wire.AlterConfigsRequestAlterConfigsResource{entry},
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return resp.Responses[0].ErrorCode
}

func (f *fixture) expectConfigs(resource metadata.Resource, want map[string]string) {
	f.t.Helper()
	if got := f.image().Config(resource.Type, resource.Name); !maps.Equal(got, want) {
		f.t.Errorf("%s has the configs %v, want %v", resource.Name, got, want)
	}
}

func TestLegacyRequestKeepsProtectionsUnlessItNamesThem(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.start(1)
	f.create("t", 1, 1)

	for _, tc := range []struct {
		resource            metadata.Resource
		key, on, off, other string
	}{
		{metadata.Resource{Type: metadata.TopicResource, Name: "t"}, config.DeletionProtectionKey, "true", "false", "retention.ms"},
		{metadata.Resource{Type: metadata.GroupResource, Name: "g"}, config.DeliveryOrderKey, "key", "none", "share.session.timeout.ms"},
	} {
		f.expectCode("setting "+tc.key, f.replaceConfigs(tc.resource, tc.key, tc.on, tc.other, "50000"), wire.None)
		f.expectCode("omitting "+tc.key, f.replaceConfigs(tc.resource), wire.None)
		f.expectConfigs(tc.resource, map[string]string{tc.key: tc.on})

		f.expectCode("naming "+tc.key, f.replaceConfigs(tc.resource, tc.key, tc.off), wire.None)
		f.expectConfigs(tc.resource, map[string]string{tc.key: tc.off})
	}
}

func TestStoredRejectedKeyBlocksNoOtherChange(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.start(1)
	broker, cluster := metadata.Resource{Type: metadata.BrokerResource, Name: "1"}, metadata.Resource{Type: metadata.BrokerResource}
	alter := func(resource metadata.Resource, pairs ...string) wire.ErrorCode {
		return f.alter(resource, pairs...).Responses[0].ErrorCode
	}

	for key, value := range map[string]string{
		"ssl.client.auth": "required", "listener.name.a.ssl.client.auth": "required", "super.users": "User:a", "listeners": "A://:1",
	} {
		for _, resource := range []metadata.Resource{broker, cluster} {
			f.expectCode("a new "+key, alter(resource, key, value), wire.InvalidRequest)
			f.expectCode("a new "+key+" in a legacy request", f.replaceConfigs(resource, key, value), wire.InvalidRequest)

			f.inject(&wire.ConfigRecord{ResourceType: resource.Type, ResourceName: resource.Name, Name: key, Value: &value})
			f.expectCode("a broker's config beside "+key, alter(broker, "num.io.threads", "9"), wire.None)
			f.expectCode("a default beside "+key, alter(cluster, "log.retention.ms", "1000"), wire.None)
			f.expectCode("repeating "+key+" in a legacy request", f.replaceConfigs(resource, key, value, "num.io.threads", "8"), wire.None)
			f.expectCode("setting "+key+" again", alter(resource, key, value), wire.InvalidRequest)
			f.expectCode("changing "+key+" in a legacy request", f.replaceConfigs(resource, key, "requested"), wire.InvalidRequest)
			f.expectCode("deleting "+key, alter(resource, key, ""), wire.None)
		}
	}
}
