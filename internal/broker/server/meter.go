package server

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Meter receives the measurements of staged requests, whose outcome is known only after their handler has returned.
type Meter struct {
	API *metrics.API
	// Completed counts the final value of a pending error code. It must not block.
	Completed func(code int16)
}

// timing describes the requests of a run.
type timing struct {
	meter *Meter // nil if they are not measured
	began time.Time
	local time.Duration
}

// Measure arranges for the remote, send and total times of the responses to be recorded in m, along with their pending error
// codes. The requests arrived at began, and took local to process.
func (s *StagedResponses) Measure(m *Meter, began time.Time, local time.Duration) {
	s.timing = timing{meter: m, began: began, local: local}
}

// record records n responses that were complete at one time, and sent or dropped at another.
func (t *timing) record(n int, complete, sent time.Time) {
	if t.meter != nil {
		api := t.meter.API
		api.Remote.ObserveN(complete.Sub(t.began)-t.local, int64(n))
		api.Send.ObserveN(sent.Sub(complete), int64(n))
		api.Total.ObserveN(sent.Sub(t.began), int64(n))
	}
}

// timedResponses are consecutive responses of one run.
type timedResponses struct {
	timing
	count int
}
