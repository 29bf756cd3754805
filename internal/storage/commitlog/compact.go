package commitlog

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// Errors that abort a compaction. None of them affects readers.
var (
	// ErrSegmentsChanged indicates that retention or truncation deleted segments while they were being compacted, or that
	// the log has been pinned. The next attempt starts from the remaining segments.
	ErrSegmentsChanged = errors.New("segments changed during compaction")
	errPinned          = fmt.Errorf("%w: the log is pinned", ErrSegmentsChanged)
	// ErrKeyMapTooSmall indicates that the key map cannot hold the keys of a single batch (see
	// log.cleaner.dedupe.buffer.size).
	ErrKeyMapTooSmall = errors.New("the cleaner's key map is too small for the keys of a single batch")
)

const (
	// compactChunk is the default size of a compaction's reads and writes.
	compactChunk = 1 << 20
	// minCompactChunk is the minimum I/O size, which avoids a system call for every few records.
	minCompactChunk = 4 << 10
)

// CompactorOptions limits the resources of a Compactor.
type CompactorOptions struct {
	MapBytes int64   // log.cleaner.dedupe.buffer.size, per cleaner thread
	MapLoad  float64 // log.cleaner.io.buffer.load.factor
	// Chunk is the size of each read and write; 0 means 1 MiB. A larger batch is still read in one piece.
	Chunk int
	// Pace, if set, is called after each read or write. It may block, and an error aborts the compaction.
	Pace func(bytes int) error
	// AwaitPin, if set, is called when a Pin keeps segments from being replaced. It blocks until released is closed, or aborts the
	// compaction with an error. Without it, the compaction fails with ErrSegmentsChanged.
	AwaitPin func(released <-chan struct{}) error
}

// Compactor compacts logs one at a time. It is not safe for concurrent use.
type Compactor struct {
	keys       *keyMap
	pace       func(int) error
	await      func(<-chan struct{}) error // CompactorOptions.AwaitPin
	chunk      int64
	read       []byte // buffer for reading the sources
	write      []byte // backing storage for cleanedSegment.buf
	kept       []byte // a bit for each record of the current batch, which is set if it is retained
	built      []byte // the current batch, rebuilt from the retained records
	walker     batch.Walker
	prefetcher *prefetchReader
}

// NewCompactor returns a new Compactor. Large buffers are allocated on demand.
func NewCompactor(opts CompactorOptions) *Compactor {
	if opts.Pace == nil {
		opts.Pace = func(int) error { return nil }
	}
	if opts.Chunk == 0 {
		opts.Chunk = compactChunk
	}

	return &Compactor{
		keys:       newKeyMap(opts.MapBytes, opts.MapLoad),
		pace:       opts.Pace,
		chunk:      int64(max(opts.Chunk, minCompactChunk)),
		prefetcher: new(prefetchReader),
		await:      opts.AwaitPin,
	}
}

// Compaction is the result of a compaction.
type Compaction struct {
	Next         int64 // first offset that has not been compacted
	MapBytes     int64 // bytes read to build the key map
	ReadBytes    int64 // bytes read from the source segments
	WrittenBytes int64
	Records      int64 // records examined
	Kept         int64
	Keyless      int64 // records dropped because they have no key
	Before       int   // number of replaced segments
	After        int   // number of new segments
	MapUsed      float64
}

// Compact removes records below cleanable.To that are superseded by a later record with the same key, like Kafka's Cleaner. It
// builds a map of the keys in [cleanable.From, cleanable.To), or of as many as fit, and then rewrites the segments up to that point
// group by group, omitting superseded records. After a crash, each group is either unchanged or fully compacted.
// Offsets never change.
//
// Only one compaction may run on a log at a time. Compact returns ErrSegmentsChanged, ErrKeyMapTooSmall, ErrCorrupt,
// ErrNoSpaceToCompact, ErrStorage, ErrClosed, a batch.TooLarge error, or the error from Pace or AwaitPin.
func (c *Compactor) Compact(l *Log, cleanable CleanableRange, nowMs int64) (Compaction, error) {
	truncatedTo := l.truncatedTo.Load()
	truncations := l.truncations.Load()
	pass := &compactionPass{Compactor: c, l: l, cleanable: cleanable, nowMs: nowMs, cfg: l.Config()}

	defer c.releaseBuffers()
	err := pass.run()
	switch {
	case err == nil:
		// A truncation to a lower offset during the pass must remain recorded, so that the next CleanableRange resets the
		// checkpoint.
		l.truncatedTo.CompareAndSwap(truncatedTo, noTruncation)
	case l.Closed():
		err = ErrClosed
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrCorrupt) && truncations != l.truncations.Load():
		// The sources are read without a lock, so retention can remove one, and a truncation can make one look corrupt.
		err = fmt.Errorf("%w: %w", ErrSegmentsChanged, err)
	}
	return pass.result, err
}

// releaseBuffers releases large buffers.
func (c *Compactor) releaseBuffers() {
	c.keys.release()
	for _, b := range []*[]byte{&c.read, &c.write, &c.kept, &c.built} {
		if int64(cap(*b)) > 2*c.chunk {
			*b = nil
		}
	}
}

