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
	for entry, err := range a.all(offset) {
		var index *footer
		if err == nil {
			index, err = a.footer(entry)
		}
		if isDamage(err) {
			continue
		}
		if err != nil {
			return run{}, err
		}

		from := max(offset, entry.base, a.pointer.StartOffset)
		for blocks := index.from(from); len(blocks) > 0; blocks = blocks[1:] {
			extent, intact, err := a.downloadBlocks(a.ctx, entry.Object, blocks[:min(len(blocks), blocksPerRun)])
			if intact > 0 {
				return run{from: from, to: blocks[intact-1].end, data: extent.data}, nil
			}
			if !isDamage(err) {
				return run{}, err
			}
			from = blocks[0].end
		}

		// Any offsets after the last block have no batches because of compaction, which is not a loss.
		if from < entry.end {
			return run{from: from, to: entry.end}, nil
		}
	}
	return run{}, nil
}

// readLocal is the source for the local log.
func (r *repairer) readLocal(offset int64) (run, error) {
	log := r.opts.Local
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
		result.to = s.NextOffset
		result.data = make([]byte, s.Len())
		return false, log.CopyVerified(s, result.data, func(int) (bool, error) { return true, nil })
	})
	return result, err
}

// agreeing limits a source to the batches before the first one whose leader epoch is not known to be right.
func (r *repairer) agreeing(src source) source {
	return func(offset int64) (run, error) {
		all, err := src(offset)
		if err != nil {
			return run{}, err
		}

		good := run{from: all.from}
		for rest := all.data; len(rest) > 0; {
			var header batch.Header
			if header, _, rest, err = batch.Next(rest); err != nil {
				return run{}, err
			}
			relevant := header.NextOffset() > offset && header.PartitionLeaderEpoch >= 0
			if relevant && header.PartitionLeaderEpoch != r.epochAt(header.LastOffset()) {
				if good.to <= max(offset, good.from) {
					return run{}, nil // no good batch ends after the offset
				}
				return good, nil
			}
			good.to = header.NextOffset()
			good.data = all.data[:len(all.data)-len(rest)]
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
	if r.opts.Copies != nil {
		if logs, err = r.opts.Copies(); err != nil {
			return nil, err
		}
	}
	if r.original.pointer != r.pointer {
		logs = append(logs, r.original)
	}
	r.copies = []source{} // not nil, even if there are none

	// The manifest may list a segment that a repair has replaced since.
	for _, seg := range r.segments {
		if !seg.damaged || seg.ID.IsZero() {
			continue
		}
		for _, object := range r.opts.Inventory.linked(linkTo(seg.Object)) {
			head, err := r.opts.Inventory.readHead(r.ctx, object)
			switch {
			case err != nil:
				return nil, err
			case object == seg.Object: // the damaged segment itself
			case head == nil:
				anyRun := func(run) bool { return true }
				r.copies = append(r.copies, r.agreeing(r.damagedSource(object, anyRun)))
			case head.key.Partition == r.key.Partition:
				logs = append(logs, r.open(head.pointer).Log)
			}
		}
	}

	for _, log := range logs {
		if log.pointer.Empty() {
			continue
		}
		reader := log.access(r.ctx, direct)
		root, err := reader.root()
		if isDamage(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		r.trust(root.history()) // even a log that has diverged may have batches whose epochs agree
		r.copies = append(r.copies, r.agreeing(reader.readRun))
	}

	// Any other damaged object may be a stray upload, so it serves only the offsets to which no link leads.
	for _, damaged := range r.opts.Inventory.damaged {
		follows := slices.ContainsFunc(r.segments, func(s segment) bool {
			return !s.ID.IsZero() && linkTo(s.Object) == linkIn(damaged.Object)
		})
		ours := damaged.key == r.key || (damaged.key.TopicID.IsZero() && follows)
		known := slices.ContainsFunc(r.segments, func(s segment) bool { return s.Object == damaged.Object })
		if len(r.unlinked) > 0 && ours && !known {
			r.copies = append(r.copies, r.agreeing(r.damagedSource(damaged.Object, r.isUnlinked)))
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

// damagedSource returns the source for the usable runs of a damaged object that is not among the segments.
func (r *repairer) damagedSource(object Object, usable func(run) bool) source {
	end := int64(math.MaxInt64) // of the last run, once it is known; it saves downloads for later offsets
	return func(offset int64) (joined run, _ error) {
		if offset >= end {
			return run{}, nil
		}

		remains, err := r.salvage(object, unknownBase, math.MaxInt64)
		if err != nil {
			return run{}, err
		}

		end = 0
		for _, next := range remains.runs {
			end = next.to
			wanted := next.to > offset && usable(next)
			if wanted && joined.to == 0 {
				joined = run{from: next.from, to: next.to, data: slices.Clone(next.data)}
			} else if wanted && joined.to == next.from {
				joined.to = next.to
				joined.data = append(joined.data, next.data...)
			}
		}
		return joined, nil
	}
}

// salvage returns the intact parts of an object that has the offsets [base, end). base may be unknownBase.
func (r *repairer) salvage(object Object, base, end int64) (*remains, error) {
	inventory := r.opts.Inventory
	if err := inventory.load(r.ctx); err != nil || inventory.sizes[object] == 0 {
		return new(remains), err
	}
	if err := objstore.CheckMemory(object.Name(r.storageID), inventory.sizes[object]); err != nil {
		return nil, err
	}

	// Corruption in transit must not be taken for a loss, so two downloads have to agree.
	data := make([]byte, inventory.sizes[object])
	var seen []uint32
	for range 2 * corruptAttempts {
		if err := r.storage.store.Get(r.ctx, object.Name(r.storageID), 0, data); err != nil {
			return nil, err
		}
		crc := checksum(data)
		if slices.Contains(seen, crc) {
			return salvage(data, identity{r.key, object.ID}, base, end, r.plausible), nil
		}
		seen = append(seen, crc)
	}
	return nil, fmt.Errorf("the store returns different contents for each download of %s", object.Name(r.storageID))
}

// plausible reports whether a batch's leader epoch, which its CRC does not cover, may be right.
func (r *repairer) plausible(h *batch.Header) bool {
	if known := r.epochAt(h.LastOffset()); known >= 0 {
		return h.PartitionLeaderEpoch == known
	}
	return h.PartitionLeaderEpoch <= r.pointer.LastEpoch || h.BaseOffset >= r.pointer.EndOffset
}
