package reassign

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/placement"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// runGenerate proposes new replicas for the partitions of the given topics.
func (t *reassignTool) runGenerate() error {
	brokers, err := t.brokerList()
	if err != nil {
		return err
	}
	topics, err := t.topicsToMove()
	if err != nil {
		return err
	}

	current := map[clusterinfo.TopicPartition][]int32{}
	if len(topics) > 0 {
		if current, err = replicasOf(t.admin, topics); err != nil {
			return err
		}
		if err := mustHaveTopics(topics, current); err != nil {
			return err
		}
	}

	racks, err := t.brokerRacks(brokers)
	if err != nil {
		return err
	}
	proposed, err := propose(current, racks, t.env.Random)
	if err != nil {
		return err
	}

	if err := t.printCurrent("Current partition replica assignment\n%s\n\n", current); err != nil {
		return err
	}
	t.env.Outf("Proposed partition reassignment configuration\n%s\n", assignmentJSON(proposed, nil))
	return nil
}

func (t *reassignTool) brokerList() ([]int32, error) {
	text, err := t.set.Value(t.brokers)
	if err != nil {
		return nil, err
	}

	var ids []int32
	for _, word := range strings.Split(text, ",") {
		id, err := strconv.ParseInt(word, 10, 32)
		if err != nil {
			return nil, java.NumberFormat(word)
		}
		ids = append(ids, int32(id))
	}

	if duplicates := repeated(ids); len(duplicates) > 0 {
		return nil, adminCommandFailed("Broker list contains duplicate entries: [" + adminclient.JoinIDs(duplicates, ", ") + "]")
	}
	return ids, nil
}

func (t *reassignTool) topicsToMove() ([]string, error) {
	text, err := t.readFile(t.topicsFile)
	if err != nil {
		return nil, err
	}
	fields, err := versionedJSON(text)
	if err != nil {
		return nil, err
	}

	raw, set := fields["topics"]
	if !set {
		return nil, nil
	}
	items, err := java.JSONValue{Raw: raw}.Array()
	if err != nil {
		return nil, err
	}

	var topics []string
	for _, item := range items {
		fields, err := item.Object()
		if err != nil {
			return nil, err
		}
		name, err := fields.Field("topic")
		if err != nil {
			return nil, err
		}
		topic, err := name.Text()
		if err != nil {
			return nil, err
		}
		topics = append(topics, topic)
	}

	if duplicates := repeated(topics); len(duplicates) > 0 {
		return nil, adminCommandFailed("List of topics to reassign contains duplicate entries: [" + strings.Join(duplicates, ", ") + "]")
	}
	return topics, nil
}

// brokerRacks returns the given brokers with their racks, omitting brokers that do not exist. It fails if only some have a rack.
// With --disable-rack-aware, none has one.
func (t *reassignTool) brokerRacks(brokers []int32) ([]placement.Broker, error) {
	cluster, err := t.admin.DescribeCluster(adminclient.ClusterQuery{})
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	var racks []placement.Broker
	withoutRack := 0
	for _, n := range cluster.Nodes {
		if !slices.Contains(brokers, n.ID) {
			continue
		}
		b := placement.Broker{ID: n.ID}
		if n.Rack != nil && !t.set.Has(t.noRacks) {
			b.Rack = n.Rack
		} else {
			withoutRack++
		}
		racks = append(racks, b)
	}

	if withoutRack != 0 && withoutRack != len(racks) {
		return nil, adminOperationFailed("Not all brokers have rack information. " +
			"Add --disable-rack-aware in command line to make replica assignment without rack information.")
	}
	return racks, nil
}

// propose assigns replicas from scratch. Each topic keeps its number of partitions, and the replication factor of its first
// partition.
func propose(
	current map[clusterinfo.TopicPartition][]int32, racks []placement.Broker, random func(int) int,
) (map[clusterinfo.TopicPartition][]int32, error) {
	proposed := map[clusterinfo.TopicPartition][]int32{}
	partitions := clusterinfo.SortedPartitions(current)
	for len(partitions) > 0 {
		// The partitions are sorted, so each round takes those of one topic.
		topic, factor := partitions[0].Topic, len(current[partitions[0]])
		n := slices.IndexFunc(partitions, func(tp clusterinfo.TopicPartition) bool { return tp.Topic != topic })
		if n < 0 {
			n = len(partitions)
		}

		if err := checkFactor(factor, len(racks)); err != nil {
			return nil, err
		}

		seed := uint64(random(math.MaxInt32))
		placer := placement.New(racks, rand.New(rand.NewPCG(seed, 0)))
		for _, tp := range partitions[:n] {
			proposed[tp] = placer.Place(factor)
		}
		partitions = partitions[n:]
	}
	return proposed, nil
}

// checkFactor returns an error if there are too few brokers for a replication factor.
func checkFactor(factor, brokers int) error {
	text := ""
	switch {
	case brokers == 0:
		text = "All brokers are currently fenced, or have all their log directories cordoned."
	case factor > brokers:
		text = fmt.Sprintf("The target replication factor of %d cannot be reached because only %d broker(s) are registered or some brokers have "+
			"all their log directories cordoned.", factor, brokers)
	default:
		return nil
	}
	return java.BrokerError(int16(wire.InvalidReplicationFactor), &text)
}
