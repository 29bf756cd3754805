package history

import "fmt"

// Checker checks one invariant of a history.
type Checker struct {
	Name  string // name of the invariant
	Check func(h *History) []string
	// tail means that the check does not apply if acknowledged records may be lost, because their offsets are then
	// reused.
	tail bool
	// facts counts the observations that the checker examines.
	facts func(h *History) int
}

// Checkers lists all checkers.
func Checkers() []Checker {
	return []Checker{
		{"I1 durability", Durability, true, (*History).Acked}, {"I2 offset identity", Identity, true, observations},
		{"I3 no phantom records", PhantomRecords, false, polled}, {"I4 no duplicates", Duplicates, false, idempotent},
		{"I5 order", Order, true, (*History).Acked}, {"I6 contiguous polls", Contiguity, true, ongoing},
		{"I7 high watermark", Watermark, true, watermarks}, {"I8 no read then lost", ReadThenLost, true, func(h *History) int {
			return len(h.Polls)
		}},
		{"I9 isolation", Isolation, true, endedTxns},
		{"I11 fencing", Fencing, false, fencings}, {"I12 group offsets", GroupOffsets, true, fetchedCommits},
		{"I15 replica equality", Replication, false, finalBatches},
		{"I16 one leader per epoch", Leadership, false, terms}, {"I17 metadata linearizable", Linearizability, false, changes},
		{"I18 determinism", Determinism, false, repeated}, {"I19 recovery safety", RecoverySafety, false, func(h *History) int {
			return len(h.Recoveries)
		}},
		{"I20 log start", LogStart, true, countAdvancedStarts}, {"I21 topic identity", TopicIdentity, false, identified},
		{"I24 liveness after heal", Liveness, false, awaited}, {"I25 hygiene", Hygiene, false, grownSamples},
		{"I29 no record skipped", Skipped, true, func(h *History) int {
			return len(h.QueueStarts)
		}}, {"I30 no redelivery after accept", Redelivery, true, func(h *History) int { return len(h.Deliveries) }},
	}
}

// Envelope describes the damage that the faults of a run are allowed to cause.
type Envelope struct {
	// MayLose is set if all nodes lost power simultaneously with log.durability=os, or if there was an unclean leader
	// election. The last acknowledged records may then be missing; only their number is recorded.
	MayLose bool
}

// CheckAll runs all checkers. Violations that the envelope allows are only counted. The output
// of a checker with a very large number of violations is truncated.
func CheckAll(h *History, e Envelope) (found, measured []string) {
	for _, c := range Checkers() {
		messages := truncate(c.Name, c.Check(h))
		if c.tail && e.MayLose {
			measured = append(measured, messages...)
		} else {
			found = append(found, messages...)
		}
	}
	return found, measured
}

// Check is CheckAll for runs in which nothing may be lost.
func (h *History) Check() []string {
	found, _ := CheckAll(h, Envelope{})
	return found
}

func truncate(name string, found []string) []string {
	const most = 5
	var all []string
	for _, f := range found[:min(most, len(found))] {
		all = append(all, name+": "+f)
	}
	if len(found) > most {
		all = append(all, fmt.Sprintf("%s: and %d more", name, len(found)-most))
	}
	return all
}
