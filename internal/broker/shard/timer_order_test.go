package shard

import (
	"container/heap"
	"slices"
	"testing"
)

func TestTimersWithEqualDeadlinesKeepTheirOrder(t *testing.T) {
	rt := NewRuntime(nil)
	defer rt.Close()
	deadlineMs := rt.MonotonicMs() + 3_600_000
	var timers []*timer
	for i := range 8 {
		timers = append(timers, &timer{key: i, index: -1})
		rt.arm(timers[i], deadlineMs)
	}
	rt.disarm(timers[2])
	var got []any
	for len(rt.timers) > 0 {
		got = append(got, heap.Pop(&rt.timers).(*timer).key)
	}
	if want := []any{0, 1, 3, 4, 5, 6, 7}; !slices.Equal(got, want) {
		t.Errorf("the timers are due in the order %v, want %v", got, want)
	}
}
