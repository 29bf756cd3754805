package node

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestSettingsOfMissingFeaturesAreLogged verifies that settings for tiered storage without a store and for warm-up tasks
// are accepted and logged as having no effect.
func TestSettingsOfMissingFeaturesAreLogged(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "remote.log.storage.system.enable=true")
	defer n.stop()
	replicas := "1"
	req := &wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
		ResourceType: metadata.GroupResource, ResourceName: "g",
		Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: "streams.num.warmup.replicas", Value: &replicas}},
	}}}
	mustEqual(t, roundTrip(n, req, 1, &wire.IncrementalAlterConfigsResponse{}).Responses[0].ErrorCode, wire.None)
	for _, want := range []string{
		"Tiered storage is disabled although remote.log.storage.system.enable is true",
		"are not assigned, as in Kafka 4.4: streams.num.warmup.replicas (",
	} {
		waittest.Until(t, "the log contains "+want, func() bool { return strings.Contains(n.text.String(), want) })
	}
}
