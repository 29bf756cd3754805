package node

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// strayFacts returns one fact for each topic with stray directories. The topics and the paths in each command are limited, and
// the rest appear once those have been removed.
func strayFacts(strays []logdir.Stray, self int32) (facts []health.BrokerFact) {
	paths, bytes := map[string][]string{}, map[string]int64{}
	for _, stray := range strays {
		bytes[stray.Topic] += stray.Bytes
		// The command will not run in the broker's working directory.
		if path, err := filepath.Abs(stray.Path); err == nil && len(paths[stray.Topic]) < adminapi.MaxReplicaProblems {
			paths[stray.Topic] = append(paths[stray.Topic], path)
		}
	}

	topics := slices.Sorted(maps.Keys(paths))
	for _, topic := range topics[:min(len(topics), adminapi.MaxReplicaProblems)] {
		facts = append(facts, health.BrokerFact{
			Name: health.StrayPartitions, Broker: self, Paths: paths[topic],
			Detail: fmt.Sprintf("Broker %d keeps %s of topic %q.", self, wording.FormatBytes(bytes[topic]), topic),
		})
	}
	return facts
}
