package httpproxy

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Routes returns the routes as "METHOD /path".
func Routes() (all []string) {
	for _, rt := range routes() {
		all = append(all, rt.method+" "+strings.TrimSuffix(rt.path, "{$}"))
	}
	return all
}

// Timing holds durations to replace. Those that are 0 keep their defaults.
type Timing struct{ Delivery, Write, Check, IdleSession, IdleStream, IdleUpload time.Duration }

// SetTiming must be called before Listen.
func (s *Server) SetTiming(t Timing) {
	for into, d := range map[*time.Duration]time.Duration{
		&s.timing.delivery: t.Delivery, &s.timing.write: t.Write, &s.timing.check: t.Check,
		&s.timing.idleSession: t.IdleSession, &s.timing.idleStream: t.IdleStream, &s.timing.idleUpload: t.IdleUpload,
	} {
		if d != 0 {
			*into = d
		}
	}
}

// Reserved returns the units of all limits that are in use.
func (s *Server) Reserved() (n int64) {
	for _, l := range []limit{
		s.sessionSlots, s.streamSlots, s.instanceSlots, s.mediumBodies, s.bodyBytes, s.recordSlots,
		s.topicProducers, s.producers, s.fetches, s.responseBytes,
	} {
		n += l.Used()
	}
	if s.oversized.Load() != nil {
		n++
	}
	return n
}

// MoveEventID returns an event ID whose first partition has another offset and epoch.
func MoveEventID(id string, offset int64, epoch int32) string {
	p, _ := parsePosition(id)
	p.cursors[0].offset, p.cursors[0].epoch = offset, epoch
	return p.String()
}

// AgeInstances makes the consumer instances appear to have been unused for d longer.
func (s *Server) AgeInstances(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, in := range s.instances {
		in.usedAt = in.usedAt.Add(-d)
	}
}

// CheckInstances runs the periodic check of each consumer instance now.
func (s *Server) CheckInstances() {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.instances))
	s.mu.Unlock()
	for _, in := range all {
		in.check()
	}
}
