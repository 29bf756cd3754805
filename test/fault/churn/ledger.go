package main

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
)

// ledger tracks committed offsets and records violations of the commit guarantees.
type ledger struct {
	read, commits atomic.Int64

	mu         sync.Mutex
	acked      map[int32]int64 // highest acknowledged commit, by partition
	seen       map[int32]int64 // offset most recently reported by the broker, by partition
	violations []string
}

func newLedger() *ledger { return &ledger{acked: map[int32]int64{}, seen: map[int32]int64{}} }

// addViolation records a violation. The caller must hold mu.
func (l *ledger) addViolation(format string, args ...any) {
	if len(l.violations) < 10 {
		l.violations = append(l.violations, fmt.Sprintf(format, args...))
	}
}

// checkRead checks the offset of the first record that a fetch returned for a partition.
func (l *ledger) checkRead(partition int32, offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if acked := l.acked[partition]; offset < acked {
		l.addViolation("partition %d: offset %d was consumed again after offset %d was committed", partition, offset, acked)
	}
}

// committed records an acknowledged commit.
func (l *ledger) committed(partition int32, offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.commits.Add(1)
	l.acked[partition] = max(l.acked[partition], offset)
}

// snapshot returns a copy of the acknowledged offsets.
func (l *ledger) snapshot() map[int32]int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := make(map[int32]int64, len(l.acked))
	for p, at := range l.acked {
		s[p] = at
	}
	return s
}

// compare checks the group's offsets against a snapshot taken before they were fetched.
func (l *ledger) compare(before map[int32]int64, offsets map[int32]kadm.OffsetResponse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for p, acked := range before {
		o, known := offsets[p]
		switch {
		case !known || o.Err != nil:
			l.addViolation("partition %d: committed offset %d was lost (%v)", p, acked, o.Err)
		case o.At < acked:
			l.addViolation("partition %d: the committed offset is %d, after %d was acknowledged", p, o.At, acked)
		case o.At < l.seen[p]:
			l.addViolation("partition %d: the committed offset decreased from %d to %d", p, l.seen[p], o.At)
		}
		l.seen[p] = max(l.seen[p], o.At)
	}
}

// err returns the violations as an error, or nil if there are none.
func (l *ledger) err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.violations) == 0 {
		return nil
	}
	return fmt.Errorf("%d violations: %v", len(l.violations), l.violations)
}
