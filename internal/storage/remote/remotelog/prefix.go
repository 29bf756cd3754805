package remotelog

import (
	"context"
	"fmt"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// maxPrefixSegments limits the segments in a Prefix. It is less than pageEntries.
	maxPrefixSegments = 64
	// prefixRequests is the number of concurrent requests for one Prefix.
	prefixRequests = 4
)

// Prefix downloads and verifies the records that directly precede offset, for commitlog.Log.Prepend. It takes one segment, and
// earlier ones while they fit into maxBytes and their largest timestamps are within maxMs of that segment's. It also returns
// the approximate size of the records before the result. Prefix does not wait for the memory budget.
//
// It returns ErrNotCovered unless offset is above the log start offset and at most the remote end offset.
func (l Log) Prefix(ctx context.Context, offset, maxBytes, maxMs int64) (_ *commitlog.Prefix, remaining int64, _ error) {
	if offset <= l.pointer.StartOffset || offset > l.pointer.EndOffset {
		return nil, 0, fmt.Errorf("offset %d: %w", offset-1, ErrNotCovered)
	}

	reader := l.access(ctx, direct)
	entries, remaining, err := reader.entriesBefore(offset)
	if err != nil {
		return nil, 0, err
	}

	first := len(entries) - 1
	newest := entries[first]
	for bytes := newest.bytes; first > 0 && len(entries)-first < maxPrefixSegments; first-- {
		e := entries[first-1]
		bytes += e.bytes
		tooOld := e.maxTimestamp >= 0 && newest.maxTimestamp-e.maxTimestamp > maxMs
		if bytes > maxBytes || tooOld {
			break
		}
	}

	prefix := &commitlog.Prefix{Base: max(entries[first].base, l.pointer.StartOffset), End: offset}
	if first > 0 {
		// A snapshot describes the end of its segment, so the state at the start of the prefix is in the one before it.
		if prefix.Producers, err = reader.snapshot(entries[first-1]); err != nil {
			return nil, 0, err
		}
	}
	for _, e := range entries[:first] {
		remaining += e.bytes
	}

	entries = entries[first:]
	prefix.Batches = make([][]byte, len(entries))
	footers := make([]*footer, len(entries))
	err = l.storage.opts.Sched.Parallel(len(entries), prefixRequests, func(i int) error {
		e := entries[i]
		object, f, err := StoredSegment{l, *e}.download(ctx)
		if err != nil {
			return err
		}
		prefix.Batches[i] = object[e.position:][:e.bytes]
		footers[i] = f
		return nil
	})
	if err != nil {
		return nil, 0, advise(err)
	}

	for _, f := range footers {
		prefix.Aborted = append(prefix.Aborted, f.aborted...)
	}
	return prefix, remaining, nil
}

// entriesBefore returns the last segments that start below offset: all of them, or more than pageEntries. It also returns the
// size of the pages that it has skipped.
func (a access) entriesBefore(offset int64) (entries []*entry, skipped int64, _ error) {
	root, err := a.root()
	if err != nil {
		return nil, 0, err
	}

	// A page is skipped only if the whole next one is before offset too.
	var from int64
	for i, p := range root.pages {
		if i+1 < len(root.pages) && root.pages[i+1].end < offset && p.end > a.pointer.StartOffset {
			from = p.end
			skipped += p.bytes
		}
	}

	for e, err := range a.entries(root, from, func(s *span) bool { return s.base < offset }) {
		if err != nil {
			return nil, 0, err
		}
		entries = append(entries, e)
	}
	return entries, skipped, nil
}
