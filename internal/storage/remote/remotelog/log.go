package remotelog

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Log is the remote log that one manifest pointer describes. It is a cheap, immutable value. All methods except Read and
// Damage may wait for the store, and return a *DamageError if an object is missing or corrupt.
type Log struct {
	storage   *Storage
	storageID wire.UUID
	key       metadata.PartitionID
	pointer   metadata.RemoteLog
	// rewound is set if pointer was derived from an object that a repair has found. Its manifest may then be that of the topic from
	// which this one was restored.
	rewound bool
}

// Log returns the remote log of a partition. The pointer need not be committed.
func (s *Storage) Log(storageID wire.UUID, key metadata.PartitionID, pointer metadata.RemoteLog) Log {
	return Log{storage: s, storageID: storageID, key: key, pointer: pointer}
}

// all returns the segments that end after from, or the error of reading the manifest.
func (a access) all(from int64) iter.Seq2[*entry, error] {
	return func(yield func(*entry, error) bool) {
		if a.pointer.Empty() {
			return
		}
		m, err := a.root()
		if err != nil {
			yield(nil, err)
			return
		}
		a.entries(m, from, nil)(yield)
	}
}

// Segment describes a remote segment, which holds the offsets [Base, End).
type Segment struct {
	Base, End int64
	Bytes     int64 // size of the batches
	// MaxTimestamp is the largest record timestamp in Unix milliseconds or, if no record has one, the time of the upload. It
	// is -1 if the segment is empty.
	MaxTimestamp int64
	Object       Object
}

func (e *entry) segment() Segment {
	s := Segment{Base: e.base, End: e.end, Bytes: e.bytes, MaxTimestamp: e.maxTimestamp, Object: e.Object}
	if s.MaxTimestamp < 0 && s.Bytes > 0 {
		s.MaxTimestamp = e.uploadedMs
	}
	return s
}

// Segments returns the segments that are not wholly below the log start offset, oldest first. It ends at the first error.
func (l Log) Segments(ctx context.Context) iter.Seq2[Segment, error] {
	return func(yield func(Segment, error) bool) {
		for e, err := range l.access(ctx, direct).all(0) {
			if err != nil {
				yield(Segment{}, err)
				return
			}
			if !yield(e.segment(), nil) {
				return
			}
		}
	}
}

// SegmentCount returns the number of segments that are not wholly below the log start offset. It reads the manifest and at
// most one page.
func (l Log) SegmentCount(ctx context.Context) (count int64, err error) {
	if l.pointer.Empty() {
		return 0, nil
	}

	reader := l.access(ctx, direct)
	root, err := reader.root()
	if err != nil {
		return 0, err
	}

	// Every page has pageEntries segments, so a page has to be read only if it starts below the log start offset.
	partial := *root
	partial.pages = slices.DeleteFunc(slices.Clone(root.pages), func(p page) bool { return p.base >= l.pointer.StartOffset })
	for _, err := range reader.entries(&partial, 0, nil) {
		if err != nil {
			return 0, err
		}
		count++
	}
	return count + int64(len(root.pages)-len(partial.pages))*pageEntries, nil
}

// Objects calls fn, at least once each, for all objects that the remote log needs. It bypasses the cache. After an error,
// some objects have not been reported.
func (l Log) Objects(ctx context.Context, fn func(Object)) error {
	if l.pointer.Empty() {
		return nil
	}

	reader := l.access(ctx, fresh)
	// The manifest and its pages are usually in the objects of segments, but a repair may have stored them separately.
	fn(locationOf(l.pointer.Manifest).Object)
	root, err := reader.root()
	if err != nil {
		return err
	}

	for _, p := range root.pages {
		if p.end > l.pointer.StartOffset {
			fn(p.at.Object)
		}
	}

	for entry, err := range reader.entries(root, 0, nil) {
		if err != nil {
			return err
		}
		if entry.placeholder() {
			return l.placeholderError(entry) // it is unknown which objects a repair will need
		}
		fn(entry.Object)
	}
	return nil
}

// WithStart returns the pointer with the log start offset raised to start. It reads the manifest unless the remote log
// becomes empty, which it does if start is at or beyond its end.
func (l Log) WithStart(ctx context.Context, start int64) (metadata.RemoteLog, error) {
	old := l.pointer
	switch {
	case start <= old.StartOffset:
		return old, nil
	case start == old.EndOffset:
		return metadata.RemoteLog{StartOffset: start, EndOffset: start, LastEpoch: old.LastEpoch, Version: old.Version}, nil
	case start > old.EndOffset:
		// The leader epoch of an offset beyond the remote end is unknown.
		return metadata.RemoteLog{StartOffset: start, EndOffset: start, LastEpoch: -1, Version: old.Version}, nil
	}

	l.pointer.StartOffset = start
	reader := l.access(ctx, direct)
	root, err := reader.root()
	if err != nil {
		return old, err
	}
	if l.pointer.Bytes, err = reader.bytes(root); err != nil {
		return old, err
	}
	return l.pointer, nil
}

