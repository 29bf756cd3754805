package guard

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/bench/operation"
)

// TestGuardedRowsExistAndHaveBaselines catches renamed rows, which the guard would otherwise skip silently.
func TestGuardedRowsExistAndHaveBaselines(t *testing.T) {
	var recorded map[string]float64
	if err := json.Unmarshal(recordedRatios, &recorded); err != nil {
		t.Fatal(err)
	}
	for _, name := range guarded {
		if !slices.ContainsFunc(operation.Rows(), func(r operation.Row) bool { return r.Name == name }) {
			t.Errorf("got no row %q, want one for each guarded name", name)
		}
		if recorded[name] <= 0 {
			t.Errorf("baseline of %q = %v, want a positive ratio", name, recorded[name])
		}
	}
	for _, r := range durableRows() {
		if recorded[r.Name] <= 0 {
			t.Errorf("baseline of %q = %v, want a positive ratio", r.Name, recorded[r.Name])
		}
	}
}