// compactionPass holds the state of one compaction run.
type compactionPass struct {
	*Compactor
	l              *Log
	cfg            *Config
	cleanable      CleanableRange
	nowMs          int64
	lastMapped     int64 // last offset whose key is in the map
	txns           *cleanedTxns
	producerTails  map[int64]producerTail // keyed by producer ID
	epochStarts    map[int64]bool         // the offsets at which one leader epoch follows another
	remainingBytes int64                  // bytes of the group that remain to be read
	purgedTo       int64                  // offset after the last tombstone or marker purged from the group, or 0
	result         Compaction
}

// run builds the key map, and then compacts the segments that it covers, group by group.
func (p *compactionPass) run() error {
	sources := p.sources()
	p.result.Next = p.cleanable.From
	if len(sources) == 0 || p.cleanable.From >= p.cleanable.To {
		return nil
	}

	// Compacting around damage could purge the tombstones of records that come back when the file is restored.
	if err := p.l.CheckFiles(); err != nil {
		return err
	}

	if err := p.mapKeys(sources); err != nil {
		return err
	}
	if p.lastMapped < p.cleanable.From {
		return fmt.Errorf("%w, at offset %d", ErrKeyMapTooSmall, p.cleanable.From)
	}

	// Collect up to cleanable.To, which covers the rest of the segment in which the map filled up.
	aborted, err := p.l.AbortedTxns(sources[0].base, p.cleanable.To)
	if err != nil {
		return err
	}
	p.txns = newCleanedTxns(aborted)

	epochs, err := p.l.Epochs()
	if err != nil {
		return err
	}
	p.epochStarts = map[int64]bool{}
	for i, e := range epochs {
		p.epochStarts[e.StartOffset] = i > 0 // the first epoch follows none
	}

	for len(sources) > 0 && sources[0].base <= p.lastMapped {
		n, err := p.groupSize(sources)
		if err != nil {
			return err
		}
		if err := p.compactGroup(sources[:n]); err != nil {
			return err
		}
		sources = sources[n:]
	}

	p.result.Next = p.lastMapped + 1
	return nil
}

// source is a sealed segment to be compacted.
type source struct {
	*segment
	next int64 // base offset of the next segment
}

// sources returns the sealed segments below cleanable.To. It omits those up to a damaged one that is below the log start offset.
func (p *compactionPass) sources() []source {
	var out []source
	list := p.l.segmentList()
	for i := 0; i+1 < len(list) && list[i+1].base <= p.cleanable.To; i++ {
		if list[i].damage.Load() != nil && list[i+1].base <= p.l.start.Load() {
			out = nil // retention will delete everything up to here
			continue
		}
		out = append(out, source{list[i], list[i+1].base})
	}
	return out
}

// groupSize returns how many leading sources to merge into one segment. Merging prevents compaction from leaving thousands
// of small files.
func (p *compactionPass) groupSize(sources []source) (int, error) {
	bytes := int64(0)
	offsets, times := int64(0), int64(0)
	for i, src := range sources {
		index, err := p.l.indexesOf(src.segment)
		if err != nil {
			return 0, err
		}
		index.mu.Lock()
		offsets += int64(index.offsets.len()) * offsetEntrySize
		times += int64(index.times.len()+1) * timeEntrySize // sealing adds a final entry
		index.mu.Unlock()

		bytes += src.size.Load()
		_, offsetsFit := relativeOffset(sources[0].base, src.next-1)
		indexesFit := offsets <= p.cfg.SegmentIndexBytes && times <= p.cfg.SegmentIndexBytes
		fits := offsetsFit && bytes <= p.cfg.SegmentBytes && indexesFit
		unmapped := src.base > p.lastMapped
		if i > 0 && (!fits || unmapped || src.size.Load() == 0) { // the first source is always taken
			return i, nil
		}
	}
	return len(sources), nil
}

// compactGroup compacts the segments of a group into one.
func (p *compactionPass) compactGroup(group []source) error {
	if group[0].size.Load() == 0 {
		return nil
	}

	var err error
	// Recompute for each group, because the last batch of a producer that has since expired need not be retained.
	if p.producerTails, err = p.l.producerTails(); err != nil {
		return err
	}

	p.remainingBytes, p.purgedTo = 0, 0
	for _, src := range group {
		p.remainingBytes += src.size.Load()
	}

	out := newCleanedSegment(p, group)
	for _, src := range group {
		if err := p.eachBatch(src, 0, out.filterBatch); err != nil {
			out.discard()
			return err
		}
	}
	if !out.changed {
		return nil // a single segment from which nothing was removed stays in place
	}

	if err := out.finish(); err != nil {
		out.discard()
		return err
	}
	if err := p.swapIn(group, out); err != nil {
		out.discard()
		return err
	}

	p.result.Before += len(group)
	p.result.After++
	return nil
}

// swapIn is Log.swapIn, but waits while the log is pinned. If it gave up, a pass that takes longer than the interval between
// backups would never finish.
func (p *compactionPass) swapIn(group []source, out *cleanedSegment) error {
	for {
		if err := p.l.swapIn(group, out); !errors.Is(err, errPinned) || p.await == nil {
			return err
		}
		if released := p.l.pinReleased(); released != nil {
			if err := p.await(released); err != nil {
				return err
			}
		}
	}
}

// Closed reports whether the log was closed.
func (l *Log) Closed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.closed
}