// bytes returns the size of the segments that are not wholly below the log start offset. It reads at most one page.
func (a access) bytes(root *manifest) (total int64, err error) {
	add := func(entries []entry) {
		for _, e := range entries {
			if e.end > a.pointer.StartOffset {
				total += e.bytes
			}
		}
	}

	for _, page := range root.pages {
		if page.base >= a.pointer.StartOffset {
			total += page.bytes
		} else if page.end > a.pointer.StartOffset {
			entries, err := a.page(&page)
			if err != nil {
				return 0, err
			}
			add(entries)
		}
	}
	add(root.entries)
	return total, nil
}

// State is what a replica needs in order to start an empty local log at Offset.
type State struct {
	Offset    int64
	Epochs    []commitlog.EpochEntry // of the offsets from the log start offset up to Offset
	Producers []byte                 // contents of a producer snapshot file
}

// StateAt returns the state at the first segment end at or after offset, or at the remote end if there is none. An empty
// remote log has neither epochs nor producers.
func (l Log) StateAt(ctx context.Context, offset int64) (State, error) {
	if l.pointer.Empty() {
		return State{Offset: l.pointer.EndOffset, Producers: commitlog.EmptyProducerSnapshot()}, nil
	}

	reader := l.access(ctx, direct)
	root, err := reader.root()
	if err != nil {
		return State{}, err
	}

	// Only the first segment that the iteration yields is needed.
	entry := root.last()
	for entry, err = range reader.entries(root, min(offset, l.pointer.EndOffset)-1, nil) {
		break
	}
	if err != nil {
		return State{}, err
	}

	snapshot, err := reader.snapshot(entry)
	if err != nil {
		return State{}, err
	}
	return State{Offset: entry.end, Epochs: epochsIn(root.epochs, l.pointer.StartOffset, entry.end), Producers: slices.Clone(snapshot)}, nil
}

// Verify checks that this broker can read the segments that hold the offsets [from, to), by downloading the manifest and
// their footers. It bypasses the cache, which also holds what this broker has uploaded. Offsets below the log start offset
// are ignored; those beyond the remote end result in ErrNotCovered.
func (l Log) Verify(ctx context.Context, from, to int64) error {
	if to > l.pointer.EndOffset {
		return fmt.Errorf("offset %d: %w", to-1, ErrNotCovered)
	}
	if to <= max(from, l.pointer.StartOffset) {
		return nil
	}

	reader := l.access(ctx, fresh)
	for entry, err := range reader.all(from) {
		if err != nil {
			return err
		}
		if _, err := reader.footer(entry); err != nil {
			return err
		}
		if entry.end >= to {
			break
		}
	}
	return nil
}

// FindDamage looks for missing and corrupt objects that hold offsets below the given one. The result spans all that it
// finds, or is nil. It checks every manifest page, footer and snapshot, the batches in the first scrubBytes of the log, and
// those of the segment that Damage reports. An error means that the search is incomplete.
func (l Log) FindDamage(ctx context.Context, below, scrubBytes int64) (found *DamageError, _ error) {
	reader := l.access(ctx, fresh)
	known := l.Damage()
	for entry, err := range reader.all(0) {
		if err == nil {
			if entry.base >= below {
				break
			}
			reported := known != nil && known.From < entry.end && known.To > entry.base
			err = reader.scrub(entry, scrubBytes > 0 || reported)
			scrubBytes -= entry.bytes
		}

		damage, damaged := errors.AsType[*DamageError](err)
		switch {
		case err == nil, damaged && damage.From >= below: // the segment is intact, or the unreadable page is beyond the range
		case !damaged:
			return nil, err
		case found == nil:
			found = &DamageError{From: max(damage.From, l.pointer.StartOffset), To: damage.To, Err: damage.Err}
		default:
			found.To, found.Err = damage.To, damage.Err
		}
	}
	return found, nil
}

// scrub reads a segment's footer, its snapshot and, optionally, its batches.
func (a access) scrub(seg *entry, batches bool) error {
	footer, err := a.footer(seg)
	if err != nil {
		return err
	}
	if _, err := a.snapshot(seg); err != nil {
		return err
	}
	if !batches {
		return nil
	}

	for blocks := range slices.Chunk(footer.blocks, maxExtentBytes/maxBlockBytes) {
		if _, _, err := a.downloadBlocks(a.ctx, seg.Object, blocks); err != nil {
			return damage(err, seg.base, seg.end)
		}
	}
	return nil
}
