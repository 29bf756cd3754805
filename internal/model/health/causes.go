package health

import (
	"cmp"
	"slices"
)

// blameDisks gives a finding about nodes the cause and the remedy of a disk's finding, if that affects all of those nodes. From the
// outside, such a node looks stopped or cut off, but neither starting it nor repairing the network would help.
func (e *evaluation) blameDisks() {
	for _, symptom := range []Name{BrokerDown, BrokerIsolated, BrokerFenced, ControllerDown, BrokerFlapping, FollowerSlow} {
		for _, cause := range []Name{DiskSlow, DiskFull, DiskUnresponsive, DiskFailed} { // the last one wins
			finding, disk := e.Find(symptom), e.Find(cause)
			if finding == nil || disk == nil {
				continue
			}

			unaffected := func(id int32) bool { return !slices.Contains(disk.Brokers, id) }
			if !slices.ContainsFunc(slices.Concat(finding.Brokers, finding.Controllers), unaffected) {
				finding.CausedBy, finding.Cause, finding.Remedy = cause, disk.Cause, disk.Remedy
			}
		}
	}
}

// linkCauses sets CausedBy where a failed broker or disk explains a finding. The findings must be sorted.
func (e *evaluation) linkCauses(brokerCount int) {
	causeOf := map[int32]Name{}
	for _, name := range []Name{BrokerFenced, DiskFull, LogDirOffline, DiskUnresponsive, BrokerIsolated, BrokerDown} { // the last one wins
		if finding := e.Find(name); finding != nil {
			for _, id := range finding.Brokers {
				causeOf[id] = cmp.Or(finding.CausedBy, name)
			}
		}
	}

	// The findings about partitions are sorted before those about groups, so this map is complete when the groups need it.
	unavailable := map[string]Name{} // by topic
	for i := range e.Findings {
		finding := &e.Findings[i]
		switch finding.Name {
		case OfflinePartitions, UnderMinISR, UnderReplicated:
			someSeemHealthy := slices.ContainsFunc(finding.Brokers, func(id int32) bool { return causeOf[id] == "" })
			if len(finding.Brokers) == 0 || someSeemHealthy {
				continue // a broker that seems healthy is a problem of its own
			}
			finding.CausedBy = causeOf[finding.Brokers[0]]
			if finding.Name != UnderReplicated { // under-replication alone leaves a topic available
				for _, topic := range finding.Topics {
					unavailable[topic] = finding.CausedBy
				}
			}
		case NoQuorum:
			if down := e.Find(BrokerDown); down != nil && 2*down.Count >= brokerCount {
				finding.CausedBy = cmp.Or(down.CausedBy, BrokerDown)
			}
		case GroupLate, GroupLateWithoutMembers:
			someAreAvailable := slices.ContainsFunc(finding.Topics, func(topic string) bool { return unavailable[topic] == "" })
			// A group cannot commit while its partition of __consumer_offsets is unavailable. Any partition is taken to be the group's.
			if cause := unavailable["__consumer_offsets"]; cause != "" {
				finding.CausedBy = cause
			} else if len(finding.Topics) > 0 && !someAreAvailable {
				finding.CausedBy = unavailable[finding.Topics[0]]
			}
		case StatusUnknown:
			// An outage explains why data is missing. The first finding is the most severe one.
			if e.Critical() && e.Findings[0].CausedBy == "" {
				finding.CausedBy = e.Findings[0].Name
			}
		default: // no other finding is linked to a cause
		}
	}
}
