package remotelog

import (
	"fmt"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// maxExtentBytes limits a download, and thus a read, unless it consists of one larger batch.
const maxExtentBytes = 8 << 20

// Query holds the arguments of Read. They have the same meaning as those of commitlog.Log.Read.
type Query struct {
	Offset      int64
	MaxOffset   int64 // exclusive; no batch extends beyond it
	MaxBytes    int
	MinOneBatch bool // return the first batch even if it exceeds MaxBytes
	Committed   bool // also return aborted transactions
}

// Records is the result of Read.
type Records struct {
	// Bytes holds whole batches. It is shared, and must not be modified, nor used after Release.
	Bytes []byte
	// FirstOffset is the base offset of the first batch, and NextOffset the offset after the last. Without batches, both
	// equal Query.Offset, unless compaction had removed all later records of the remote log: then the reader must continue
	// at NextOffset.
	FirstOffset, NextOffset int64
	// Aborted lists the aborted transactions that overlap the batches and whose markers are in the remote log. The caller
	// must add those whose markers are at or beyond the remote end.
	Aborted []commitlog.AbortedTxn
	// Release returns Bytes to the memory budget. It is never nil, and may be called more than once.
	Release func()
}

func noRecords(from, next int64) Records {
	return Records{FirstOffset: from, NextOffset: next, Release: func() {}}
}

// Read returns batches, starting with the first one that ends after query.Offset. It may return fewer than fit into
// query.MaxBytes.
//
// Read never blocks. If the batches are not cached, it starts a download and returns ErrPending. When the download has
// ended, ready is called on another goroutine and must not block; the next Read at that offset then returns the batches or
// the error. ready is also called if the download has not ended within a second, and the caller must then call Read again:
// a read that nobody repeats is canceled. ready may be nil, and may be dropped if thousands of later calls wait for the
// same offset, so the caller needs a timeout.
//
// The other errors are ErrNotCovered, ErrBusy, *DamageError and those of the store.
func (l Log) Read(query Query, ready func()) (Records, error) {
	none := noRecords(query.Offset, query.Offset)
	switch {
	case query.Offset < l.pointer.StartOffset || query.Offset >= l.pointer.EndOffset:
		return none, fmt.Errorf("offset %d: %w", query.Offset, ErrNotCovered)
	case query.Offset >= query.MaxOffset || (query.MaxBytes < batch.HeaderSize && !query.MinOneBatch):
		return none, nil
	}

	found, err := l.access(l.storage.ctx, cachedOnly).locate(&query)
	if err != nil {
		// The usual error is ErrPending. Any other one is left to the background read too, which records damage.
		if found, err = l.locateInBackground(&query, ready); err != nil {
			return none, err
		}
	}

	records, err := found.records(&query, &l.storage.cache)
	if len(records.Bytes) > 0 {
		l.storage.reads.served(l.storage, l.readKey(&query), records.NextOffset)
		l.readAhead(query.Offset, &records)
	}
	return records, err
}

// located is the data from which a read is served.
type located struct {
	item    *item  // pinned; nil if the remote log has no batches at or after the offset
	data    []byte // whole blocks, starting with the one that holds the offset
	end     int64  // if item is nil, the remote end offset
	aborted []commitlog.AbortedTxn
	// final indicates that segments uploaded later cannot add aborted transactions that overlap the data.
	final bool
}

// extentLimit returns the size of the largest download, which allows for many concurrent readers.
func (s *Storage) extentLimit() int { return int(min(maxExtentBytes, s.cache.capacity/16)) }

// locate obtains everything that a read needs. It pins the data last, so that it never waits while it holds memory.
func (a access) locate(query *Query) (located, error) {
	root, err := a.root()
	if err != nil {
		return located{}, err
	}

	limit := min(query.MaxBytes, a.storage.extentLimit())
	entry, blocks, err := a.blocksAt(root, query.Offset, limit)
	if err != nil {
		return located{}, err
	}
	if len(blocks) == 0 {
		return located{end: a.pointer.EndOffset, final: true}, nil
	}

	end := blocks[len(blocks)-1].end
	// A transaction that is still open at the remote end may be aborted by a later segment.
	found := located{final: !query.Committed || root.firstUnstable >= end}
	if query.Committed {
		if found.aborted, err = a.abortedIn(root, query.Offset, end); err != nil {
			return located{}, err
		}
	}

	found.item, found.data, err = a.pinBlocks(&entry, blocks, limit, true)
	return found, err
}

// blocksAt returns copies of the first block that ends after offset, of enough of its successors for a read of limit bytes,
// and of their segment's entry. Segments may have no such block if the topic used to be compacted.
func (a access) blocksAt(root *manifest, offset int64, limit int) (entry, []block, error) {
	for current, err := range a.entries(root, offset, func(s *span) bool { return s.bytes > 0 }) {
		if err != nil {
			return entry{}, nil, err
		}
		footer, err := a.footer(current)
		if err != nil {
			return entry{}, nil, err
		}

		if blocks := footer.from(offset); len(blocks) > 0 {
			// The first block does not count towards the limit, because the offset may be near its end.
			n := 1
			for ; n < len(blocks) && limit > 0; n++ {
				limit -= int(blocks[n].length)
			}
			return *current, slices.Clone(blocks[:n]), nil
		}
	}
	return entry{}, nil, nil
}

// abortedIn returns the aborted transactions that overlap [from, to). Their markers may be in any later segment.
func (a access) abortedIn(root *manifest, from, to int64) ([]commitlog.AbortedTxn, error) {
	var out []commitlog.AbortedTxn
	for entry, err := range a.entries(root, from, func(s *span) bool { return s.firstAborted < to }) {
		if err != nil {
			return nil, err
		}
		footer, err := a.footer(entry)
		if err != nil {
			return nil, err
		}
		out = appendOverlapping(out, footer.aborted, from, to)
	}
	return out, nil
}

func appendOverlapping(dst, aborted []commitlog.AbortedTxn, from, to int64) []commitlog.AbortedTxn {
	for _, t := range aborted {
		if t.LastOffset >= from && t.FirstOffset < to {
			dst = append(dst, t)
		}
	}
	return dst
}

// records cuts the result of a read from the data. It passes the pin on to the result, or releases it.
func (f *located) records(query *Query, c *cache) (Records, error) {
	if f.item == nil {
		return noRecords(query.Offset, min(f.end, query.MaxOffset)), nil
	}

	result := noRecords(query.Offset, query.Offset)
	from, to := 0, 0 // the positions of the result in f.data
	for to < len(f.data) {
		header, raw, _, err := batch.Next(f.data[to:])
		if err != nil {
			c.unpin(f.item, false)
			return noRecords(query.Offset, query.Offset), damage(corrupt("invalid batch header"), query.Offset, result.NextOffset+1)
		}

		isFirst := to == from
		fits := to+len(raw)-from <= query.MaxBytes || (isFirst && query.MinOneBatch)
		if header.NextOffset() <= query.Offset {
			from += len(raw) // the batch precedes the offset
		} else if header.NextOffset() > query.MaxOffset || !fits {
			break
		} else {
			result.NextOffset = header.NextOffset()
			if isFirst {
				result.FirstOffset = header.BaseOffset
			}
		}
		to += len(raw)
	}

	if to == from {
		c.unpin(f.item, false)
		return result, nil
	}

	// f.data is a part of the extent, so the addresses show whether the result includes the extent's last byte.
	it, all := f.item, f.item.value.(extent).data
	exhausted := &f.data[to-1] == &all[len(all)-1]
	result.Bytes = f.data[from:to:to]
	result.Aborted = appendOverlapping(nil, f.aborted, query.Offset, result.NextOffset)
	result.Release = sync.OnceFunc(func() { c.unpin(it, exhausted) })
	return result, nil
}
