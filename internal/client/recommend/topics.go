package recommend

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/health"
)

const (
	// maxRepaired limits the topics, or the partitions of a reassignment, that one remedy names. Checking again yields the next ones.
	maxRepaired = 100
	// maxReplicas is the customary limit on the replicas of an Apache Kafka broker.
	maxReplicas = 4000
)

func (c *check) checkTopics() {
	c.checkMinISR()
	c.checkUncleanTopics()
	c.checkSingleReplicas()
	c.checkBelowDefaultFactor()
	c.checkReplicaCounts()

	if len(c.manyProducers) > 0 {
		c.add(health.Finding{
			Name:    "many_producer_ids",
			Summary: "Partitions hold state for thousands of producer IDs: " + firstFew(c.manyProducers),
			Cause:   "An application is probably creating producers repeatedly, and each one uses memory on the brokers.",
			Remedy:  "Reuse the producers in the application. The IDs are forgotten after producer.id.expiration.ms.",
		})
	}
}

// addForTopics adds a recommendation about the topics that match, if any do. describe completes it, given a short list of their names.
func (c *check) addForTopics(
	matches func(*clusterinfo.Topic) bool, describe func(topics []*clusterinfo.Topic, names string) health.Finding,
) {
	var topics []*clusterinfo.Topic
	var names []string
	for _, topic := range c.topics {
		if matches(topic) {
			topics, names = append(topics, topic), append(names, topic.Name)
		}
	}
	if len(topics) == 0 {
		return
	}

	found := describe(topics[:min(len(topics), maxRepaired)], firstFew(names))
	found.Topics = names
	if len(topics) > maxRepaired {
		found.Remedy += " Afterwards, check again for the remaining topics."
	}
	c.add(found)
}

// hasFewerReplicas reports whether any partition of a topic has fewer than n replicas.
func hasFewerReplicas(topic *clusterinfo.Topic, n int) bool {
	return slices.ContainsFunc(topic.Partitions, func(p clusterinfo.Partition) bool { return len(p.Replicas) < n })
}

func (c *check) isBelowMinISR(topic *clusterinfo.Topic) bool {
	return hasFewerReplicas(topic, c.topicConfigs[topic.Name].minISR)
}

// factorForMinISR returns the replication factor that repairs a topic for which isBelowMinISR holds. One replica more than the minimum
// lets a broker restart, and no partition may lose one.
func (c *check) factorForMinISR(topic *clusterinfo.Topic) int {
	return min(c.Brokers, max(recommendedFactor, c.topicConfigs[topic.Name].minISR+1, topic.ReplicationFactor))
}

// checkMinISR reports topics whose min.insync.replicas exceeds their replication factor. The remedy adds replicas, and lowers the
// config only to the number of brokers.
func (c *check) checkMinISR() {
	c.addForTopics(c.isBelowMinISR, func(topics []*clusterinfo.Topic, names string) health.Finding {
		found := health.Finding{
			Name: "min_isr_above_factor", Severity: health.Critical,
			Summary: minISRKey + " exceeds the replication factor of " + names,
			Cause:   "acks=all stores fewer copies than configured, and fails if any replica is down.",
			Remedy:  "Add replicas.",
		}

		byFactor := map[int][]*clusterinfo.Topic{}
		var lowering []string
		for _, topic := range topics {
			factor := c.factorForMinISR(topic)
			byFactor[factor] = append(byFactor[factor], topic)
			if c.topicConfigs[topic.Name].minISR > c.Brokers {
				lowering = append(lowering, c.alterTopic(topic, fmt.Sprint(minISRKey, "=", c.Brokers)))
				found.Remedy = "Add brokers, and then replicas. If the cluster is to stay this small, lower the config to the number of brokers."
			}
		}

		for _, factor := range slices.Sorted(maps.Keys(byFactor)) {
			found.Steps = append(found.Steps, c.addReplicas(factor, byFactor[factor])...)
		}
		found.Steps = append(found.Steps, lowering...)
		return found
	})
}

func (c *check) checkUncleanTopics() {
	isUnclean := func(topic *clusterinfo.Topic) bool { return c.topicConfigs[topic.Name].unclean }
	c.addForTopics(isUnclean, func(topics []*clusterinfo.Topic, names string) health.Finding {
		found := health.Finding{
			Name: "unclean_election_on_topic", Severity: health.Critical,
			Summary: uncleanKey + "=true is set on " + names,
			Cause:   uncleanRisk,
			Remedy:  "Disable it, unless the availability of these topics matters more than their records.",
		}
		for _, topic := range topics {
			found.Steps = append(found.Steps, c.alterTopic(topic, uncleanKey+"=false"))
		}
		return found
	})
}

