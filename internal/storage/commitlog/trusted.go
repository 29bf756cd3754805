package commitlog

import (
	"io"
	"slices"
	"sync"
)

const (
	// trustMs is how long reads rely on a write or a verification. The bytes are most likely still in the page cache by then.
	trustMs = 15_000
	// extendMs is how long a trusted range may grow. It keeps its time, so that growing does not renew the trust in its start.
	extendMs = 3_000
	// maxTrustedRanges limits the ranges of a segment. The writer and each group of sequential readers need about trustMs/extendMs.
	maxTrustedRanges = 64
)

// trustedRange is a run of whole batches that were written or verified at atMs or soon after.
type trustedRange struct {
	from, to int64 // positions
	next     int64 // offset at position to
	atMs     int64
}

// within reports whether the range is younger than ageMs. The clock may have been set back, which must not extend the trust for long.
func (r *trustedRange) within(ageMs, nowMs int64) bool {
	return max(nowMs-r.atMs, r.atMs-nowMs) < ageMs
}

// trustedRanges holds the parts of a segment that a read need not verify.
type trustedRanges struct {
	// verifyMu is held while a read verifies a chunk, so that readers who reach it together verify it only once.
	verifyMu sync.Mutex

	mu     sync.Mutex
	ranges []trustedRange // oldest first; they may overlap
}

// add records a write or a verification.
func (t *trustedRanges) add(added trustedRange) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.ranges {
		if r := &t.ranges[i]; r.to == added.from && r.within(extendMs, added.atMs) {
			r.to, r.next = added.to, added.next
			return
		}
	}

	t.ranges = slices.DeleteFunc(t.ranges, func(r trustedRange) bool { return !r.within(trustMs, added.atMs) })
	if len(t.ranges) == maxTrustedRanges {
		t.ranges = slices.Delete(t.ranges, 0, 1)
	}
	t.ranges = append(t.ranges, added)
}

// skip advances a position and its offset to the first batch that is not trusted.
func (t *trustedRanges) skip(pos, offset, nowMs int64) (to, next int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for {
		i := slices.IndexFunc(t.ranges, func(r trustedRange) bool { return r.from <= pos && pos < r.to && r.within(trustMs, nowMs) })
		if i < 0 {
			return pos, offset
		}
		pos, offset = t.ranges[i].to, t.ranges[i].next
	}
}

// trusts reports whether a read may return the positions [pos, to) without verifying them.
func (v *segmentView) trusts(pos, to int64) bool {
	trustedTo, _ := v.seg.trusted.skip(pos, Unknown, v.l.env.Now())
	return trustedTo >= to || !v.l.env.VerifyFiles
}

// verifyUntrusted verifies the batches in the positions [pos, to) that are not trusted. The first has the given offset.
// If one is corrupt, it returns ErrCorrupt with the position and offset of that batch. Clients cannot do this for the broker:
// the CRC does not cover offsets and leader epochs, and librdkafka does not check it by default.
func (v *segmentView) verifyUntrusted(r io.ReaderAt, pos, to, offset int64) (intactTo, next int64, err error) {
	for pos < to && err == nil {
		pos, offset, err = v.verifyChunk(r, pos, to, offset)
	}
	return pos, offset, err
}

// verifyChunk is one step of verifyUntrusted. It verifies the first untrusted batches, as many as one read of the file has.
func (v *segmentView) verifyChunk(r io.ReaderAt, pos, to, offset int64) (intactTo, next int64, err error) {
	trusted := &v.seg.trusted
	trusted.verifyMu.Lock()
	defer trusted.verifyMu.Unlock()

	nowMs := v.l.env.Now()
	if pos, offset = trusted.skip(pos, offset, nowMs); pos >= to {
		return pos, offset, nil
	}

	intactTo, next, err = v.intactPrefix(r, pos, offset, to-pos)
	if intactTo > pos {
		trusted.add(trustedRange{from: pos, to: intactTo, next: next, atMs: nowMs})
	} else if err == nil {
		err = v.l.corruptErr(v.seg, pos, next, "batch offset is out of order")
	}
	return intactTo, next, err
}
