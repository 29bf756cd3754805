package health

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// lowSpacePercent is the free share of a volume below which it is reported.
const lowSpacePercent = 10

// Problem returns LogDirOffline, DiskFull or DiskLow, or "" if the directory is healthy.
func (d LogDir) Problem() Name {
	sizesKnown := d.Total > 0
	exhausted := d.Usable < max(d.Reserve, 1) // the 1 covers a volume that has no reserve and no free space
	lowForVolume := d.Usable < d.Total/100*lowSpacePercent
	nearReserve := d.Usable-d.Reserve < d.Reserve/10

	switch {
	case d.Offline:
		return LogDirOffline
	case d.Full, sizesKnown && exhausted:
		return DiskFull
	case sizesKnown && (lowForVolume || nearReserve):
		return DiskLow
	}
	return ""
}

// checkLogDirs adds one finding for each kind of problem. The affected brokers complete its summary.
func (e *evaluation) checkLogDirs(dirs []LogDir) {
	const freeSpace = "Check first whether other files fill the disk. If the logs do, enlarge it, or reduce retention or delete topics."
	for _, kind := range []struct {
		name                    Name
		summary, effect, remedy string
	}{
		{
			name:    LogDirOffline,
			summary: "offline log directory on ",
			effect:  " Its replicas are unavailable.",
			remedy:  "Check the broker's log for the I/O error, repair or replace the disk, and restart the broker.",
		},
		{
			name:    DiskFull,
			summary: "disk full on ",
			effect:  " Produce requests are rejected for the partitions that the broker leads on it.",
			remedy:  freeSpace,
		},
		{name: DiskLow, summary: "low disk space on ", remedy: freeSpace},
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
			if dir.Shortage != "" && dir.Full {
				state += ", but " + dir.Shortage
				finding.Remedy = "Check df -i and the quotas of the broker's user and directory. " +
					"Delete other files, raise the quota or enlarge the volume. The broker then resumes by itself."
			}
			cause := fmt.Sprintf("Log directory %s on broker %d %s.", dir.Path, dir.Broker, state)
			if dir.Largest != "" {
				cause += fmt.Sprintf(" Its largest topic is %s (%s).", dir.Largest, wording.FormatBytes(dir.LargestBytes))
				finding.Topics = distinct(append(finding.Topics, dir.Largest))
				finding.Command = []string{"kafka-topics", "--describe"} // brolga's equivalent says when the topic will shrink
			}
			causes = append(causes, cause)
		}

		if len(causes) > 0 {
			finding.Count = len(causes)
			finding.Summary = kind.summary + wording.Nodes("broker", finding.Brokers)
			finding.Cause = joinSentences(causes) + kind.effect
			e.add(finding)
		}
	}
}
