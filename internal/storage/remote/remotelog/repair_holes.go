package remotelog

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// evidence is what has survived about the transactions in and after a patch.
type evidence struct {
	aborted []commitlog.AbortedTxn
	// unindexed lists the segments whose aborted transactions are unknown, except for the lowest first offset.
	unindexed []span
	// open has the first offsets of the transactions that are open at the end of the evidence, by producer. It is nil if that is unknown.
	open map[int64]int64
}

// gatherEvidence reads the footers that have survived in the patch, and the producer state at or after its end.
func (p *patch) gatherEvidence() (*evidence, error) {
	result := new(evidence)
	for i := p.first; i < p.after; i++ {
		remains, err := p.remainsOf(i)
		if err != nil {
			return nil, err
		}

		segment := p.segments[i]
		if remains.footer != nil {
			result.aborted = append(result.aborted, remains.footer.aborted...)
		}
		if remains.footer == nil || remains.footer.base > segment.base || remains.footer.end < segment.end {
			// A placeholder stands for segments that were not found. Its firstAborted is only a lower bound, which outcome must not
			// take for the start of an aborted transaction.
			if segment.placeholder() {
				segment.firstAborted = -1 // any transaction may have been aborted in it
			}
			result.unindexed = append(result.unindexed, segment.span)
		}
	}

	// If the state at the end of the patch is lost, the evidence extends to the end of the next segment.
	later, err := p.finalProducers()
	if err != nil {
		return nil, err
	}
	if later == nil && p.after < len(p.segments) {
		next := &p.segments[p.after].entry
		f, err := p.footer(next)
		if err != nil {
			return nil, err
		}
		result.aborted = append(result.aborted, f.aborted...)
		if later, err = p.producersAfter(next); err != nil {
			return nil, err
		}
	}

	if later != nil {
		result.open = map[int64]int64{}
		for _, t := range later.Open() {
			result.open[t.ProducerID] = t.TxnStartOffset
		}
	}
	return result, nil
}

// outcome is what happens to a transaction that is open at the start of a hole.
type outcome int

const (
	staysOpen outcome = iota
	commits
	aborts
	unknownOutcome // treated as an abort
)

// outcome determines the fate of a transaction that is open at the start of a hole.
func (e *evidence) outcome(txn commitlog.ProducerState, hole Range) outcome {
	for _, aborted := range e.aborted {
		if aborted.ProducerID == txn.ProducerID && aborted.FirstOffset < hole.From && aborted.LastOffset >= hole.From {
			if aborted.LastOffset >= hole.To {
				return staysOpen
			}
			return aborts
		}
	}
	if first, ok := e.open[txn.ProducerID]; ok && first < hole.From {
		return staysOpen
	}

	// The transaction counts as committed only if it is known to have ended, and no segment without an index may have aborted it.
	result := commits
	if e.open == nil {
		result = unknownOutcome
	}
	for _, span := range e.unindexed {
		if span.end <= hole.From {
			continue
		}
		if span.firstAborted == txn.TxnStartOffset {
			return aborts
		}
		if span.firstAborted < txn.TxnStartOffset {
			result = unknownOutcome
		}
	}
	return result
}

// nextStart returns the first offset of a producer's next transaction that may be aborted, from an offset on.
func (e *evidence) nextStart(producerID, from int64) int64 {
	next := int64(math.MaxInt64)
	if first, ok := e.open[producerID]; ok && first >= from {
		next = first
	}
	for _, a := range e.aborted {
		if a.ProducerID == producerID && a.FirstOffset >= from {
			next = min(next, a.FirstOffset)
		}
	}
	return next
}

