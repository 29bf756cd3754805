package commitlog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// checkInvariants returns the first rule that the log's state in memory breaks. It runs whenever mu is released, except in a release; see
// package invariant. It takes no lock and does no I/O; Check compares the state with the files.
func (l *Log) checkInvariants() error {
	// A failed write leaves its operation half done, because there is no rollback.
	if !l.loaded.Load() || l.failed != nil {
		return nil
	}
	return cmp.Or(l.checkOffsetInvariants(), l.checkSegmentInvariants(), l.checkDerivedInvariants())
}

func (l *Log) checkOffsetInvariants() error {
	start, end := l.start.Load(), l.end.Load()
	durable := l.durableEnd()
	switch {
	case start > end || end > l.next:
		return fmt.Errorf("the start offset %d, end offset %d and next offset %d are out of order", start, end, l.next)
	case end < l.next && len(l.staged.bufs) == 0:
		return fmt.Errorf("offset %d is assigned, but neither staged nor written", end)
	case durable > end:
		return fmt.Errorf("the log counts as durable up to offset %d, but ends at %d", durable, end)
	case l.tier == nil && start < l.localStart():
		return fmt.Errorf("an untiered log has no segment for its start offset %d", start)
	case l.tier != nil && l.tier.marker > start:
		return fmt.Errorf("the tiered marker would raise the start offset from %d to %d", start, l.tier.marker)
	}
	return nil
}

func (l *Log) checkSegmentInvariants() error {
	var active *segment
	for _, seg := range l.segmentList() {
		switch {
		case active != nil && seg.base <= active.base:
			return fmt.Errorf("segment %d follows segment %d", seg.base, active.base)
		case seg.corrupt.Load() != nil && !l.damage.anyCorrupt.Load():
			return fmt.Errorf("segment %d is corrupt, but the log counts as intact", seg.base)
		}
		active = seg
	}

	// The tail changes only under mu, so tailMu is not needed.
	switch {
	case l.tailSeg != active || l.tailEnd != l.end.Load():
		return errors.New("readers see another end of the log than writers")
	case active == nil:
		return nil
	case active.base > l.next:
		return fmt.Errorf("the active segment %d starts after the next offset %d", active.base, l.next)
	case active.entry != nil:
		return fmt.Errorf("the manifest lists the active segment %d as sealed", active.base)
	}
	return nil
}

// checkDerivedInvariants checks the leader epochs and the producer state. It does not compare their offsets with those of the log, because
// they may come from damaged files that have not been verified yet.
func (l *Log) checkDerivedInvariants() error {
	epochs := l.epochs.entries
	for i := 1; i < len(epochs); i++ {
		if epochs[i].epoch <= epochs[i-1].epoch || epochs[i].start <= epochs[i-1].start {
			return fmt.Errorf("the leader epochs %v do not increase", epochs)
		}
	}

	anyUndecided := len(l.unreplicatedTxns) > 0 || (l.producers != nil && len(l.producers.open) > 0)
	switch {
	case anyUndecided && l.txnState.Load() == txnsNone:
		return errors.New("the last stable offset would ignore an undecided transaction")
	case !slices.IsSorted(l.snapshots):
		return fmt.Errorf("the producer snapshots %v are out of order", l.snapshots)
	}
	return nil
}
