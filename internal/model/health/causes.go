package health

import "slices"

// linkCauses sets CausedBy where a failed broker or disk explains a finding. The findings must be sorted.
func (e *evaluation) linkCauses(brokers int) {
	causeOf := map[int32]Name{}
	for _, name := range []Name{BrokerFenced, DiskFull, LogDirOffline, BrokerIsolated, BrokerDown} { // the last one wins
		if f := e.Find(name); f != nil {
			for _, id := range f.Brokers {
				causeOf[id] = name
			}
		}
	}

	// The findings about partitions are sorted before those about groups, so this map is complete when the groups need it.
	unavailable := map[string]Name{} // by topic
	for i := range e.Findings {
		switch f := &e.Findings[i]; f.Name {
		case OfflinePartitions, UnderMinISR, UnderReplicated:
			if len(f.Brokers) == 0 || slices.ContainsFunc(f.Brokers, func(id int32) bool { return causeOf[id] == "" }) {
				continue // a broker that seems healthy is a problem of its own
			}
			f.CausedBy = causeOf[f.Brokers[0]]
			if f.Name != UnderReplicated { // under-replication alone leaves a topic available
				for _, topic := range f.Topics {
					unavailable[topic] = f.CausedBy
				}
			}
		case NoQuorum:
			if down := e.Find(BrokerDown); down != nil && 2*down.Count >= brokers {
				f.CausedBy = BrokerDown
			}
		case GroupLate, GroupLateWithoutMembers:
			// A group cannot commit anything while its partition of this topic is unavailable.
			if cause := unavailable["__consumer_offsets"]; cause != "" {
				f.CausedBy = cause
			} else if len(f.Topics) > 0 && !slices.ContainsFunc(f.Topics, func(topic string) bool { return unavailable[topic] == "" }) {
				f.CausedBy = unavailable[f.Topics[0]]
			}
		case StatusUnknown:
			// An outage explains why data is missing. The first finding is the most severe one.
			if e.Critical() && e.Findings[0].CausedBy == "" {
				f.CausedBy = e.Findings[0].Name
			}
		default:
		}
	}
}
