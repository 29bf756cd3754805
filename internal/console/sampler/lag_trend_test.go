package sampler

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/console/view"
)

// A group's lag trend ignores its first committed offsets and offset resets.
func TestTrendIgnoresNewAndResetOffsets(t *testing.T) {
	at := time.UnixMilli(1_700_000_000_000)
	ends := func(end int64) *Ends {
		return &Ends{Topics: map[string][]PartitionEnds{"t": {{End: end}, {End: end}, {End: end}}}}
	}
	type observation struct {
		end     int64
		commits []int64 // by partition; -1 means none
	}
	repeat := func(n int, f func(i int) observation) (all []observation) {
		for i := range n {
			all = append(all, f(i))
		}
		return all
	}
	for name, c := range map[string]struct {
		want         view.Trend
		observations []observation
	}{
		"a new group reads an idle topic": {view.TrendFalling, repeat(10, func(i int) observation {
			n := int64(i * 50)
			return observation{1000, []int64{n, max(-1, n-150), max(-1, n-300)}}
		})},
		"unknown at first": {view.TrendSteady, repeat(10, func(i int) observation {
			if i < 5 {
				return observation{1000, nil}
			}
			return observation{1000, []int64{300, 300, 300}}
		})},
		"offset reset": {view.TrendSteady, repeat(10, func(i int) observation {
			return observation{1000, []int64{int64(900 * (1 - i/5)), 1000, 1000}}
		})},
		"caught up with periodic commits": {view.TrendSteady, repeat(20, func(i int) observation {
			n := int64(1000 + i*500)
			return observation{n + int64(i*20), []int64{n - int64(i%3)*50, n, n}}
		})},
		"stopped with a large backlog": {view.TrendGrowing, repeat(13, func(i int) observation {
			return observation{1e9 + int64(i), []int64{0, 0, 0}}
		})},
		"catching up on a large backlog": {view.TrendFalling, repeat(13, func(i int) observation {
			return observation{1e9, []int64{int64(i) * 100, 0, 0}}
		})},
		"falling behind": {view.TrendGrowing, repeat(10, func(i int) observation {
			return observation{1000 + int64(i)*100, []int64{900, 900, 900}}
		})},
	} {
		h := newHistory()
		for i, l := range c.observations {
			now := at.Add(time.Duration(i) * historyStep)
			s := &Group{Name: "g", At: now, Commits: map[TopicPartition]Commit{}}
			for p, offset := range l.commits {
				rate := 0.0
				if i > 0 && offset > 0 && p < len(c.observations[i-1].commits) {
					rate = max(0, float64(offset-c.observations[i-1].commits[p])/historyStep.Seconds())
				}
				if offset >= 0 {
					s.Commits[TopicPartition{"t", int32(p)}] = Commit{Offset: offset, Out: rate}
				}
			}
			h.groups(ends(l.end), &Groups{At: now, Groups: map[string]*Group{"g": s}})
		}
		if got := h.TrendOf("g"); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
