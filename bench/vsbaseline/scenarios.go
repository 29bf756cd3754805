package vsbaseline

import (
	"fmt"
	"os"
	"slices"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/figures"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/scenario"
)

// selected reports whether any of the names matches one of the scenario's rows.
func selected(s scenario.Scenario, names []string) bool {
	if len(names) == 0 {
		return !s.OptIn
	}
	return slices.ContainsFunc(s.Rows, func(v scenario.Row) bool { return options.Selects(names, v.Name) })
}

// measured holds the values of one repetition of a scenario.
type measured struct {
	rows   []scenario.Measure
	steady bool
}

// printScenario runs the scenario and prints the named rows, or all rows if none are named.
func printScenario(s scenario.Scenario, k brokers.Kind, dir string, repeats int, names []string) error {
	if s.Repeats > 0 {
		repeats = min(repeats, s.Repeats)
	}
	var runs []measured
	for range repeats {
		m, err := runOnce(s, k, dir)
		if err != nil {
			return fmt.Errorf("%s: %w", s.Rows[0].Name, err)
		}
		runs = append(runs, m)
	}
	steady := slices.DeleteFunc(slices.Clone(runs), func(m measured) bool { return !m.steady })
	dropped := len(runs) - len(steady)
	if len(steady) == 0 {
		steady = runs
	}
	for i, v := range s.Rows {
		if options.Selects(names, v.Name) {
			printScenarioRow(v, i, steady, dropped, dropped == len(runs))
		}
	}
	return nil
}

// runOnce runs one repetition between two calibrations.
func runOnce(s scenario.Scenario, k brokers.Kind, parent string) (m measured, err error) {
	before, err := machine.Calibrate()
	if err != nil {
		return m, err
	}
	dir, err := os.MkdirTemp(parent, k.Name)
	if err != nil {
		return m, err
	}
	m.rows, err = s.Run(k, dir)
	if rmErr := os.RemoveAll(dir); err == nil {
		err = rmErr
	}
	if err != nil {
		return m, err
	}
	after, err := machine.Calibrate()
	m.steady = before.Near(after)
	return m, err
}

func printScenarioRow(v scenario.Row, i int, runs []measured, dropped int, unsteady bool) {
	var values, baselines, ratios []float64
	for _, m := range runs {
		values = append(values, m.rows[i].Value)
		baselines = append(baselines, m.rows[i].Baseline)
		ratios = append(ratios, m.rows[i].Value/m.rows[i].Baseline)
	}
	got, target := figures.Median(values), fmt.Sprint(v.Target)
	if v.Relative {
		got, target = figures.Median(ratios), fmt.Sprintf("%.2f×", v.Target)
	}
	status := "ok"
	switch {
	case v.Target == 0:
		status, target = "", "-"
	case v.AtLeast && got < v.Target:
		status = "below target"
	case !v.AtLeast && got > v.Target:
		status = "above target"
	}
	if unsteady {
		status += ", unstable machine"
	}
	slices.Sort(values)
	spread := (values[len(values)-1] - values[0]) / 2 / figures.Median(values)
	fmt.Printf(lineFormat, v.Name, v.Desc, v.Unit, number(figures.Median(baselines)), number(figures.Median(values)),
		number(figures.Median(ratios)), 100*spread, target, dropped, status)
}
