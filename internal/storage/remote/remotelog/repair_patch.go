package remotelog

import (
	"cmp"
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// errNoRoom indicates that a hole and the records after it have fewer offsets than there are transactions to abort.
var errNoRoom = errors.New("too few offsets are left to abort the transactions whose outcome is lost; " +
	"delete the records of those transactions with kafka-delete-records")

// patch rebuilds the damaged segments from first up to after.
type patch struct {
	*repairer
	first, after int     // indexes in segments
	writer       *writer // nil while planning

	from, to    int64   // the offsets [from, to)
	builder     builder // the segment that is being filled; its end is the next offset
	epoch       int32   // of the last batch
	timestampMs int64   // the largest so far

	salvaged int // index of the segment whose remains are in current
	current  *remains
	evidence *evidence // nil until there is a hole

	lost      []Range                // the holes
	undecided []commitlog.AbortedTxn // the transactions that were aborted because their outcome is lost
}

// producersBefore returns the producer state at the start of the ith segment. The first one needs none, because the records that it
// would describe have been deleted.
func (r *repairer) producersBefore(i int) (*commitlog.ProducerReplay, error) {
	if i == 0 {
		return commitlog.DetachedReplay(commitlog.EmptyProducerSnapshot())
	}
	return r.producersAfter(&r.segments[i-1].entry)
}

// build goes through the patch's offsets, taking the batches of which there is a copy and abandoning the rest. It stores the new
// segments only if the patch has a writer, so the same code also plans the repair.
func (p *patch) build() error {
	p.from = max(p.start, p.segments[p.first].base)
	p.to = p.segments[p.after-1].end
	p.epoch = max(0, p.epochAt(p.from-1))
	if p.first > 0 {
		p.timestampMs = max(0, p.segments[p.first-1].maxTimestamp)
	}

	producers, err := p.producersBefore(p.first)
	if err != nil {
		return err
	}
	p.builder = builder{producers: producers, footer: footer{base: p.from, end: p.from}}

	for p.builder.footer.end < p.to {
		next, err := p.nextRun(p.builder.footer.end)
		if err != nil {
			return err
		}
		if next.from > p.builder.footer.end {
			err = p.abandon(next.from)
		} else {
			err = p.addRun(next)
		}
		if err != nil {
			return err
		}
	}

	// The original producer state is preferred, because the replayed one lacks the batches in the holes.
	exact, err := p.finalProducers()
	if err != nil {
		return err
	}
	p.builder.producers = cmp.Or(exact, p.builder.producers)
	return p.flush()
}

// remainsOf returns the intact parts of the ith segment. Only the last result is kept, because it holds the whole object.
func (p *patch) remainsOf(i int) (_ *remains, err error) {
	if p.current == nil || p.salvaged != i {
		segment := &p.segments[i]
		p.salvaged = i
		p.current, err = p.salvage(segment.Object, segment.base, segment.end)
		if err == nil && p.current.contradicts(&segment.entry) {
			p.current = new(remains)
		}
	}
	return p.current, err
}

// readRemains is the source for the damaged objects themselves.
func (p *patch) readRemains(offset int64) (run, error) {
	for i := p.first; i < p.after; i++ {
		if p.segments[i].end <= offset {
			continue
		}
		r, err := p.remainsOf(i)
		if err != nil {
			return run{}, err
		}
		if j := slices.IndexFunc(r.runs, func(r run) bool { return r.to > offset }); j >= 0 {
			return r.runs[j], nil
		}
	}
	return run{}, nil
}

// nextRun returns a run that has an offset, or else the one that starts next. If there is none, the result starts at the patch's end.
func (p *patch) nextRun(offset int64) (run, error) {
	best := run{from: p.to}
	// try consults the sources in order, until one of them has the offset itself.
	try := func(sources ...source) error {
		for i := 0; i < len(sources) && best.from > offset; i++ {
			candidate, err := sources[i](offset)
			if err != nil {
				return err
			}
			if candidate.to > offset && candidate.from < best.from {
				best = candidate
			}
		}
		return nil
	}

	if err := try(p.agreeing(p.readLocal), p.readRemains); err != nil || best.from <= offset {
		return best, err
	}

	copies, err := p.loadCopies()
	if err != nil {
		return best, err
	}
	err = try(copies...)
	return best, err
}

// addRun adds the batches of a run that are in the patch and have not been added yet.
func (p *patch) addRun(r run) error {
	err := batch.ForEach(r.data, func(h batch.Header, raw []byte) error {
		if h.NextOffset() <= p.builder.footer.end || h.BaseOffset >= p.to {
			return nil
		}
		return p.add(h, raw)
	})
	p.advance(min(r.to, p.to))
	return err
}

// advance passes over offsets that have no batch.
func (p *patch) advance(to int64) {
	if from := p.builder.footer.end; from < to {
		p.builder.footer.end = to
		if p.writer != nil {
			p.writer.addEpochs(from, to)
		}
	}
}

// add appends a batch to the new segment, or to another one if that is full.
func (p *patch) add(header batch.Header, raw []byte) error {
	full := len(p.builder.data) > 0 && len(p.builder.data)+len(raw) > p.storage.opts.SegmentBytes
	if full || len(p.builder.footer.aborted) == maxSegmentAborts {
		if err := p.flush(); err != nil {
			return err
		}
	}

	p.advance(header.BaseOffset)
	p.epoch = max(p.epoch, header.PartitionLeaderEpoch)
	p.timestampMs = max(p.timestampMs, header.MaxTimestamp)
	if p.writer != nil {
		p.writer.addEpoch(header.PartitionLeaderEpoch, header.BaseOffset)
	}

	p.builder.data = append(p.builder.data, raw...)
	if _, err := p.builder.index(len(p.builder.data)-len(raw), p.to); err != nil {
		// The cause is not wrapped, because it would pass for corruption of the local log.
		return errors.New("the copies of the records do not fit together: " + err.Error())
	}
	return nil
}

// flush ends the new segment, and stores it unless the patch is only being planned.
func (p *patch) flush() error {
	end := p.builder.footer.end
	if p.writer != nil {
		replaced := slices.IndexFunc(p.segments, func(s segment) bool { return s.end >= end })
		if err := p.writer.store(&p.builder, &p.segments[replaced].entry); err != nil {
			return err
		}
	}
	p.builder = builder{data: p.builder.data[:0], producers: p.builder.producers, footer: footer{base: end, end: end}}
	return nil
}

// finalProducers returns the original producer state at the end of the patch, or nil if it is lost.
func (p *patch) finalProducers() (*commitlog.ProducerReplay, error) {
	if local := p.opts.Local; p.localTrusted {
		isLocal := local.LocalStartOffset() <= p.to && p.to <= local.EndOffset()
		if isLocal && !local.NeedsRemoteState() {
			return local.ReplayAt(p.to)
		}
	}

	remains, err := p.remainsOf(p.after - 1)
	if err != nil || remains.snapshot == nil || remains.footer.end != p.to {
		return nil, err
	}
	return commitlog.DetachedReplay(remains.snapshot)
}
