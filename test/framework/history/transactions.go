package history

import "time"

// Txn is a transaction. Outcome is the result of its EndTxn, which was sent at the time Asked. If Asked is 0, EndTxn
// was never sent, and none of its records may be visible.
type Txn struct {
	ID                  string // transactional ID
	Instance            int    // producer epoch
	Number              int    // increases with each transaction; also the value that Offset commits
	Values              []string
	Offset              bool
	Begun, Asked, Ended time.Duration
	Commits             bool
	Outcome             Outcome
}

// Takeover is a successful InitProducerId for a transactional ID.
type Takeover struct {
	ID             string
	Instance       int
	Invoked, Ended time.Duration
}

// TxnOffset is the offset that the group of a transactional ID had committed at the end, or
// -1.
type TxnOffset struct {
	ID     string
	Offset int64
}

// visible counts the values of a transaction that are visible to read_committed consumers at
// the end.
func (t *Txn) visible(committed map[string]bool) int {
	n := 0
	for _, v := range t.Values {
		if committed[v] {
			n++
		}
	}
	return n
}

func (h *History) committedValues() map[string]bool {
	values := map[string]bool{}
	for _, p := range h.FinalCommitted {
		values[p.Value] = true
	}
	return values
}

// Isolation checks I9 and I27: a transaction has the same outcome in all partitions and for its offsets, and that
// outcome is the one reported to the producer. Records of open or aborted transactions are never read as committed.
func Isolation(h *History) []string {
	var f found
	committed := h.committedValues()
	newest := map[string]int64{}
	for i := range h.Txns {
		t := &h.Txns[i]
		seen := t.visible(committed)
		switch {
		case t.Asked == 0 || (t.Outcome == OK && !t.Commits):
			if seen > 0 {
				f.add("transaction %d of %s was not committed, and %d of its %d records are read", t.Number, t.ID, seen, len(t.Values))
			}
		case seen != len(t.Values) && (seen > 0 || t.Outcome == OK):
			f.add("transaction %d of %s has %d of its %d records", t.Number, t.ID, seen, len(t.Values))
		}
		if seen > 0 && t.Offset {
			newest[t.ID] = max(newest[t.ID], int64(t.Number))
		}
	}
	for _, p := range h.PollsCommitted {
		if !committed[p.Value] {
			f.add("%s was read as committed at %v@%d and is not at the end", p.Value, p.Partition, p.Offset)
		}
	}
	for _, o := range h.TxnOffsets {
		if max(o.Offset, 0) != newest[o.ID] {
			f.add("the group of %s has the offset of transaction %d, the last one that committed an offset is %d", o.ID, o.Offset, newest[o.ID])
		}
	}
	return f
}

// Fencing checks I11: after another producer has taken over a transactional ID, the old producer cannot commit a
// transaction that it began earlier.
func Fencing(h *History) []string {
	var f found
	committed := h.committedValues()
	for i := range h.Txns {
		t := &h.Txns[i]
		for _, o := range h.Takeovers {
			if o.ID == t.ID && o.Instance != t.Instance && o.Invoked > t.Begun && o.Ended < t.Asked && t.visible(committed) > 0 {
				f.add("transaction %d of %s was committed at %v, after another producer took over at %v", t.Number, t.ID, t.Asked, o.Ended)
			}
		}
	}
	return f
}

func endedTxns(h *History) int {
	n := 0
	for i := range h.Txns {
		if h.Txns[i].Outcome == OK {
			n++
		}
	}
	return n
}

// fencings counts the transactions that were interrupted by another producer.
func fencings(h *History) int {
	n := 0
	for i := range h.Txns {
		t := &h.Txns[i]
		for _, o := range h.Takeovers {
			if o.ID == t.ID && o.Instance != t.Instance && o.Invoked > t.Begun && (t.Asked == 0 || o.Ended < t.Asked) {
				n++
				break
			}
		}
	}
	return n
}
