package workload

import "math"

// MinRate is the lowest rate that a Search tries, in records per second.
const MinRate = 100

// The factors by which a Search changes the rate at first and at the end.
const (
	firstStep = 1.5
	finalStep = 1.05
)

// Search looks for the highest sustained rate. It raises the rate after a sustained trial and lowers it after a failed
// one, in steps that shrink at each change of direction. Unlike a bisection, it tries failed rates again, so one stall
// of the machine does not cap the result.
type Search struct {
	// Next is the rate of the next trial, in records per second.
	Next float64
	// Best is the highest rate that was sustained, or 0 if none was.
	Best float64

	step   float64
	rising bool
	failed []float64
}

// NewSearch starts a search below an estimate of the maximum throughput.
func NewSearch(estimate float64) *Search {
	return &Search{Next: max(estimate/firstStep, MinRate), step: firstStep}
}

// Record records the outcome of a trial at the rate Next, and updates Next.
func (s *Search) Record(sustained bool) {
	if first := s.Best == 0 && len(s.failed) == 0; !first && sustained != s.rising {
		s.step = max(math.Sqrt(s.step), finalStep)
	}
	s.rising = sustained
	if sustained {
		s.Best = s.Next
		s.Next *= s.step
		return
	}
	s.failed = append(s.failed, s.Next)
	s.Next = max(s.Next/s.step, s.Best*finalStep, MinRate)
}

// Ceiling returns the lowest failed rate above Best, or +Inf if there is none.
func (s *Search) Ceiling() float64 {
	ceiling := math.Inf(1)
	for _, rate := range s.failed {
		if rate > s.Best {
			ceiling = min(ceiling, rate)
		}
	}
	return ceiling
}
