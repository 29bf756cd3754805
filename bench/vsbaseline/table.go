package vsbaseline

import (
	"fmt"
	"math"
	"runtime"

	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/operation"
	"github.com/brolga-io/brolga/bench/options"
	"github.com/brolga-io/brolga/bench/scenario"
)

// Run measures and prints the named rows, or all rows if none are named.
func Run(args []string) error {
	o := options.New("bench")
	if err := o.Parse(args); err != nil {
		return err
	}
	names := o.Flags.Args()
	if err := options.CheckNames(names, baselineNames()); err != nil {
		return err
	}
	a, b, err := o.Kinds()
	if err != nil {
		return err
	}
	c, err := machine.Calibrate()
	if err != nil {
		return err
	}
	fmt.Printf("calibration: TCP echo %.1f µs, CRC-32C %.1f GB/s; %d CPUs, load average %s; log.durability=os\n",
		c.EchoMicros, c.CRCGBs, runtime.NumCPU(), machine.LoadAverage())
	fmt.Printf("%-31s %-42s %-15s %9s %9s %7s %7s %6s %8s %s\n",
		"benchmark", "description", "unit", "baseline", "brolga", "ratio", "±", "target", "dropped", "")
	for _, r := range operation.Rows() {
		if !options.Selects(names, r.Name) {
			continue
		}
		res, err := r.Compare(a, b, o.Dir, o.Pairs)
		if err != nil {
			return err
		}
		printOperation(r, &res)
	}
	for _, s := range scenario.All() {
		if !selected(s, names) {
			continue
		}
		if err := printScenario(s, b, o.Dir, o.Pairs, names); err != nil {
			return err
		}
	}
	return nil
}

// baselineNames returns the names of all rows that Run can measure.
func baselineNames() (names []string) {
	for _, r := range operation.Rows() {
		names = append(names, r.Name)
	}
	for _, s := range scenario.All() {
		for _, v := range s.Rows {
			names = append(names, v.Name)
		}
	}
	return names
}

// lineFormat is the format of a table row.
const lineFormat = "%-31s %-42s %-15s %9s %9s %7s %6.0f%% %6s %8d %s\n"

func printOperation(r operation.Row, res *operation.Result) {
	status := "ok"
	if r.Target > 0 && score(r, res) > r.Target {
		status = "above target"
	}
	if res.Unsteady {
		status += ", unstable machine"
	}
	target := fmt.Sprintf("%.2f×", r.Target)
	spread := res.Spread(operation.RatioOf)
	if r.Absolute {
		target = fmt.Sprint(r.Target)
		spread = res.Spread(operation.BrolgaOf)
	}
	if r.Target == 0 {
		target = "none"
	}
	fmt.Printf(lineFormat, r.Name, r.Desc, r.Unit, number(res.Median(operation.BaselineOf)), number(res.Median(operation.BrolgaOf)),
		number(res.Median(operation.RatioOf)), 100*spread, target, res.Dropped, status)
}

// score returns the value to compare with the row's target.
func score(r operation.Row, res *operation.Result) float64 {
	if r.Absolute {
		return res.Median(operation.BrolgaOf)
	}
	return res.Median(operation.RatioOf)
}

// number formats a value, or returns a placeholder for NaN.
func number(f float64) string {
	if math.IsNaN(f) {
		return "-"
	}
	return fmt.Sprintf("%.3f", f)
}
