package records

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native/action"
)

// nameOfflineBrokers adds to an error about a partition without a leader the brokers that have the topics' offline replicas.
func nameOfflineBrokers(c action.Call, err error, names ...string) error {
	if !action.HasCode(err, kerr.LeaderNotAvailable) {
		return err
	}

	var brokers []int32
	topics, _ := c.Cluster.Topics() // the original error matters more
	for _, topic := range topics {
		for _, partition := range topic.Partitions {
			if partition.Leader < 0 && slices.Contains(names, topic.Name) {
				brokers = append(brokers, partition.Offline...)
			}
		}
	}

	slices.Sort(brokers)
	for _, id := range slices.Compact(brokers) {
		err = fmt.Errorf("%w Broker %d, or its disk, is offline.", err, id)
	}
	return err
}
