package groups

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestInternalTopicNames(t *testing.T) {
	for topic, want := range map[string]bool{
		"app-store-changelog":                                           true,
		"app-keys-repartition":                                          true,
		"app-join-subscription-registration-topic":                      true,
		"app-join-subscription-response-topic":                          true,
		"app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic": true,
		"app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-x-topic":              false,
		"app-output":            false,
		"app-changelog-archive": false,
		"apple-store-changelog": false,
		"store-changelog":       false,
	} {
		if got := isInternalTopicName(topic, "app"); got != want {
			t.Errorf("%s: internal is %v, want %v", topic, got, want)
		}
	}
}

func TestTopologyText(t *testing.T) {
	type node = kmsg.TopologyDescriptionNode
	got := topologyText(&kmsg.StreamsGroupDescribeResponseGroupTopologyDescription{
		Subtopologies: []kmsg.TopologyDescriptionSubtopology{{SubtopologyID: "0", Nodes: []node{
			{Name: "in", NodeType: sourceNode, SourceTopics: []string{"b", "a"}, Successors: []string{"peek", "count"}},
			{Name: "count", NodeType: 2, Stores: []string{"counts"}, Successors: []string{"out"}},
			{Name: "peek", NodeType: 2, Successors: []string{"out", "routed"}},
			{Name: "out", NodeType: sinkNode, SinkTopic: new("totals")},
			{Name: "routed", NodeType: sinkNode},
		}}},
		GlobalStores: []kmsg.TopologyDescriptionGlobalStore{{
			Source:    node{Name: "rates-in", NodeType: sourceNode, SourceTopics: []string{"rates"}, Successors: []string{"update"}},
			Processor: node{Name: "update", NodeType: 2, Stores: []string{"rates"}},
		}},
	})
	const want = `Topologies:
   Sub-topology: 0
    Source: in (topics: [a, b])
      --> count, peek
    Processor: count (stores: [counts])
      --> out
      <-- in
    Processor: peek (stores: [])
      --> out, routed
      <-- in
    Sink: out (topic: totals)
      <-- count, peek
    Sink: routed (topic: null)
      <-- peek

   Sub-topology: 1 for global store (will not generate tasks)
    Source: rates-in (topics: [rates])
      --> update
    Processor: update (stores: [rates])
      --> none
      <-- rates-in

`
	if got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
