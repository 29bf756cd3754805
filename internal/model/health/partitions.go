package health

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// checkPartitions reports offline and under-replicated partitions.
func (e *evaluation) checkPartitions(degraded []Partition) {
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
			offline := p.Leader < 0 && finding.Name == OfflinePartitions
			for _, id := range p.Replicas {
				affected := offline || !slices.Contains(p.ISR, id)
				if affected && !slices.Contains(finding.Brokers, id) {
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
		describe(&finding, shortList(names), nodes("broker", finding.Brokers))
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
		})

	add(Finding{Name: UnderReplicated}, "--under-replicated-partitions", func(p Partition) bool { return len(p.ISR) < len(p.Replicas) },
		func(finding *Finding, names, brokers string) {
			finding.Summary = wording.Count(finding.Count, "under-replicated partition")
			finding.Cause = "Replicas on " + brokers + " are missing from the ISR of " + names + "."
			finding.Remedy = "Replicas rejoin the ISR when they catch up. If they do not, check the logs, disks and network of " + brokers + "."
		})
}
