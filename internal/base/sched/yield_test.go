package sched

import (
	"runtime"
	"testing"
)

func TestYieldNeedsAProcessorWithoutAComputation(t *testing.T) {
	var check func(free int)
	check = func(free int) {
		if free > 0 {
			Compute(func() { check(free - 1) })
		}
		if got, want := Yield(), free > 0; got != want {
			t.Errorf("with %d free processors, Yield returned %v, want %v", free, got, want)
		}
	}
	check(runtime.GOMAXPROCS(0))
}
