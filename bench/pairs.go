package main

import (
	"fmt"
	"slices"
)

// pair holds consecutive measurements of the baseline broker and brolga.
type pair struct {
	baseline, brolga float64
}

// result is the result of all pairs of a row.
type result struct {
	pairs   []pair
	dropped int // pairs discarded because the machine's speed changed
	// unsteady is set if no pair was steady, in which case the discarded pairs are used.
	unsteady bool
}

// run measures a row until it has enough steady pairs. If the machine never stabilizes, it returns the pairs collected
// so far.
func (r row) run(baseline, brolga kind, dir string, want int) (result, error) {
	var res result
	var kept []pair // discarded pairs, kept as a fallback
	for len(res.pairs) < want && res.dropped < max(want, 3) {
		p, good, err := r.runPair(baseline, brolga, dir)
		if err != nil {
			return res, fmt.Errorf("%s: %w", r.name, err)
		}
		if good {
			res.pairs = append(res.pairs, p)
		} else {
			res.dropped++
			kept = append(kept, p)
		}
	}
	if len(res.pairs) == 0 {
		res.pairs, res.unsteady = kept, true
	}
	return res, nil
}

func (r row) runPair(baseline, brolga kind, dir string) (p pair, good bool, err error) {
	before, err := calibrate()
	if err != nil {
		return p, false, err
	}
	if p.baseline, err = r.measure(baseline, dir); err != nil {
		return p, false, fmt.Errorf("baseline: %w", err)
	}
	between, err := calibrate()
	if err != nil {
		return p, false, err
	}
	if p.brolga, err = r.measure(brolga, dir); err != nil {
		return p, false, fmt.Errorf("brolga: %w", err)
	}
	after, err := calibrate()
	return p, before.near(between) && between.near(after) && before.near(after), err
}

// median returns the median of a value over all pairs.
func (res *result) median(of func(pair) float64) float64 {
	values := res.sorted(of)
	n := len(values)
	return (values[(n-1)/2] + values[n/2]) / 2
}

// spread returns half the distance between the lowest and the highest value, relative to the
// median.
func (res *result) spread(of func(pair) float64) float64 {
	values := res.sorted(of)
	return (values[len(values)-1] - values[0]) / 2 / res.median(of)
}

func (res *result) sorted(of func(pair) float64) []float64 {
	values := make([]float64, len(res.pairs))
	for i, p := range res.pairs {
		values[i] = of(p)
	}
	slices.Sort(values)
	return values
}

func baselineOf(p pair) float64 { return p.baseline }
func brolgaOf(p pair) float64   { return p.brolga }
func ratioOf(p pair) float64    { return p.brolga / p.baseline }

// score returns the value to compare with the row's target.
func (r row) score(res *result) float64 {
	if r.absolute {
		return res.median(brolgaOf)
	}
	return res.median(ratioOf)
}
