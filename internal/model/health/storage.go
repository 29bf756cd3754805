package health

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// checkPartitions reports offline and under-replicated partitions.
func (e *evaluation) checkPartitions(degraded []Partition) {
	// add reports the partitions that match. option makes kafka-topics list them, and describe supplies the wording.
	add := func(f Finding, option string, matches func(Partition) bool, describe func(f *Finding, names, brokers string)) {
		var names, internal []string
		for _, p := range degraded {
			if !matches(p) {
				continue
			}

			names = append(names, fmt.Sprintf("%s-%d", p.Topic, p.Number))
			if p.Internal {
				internal = append(internal, p.Topic)
			} else {
				f.Topics = append(f.Topics, p.Topic)
			}
			for _, id := range p.Replicas {
				if ((p.Leader < 0 && f.Name == OfflinePartitions) || !slices.Contains(p.ISR, id)) && !slices.Contains(f.Brokers, id) {
					f.Brokers = append(f.Brokers, id)
				}
			}
		}

		if f.Count = len(names); f.Count > 0 {
			slices.Sort(f.Brokers)
			f.Command = []string{"kafka-topics", "--describe", option}
			describe(&f, list(names), nodes("broker", f.Brokers))
			f.Topics = distinct(append(f.Topics, internal...))
			if len(internal) > 0 { // Partitions.Total leaves them out
				f.Summary += fmt.Sprintf(" (%d in internal topics)", len(internal))
			}
			e.add(f)
		}
	}

	add(Finding{Name: OfflinePartitions}, "--unavailable-partitions", func(p Partition) bool { return p.Leader < 0 },
		func(f *Finding, names, brokers string) {
			f.Summary = wording.Count(f.Count, "offline partition")
			f.Cause = "No in-sync replica is available to lead " + names + ", so produce and fetch requests fail."
			f.Remedy = "Bring the replicas on " + brokers + " back online. If they are permanently lost, run an unclean leader election."
		})

	add(Finding{Name: UnderMinISR}, "--under-min-isr-partitions",
		// min.insync.replicas counts only up to the replication factor.
		func(p Partition) bool { return p.Leader >= 0 && len(p.ISR) < min(p.MinISR, len(p.Replicas)) },
		func(f *Finding, names, brokers string) {
			f.Summary = wording.Count(f.Count, "partition") + " below min.insync.replicas"
			f.Cause = "The ISR of " + names + " is smaller than min.insync.replicas, so produce requests with acks=all are rejected."
			f.Remedy = "Bring the replicas on " + brokers + " back in sync."
		})

	add(Finding{Name: UnderReplicated}, "--under-replicated-partitions", func(p Partition) bool { return len(p.ISR) < len(p.Replicas) },
		func(f *Finding, names, brokers string) {
			f.Summary = wording.Count(f.Count, "under-replicated partition")
			f.Cause = "Replicas on " + brokers + " are missing from the ISR of " + names + "."
			f.Remedy = "Replicas rejoin the ISR when they catch up. If they do not, check the logs, disks and network of " + brokers + "."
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
		f := Finding{Name: kind.name, Remedy: kind.remedy, Command: []string{"kafka-log-dirs", "--describe"}}
		var causes []string
		for _, d := range dirs {
			if d.Problem() != kind.name {
				continue
			}
			if !slices.Contains(f.Brokers, d.Broker) {
				f.Brokers = append(f.Brokers, d.Broker)
			}

			state := "has failed"
			if !d.Offline {
				state = fmt.Sprintf("has %s of %s free", wording.FormatBytes(d.Usable), wording.FormatBytes(d.Total))
			}
			if !d.Offline && d.Usable/2 < d.Reserve {
				state += fmt.Sprintf(", and log.dir.reserve.bytes is %s", wording.FormatBytes(d.Reserve))
			}
			causes = append(causes, fmt.Sprintf("Log directory %s on broker %d %s.", d.Path, d.Broker, state))
		}

		if f.Count = len(causes); f.Count > 0 {
			f.Summary, f.Cause = kind.summary+nodes("broker", f.Brokers), sentences(causes)+kind.effect
			e.add(f)
		}
	}
}
