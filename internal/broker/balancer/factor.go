package balancer

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// checkFactor rejects invalid parameters for a change of the replication factor.
func (b *Balancer) checkFactor(image *metadata.Image, planned *plan) error {
	if planned.Kind != adminapi.ReplicationFactor {
		if planned.Factor != 0 || len(planned.Topics) > 0 {
			return reject("A %s takes neither topics nor a replication factor.", planned.Kind)
		}
		return nil
	}

	switch brokers := len(b.takeCensus(image).brokers(image, nil)); {
	case planned.Factor < 1 || planned.Factor > brokers:
		return reject("The replication factor must be between 1 and %d, the number of brokers.", brokers)
	case len(planned.Topics) > adminapi.MaxTopics:
		return reject("An operation takes at most %d topics. Use several operations, or --all-topics.", adminapi.MaxTopics)
	}

	for _, name := range planned.Topics {
		topic := image.TopicByName(name)
		if topic == nil {
			// 249 is the length of the longest valid name.
			return wire.Errorf(wire.UnknownTopicOrPartition, "Topic %.249q does not exist.", name)
		}
		// A topic that is already below min.insync.replicas may stay below it, but must not lose replicas.
		if minISR := b.minISR(image, topic); planned.Factor < min(minISR, largestFactor(topic)) {
			return reject("Topic %s has min.insync.replicas=%d. Lower that first: kafka-configs --bootstrap-server HOST:PORT --alter "+
				"--topic %[1]s --add-config min.insync.replicas=%[3]d", name, minISR, planned.Factor)
		}
	}
	return nil
}

// resizes reports whether the plan changes the replication factor of a partition with that many replicas.
func (p *plan) resizes(t *metadata.Topic, replicas int) bool {
	if len(p.Topics) == 0 {
		return replicas < p.Factor
	}
	_, named := slices.BinarySearch(p.Topics, t.Name)
	return named && replicas != p.Factor
}

// describeFactor explains a change of the replication factor. It rejects one that cannot be made in full.
func (b *Balancer) describeFactor(image *metadata.Image, planned *plan, obstacles []string) error {
	if len(obstacles) > 0 {
		return reject("Cannot change the replication factor to %d. %s", planned.Factor, strings.Join(obstacles, " "))
	}

	var (
		raised, lowered []metadata.PartitionID
		kept            []metadata.PartitionID // have more replicas, which a change of all topics does not remove
		belowMinISR     []metadata.PartitionID // are raised from fewer replicas than min.insync.replicas
		noSpare         []metadata.PartitionID // will have no more replicas than min.insync.replicas
		minISRIsOne     []metadata.PartitionID // will have enough replicas for a higher min.insync.replicas
	)
	for topic := range image.Topics() {
		minISR := b.minISR(image, topic)
		for number, part := range topic.Partitions() {
			id, replicas := metadata.PartitionID{TopicID: topic.ID, Partition: number}, len(targetReplicas(part))
			switch {
			case !planned.resizes(topic, replicas):
				if len(planned.Topics) == 0 && replicas > planned.Factor {
					kept = append(kept, id)
				}
				continue
			case replicas > planned.Factor:
				lowered = append(lowered, id)
			default:
				raised = append(raised, id)
				if replicas < minISR {
					belowMinISR = append(belowMinISR, id)
				}
			}

			if planned.Factor <= minISR {
				noSpare = append(noSpare, id)
			} else if minISR == 1 && planned.Factor > 2 {
				minISRIsOne = append(minISRIsOne, id)
			}
		}
	}

	// The first argument of each format names the partitions.
	describe := func(add func(string, ...any), ids []metadata.PartitionID, format string, args ...any) {
		if len(ids) > 0 {
			add(format, append([]any{partitionsText(image, ids)}, args...)...)
		}
	}
	if len(planned.moves) == 0 {
		planned.addStep("Nothing to do: no partition needs a change for replication factor %d.", planned.Factor)
	}
	describe(planned.addStep, raised, "Raise the replication factor of %s to %d.", planned.Factor)
	describe(planned.addStep, lowered, "Lower the replication factor of %s to %d, and delete the other replicas.", planned.Factor)
	describe(planned.warn, kept, "The higher replication factor of %s stays. To lower it, name the topic with --topic.")
	describe(planned.warn, belowMinISR,
		"To keep %s writable, min.insync.replicas of the whole topic is lowered to the old replication factor during the copy.")
	describe(planned.warn, noSpare,
		"Afterwards, the failure of any one replica blocks writes to %s, because min.insync.replicas requires all of them.")
	describe(planned.warn, minISRIsOne,
		"min.insync.replicas is 1 for %s. Raise it to 2 afterwards, so that acknowledged records are on two brokers.")
	return nil
}

// missedPartitions returns the partitions that do not have the replication factor that a job was to give them.
func missedPartitions(image *metadata.Image, j *job) (missed []metadata.PartitionID) {
	p := &plan{BalancePlan: adminapi.BalancePlan{FactorChange: j.FactorChange}}
	for t := range image.Topics() {
		for n, part := range t.Partitions() {
			if p.resizes(t, len(targetReplicas(part))) {
				missed = append(missed, metadata.PartitionID{TopicID: t.ID, Partition: n})
			}
		}
	}
	return missed
}
