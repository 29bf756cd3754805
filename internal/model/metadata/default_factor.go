package metadata

import (
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/model/config"
)

// MaxDefaultFactor is the replication factor of a new topic in a cluster that is large enough, unless a node configures another.
const MaxDefaultFactor = 3

// DefaultReplicationFactor returns the highest default.replication.factor that one of the files names. If none does, it returns the number
// of PlaceableBrokers, but at least 1 and at most 3.
func (i *Image) DefaultReplicationFactor(files Files) int {
	if named, err := strconv.Atoi(files.Values(config.DefaultFactorKey).Safest); err == nil {
		return named
	}
	return max(1, min(len(i.PlaceableBrokers()), MaxDefaultFactor))
}

// PlaceableBrokers returns the registered brokers that may receive new replicas, in a new slice. It includes those that are stopping or
// down, so that an outage does not leave a new topic with fewer replicas.
func (i *Image) PlaceableBrokers() []*Broker {
	modes := i.BrokerModes()
	return slices.DeleteFunc(slices.Collect(i.Brokers()), func(b *Broker) bool {
		return !b.HasUncordonedDir() || modes.Of(b.ID).Leaving()
	})
}