func (c *check) checkSingleReplicas() {
	isSingle := func(topic *clusterinfo.Topic) bool { return c.Brokers > 1 && hasFewerReplicas(topic, 2) }
	c.addForTopics(isSingle, func(_ []*clusterinfo.Topic, names string) health.Finding {
		return health.Finding{
			Name:    "single_replica",
			Summary: "Topics with a single replica: " + names,
			Cause:   "A broker failure takes their partitions offline, and a disk failure loses data.",
			Remedy:  fmt.Sprintf("Give all topics at least %d replicas.", c.factor()),
			Steps:   c.addReplicas(c.factor(), c.topics),
		}
	})
}

// checkBelowDefaultFactor reports the topics that have fewer replicas than a new one would get, as happens when brokers join later.
// Internal topics have their own settings, and checkSingleReplicas reports the more urgent cases.
func (c *check) checkBelowDefaultFactor() {
	factor := 0
	for _, node := range c.Nodes {
		factor = max(factor, min(node.Number(defaultFactorKey), c.Brokers))
	}

	isBelow := func(topic *clusterinfo.Topic) bool {
		return !topic.Internal && hasFewerReplicas(topic, factor) && !hasFewerReplicas(topic, 2)
	}
	c.addForTopics(isBelow, func(topics []*clusterinfo.Topic, names string) health.Finding {
		return health.Finding{
			Name:    "below_default_factor",
			Summary: "Topics with fewer replicas than a new topic gets: " + names,
			Cause:   "They survive fewer failures of brokers and disks.",
			Remedy:  fmt.Sprintf("Give them %d replicas.", factor),
			Steps:   c.addReplicas(factor, topics),
		}
	})
}

// checkReplicaCounts reports the brokers with too many replicas.
func (c *check) checkReplicaCounts() {
	counts := map[int32]int{}
	for _, topic := range c.topics {
		for _, p := range topic.Partitions {
			for _, id := range p.Replicas {
				counts[id]++
			}
		}
	}

	for _, id := range c.running {
		if counts[id] > maxReplicas {
			c.add(health.Finding{
				Name: "many_replicas", Brokers: []int32{id},
				Summary: fmt.Sprintf("A broker hosts more than %d replicas", maxReplicas),
				Cause:   "Failover is slower, and the broker needs more memory and file descriptors.",
				Remedy:  "Add a broker and move partitions to it, or delete unused topics.",
			})
		}
	}
}

// alterTopic returns the command that sets a config of a topic.
func (c *check) alterTopic(topic *clusterinfo.Topic, assignment string) string {
	return c.Command("topic alter") + " --set " + assignment + " " + wording.ShellOperands(topic.Name)
}

// addReplicas returns the commands that raise the replication factor of those topics that have a lower one.
func (c *check) addReplicas(factor int, topics []*clusterinfo.Topic) (commands []string) {
	var names []string
	for _, topic := range topics {
		if hasFewerReplicas(topic, factor) {
			names = append(names, topic.Name)
		}
	}

	switch {
	case len(names) == 0:
		return nil
	case factor > len(c.running):
		commands = append(commands, "# Start the brokers that are down first.")
	}
	if !c.hasBalancer {
		return append(commands, c.reassign(factor, topics)...)
	}

	selection := "--all-topics"
	if len(topics) < len(c.topics) {
		selection = "--topic=" + wording.ShellQuote(strings.Join(names, ","))
	}
	return append(commands, c.Command(fmt.Sprintf("cluster replication-factor %d %s", factor, selection)))
}

// reassign is addReplicas for a cluster without brolga's balancer.
func (c *check) reassign(factor int, topics []*clusterinfo.Topic) []string {
	type move struct {
		clusterinfo.TopicPartition
		Replicas []int32 `json:"replicas"`
	}

	var moves []move
	for _, topic := range topics {
		// A reassignment can also remove replicas, so it must not undo the remedy of checkMinISR.
		factor := factor
		if c.isBelowMinISR(topic) {
			factor = c.factorForMinISR(topic)
		}

		for number, p := range topic.Partitions {
			replicas := slices.Clone(p.Replicas)
			for i := range c.registered {
				id := c.registered[(len(moves)+i)%len(c.registered)] // each partition starts at another broker
				if len(replicas) < factor && !slices.Contains(replicas, id) {
					replicas = append(replicas, id)
				}
			}
			if len(replicas) > len(p.Replicas) {
				moves = append(moves, move{clusterinfo.TopicPartition{Topic: topic.Name, Partition: int32(number)}, replicas})
			}
		}
	}

	// Encoding strings and numbers cannot fail.
	plan, _ := json.Marshal(map[string]any{"version": 1, "partitions": moves[:min(len(moves), maxRepaired)]})
	commands := []string{
		"echo " + wording.ShellQuote(string(plan)) + " > more-replicas.json",
		// An earlier remedy may have started a reassignment.
		c.Tool("kafka-reassign-partitions") + " --execute --additional --reassignment-json-file more-replicas.json",
		"# Before you go on, wait until kafka-reassign-partitions --list shows no reassignment.",
	}
	if len(moves) > maxRepaired {
		commands = append(commands, fmt.Sprintf("# This covers the first %d partitions. Check again for the rest.", maxRepaired))
	}
	return commands
}
