package records

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
)

// selectTopics returns the distinct topics that the arguments name or match, in that order. Each pattern must match a topic.
func selectTopics(c action.Call, args []string, regex bool) ([]string, error) {
	var selected []string
	for _, arg := range args {
		pattern, err := native.ParsePattern(arg, regex)
		if err != nil {
			return nil, err
		}
		names := []string{arg}
		if !pattern.IsName() {
			topics, err := c.Cluster.Topics()
			if err != nil {
				return nil, err
			}
			names = nil
			for _, topic := range topics {
				if !topic.IsInternal() && pattern.Matches(topic.Name) {
					names = append(names, topic.Name)
				}
			}
		}
		if !regex && (strings.ContainsAny(arg, `+^$|([{\`) || len(names) == 0 && strings.Contains(arg, ".")) {
			return nil, fmt.Errorf("no topic matches %s; if that is a regular expression, add --regex", arg)
		}
		if len(names) == 0 {
			return nil, fmt.Errorf("no topic matches %s; patterns do not match internal topics, or those that you may not describe", arg)
		}
		selected = append(selected, slices.DeleteFunc(names, func(name string) bool { return slices.Contains(selected, name) })...)
	}
	return selected, nil
}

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
