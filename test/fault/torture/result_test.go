package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/fault/torture/schedule"
)

// TestRoundResult verifies that any violation fails a round, and that a round without violations is inconclusive if it had
// too few faults, records or leader changes.
func TestRoundResult(t *testing.T) {
	good := func() *result {
		return &result{Seconds: 60, Families: map[string]int{"kill": 20}, Sent: 100_000, Acked: 90_000, LeaderChanges: 3}
	}
	r := &round{options: &options{rate: 2000, seconds: 60}}
	for name, c := range map[string]struct {
		change func(v *result)
		want   int
	}{
		"good":                       {func(*result) {}, passed},
		"1 of 21 faults ineffective": {func(v *result) { v.Ineffective = []string{"x"} }, passed},
		"2 of 22 faults ineffective": {func(v *result) { v.Ineffective = []string{"x", "y"} }, inconclusive},
		"no faults":                  {func(v *result) { v.Families = nil }, inconclusive},
		"too few acknowledged":       {func(v *result) { v.Acked = 49_000 }, inconclusive},
		"too few sent":               {func(v *result) { v.Sent, v.Acked = 20_000, 20_000 }, inconclusive},
		"no leader changes":          {func(v *result) { v.LeaderChanges = 0 }, inconclusive},
		"harness error":              {func(v *result) { v.HarnessErrors = []string{"x"} }, harnessError},
		"violation":                  {func(v *result) { v.Violations, v.Acked, v.HarnessErrors = []string{"I1"}, 0, []string{"x"} }, failed},
	} {
		v := good()
		c.change(v)
		if got := v.decide(r); got != c.want {
			t.Errorf("%s: %d, want %d (%s)", name, got, c.want, v.Why)
		}
	}
}

// TestCheckedText verifies that the summary lists the checkers that had no input.
func TestCheckedText(t *testing.T) {
	v := &result{}
	if got := v.checkedText(); got != "nothing was checked" {
		t.Error(got)
	}
	v.Checked = map[string]int{"I1": 3, "I19": 0}
	if got := v.checkedText(); got != "3 facts checked" {
		t.Error(got)
	}
	v.Idle = []string{"I19", "I20"}
	if got := v.checkedText(); got != "3 facts checked, no input for I19, I20" {
		t.Error(got)
	}
}

func TestMixesUseKnownFamilies(t *testing.T) {
	known := schedule.Families()
	seen := map[string]bool{}
	for _, m := range mixes() {
		for f := range strings.FieldsSeq(m.families) {
			seen[f] = true
			if !slices.Contains(known, f) {
				t.Errorf("unknown family %s", f)
			}
		}
	}
	for _, f := range known {
		if !seen[f] {
			t.Errorf("no mix includes %s", f)
		}
	}
}
