package scenario

import (
	"math"

	"github.com/brolga-io/brolga/bench/brokers"
)

// Scenario measures several rows in one broker run, because the setup is expensive.
type Scenario struct {
	Rows []Row
	// Run measures all rows once, in an empty directory.
	Run     func(k brokers.Kind, dir string) ([]Measure, error)
	Repeats int  // maximum repetitions; 0 means the value of -pairs
	OptIn   bool // run only if it is selected by name
}

// Measure is a row's value together with its baseline: the value for a minimal program that does the same work on this
// machine, or NaN if there is none.
type Measure struct {
	Value, Baseline float64
}

// withoutBaseline returns measures that have no baseline.
func withoutBaseline(values ...float64) []Measure {
	var out []Measure
	for _, v := range values {
		out = append(out, Measure{v, math.NaN()})
	}
	return out
}

// Row is a row of a scenario. Lower is better, unless AtLeast is set.
type Row struct {
	Name, Desc, Unit string
	Target           float64 // in the row's unit, or a multiple of the baseline's value if Relative is set
	Relative         bool
	AtLeast          bool
}

// All returns all scenarios.
func All() []Scenario {
	return []Scenario{
		ManyPartitions(), veryManyPartitions(), manyReplicas(), Failovers(), manyMembers(), recoveries(), Compactions(), hostile(),
	}
}
