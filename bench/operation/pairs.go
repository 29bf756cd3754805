package operation

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/machine"
)

// Pair holds consecutive measurements of the baseline broker and brolga.
type Pair struct {
	baseline, brolga float64
}

// Result is the result of all pairs of a row.
type Result struct {
	pairs   []Pair
	Dropped int // pairs discarded because the machine's speed changed
	// Unsteady is set if no pair was steady, in which case the discarded pairs are used.
	Unsteady bool
}

// Compare measures a row until it has enough steady pairs. If the machine never stabilizes, it returns the pairs collected
// so far.
func (r Row) Compare(baseline, brolga brokers.Kind, dir string, want int) (Result, error) {
	var res Result
	var kept []Pair // discarded pairs, kept as a fallback
	for len(res.pairs) < want && res.Dropped < max(want, 3) {
		p, good, err := r.runPair(baseline, brolga, dir)
		if err != nil {
			return res, fmt.Errorf("%s: %w", r.Name, err)
		}
		if good {
			res.pairs = append(res.pairs, p)
		} else {
			res.Dropped++
			kept = append(kept, p)
		}
	}
	if len(res.pairs) == 0 {
		res.pairs, res.Unsteady = kept, true
	}
	return res, nil
}

func (r Row) runPair(baseline, brolga brokers.Kind, dir string) (p Pair, good bool, err error) {
	before, err := machine.Calibrate()
	if err != nil {
		return p, false, err
	}
	if p.baseline, err = r.Measure(baseline, dir); err != nil {
		return p, false, fmt.Errorf("baseline: %w", err)
	}
	between, err := machine.Calibrate()
	if err != nil {
		return p, false, err
	}
	if p.brolga, err = r.Measure(brolga, dir); err != nil {
		return p, false, fmt.Errorf("brolga: %w", err)
	}
	after, err := machine.Calibrate()
	return p, before.Near(between) && between.Near(after) && before.Near(after), err
}

// Median returns the median of a value over all pairs.
func (res *Result) Median(of func(Pair) float64) float64 {
	values := res.sorted(of)
	n := len(values)
	return (values[(n-1)/2] + values[n/2]) / 2
}

// Spread returns half the distance between the lowest and the highest value, relative to the
// median.
func (res *Result) Spread(of func(Pair) float64) float64 {
	values := res.sorted(of)
	return (values[len(values)-1] - values[0]) / 2 / res.Median(of)
}

func (res *Result) sorted(of func(Pair) float64) []float64 {
	values := make([]float64, len(res.pairs))
	for i, p := range res.pairs {
		values[i] = of(p)
	}
	slices.Sort(values)
	return values
}

// BaselineOf returns the baseline broker's value.
func BaselineOf(p Pair) float64 { return p.baseline }

// BrolgaOf returns brolga's value.
func BrolgaOf(p Pair) float64 { return p.brolga }

// RatioOf returns brolga's value divided by the baseline broker's.
func RatioOf(p Pair) float64 { return p.brolga / p.baseline }
