package remotelog

import (
	"fmt"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// run holds all the batches that a log has for the offsets [from, to). The zero value stands for no run.
type run struct {
	from, to int64
	data     []byte
}

// source returns its first intact run that ends after an offset.
type source func(offset int64) (run, error)

// batchAt returns the header of the batch that has an offset, or nil.
func (s source) batchAt(offset int64) (found *batch.Header, _ error) {
	r, err := s(offset)
	if err != nil {
		return nil, err
	}

	err = batch.ForEach(r.data, func(h batch.Header, _ []byte) error {
		if h.BaseOffset <= offset && offset < h.NextOffset() {
			found = &h
		}
		return nil
	})
	return found, err
}

// readRun is the source for a remote log. It skips whatever is damaged.
func (a access) readRun(offset int64) (run, error) {
	const blocksPerRun = 4
	a.mode = direct
	for e, err := range a.all(offset) {
		var f *footer
		if err == nil {
			f, err = a.footer(e)
		}
		if isDamage(err) {
			continue
		} else if err != nil {
			return run{}, err
		}

		from := max(offset, e.base, a.p.StartOffset)
		for blocks := f.from(from); len(blocks) > 0; blocks = blocks[1:] {
			x, intact, err := a.downloadBlocks(a.ctx, e.Object, blocks[:min(len(blocks), blocksPerRun)])
			if intact > 0 {
				return run{from, blocks[intact-1].end, x.data}, nil
			} else if !isDamage(err) {
				return run{}, err
			}
			from = blocks[0].end
		}

		// Compaction has left the remaining offsets without batches, which is not a loss.
		if from < e.end {
			return run{from: from, to: e.end}, nil
		}
	}
	return run{}, nil
}

// readLocal is the source for the local log.
func (r *repairer) readLocal(offset int64) (run, error) {
	log := r.o.Local
	if log == nil {
		return run{}, nil
	}
	from, end := max(offset, log.LocalStartOffset()), log.EndOffset()
	if from >= end {
		return run{}, nil
	}

	// Only the first slice is taken. If there is none, the offsets up to the end have no batches.
	result := run{from: from, to: end}
	err := eachSlice(log, from, end, maxExtentBytes, func(s *commitlog.Slice) (bool, error) {
		result.to, result.data = s.NextOffset, make([]byte, s.Len())
		return false, log.CopyVerified(s, result.data, func(int) (bool, error) { return true, nil })
	})
	return result, err
}

// agreeing limits a source to the batches before the first one whose leader epoch is not known to be right.
func (r *repairer) agreeing(s source) source {
	return func(offset int64) (run, error) {
		all, err := s(offset)
		if err != nil {
			return run{}, err
		}

		good := run{from: all.from}
		for rest := all.data; len(rest) > 0; {
			var h batch.Header
			if h, _, rest, err = batch.Next(rest); err != nil {
				return run{}, err
			}
			if h.NextOffset() > offset && h.PartitionLeaderEpoch >= 0 && h.PartitionLeaderEpoch != r.epochAt(h.LastOffset()) {
				if good.to <= max(offset, good.from) {
					return run{}, nil // no good batch ends after the offset
				}
				return good, nil
			}
			good.to, good.data = h.NextOffset(), all.data[:len(all.data)-len(rest)]
		}
		return all, nil
	}
}

// loadCopies returns the sources other than the local log and the damaged segments themselves. It finds them on the first call.
func (r *repairer) loadCopies() (_ []source, err error) {
	if r.copies != nil {
		return r.copies, nil
	}

	var logs []Log
	if r.o.Copies != nil {
		if logs, err = r.o.Copies(); err != nil {
			return nil, err
		}
	}
	if r.original.p != r.p {
		logs = append(logs, r.original)
	}
	r.copies = []source{} // not nil, even if there are none

	// The manifest may list a segment that a repair has replaced since.
	for _, s := range r.segments {
		if !s.damaged || s.ID.IsZero() {
			continue
		}
		for _, o := range r.o.Inventory.linked(linkTo(s.Object)) {
			if h, err := r.o.Inventory.readHead(r.ctx, o); err != nil {
				return nil, err
			} else if h != nil && o != s.Object && h.key.Partition == r.key.Partition {
				logs = append(logs, r.open(h.p).Log)
			} else if h == nil && o != s.Object {
				r.copies = append(r.copies, r.agreeing(r.readDamaged(o, func(run) bool { return true })))
			}
		}
	}

	for _, l := range logs {
		if l.p.Empty() {
			continue
		}
		a := l.access(r.ctx, direct)
		if m, err := a.root(); err == nil {
			r.trust(m.history())
			r.copies = append(r.copies, r.agreeing(a.readRun))
		} else if !isDamage(err) {
			return nil, err
		}
	}

	// Any other damaged object may be a stray upload, so it serves only the offsets to which no link leads.
	for _, w := range r.o.Inventory.damaged {
		follows := slices.ContainsFunc(r.segments, func(s segment) bool { return !s.ID.IsZero() && linkTo(s.Object) == linkIn(w.Object) })
		known := slices.ContainsFunc(r.segments, func(s segment) bool { return s.Object == w.Object })
		if len(r.unlinked) > 0 && !known && (w.key == r.key || (w.key.TopicID.IsZero() && follows)) {
			r.copies = append(r.copies, r.agreeing(r.readDamaged(w.Object, r.isUnlinked)))
		}
	}
	return r.copies, nil
}

// isUnlinked reports whether a run is within a placeholder to whose objects no link leads.
func (r *repairer) isUnlinked(x run) bool {
	return within(r.unlinked, x.to-1) && slices.ContainsFunc(r.segments, func(s segment) bool {
		return s.placeholder() && max(x.from, r.start) >= s.base && x.to <= s.end
	})
}

// readDamaged returns the source for the usable runs of a damaged object that is not among the segments.
func (r *repairer) readDamaged(o Object, usable func(run) bool) source {
	end := int64(math.MaxInt64) // of the last run, once it is known; it saves downloads for later offsets
	return func(offset int64) (joined run, _ error) {
		if offset >= end {
			return run{}, nil
		}

		remains, err := r.salvage(o, -1, math.MaxInt64)
		if err != nil {
			return run{}, err
		}

		end = 0
		for _, next := range remains.runs {
			end = next.to
			wanted := next.to > offset && usable(next)
			if wanted && joined.to == 0 {
				joined = run{next.from, next.to, slices.Clone(next.data)}
			} else if wanted && joined.to == next.from {
				joined.to, joined.data = next.to, append(joined.data, next.data...)
			}
		}
		return joined, nil
	}
}

// salvage returns the intact parts of an object that has the offsets [base, end). base is negative if it is unknown.
func (r *repairer) salvage(o Object, base, end int64) (*remains, error) {
	v := r.o.Inventory
	if err := v.load(r.ctx); err != nil || v.sizes[o] == 0 {
		return new(remains), err
	}
	if err := objstore.CheckMemory(o.Name(r.storageID), v.sizes[o]); err != nil {
		return nil, err
	}

	// Corruption in transit must not be taken for a loss, so two downloads have to agree.
	data := make([]byte, v.sizes[o])
	var seen []uint32
	for range 2 * corruptAttempts {
		if err := r.s.store.Get(r.ctx, o.Name(r.storageID), 0, data); err != nil {
			return nil, err
		}
		crc := checksum(data)
		if slices.Contains(seen, crc) {
			return salvage(data, identity{r.key, o.ID}, base, end, r.plausible), nil
		}
		seen = append(seen, crc)
	}
	return nil, fmt.Errorf("the store returns different contents for each download of %s", o.Name(r.storageID))
}

// plausible reports whether a batch's leader epoch, which its CRC does not cover, may be right.
func (r *repairer) plausible(h *batch.Header) bool {
	if known := r.epochAt(h.LastOffset()); known >= 0 {
		return h.PartitionLeaderEpoch == known
	}
	return h.PartitionLeaderEpoch <= r.p.LastEpoch || h.BaseOffset >= r.p.EndOffset
}
