package health

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// missing returns the replicas outside the ISR: either those that a reassignment is adding, or the others.
func (p Partition) missing(adding bool) []int32 {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool {
		return slices.Contains(p.ISR, id) || slices.Contains(p.Adding, id) != adding
	})
}

// checkPartitions reports offline and under-replicated partitions, and those that are being reassigned. facts has the throttles.
func (e *evaluation) checkPartitions(degraded []Partition, facts []BrokerFact) {
	// add reports the partitions that match. option makes kafka-topics list them, and describe supplies the wording.
	add := func(finding Finding, option string, matches func(Partition) bool, describe func(finding *Finding, names, brokers string)) {
		var names, internal []string
		for _, p := range degraded {
			if !matches(p) {
				continue
			}

			names = append(names, fmt.Sprintf("%s-%d", p.Topic, p.Number))
			if p.Internal {
				internal = append(internal, p.Topic)
			} else {
				finding.Topics = append(finding.Topics, p.Topic)
			}

			// None of the replicas of an offline partition is leading it, so even those that its ISR lists are affected.
			affected := p.Replicas
			if finding.Name == UnderMinISR {
				affected = append(p.missing(false), p.missing(true)...)
			} else if finding.Name != OfflinePartitions {
				affected = p.missing(finding.Name == ReplicasMoving)
			}
			for _, id := range affected {
				if !slices.Contains(finding.Brokers, id) {
					finding.Brokers = append(finding.Brokers, id)
				}
			}
		}
		if len(names) == 0 {
			return
		}

		finding.Count = len(names)
		slices.Sort(finding.Brokers)
		finding.Command = []string{"kafka-topics", "--describe", option}
		describe(&finding, shortList(names), wording.Nodes("broker", finding.Brokers))
		finding.Topics = distinct(append(finding.Topics, internal...))
		if len(internal) > 0 { // Partitions.Total leaves them out
			finding.Summary += fmt.Sprintf(" (%d in internal topics)", len(internal))
		}
		e.add(finding)
	}

	add(Finding{Name: OfflinePartitions}, "--unavailable-partitions", func(p Partition) bool { return p.Leader < 0 },
		func(finding *Finding, names, brokers string) {
			finding.Summary = wording.Count(finding.Count, "offline partition")
			finding.Cause = "No in-sync replica is available to lead " + names + ", so produce and fetch requests fail."
			finding.Remedy = "Bring the replicas on " + brokers + " back online. If they are permanently lost, run an unclean leader election."
		})

	add(Finding{Name: UnderMinISR}, "--under-min-isr-partitions",
		// min.insync.replicas counts only up to the replication factor.
		func(p Partition) bool { return p.Leader >= 0 && len(p.ISR) < min(p.MinISR, len(p.Replicas)) },
		func(finding *Finding, names, brokers string) {
			finding.Summary = wording.Count(finding.Count, "partition") + " below min.insync.replicas"
			finding.Cause = "The ISR of " + names + " is smaller than min.insync.replicas, so produce requests with acks=all are rejected."
			finding.Remedy = "Bring the replicas on " + brokers + " back in sync."
			finding.blameThrottles(facts)
		})

	add(Finding{Name: UnderReplicated}, "--under-replicated-partitions", func(p Partition) bool { return len(p.missing(false)) > 0 },
		func(finding *Finding, names, brokers string) {
			finding.Summary = wording.Count(finding.Count, "under-replicated partition")
			finding.Cause = "Replicas on " + brokers + " are missing from the ISR of " + names + "."
			finding.Remedy = "Replicas rejoin the ISR when they catch up. If they do not, check the logs, disks and network of " + brokers + "."
			finding.blameThrottles(facts)
		})

	add(Finding{Name: ReplicasMoving}, "--under-replicated-partitions", func(p Partition) bool { return len(p.missing(true)) > 0 },
		func(finding *Finding, names, brokers string) {
			finding.Summary = wording.CountThat(finding.Count, "partition", "is", "are") + " being reassigned"
			finding.Cause = "A reassignment is copying " + names + " to " + brokers + "."
			finding.Remedy = "The new replicas join the ISR when they catch up."
			finding.Command = []string{"kafka-reassign-partitions", "--list"}
			finding.blameThrottles(facts)
		})
}

// blameThrottles adds the throttles that are holding back the finding's brokers to its cause and its remedy.
func (f *Finding) blameThrottles(facts []BrokerFact) {
	var causes []string
	unexplained := slices.Clone(f.Brokers)
	for _, fact := range facts {
		if fact.Name == UnderReplicated && slices.Contains(f.Brokers, fact.Broker) {
			causes = append(causes, fact.Detail)
			unexplained = slices.DeleteFunc(unexplained, func(id int32) bool { return id == fact.Broker })
		}
	}
	if len(causes) == 0 {
		return
	}

	remedy := "A throttled replica catches up only if the throttle is above the rate of writes. " +
		"To raise it, see docs/operate/balancing.md. During a reassignment, you can also change it on the console's Brokers page."
	if len(unexplained) > 0 {
		remedy = f.Remedy + " " + remedy
	}
	f.Cause, f.Remedy = f.Cause+" "+joinSentences(causes), remedy
}
