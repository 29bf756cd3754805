package faultsweep

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Outcome classifies the effect of a fault.
type Outcome string

// The outcomes, from best to worst. Only the first three are acceptable.
const (
	Correct  Outcome = "correct"  // every answer was correct, and the victim is in sync and leads again
	Stopped  Outcome = "stopped"  // the victim or its directory stopped with an error, and nothing was lost
	Reported Outcome = "reported" // the only copy of some data was lost, and the operator was told
	Stuck    Outcome = "stuck"    // no answer was wrong, but errors persist or the victim does not rejoin
	Wrong    Outcome = "wrong"    // an answer was wrong, without an error
	Spread   Outcome = "spread"   // the other nodes fail or give wrong answers even without the victim
)

// Compared lists the kinds of file that are also tested with Apache Kafka, by group.
var Compared = map[string][]string{
	"Segments": {"plain-0:first.log", "plain-0:middle.log", "plain-0:last.log", "compacted-0:first.log"},
	"Indexes":  {"plain-0:middle.index", "plain-0:middle.timeindex", "plain-0:middle.txnindex"},
	"Checkpoints": {"plain-0:leader-epoch-checkpoint", "data2:log-start-offset-checkpoint", "data2:recovery-point-offset-checkpoint",
		"data2:replication-offset-checkpoint", "data2:cleaner-offset-checkpoint"},
}

// Results counts outcomes by group. It is safe for concurrent use.
type Results struct {
	mu     sync.Mutex
	groups map[string]map[Outcome]int
}

// Add counts one outcome.
func (r *Results) Add(group string, o Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.groups == nil {
		r.groups = map[string]map[Outcome]int{}
	}
	if r.groups[group] == nil {
		r.groups[group] = map[Outcome]int{}
	}
	r.groups[group][o]++
}

// String formats the counts as in test/README.md.
func (r *Results) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var b strings.Builder
	b.WriteString("\n| Files | Correct | Stopped | Reported | Stuck | Wrong | Spread |\n|---|---|---|---|---|---|---|\n")
	for _, group := range slices.Sorted(maps.Keys(r.groups)) {
		n := r.groups[group]
		fmt.Fprintf(&b, "| %s | %d | %d | %d | %d | %d | %d |\n", group, n[Correct], n[Stopped], n[Reported], n[Stuck], n[Wrong], n[Spread])
	}
	return b.String()
}
