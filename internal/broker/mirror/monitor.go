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
	due  time.Time           // when the next round is
	last map[string]*reports // by mirror, from the last round
	// logged holds the current errors, each of which is logged once.
	logged map[loggedError]bool
}

type loggedError struct{ mirror, topic, text string }

// step collects the reports of all mirrors at most once per interval, and acts on them. See Manager.loop.
func (o *monitor) step(image *metadata.Image) time.Duration {
	m := o.m
	if image.MirrorCount() == 0 || !m.coordinates(image) {
		if o.last != nil {
			*o = monitor{m: m}
			m.lastStatus.Store(new(adminapi.MirrorStatus))
		}
		return untilChanged
	}
	if wait := o.due.Sub(m.o.Sched.Now()); wait > 0 {
		return wait
	}

	before := *o
	o.last, o.logged = map[string]*reports{}, map[loggedError]bool{}
	status := adminapi.MirrorStatus{Coordinator: m.o.BrokerID, MetadataOffset: image.EndOffset()}

	for def := range image.Mirrors() {
		r := m.gather(PeerRequest{Mirror: def.Name})
		o.last[def.Name] = r
		d := r.describeMirror(def, nil, false)

		status.Mirrors = append(status.Mirrors, d)
		o.logErrors(&d, before.logged)

		if def.Throttle > 0 && !def.Ended && before.last[def.Name] != nil {
			o.shareThrottle(def, before.last[def.Name], r)
		}

		if c := m.claimed(def.Name); c != nil {
			if err := c.recordCopied(r); err != nil {
				m.warn("Failed to record the progress of a mirror; retrying", "mirror", def.Name, "err", err)
			}
		}
	}

	m.lastStatus.Store(&status)
	interval := min(time.Second, m.o.Config.OffsetsInterval)
	o.due = m.o.Sched.Now().Add(interval)
	return interval
}

// logErrors logs a mirror's first error, because one cause usually affects all of its topics.
func (o *monitor) logErrors(d *adminapi.Mirror, before map[loggedError]bool) {
	e := loggedError{mirror: d.Name, text: d.Error}
	for i := 0; i < len(d.Topics) && e.text == ""; i++ {
		e.topic, e.text = d.Topics[i].Topic, d.Topics[i].Error
	}

	if e.text != "" && !before[e] {
		o.m.warn("Failed to copy from the source of a mirror; retrying", "mirror", e.mirror, "topic", e.topic, "err", e.text)
	}
	o.logged[e] = true
}

// shareThrottle moves the part of a throttle that some brokers do not use to the others.
func (o *monitor) shareThrottle(def *metadata.Mirror, before, now *reports) {
	const headroom = 1.2
	allowed := float64(def.Throttle) * now.asked.Sub(before.asked).Seconds()

	// A broker's demand is its recent use as a fraction of the throttle, with room to grow. If the throttle has delayed it, or its use
	// is unknown, it could use everything.
	demands := make([]float64, len(now.replies))
	for i, r := range now.replies {
		demands[i] = 1
		j := slices.IndexFunc(before.replies, func(old reply) bool { return old.broker == r.broker && old.err == nil })
		if j >= 0 && r.err == nil && !r.Limited {
			demands[i] = headroom * float64(max(0, r.ThrottledBytes-before.replies[j].ThrottledBytes)) / allowed
		}
	}

	shares := divide(demands)
	o.m.each(len(shares), func(i int) (err error) { // a broker that misses its share falls back to a fixed one
		if now.replies[i].err == nil {
			_, err = o.m.send(now.replies[i].broker, PeerRequest{Mirror: def.Name, Share: shares[i]})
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

func gaugesOf(d *adminapi.Mirror, nowMs int64) metrics.MirrorState {
	s := metrics.MirrorState{Name: d.Name, Reachable: !d.Unreachable, SkippedGroups: len(d.SkippedGroups), Conflicts: len(d.Conflicts)}
	s.Ended = d.State == adminapi.MirrorStopped

	blocked := map[string]bool{}
	for _, i := range d.OffsetObstacles {
		blocked[i.Topic] = true
	}

	for i := range d.Topics {
		t := &d.Topics[i]
		g := metrics.MirrorTopicState{
			Topic: t.Topic, State: t.State, LagRecords: t.LagRecords, LagSeconds: t.LagSeconds, SourceGrowth: t.SourceGrowth,
			Unverified: t.Unverified != "" && t.StoppedMs == 0, Error: t.Error != "", BlocksOffsets: blocked[t.Topic],
		}

		if t.TombstoneAgeSeconds != nil {
			g.TombstoneAgeRatio = new(*t.TombstoneAgeSeconds / max(*t.TombstoneLimitSeconds, time.Millisecond.Seconds()))
		}
		if t.State == adminapi.MirrorMirroring || t.State == adminapi.MirrorFailed {
			// Until offsets have been stored for the first time, they are as old as the mirror.
			s.OffsetAge = cmp.Or(d.OffsetAgeSeconds, new(millis(max(0, nowMs-d.CreatedMs)).Seconds()))
		}
		s.Topics = append(s.Topics, g)
	}
	return s
}
