package metrics

// MirrorState is the coordinator's view of a mirror. Times are in seconds. A nil value is unknown, and is not reported.
type MirrorState struct {
	Name string
	// Ended is set after a failover, when the source is no longer contacted.
	Reachable, Ended         bool
	OffsetAge                *float64
	SkippedGroups, Conflicts int
	Topics                   []MirrorTopicState
}

// MirrorTopicState is the part of a MirrorState for one topic.
type MirrorTopicState struct {
	Topic, State                     string
	LagRecords, SourceGrowth         *int64
	LagSeconds, TombstoneAgeRatio    *float64
	Unverified, Error, BlocksOffsets bool
}

// Mirror holds the metrics of cluster mirroring. Nothing is reported unless State has a function.
type Mirror struct {
	CopiedBytes, FetchErrors Counter
	State                    Source[[]MirrorState]
}

func (m *Mirror) collect(out *emitter) {
	mirrors, ok := m.State.call()
	if !ok {
		return
	}

	out.plainCounter("brolga_mirror_copied_bytes_total", "Bytes of record batches that this broker copied from sources.", &m.CopiedBytes)
	out.plainCounter("brolga_mirror_fetch_errors_total", "Failed attempts of this broker to copy a partition.", &m.FetchErrors)
	for i := range mirrors {
		mirrors[i].collect(out)
	}
}

func (s *MirrorState) collect(out *emitter) {
	ofMirror := func(name, help string) *descriptor { return out.desc(name, help, "mirror") }
	ofTopic := func(name, help string) *descriptor { return out.desc(name, help, "mirror", "topic") }

	if !s.Ended {
		reachable := ofMirror("brolga_mirror_source_reachable", "1 if the coordinator can read from the source.")
		out.value(reachable, float64(flag(s.Reachable)), s.Name)
	}
	valueIfKnown(out, ofMirror("brolga_mirror_offset_age_seconds", "Time since the stored group offsets were read."), s.OffsetAge, s.Name)
	out.value(ofMirror("brolga_mirror_skipped_groups", "Source groups whose offsets are not copied."), float64(s.SkippedGroups), s.Name)
	out.value(ofMirror("brolga_mirror_conflicts", "Matching source topics that cannot be copied."), float64(s.Conflicts), s.Name)

	var (
		state      = out.desc("brolga_mirror_topic_state", "1 for the current state of a mirror topic.", "mirror", "topic", "state")
		records    = ofTopic("brolga_mirror_lag_records", "Offsets that the source has and the copy lacks; absent if unknown.")
		seconds    = ofTopic("brolga_mirror_lag_seconds", "Time since the source ended where the copy ends; absent if unknown.")
		unverified = ofTopic("brolga_mirror_unverified", "1 if the topic must be verified before it is promoted.")
		failing    = ofTopic("brolga_mirror_topic_error", "1 while an error in copying the topic is being retried.")
		blocks     = ofTopic("brolga_mirror_offsets_blocked", "1 if the topic delays the mirror's group offsets.")
		tombstones = ofTopic("brolga_mirror_tombstone_age_ratio", "Age of a compacted topic's copy, relative to delete.retention.ms.")
		growth     = ofTopic("brolga_mirror_source_growth_records", "Offsets that the source has added since the topic was promoted.")
	)
	for _, t := range s.Topics {
		out.value(state, 1, s.Name, t.Topic, t.State)
		out.value(unverified, float64(flag(t.Unverified)), s.Name, t.Topic)
		out.value(failing, float64(flag(t.Error)), s.Name, t.Topic)
		out.value(blocks, float64(flag(t.BlocksOffsets)), s.Name, t.Topic)
		valueIfKnown(out, records, t.LagRecords, s.Name, t.Topic)
		valueIfKnown(out, seconds, t.LagSeconds, s.Name, t.Topic)
		valueIfKnown(out, tombstones, t.TombstoneAgeRatio, s.Name, t.Topic)
		valueIfKnown(out, growth, t.SourceGrowth, s.Name, t.Topic)
	}
}

func valueIfKnown[T int64 | float64](out *emitter, d *descriptor, v *T, labels ...string) {
	if v != nil {
		out.value(d, float64(*v), labels...)
	}
}
