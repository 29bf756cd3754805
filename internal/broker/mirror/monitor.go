package mirror

import (
	"cmp"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// monitor does the coordinating broker's work that needs only the leaders' reports, so a frozen source cannot delay it: metrics,
// logging, the shares of throttles, and the time up to which topics are copied.
type monitor struct {
	m    *Manager
	due  time.Time                 // when the next round is
	last map[string]*leaderReports // by mirror, from the last round
	// logged holds the current errors, each of which is logged once.
	logged map[loggedError]bool
}

type loggedError struct{ mirror, topic, text string }

// step collects the reports of all mirrors at most once per interval, and acts on them. See Manager.loop.
func (mon *monitor) step(image *metadata.Image) time.Duration {
	m := mon.m
	if image.MirrorCount() == 0 || !m.coordinates(image) {
		if mon.last != nil {
			*mon = monitor{m: m}
			m.lastStatus.Store(new(adminapi.MirrorStatus))
		}
		return untilChanged
	}
	if wait := mon.due.Sub(m.o.Sched.Now()); wait > 0 {
		return wait
	}

	before := *mon
	mon.last, mon.logged = map[string]*leaderReports{}, map[loggedError]bool{}
	status := adminapi.MirrorStatus{Coordinator: m.o.BrokerID, MetadataOffset: image.EndOffset()}

	for def := range image.Mirrors() {
		current := m.gather(PeerRequest{Mirror: def.Name})
		mon.last[def.Name] = current

		described := current.describeMirror(def, nil, false)
		status.Mirrors = append(status.Mirrors, described)
		mon.logErrors(&described, before.logged)

		if def.Throttle > 0 && !def.Ended && before.last[def.Name] != nil {
			mon.shareThrottle(def, before.last[def.Name], current)
		}

		if c := m.claimed(def.Name); c != nil {
			if err := c.recordCopied(current); err != nil {
				m.warn("Failed to record the progress of a mirror; retrying", "mirror", def.Name, "err", err)
			}
		}
	}

	m.lastStatus.Store(&status)
	interval := min(time.Second, m.o.Config.OffsetsInterval)
	mon.due = m.o.Sched.Now().Add(interval)
	return interval
}

// logErrors logs a mirror's first error, because one cause usually affects all of its topics.
func (mon *monitor) logErrors(mirror *adminapi.Mirror, before map[loggedError]bool) {
	first := loggedError{mirror: mirror.Name, text: mirror.Error}
	for i := 0; i < len(mirror.Topics) && first.text == ""; i++ {
		first.topic, first.text = mirror.Topics[i].Topic, mirror.Topics[i].Error
	}

	if first.text != "" && !before[first] {
		mon.m.warn("Failed to copy from the source of a mirror; retrying", "mirror", first.mirror, "topic", first.topic, "err", first.text)
	}
	mon.logged[first] = true
}

// shareThrottle moves the part of a throttle that some brokers do not use to the others.
func (mon *monitor) shareThrottle(def *metadata.Mirror, before, now *leaderReports) {
	const headroom = 1.2
	allowed := float64(def.Throttle) * now.requestedAt.Sub(before.requestedAt).Seconds()

	// A broker's demand is its recent use as a fraction of the throttle, with room to grow. If the throttle has delayed it, or its use
	// is unknown, it could use everything.
	demands := make([]float64, len(now.responses))
	for i, r := range now.responses {
		demands[i] = 1
		j := slices.IndexFunc(before.responses, func(old brokerResponse) bool { return old.broker == r.broker && old.err == nil })
		if j >= 0 && r.err == nil && !r.Limited {
			demands[i] = headroom * float64(max(0, r.ThrottledBytes-before.responses[j].ThrottledBytes)) / allowed
		}
	}

	shares := divide(demands)
	mon.m.parallel(len(shares), func(i int) (err error) { // a broker that misses its share falls back to a fixed one
		if now.responses[i].err == nil {
			_, err = mon.m.send(now.responses[i].broker, PeerRequest{Mirror: def.Name, Share: shares[i]})
		}
		return err
	})
}

// LastStatus returns a recent status without blocking. It is empty unless this broker coordinates, and must not be modified.
func (m *Manager) LastStatus() adminapi.MirrorStatus { return *m.lastStatus.Load() }

func (m *Manager) gauges() (states []metrics.MirrorState) {
	mirrors := m.LastStatus().Mirrors
	for i := range mirrors {
		states = append(states, gaugesOf(&mirrors[i], m.o.Sched.WallMs()))
	}
	return states
}

func gaugesOf(mirror *adminapi.Mirror, nowMs int64) metrics.MirrorState {
	state := metrics.MirrorState{
		Name: mirror.Name, Reachable: !mirror.Unreachable, SkippedGroups: len(mirror.SkippedGroups), Conflicts: len(mirror.Conflicts),
	}
	state.Ended = mirror.State == adminapi.MirrorStopped

	blocked := map[string]bool{}
	for _, i := range mirror.OffsetObstacles {
		blocked[i.Topic] = true
	}

	for i := range mirror.Topics {
		topic := &mirror.Topics[i]
		gauges := metrics.MirrorTopicState{
			Topic: topic.Topic, State: topic.State, LagRecords: topic.LagRecords, LagSeconds: topic.LagSeconds, SourceGrowth: topic.SourceGrowth,
			Unverified: topic.Unverified != "" && topic.StoppedMs == 0, Error: topic.Error != "", BlocksOffsets: blocked[topic.Topic],
		}

		if topic.TombstoneAgeSeconds != nil {
			gauges.TombstoneAgeRatio = new(*topic.TombstoneAgeSeconds / max(*topic.TombstoneLimitSeconds, time.Millisecond.Seconds()))
		}
		if topic.State == adminapi.MirrorMirroring || topic.State == adminapi.MirrorFailed {
			// Until offsets have been stored for the first time, they are as old as the mirror.
			state.OffsetAge = cmp.Or(mirror.OffsetAgeSeconds, new(millis(max(0, nowMs-mirror.CreatedMs)).Seconds()))
		}
		state.Topics = append(state.Topics, gauges)
	}
	return state
}
