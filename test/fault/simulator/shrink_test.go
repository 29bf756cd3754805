package simulator

import (
	"slices"
	"testing"
	"time"
)

// shrink minimizes a failing run by shortening it and removing faults.
func shrink(t *testing.T, r Run) (Run, []string) {
	var reason []string
	fails := func(try Run) bool {
		result := try.Do(t, nil)
		if len(result.Found) > 0 {
			reason = result.Found
			return true
		}
		return false
	}
	if !fails(r) {
		t.Errorf("%v failed once and then passed: the run is not deterministic", r)
		return r, nil
	}
	for step := r.Span / 2; step >= 250*time.Millisecond; step /= 2 {
		try := r
		try.Span = (r.Span - step).Truncate(time.Millisecond) // the precision of the printed run
		if fails(try) {
			r = try
		}
	}
	r.Only = make([]int, 0, 200)
	for place := range 200 {
		r.Only = append(r.Only, place)
	}
	for size := len(r.Only) / 2; size > 0; size /= 2 {
		for at := 0; at < len(r.Only); {
			try := r
			try.Only = slices.Delete(slices.Clone(r.Only), at, min(at+size, len(r.Only)))
			if fails(try) {
				r = try
			} else {
				at += size
			}
		}
	}
	fails(r)
	return r, reason
}
