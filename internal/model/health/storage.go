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
			for _, id := range p.Replicas {
				if ((p.Leader < 0 && finding.Name == OfflinePartitions) || !slices.Contains(p.ISR, id)) && !slices.Contains(finding.Brokers, id) {
					finding.Brokers = append(finding.Brokers, id)
				}
			}
		}

		if finding.Count = len(names); finding.Count > 0 {
			slices.Sort(finding.Brokers)
			finding.Command = []string{"kafka-topics", "--describe", option}
			describe(&finding, list(names), nodes("broker", finding.Brokers))
			finding.Topics = distinct(append(finding.Topics, internal...))
			if len(internal) > 0 { // Partitions.Total leaves them out
				finding.Summary += fmt.Sprintf(" (%d in internal topics)", len(internal))
			}
			e.add(finding)
		}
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

// lowSpacePercent is the free share of a volume below which it is reported.
const lowSpacePercent = 10

// Problem returns LogDirOffline, DiskFull or DiskLow, or "" if the directory is healthy.
func (d LogDir) Problem() Name {
	switch {
	case d.Offline:
		return LogDirOffline
	case d.Full, d.Total > 0 && d.Usable < max(d.Reserve, 1):
		return DiskFull
	case d.Total > 0 && (d.Usable < d.Total/100*lowSpacePercent || d.Usable-d.Reserve < d.Reserve/10):
		return DiskLow
	}
	return ""
}

func (e *evaluation) checkLogDirs(dirs []LogDir) {
	const freeSpace = "Check first whether other files fill the disk. If the logs do, enlarge it, or reduce retention or delete topics."
	for _, kind := range []struct {
		name                    Name
		summary, effect, remedy string
	}{
		{LogDirOffline, "offline log directory on ", " Its replicas are unavailable.",
			"Check the broker's log for the I/O error, repair or replace the disk, and restart the broker."},
		{DiskFull, "disk full on ", " Produce requests are rejected for the partitions that the broker leads on it.", freeSpace},
		{DiskLow, "low disk space on ", "", freeSpace},
	} {
		finding := Finding{Name: kind.name, Remedy: kind.remedy, Command: []string{"kafka-log-dirs", "--describe"}}
		var causes []string
		for _, dir := range dirs {
			if dir.Problem() != kind.name {
				continue
			}
			if !slices.Contains(finding.Brokers, dir.Broker) {
				finding.Brokers = append(finding.Brokers, dir.Broker)
			}

			state := "has failed"
			if !dir.Offline {
				state = fmt.Sprintf("has %s of %s free", wording.FormatBytes(dir.Usable), wording.FormatBytes(dir.Total))
			}
			if !dir.Offline && dir.Usable/2 < dir.Reserve {
				state += fmt.Sprintf(", and log.dir.reserve.bytes is %s", wording.FormatBytes(dir.Reserve))
			}
			causes = append(causes, fmt.Sprintf("Log directory %s on broker %d %s.", dir.Path, dir.Broker, state))
		}

		if finding.Count = len(causes); finding.Count > 0 {
			finding.Summary, finding.Cause = kind.summary+nodes("broker", finding.Brokers), sentences(causes)+kind.effect
			e.add(finding)
		}
	}
}
