package main

import (
	"fmt"
	"math"
	"os"
	"slices"
)

// scenario measures several rows with one run of a broker, because its preparation takes long.
type scenario struct {
	rows []value
	// run measures all rows once, in an empty directory.
	run     func(k kind, dir string) ([]measure, error)
	repeats int  // at most; 0 is as many as there are pairs
	asked   bool // runs only when one of its rows is named
}

// measure is the value of a row, together with the value of the simplest program that does the
// same work on this machine, or NaN if there is none.
type measure struct {
	value, floor float64
}

// alone returns measures without a value for comparison.
func alone(values ...float64) []measure {
	var out []measure
	for _, v := range values {
		out = append(out, measure{v, math.NaN()})
	}
	return out
}

// value is a row of a scenario. Lower is better, unless atLeast is set.
type value struct {
	name, what, unit string
	goal             float64 // in the unit; times the floor's value if relative
	relative         bool
	atLeast          bool
}

// scenarios returns the scenarios of the table.
func scenarios() []scenario {
	return []scenario{
		manyPartitions(), veryManyPartitions(), manyReplicas(), failovers(), manyMembers(), recoveries(), compactions(), hostile(),
	}
}

// wants reports whether one of the names selects one of the rows.
func (s *scenario) wants(names []string) bool {
	if len(names) == 0 {
		return !s.asked
	}
	return slices.ContainsFunc(s.rows, func(v value) bool { return slices.Contains(names, v.name) })
}

// measured holds the values of one repetition of a scenario.
type measured struct {
	rows   []measure
	steady bool
}

// print runs the scenario and prints the selected rows, or all.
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
		if len(names) == 0 || slices.Contains(names, v.name) {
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
	var values, floors, ratios []float64
	for _, m := range runs {
		values = append(values, m.rows[i].value)
		floors = append(floors, m.rows[i].floor)
		ratios = append(ratios, m.rows[i].value/m.rows[i].floor)
	}
	got, goal := median(values), fmt.Sprint(v.goal)
	if v.relative {
		got, goal = median(ratios), fmt.Sprintf("%.2f×", v.goal)
	}
	verdict := "ok"
	switch {
	case v.goal == 0:
		verdict, goal = "", "-"
	case v.atLeast && got < v.goal:
		verdict = "below the goal"
	case !v.atLeast && got > v.goal:
		verdict = "above the goal"
	}
	if unsteady {
		verdict += ", machine not steady"
	}
	slices.Sort(values)
	spread := (values[len(values)-1] - values[0]) / 2 / median(values)
	fmt.Printf(lineFormat, v.name, v.what, v.unit, number(median(floors)), number(median(values)), number(median(ratios)),
		100*spread, goal, dropped, verdict)
}

// number formats a value, or returns a placeholder if there is none.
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
