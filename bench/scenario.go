package main

import (
	"fmt"
	"math"
	"os"
	"slices"
)

// scenario measures several rows in one broker run, because the setup is expensive.
type scenario struct {
	rows []value
	// run measures all rows once, in an empty directory.
	run     func(k kind, dir string) ([]measure, error)
	repeats int  // maximum repetitions; 0 means the value of -pairs
	optIn   bool // run only if it is selected by name
}

// measure is a row's value together with its baseline: the value for a minimal program that does the same work on this
// machine, or NaN if there is none.
type measure struct {
	value, baseline float64
}

// withoutBaseline returns measures that have no baseline.
func withoutBaseline(values ...float64) []measure {
	var out []measure
	for _, v := range values {
		out = append(out, measure{v, math.NaN()})
	}
	return out
}

// value is a row of a scenario. Lower is better, unless atLeast is set.
type value struct {
	name, desc, unit string
	target           float64 // in the row's unit, or a multiple of the baseline's value if relative is set
	relative         bool
	atLeast          bool
}

// scenarios returns all scenarios.
func scenarios() []scenario {
	return []scenario{
		manyPartitions(), veryManyPartitions(), manyReplicas(), failovers(), manyMembers(), recoveries(), compactions(), hostile(),
	}
}

// selected reports whether any of the names matches one of the scenario's rows.
func (s *scenario) selected(names []string) bool {
	if len(names) == 0 {
		return !s.optIn
	}
	return slices.ContainsFunc(s.rows, func(v value) bool { return selects(names, v.name) })
}

// measured holds the values of one repetition of a scenario.
type measured struct {
	rows   []measure
	steady bool
}

// print runs the scenario and prints the named rows, or all rows if none are named.
func (s *scenario) print(k kind, dir string, repeats int, names []string) error {
	if s.repeats > 0 {
		repeats = min(repeats, s.repeats)
	}
	var runs []measured
	for range repeats {
		m, err := s.once(k, dir)
		if err != nil {
			return fmt.Errorf("%s: %w", s.rows[0].name, err)
		}
		runs = append(runs, m)
	}
	steady := slices.DeleteFunc(slices.Clone(runs), func(m measured) bool { return !m.steady })
	dropped := len(runs) - len(steady)
	if len(steady) == 0 {
		steady = runs
	}
	for i, v := range s.rows {
		if selects(names, v.name) {
			v.print(i, steady, dropped, dropped == len(runs))
		}
	}
	return nil
}

// once runs one repetition between two calibrations.
func (s *scenario) once(k kind, parent string) (m measured, err error) {
	before, err := calibrate()
	if err != nil {
		return m, err
	}
	dir, err := os.MkdirTemp(parent, k.name)
	if err != nil {
		return m, err
	}
	m.rows, err = s.run(k, dir)
	if rmErr := os.RemoveAll(dir); err == nil {
		err = rmErr
	}
	if err != nil {
		return m, err
	}
	after, err := calibrate()
	m.steady = before.near(after)
	return m, err
}

func (v *value) print(i int, runs []measured, dropped int, unsteady bool) {
	var values, baselines, ratios []float64
	for _, m := range runs {
		values = append(values, m.rows[i].value)
		baselines = append(baselines, m.rows[i].baseline)
		ratios = append(ratios, m.rows[i].value/m.rows[i].baseline)
	}
	got, target := median(values), fmt.Sprint(v.target)
	if v.relative {
		got, target = median(ratios), fmt.Sprintf("%.2f×", v.target)
	}
	status := "ok"
	switch {
	case v.target == 0:
		status, target = "", "-"
	case v.atLeast && got < v.target:
		status = "below target"
	case !v.atLeast && got > v.target:
		status = "above target"
	}
	if unsteady {
		status += ", unstable machine"
	}
	slices.Sort(values)
	spread := (values[len(values)-1] - values[0]) / 2 / median(values)
	fmt.Printf(lineFormat, v.name, v.desc, v.unit, number(median(baselines)), number(median(values)), number(median(ratios)),
		100*spread, target, dropped, status)
}

// number formats a value, or returns a placeholder for NaN.
func number(f float64) string {
	if math.IsNaN(f) {
		return "-"
	}
	return fmt.Sprintf("%.3f", f)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}