// abandon gives up the offsets below to. In their place, it adds the markers of the transactions that end there, and an empty batch,
// which takes a consumer past the hole even at the end of the log.
func (p *patch) abandon(to int64) (err error) {
	if p.evidence == nil {
		if p.evidence, err = p.gatherEvidence(); err != nil {
			return err
		}
	}

	hole := Range{From: p.builder.footer.end, To: to}
	var aborted, committed []commitlog.ProducerState
	for _, txn := range p.builder.producers.Open() {
		switch p.evidence.outcome(txn, hole) {
		case aborts, unknownOutcome:
			aborted = append(aborted, txn)
		case commits:
			committed = append(committed, txn)
		case staysOpen: // it needs no marker
		}
	}

	// Each marker needs an offset of its own in the hole.
	if int64(len(aborted)+len(committed)) > to-hole.From {
		if committed, err = p.withoutLaterCommits(committed, to); err != nil {
			return err
		}
	}
	if int64(len(aborted)+len(committed)) > to-hole.From {
		return p.widen(to)
	}

	// A patch is written only if its plan was accepted, so a hole that is not accepted has appeared since.
	if p.writer != nil && !p.accepts(hole) {
		return errors.New("more records were lost during the repair")
	}
	p.lost = addRange(p.lost, hole.From, hole.To)

	// A consumer would take an abort marker for the end of the producer's next transaction if that started before it.
	slices.SortStableFunc(aborted, func(a, b commitlog.ProducerState) int {
		return cmp.Compare(p.evidence.nextStart(a.ProducerID, hole.From), p.evidence.nextStart(b.ProducerID, hole.From))
	})
	for i, txn := range slices.Concat(aborted, committed) {
		offset := p.builder.footer.end
		if p.evidence.outcome(txn, hole) == unknownOutcome {
			p.undecided = append(p.undecided, commitlog.AbortedTxn{ProducerID: txn.ProducerID, FirstOffset: txn.TxnStartOffset, LastOffset: offset})
		}
		end := batch.EndTxnMarker{Commit: i >= len(aborted), CoordinatorEpoch: max(txn.CoordinatorEpoch, 0)}
		marker := batch.BuildMarker(txn.ProducerID, txn.ProducerEpoch, end, p.timestampMs)
		if err := p.addNew(marker, offset); err != nil {
			return err
		}
	}

	// The sequence numbers of the producers are now out of date.
	if err := p.applyOnly(commitlog.ResetMarker(p.timestampMs)); err != nil {
		return err
	}

	if p.builder.footer.end == to {
		return nil // the markers have filled the hole
	}
	return p.addNew(batch.AppendEmpty(nil, batch.Header{
		MaxTimestamp: p.timestampMs, ProducerID: batch.NoProducerID, ProducerEpoch: batch.NoProducerEpoch, BaseSequence: batch.NoSequence,
	}), to-1)
}

// withoutLaterCommits omits the transactions that need no new marker, because their producer's next one is a commit. It looks
// from an offset up to the next hole or the end of the segment after the patch.
func (p *patch) withoutLaterCommits(open []commitlog.ProducerState, offset int64) ([]commitlog.ProducerState, error) {
	nextIsCommit := map[int64]bool{}
	scan := func(header batch.Header, raw []byte) error {
		if _, seen := nextIsCommit[header.ProducerID]; seen || !header.IsControl() || header.BaseOffset < offset {
			return nil
		}
		m, _, _, err := batch.ParseMarker(raw)
		nextIsCommit[header.ProducerID] = m.Commit
		return err
	}

	for offset < p.to {
		next, err := p.nextRun(offset)
		if err != nil {
			return nil, err
		}
		if next.from > offset {
			break
		}
		if err := batch.ForEach(next.data, scan); err != nil {
			return nil, err
		}
		offset = next.to
	}

	if offset >= p.to && p.after < len(p.segments) {
		e := p.segments[p.after].entry
		object, err := StoredSegment{p.Log, e}.Download(p.ctx)
		if err != nil {
			return nil, err
		}
		if err := batch.ForEach(object[e.position:][:e.bytes], scan); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(open, func(t commitlog.ProducerState) bool { return nextIsCommit[t.ProducerID] }), nil
}

// widen also abandons the batch at the end of a hole that is too small for its markers.
func (p *patch) widen(to int64) error {
	if to == p.to {
		return errNoRoom
	}

	header, err := source(p.nextRun).batchAt(to)
	if err != nil {
		return err
	}
	to++ // if compaction has removed the batch, only that offset is abandoned
	if header != nil {
		to = header.NextOffset()
	}

	// Another hole may follow directly.
	next, err := p.nextRun(to)
	if err != nil {
		return err
	}
	return p.abandon(max(to, next.from))
}

// addNew adds a batch that the repair has created, at the given offset.
func (p *patch) addNew(raw []byte, offset int64) error {
	batch.SetBaseOffset(raw, offset)
	batch.SetLeaderEpoch(raw, max(p.epoch, p.epochAt(offset)))
	return batch.ForEach(raw, p.add)
}

// applyOnly applies a marker to the producer state without storing it.
func (p *patch) applyOnly(marker []byte) error {
	return batch.ForEach(marker, func(h batch.Header, raw []byte) error {
		_, _, err := p.builder.producers.Apply(&h, raw)
		return err
	})
}
