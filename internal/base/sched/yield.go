package sched

import (
	"runtime"
	"sync/atomic"
)

// computations is the number of running calls of Compute. Like the processors, it belongs to the whole process.
var computations atomic.Int32

// Compute calls f, which may keep its processor for whole time slices.
func Compute(f func()) {
	computations.Add(1)
	defer computations.Add(-1)
	f()
}

// Yield lets the goroutines that are ready run first, and reports whether it did. It does not if calls of Compute may have all
// processors, because the caller would then lose a time slice of 10 ms or more.
func Yield() bool {
	if n := int(computations.Load()); n > 0 && n >= runtime.GOMAXPROCS(0) {
		return false
	}
	runtime.Gosched()
	return true
}
