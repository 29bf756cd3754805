package main

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// ledger tracks the acknowledged records, all of which must be readable.
type ledger struct {
	mu sync.Mutex
	// kept maps the position of each acknowledged record of the kept topic to its value, until the record is audited.
	kept map[position]string
	// count is the number of acknowledged records, and audited is the number that have been verified.
	count, audited int
	wrong          []string             // mismatches found by the audit
	keys           map[string]lastWrite // latest write per key of the compacted topic
}

// position is the position of an acknowledged record.
type position struct {
	partition int32
	offset    int64
}

// lastWrite is the latest write to a key.
type lastWrite struct {
	acked string // "" for a tombstone, or if no write has been acknowledged
	// sent holds later writes with an unknown outcome. Any of them may be the current value.
	sent []string
}

func newLedger() *ledger {
	return &ledger{kept: map[position]string{}, keys: map[string]lastWrite{}}
}

// keep adds an acknowledged record of the kept topic.
func (l *ledger) keep(at position, value string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.kept[at] = value
	l.count++
}

// audit verifies a record read from the kept topic. Records that were never acknowledged are allowed.
func (l *ledger) audit(at position, value string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	want, ok := l.kept[at]
	if !ok {
		return
	}
	if want != value {
		l.wrong = append(l.wrong, fmt.Sprintf("%d@%d is %q, not %q", at.partition, at.offset, value, want))
	}
	delete(l.kept, at)
	l.audited++
}

// send records that a value is being written to a key. Each key has a single writer, which
// waits for the response.
func (l *ledger) send(key, value string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.keys[key]
	k.sent = append(k.sent, value)
	l.keys[key] = k
}

// acknowledge records that the latest write to a key was acknowledged.
func (l *ledger) acknowledge(key, value string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keys[key] = lastWrite{acked: value}
}

// counts returns the numbers for the report.
func (l *ledger) counts() (kept, audited, keys int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.count, l.audited, len(l.keys)
}

// checkKept compares the unaudited acknowledged records with the final content of the topic. The returned error also
// includes mismatches found by the audit.
func (l *ledger) checkKept(found map[position]string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	bad := slices.Clone(l.wrong)
	for at, want := range l.kept {
		if got, ok := found[at]; !ok {
			bad = append(bad, fmt.Sprintf("%d@%d is missing", at.partition, at.offset))
		} else if got != want {
			bad = append(bad, fmt.Sprintf("%d@%d is %q, not %q", at.partition, at.offset, got, want))
		}
	}
	return summarize("acknowledged records", l.count, bad)
}

// checkKeys compares the last acknowledged value of each key with its value in the compacted topic. A key that is
// absent from found is treated as deleted.
func (l *ledger) checkKeys(found map[string]string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var bad []string
	for key, want := range l.keys {
		got := found[key]
		ok := got == want.acked
		for _, s := range want.sent {
			ok = ok || got == s
		}
		if !ok {
			bad = append(bad, fmt.Sprintf("%s is %q, not %q", key, got, want.acked))
		}
	}
	for key := range found {
		if _, known := l.keys[key]; !known {
			bad = append(bad, key+" was never written")
		}
	}
	return summarize("keys", len(l.keys), bad)
}

// summarize returns an error that lists the first few problems, or nil if there are none.
func summarize(what string, of int, bad []string) error {
	const shown = 5
	if len(bad) == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d %s: %s", len(bad), of, what, strings.Join(bad[:min(shown, len(bad))], "; "))
}
