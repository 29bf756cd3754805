package simulator

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// summary aggregates the results of many runs.
type summary struct {
	runs, failed, events            int
	planned, sent, acked, read, led int
	txns, txnsEnded                 int
	moves, denied                   int
	tier                            TierCounts
	backups                         BackupCounts
	simulated                       time.Duration
	effective                       map[string]int
}

func newSummary() *summary { return &summary{effective: map[string]int{}} }

func (s *summary) add(r Result) {
	s.runs++
	s.events += r.Events
	s.planned += r.Planned
	s.sent += r.Sent
	s.acked += r.Acked
	s.read += r.Read
	s.led += r.Elections
	s.txns += r.Txns
	s.txnsEnded += r.TxnsEnded
	s.moves += r.Moves
	s.denied += r.Denied
	s.tier.add(r.Tier)
	s.backups.add(r.Backups)
	s.simulated += r.Simulated
	for name, n := range r.Effective {
		s.effective[name] += n
	}
}

func (s *summary) line(took time.Duration) string {
	return fmt.Sprintf("%d failed; %.1f simulated hours in %v, %.0f times real time, %d events; "+
		"%d records sent, %d acknowledged, %d read, %d transactions, %d with a known outcome, share group offsets changed "+
		"%d times and rejected %d times, %d elections, %d faults planned: %s",
		s.failed, s.simulated.Hours(), took.Round(time.Millisecond), s.simulated.Seconds()/took.Seconds(),
		s.events, s.sent, s.acked, s.read, s.txns, s.txnsEnded, s.moves, s.denied,
		s.led, s.planned, s.faults())
}

func (s *summary) faults() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(s.effective)) {
		all = append(all, fmt.Sprintf("%s %d", name, s.effective[name]))
	}
	return strings.Join(all, ", ")
}

// checkEffects fails the test if too few faults took effect for the runs to be meaningful.
func (s *summary) checkEffects(t *testing.T) {
	if s.runs < 50 {
		return
	}
	for _, f := range faults() {
		if s.effective[f.name] == 0 {
			t.Errorf("the fault %q never took effect", f.name)
		}
	}
	// In a tiered run, the records of three topics may be deleted or lost, and then do not count as acknowledged.
	if tiered := s.tier.Uploads > 0; (!tiered && s.acked*2 < s.sent) || s.acked*3 < s.sent {
		t.Errorf("only %d of %d records were acknowledged", s.acked, s.sent)
	}
	if s.txnsEnded*2 < s.txns {
		t.Errorf("only %d of %d transactions have a known outcome", s.txnsEnded, s.txns)
	}
	if s.moves < 2*s.runs || s.denied < s.runs {
		t.Errorf("share group offsets were changed %d times in %d runs, and %d changes were rejected", s.moves, s.runs, s.denied)
	}
	if s.led < s.runs {
		t.Errorf("%d elections in %d runs", s.led, s.runs)
	}
}

// checkTiering fails the test if the runs have exercised too little of tiered storage to be meaningful.
func (s *summary) checkTiering(t *testing.T) {
	c := s.tier
	t.Logf("tiered storage: %+v", c)
	if min(c.Uploads, c.Evictions, c.RemoteReads) < s.runs {
		t.Errorf("too little tiering in %d runs: %+v", s.runs, c)
	}
	if s.runs < 50 {
		return
	}
	if min(c.Lookups, c.Deletes, c.Expirations, c.Restores, c.Repairs) < s.runs/4 {
		t.Errorf("too little tiering in %d runs: %+v", s.runs, c)
	}
	for _, f := range tieredFaults() {
		if s.effective[f.name] == 0 {
			t.Errorf("the fault %q never took effect", f.name)
		}
	}
}

// checkBackups fails the test if the runs have exercised too little of backup and restore to be meaningful.
func (s *summary) checkBackups(t *testing.T) {
	c := s.backups
	t.Logf("backups: %+v", c)
	if min(c.Complete, c.Requested, c.Compacted, c.Purges, c.Restores) < s.runs-s.failed {
		t.Errorf("too few backups or restores in %d runs: %+v", s.runs, c)
	}
	if s.runs < 50 {
		return
	}
	if c.UnderLoad < s.runs || slices.ContainsFunc(c.fields(), func(n *int) bool { return *n < s.runs/20 }) {
		t.Errorf("too little of backup and restore was exercised in %d runs: %+v", s.runs, c)
	}
	for _, f := range backupFaults() {
		if s.effective[f.name] == 0 {
			t.Errorf("the fault %q never took effect", f.name)
		}
	}
}

func list(lines []string) string { return "\t" + strings.Join(lines, "\n\t") }
