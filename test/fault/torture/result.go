package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/brolga-io/brolga/test/fault/torture/schedule"
)

// Minimum values for a conclusive round.
const (
	minEffectiveRatio = 0.95 // fraction of faults that took effect
	minAckedRatio     = 0.50 // fraction of acks=all records that were acknowledged
	minSentRatio      = 0.20 // fraction of planned records that were sent; faults can stall producers for seconds
)

// result is the outcome of a round.
type result struct {
	Seed          uint64         `json:"seed"`
	Shape         string         `json:"shape"`
	Seconds       int            `json:"seconds"`
	Verdict       string         `json:"verdict"`
	Faults        map[string]int `json:"faults"` // effective faults, by name
	Families      map[string]int `json:"families"`
	Missed        int            `json:"missed"`
	Ineffective   []string       `json:"blunt,omitempty"` // faults that had no effect
	Sent          int64          `json:"sent"`
	Acked         int64          `json:"acked"`
	Polled        int            `json:"polled"`
	LeaderChanges int            `json:"leader_changes"`
	Healed        float64        `json:"healed_seconds"`
	Checked       map[string]int `json:"judged,omitempty"` // number of facts checked, by checker
	Idle          []string       `json:"idle,omitempty"`   // checkers that had no input
	Violations    []string       `json:"found,omitempty"`
	Measured      []string       `json:"measured,omitempty"` // record losses that the envelope allows
	Why           string         `json:"why,omitempty"`      // why the round is inconclusive
	HarnessErrors []string       `json:"trouble,omitempty"`
}

// close determines the outcome, prints it, appends it to the results file and returns the exit code.
func (v *result) close(r *round) int {
	v.count(r)
	code := v.decide(r)
	v.Verdict = [...]string{"PASSED", "FAILED", "ERROR", "INCONCLUSIVE"}[code]
	for _, f := range v.Violations {
		r.logf("  %s", f)
	}
	for _, m := range v.Measured {
		r.logf("  allowed: %s", m)
	}
	for _, t := range v.HarnessErrors {
		r.logf("  harness error: %s", t)
	}
	effective := 0
	for _, n := range v.Families {
		effective += n
	}
	r.logf("%s seed %d, %v, %d s: faults: %d effective, %d ineffective, %d skipped; records: %d sent, %d acknowledged, %d read; %d "+
		"leader changes; recovered in %.1f s; %s %s",
		v.Verdict, v.Seed, v.Shape, v.Seconds, effective, len(v.Ineffective), v.Missed, v.Sent, v.Acked, v.Polled, v.LeaderChanges,
		v.Healed, v.checkedText(), v.Why)
	if err := v.append(r.results); err != nil {
		r.logf("%v", err)
		return harnessError
	}
	return code
}

// checkedText summarizes how many facts were checked and lists the checkers that had no input.
func (v *result) checkedText() string {
	if v.Checked == nil {
		return "nothing was checked"
	}
	facts := 0
	for _, n := range v.Checked {
		facts += n
	}
	text := fmt.Sprintf("%d facts checked", facts)
	if len(v.Idle) > 0 {
		text += ", no input for " + strings.Join(v.Idle, ", ")
	}
	return text
}

func (v *result) count(r *round) {
	v.Faults, v.Families, v.Polled = map[string]int{}, map[string]int{}, len(r.h.Polls)
	if r.load != nil {
		v.Sent, v.Acked = r.load.Counts()
	}
	var events []schedule.Event
	if r.nemesis != nil {
		events = r.nemesis.Events()
	}
	for _, e := range events {
		switch {
		case e.Missed:
			v.Missed++
		case e.Effective:
			v.Faults[e.Name]++
			v.Families[e.Family]++
		default:
			v.Ineffective = append(v.Ineffective, e.Name+": "+e.Did)
		}
	}
}

func (v *result) decide(r *round) int {
	effective := 0
	for _, n := range v.Families {
		effective += n
	}
	var why []string
	if all := effective + len(v.Ineffective); effective == 0 || float64(effective) < minEffectiveRatio*float64(all) {
		why = append(why, fmt.Sprintf("%d of %d faults took effect", effective, all))
	}
	if float64(v.Acked) < minAckedRatio*float64(v.Sent) {
		why = append(why, fmt.Sprintf("%d of %d records were acknowledged", v.Acked, v.Sent))
	}
	if least := minSentRatio * float64(r.rate*r.seconds); float64(v.Acked) < least {
		why = append(why, fmt.Sprintf("fewer than %.0f records were acknowledged", least))
	}
	if v.LeaderChanges < max(1, v.Seconds/60) {
		why = append(why, fmt.Sprintf("%d leader changes", v.LeaderChanges))
	}
	if r.tiered() {
		if err := r.evictedRecords(); err != nil {
			why = append(why, err.Error())
		}
	}
	v.Why = strings.Join(why, ", ")
	switch {
	case len(v.Violations) > 0:
		return failed
	case len(v.HarnessErrors) > 0:
		return harnessError
	case len(why) > 0:
		return inconclusive
	}
	return passed
}

// append appends the result to a file that is shared by concurrent rounds.
func (v *result) append(name string) error {
	if name == "" {
		return nil
	}
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	if _, err := f.Write(append(line, '\n')); err != nil {
		return err
	}
	return f.Close()
}
