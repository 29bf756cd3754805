package commitlog

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/brolga-io/brolga/internal/batch"
)

// Reasons why a compaction ended early. Readers notice none of them.
var (
	// ErrOvertaken: retention or a truncation deleted segments that were being compacted. The next
	// attempt starts from what is left.
	ErrOvertaken = errors.New("segments changed during compaction")
	// ErrKeyMapTooSmall: the map cannot hold the keys of a single batch
	// (log.cleaner.dedupe.buffer.size).
	ErrKeyMapTooSmall = errors.New("the cleaner's key map cannot hold the keys of one batch")
)

const (
	// compactChunk is how much a compaction reads and writes at once if it is not told.
	compactChunk = 1 << 20
	// minCompactChunk keeps a compaction from asking the system for every few records.
	minCompactChunk = 4 << 10
)

// CompactorOptions limits the resources of a Compactor.
type CompactorOptions struct {
	MapBytes int64   // log.cleaner.dedupe.buffer.size, of one thread
	MapLoad  float64 // log.cleaner.io.buffer.load.factor
	// Chunk is how much is read and written at once; 0 = 1 MiB. A larger batch is read
	// whole all the same.
	Chunk int
	// Pace, if set, is called after bytes were read or written. It may wait, and its error ends
	// the compaction.
	Pace func(bytes int) error
}

// Compactor compacts one log after the other. One goroutine uses it.
type Compactor struct {
	keys   *keyMap
	pace   func(int) error
	chunk  int64
	read   []byte
	write  []byte // becomes cleaned.buf
	kept   []byte // remaining records of a batch
	built  []byte // a batch without its removed records
	walker batch.Walker
	ahead  *ahead
}

// NewCompactor returns a Compactor. Large buffers are allocated when they are needed.
func NewCompactor(o CompactorOptions) *Compactor {
	if o.Pace == nil {
		o.Pace = func(int) error { return nil }
	}
	if o.Chunk == 0 {
		o.Chunk = compactChunk
	}
	return &Compactor{keys: newKeyMap(o.MapBytes, o.MapLoad), pace: o.Pace, chunk: int64(max(o.Chunk, minCompactChunk)), ahead: new(ahead)}
}

// Compaction is the result of a compaction.
type Compaction struct {
	Next         int64 // first offset that is not compacted now
	MapBytes     int64 // read to collect the keys
	ReadBytes    int64 // read from the segments
	WrittenBytes int64
	Records      int64 // examined
	Kept         int64
	Keyless      int64 // dropped because they have no key
	Before       int   // number of replaced segments
	After        int   // number of new segments
	MapUsed      float64
}

// Compact removes the records of l below d.To that a later one with the same key replaces
// (Kafka's Cleaner). It reads the keys in [d.From, d.To), as many as fit into the map, and
// then copies all segments below without the replaced records, group by group. After a crash
// each group is either unchanged or compacted. Offsets never change.
//
// Only one compaction of a log may run at a time. Errors: ErrOvertaken, ErrKeyMapTooSmall,
// ErrCorrupt, ErrStorage, ErrClosed, that of Pace.
func (c *Compactor) Compact(l *Log, d Dirt, nowMs int64) (Compaction, error) {
	cut, cuts := l.truncatedTo.Load(), l.truncations.Load()
	p := &pass{Compactor: c, l: l, dirt: d, nowMs: nowMs, cfg: l.Config()}
	defer c.releaseBuffers()
	err := p.run()
	switch {
	case err == nil:
		l.truncatedTo.CompareAndSwap(cut, noTruncation)
	case l.Closed():
		err = ErrClosed
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrCorrupt) && cuts != l.truncations.Load():
		err = fmt.Errorf("%w: %w", ErrOvertaken, err)
	}
	return p.done, err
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

// pass is one compaction of a log.
type pass struct {
	*Compactor
	l      *Log
	cfg    *Config
	dirt   Dirt
	nowMs  int64
	latest int64 // last offset whose key is in the map
	txns   *cleanedTxns
	last   map[int64]lastOfProducer
	rest   int64 // bytes of the group that are still to be read
	purged int64 // offset after the last tombstone or marker that was purged from the group; 0 for none
	done   Compaction
}

func (p *pass) run() error {
	sources := p.sources()
	p.done.Next = p.dirt.From
	if len(sources) == 0 || p.dirt.From >= p.dirt.To {
		return nil
	}
	if err := p.mapKeys(sources); err != nil {
		return err
	}
	if p.latest < p.dirt.From {
		return fmt.Errorf("%w, at offset %d", ErrKeyMapTooSmall, p.dirt.From)
	}
	// Also what follows in the segment at which the map was full.
	aborted, err := p.l.AbortedTxns(sources[0].base, p.dirt.To)
	if err != nil {
		return err
	}
	p.txns = newCleanedTxns(aborted)
	for len(sources) > 0 && sources[0].base <= p.latest {
		n, err := p.group(sources)
		if err != nil {
			return err
		}
		if err := p.replace(sources[:n]); err != nil {
			return err
		}
		sources = sources[n:]
	}
	p.done.Next = p.latest + 1
	return nil
}

// source is a sealed segment to be compacted.
type source struct {
	*segment
	next int64 // offset after it
}

// sources returns the segments below dirt.To.
func (p *pass) sources() []source {
	var out []source
	list := p.l.segmentList()
	for i := 0; i+1 < len(list) && list[i+1].base <= p.dirt.To; i++ {
		out = append(out, source{list[i], list[i+1].base})
	}
	return out
}

// group returns how many of the first sources are merged into one segment, so that compaction
// does not leave thousands of small files.
func (p *pass) group(sources []source) (int, error) {
	bytes := int64(0)
	offsets, times := int64(0), int64(0)
	for i, s := range sources {
		ix, err := p.l.indexesOf(s.segment)
		if err != nil {
			return 0, err
		}
		ix.mu.Lock()
		offsets += int64(ix.offsets.len()) * offsetEntrySize
		times += int64(ix.times.len()+1) * timeEntrySize
		ix.mu.Unlock()
		bytes += s.size.Load()
		_, near := relative(sources[0].base, s.next-1)
		fits := near && bytes <= p.cfg.SegmentBytes && offsets <= p.cfg.SegmentIndexBytes && times <= p.cfg.SegmentIndexBytes
		if i > 0 && (!fits || s.base > p.latest || s.size.Load() == 0) {
			return i, nil
		}
	}
	return len(sources), nil
}

// replace compacts the segments of a group into one.
func (p *pass) replace(group []source) error {
	if group[0].size.Load() == 0 {
		return nil
	}
	var err error
	// Recomputed for each group: producers that have expired in the meantime need no batch kept.
	if p.last, err = p.l.lastOfProducers(); err != nil {
		return err
	}
	p.rest, p.purged = 0, 0
	for _, s := range group {
		p.rest += s.size.Load()
	}
	out := newCleaned(p, group)
	for _, s := range group {
		if err := p.eachBatch(s.segment, 0, out.batch); err != nil {
			out.discard()
			return err
		}
	}
	if !out.changed {
		return nil
	}
	if err := out.finish(); err != nil {
		out.discard()
		return err
	}
	if err := p.l.swapIn(group, out); err != nil {
		out.discard()
		return err
	}
	p.done.Before += len(group)
	p.done.After++
	return nil
}

// Closed reports whether the log was closed.
func (l *Log) Closed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.closed
}
