package commitlog

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
)

// ErrUnpinned indicates that a pin has been released, or that the log was truncated while it was held.
var ErrUnpinned = errors.New("the pinned records may have changed")

// Pin is a view of a log whose records are neither deleted, evicted nor compacted until Release. The log start offset can
// still advance, but the pin's Read and Epochs keep covering the offsets from Start on.
type Pin struct {
	*Log
	// Start is the log start offset at the time that the pin was taken.
	Start int64

	// Guarded by Log.mu.
	next               *Pin
	epochs             []EpochEntry  // the history before the log start offset last advanced
	blocking, released bool          // see Blocking and Release
	truncatedTo        int64         // the lowest truncation offset, or noTruncation
	done               chan struct{} // closed by Release; nil unless a compaction is waiting
}

// Pin pins all records of the log. It loads the log unless that is unused.
func (l *Log) Pin() (*Pin, error) {
	l.layoutMu.RLock() // waits for a compaction that is replacing segments
	defer l.layoutMu.RUnlock()
	l.mu.Lock()
	defer l.mu.Unlock()

	pin := &Pin{Log: l, Start: max(0, l.opts.logStart), truncatedTo: noTruncation}
	if !l.Unused() {
		if err := l.checkWritableLocked(); err != nil {
			return nil, err
		}
		pin.Start = l.start.Load()
	}

	pin.next = l.pins
	l.pins = pin
	return pin, nil
}

// Release ends the pin. It may be called more than once.
func (p *Pin) Release() {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.done != nil && !p.released {
		close(p.done)
	}
	p.released = true

	for at := &p.pins; *at != nil; at = &(*at).next {
		if *at == p {
			*at = p.next
			return
		}
	}
}

// Check returns nil if everything that has been read through the pin so far is valid. Otherwise it returns ErrUnpinned,
// ErrClosed or the error that failed the log.
func (p *Pin) Check() error { return p.CheckBelow(noTruncation) }

// CheckBelow is like Check, for the offsets below end, which must be a batch boundary.
func (p *Pin) CheckBelow(end int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed:
		return ErrClosed
	case p.released || p.truncatedTo < end:
		return ErrUnpinned
	}
	return p.failed
}

// Blocking reports whether the pin is held, and has kept disk space from being reclaimed.
func (p *Pin) Blocking() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.blocking && !p.released
}

// blockedByPinLocked reports whether the log is pinned, and marks all its pins as Blocking. It must therefore be called only
// when there is something to delete or to compact.
func (l *Log) blockedByPinLocked() bool {
	for p := l.pins; p != nil; p = p.next {
		p.blocking = true
	}
	return l.pins != nil
}

func (l *Log) blockedByPin() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.blockedByPinLocked()
}

// truncatePinsLocked invalidates the pinned records from offset on.
func (l *Log) truncatePinsLocked(offset int64) {
	for p := l.pins; p != nil; p = p.next {
		p.truncatedTo = min(p.truncatedTo, offset)
	}
}

// pinReleased returns a channel that is closed when one of the log's pins is released, or nil if there is none.
func (l *Log) pinReleased() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.blockedByPinLocked() {
		return nil
	}
	if l.pins.done == nil {
		l.pins.done = make(chan struct{})
	}
	return l.pins.done
}

// truncateEpochsLocked forgets the leader epochs below a new log start offset, except the last one and those in the pins.
func (l *Log) truncateEpochsLocked(start int64) {
	for p := l.pins; p != nil; p = p.next {
		p.epochs = p.epochsLocked()
	}
	if epoch, ok := l.epochs.at(start - 1); ok {
		l.knownStart = LogStart{Offset: start, Epoch: epoch}
	}
	l.epochs.truncateStart(start)
}

// epochsLocked returns the epochs that the pin has saved, followed by the newer ones of the log.
func (p *Pin) epochsLocked() []EpochEntry {
	all := slices.Clone(p.epochs)
	for _, e := range p.Log.epochs.entries {
		if len(all) > 0 && e.epoch <= all[len(all)-1].Epoch {
			continue
		}
		for len(all) > 0 && all[len(all)-1].StartOffset >= e.start {
			all = all[:len(all)-1] // that epoch had no records
		}
		all = append(all, EpochEntry{Epoch: e.epoch, StartOffset: e.start})
	}
	return all
}

// Epochs returns the history of leader epochs from Start on.
func (p *Pin) Epochs() ([]EpochEntry, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.checkEpochsLocked(0); err != nil {
		return nil, err
	}
	return p.epochsLocked(), nil
}

// EpochAt returns the leader epoch of the record at an offset from Start on, or -1.
func (p *Pin) EpochAt(offset int64) int32 {
	epochs, err := p.Epochs()
	if err != nil {
		return -1
	}

	for _, e := range slices.Backward(epochs) {
		if e.StartOffset <= offset {
			return e.Epoch
		}
	}
	return -1
}

// End returns the current log end offset. It performs no I/O and takes no lock.
func (p *Pin) End() int64 { return max(p.Start, p.end.Load()) }

// Read is like Log.Read, but also serves the offsets between Start and the current log start offset.
func (p *Pin) Read(offset int64, maxBytes int, maxOffset int64, minOneBatch bool) (Slice, error) {
	return p.read(readQuery{
		offset: offset, maxBytes: int64(max(maxBytes, 0)), maxOffset: maxOffset, minOneBatch: minOneBatch, pinned: offset >= p.Start,
	})
}

// eachSlice calls fn for consecutive slices of the offsets [from, to), until it returns false.
func (p *Pin) eachSlice(from, to int64, fn func(*Slice) (more bool, err error)) error {
	for from < to {
		slice, err := p.read(readQuery{
			offset: from, maxBytes: math.MaxInt32, maxOffset: to, minOneBatch: true, pinned: from >= p.Start, sizeOnly: true,
		})
		if err != nil || slice.Len() == 0 {
			return err
		}

		more, err := fn(&slice)
		from = slice.NextOffset
		slice.Release()
		if err != nil || !more {
			return err
		}
	}
	return nil
}

// Bytes returns the size of the batches in the offsets [from, to), or limit if that is less.
func (p *Pin) Bytes(from, to, limit int64) (bytes int64, err error) {
	err = p.eachSlice(from, to, func(s *Slice) (bool, error) {
		bytes += int64(s.Len())
		return bytes < limit, nil
	})
	return min(bytes, limit), err
}

// Dense reports whether each of the offsets [from, to) still has its record, which means that compaction has removed
// nothing there. It reads the headers of the batches.
func (p *Pin) Dense(from, to int64) (bool, error) {
	next := from
	err := p.eachSlice(from, to, func(slice *Slice) (bool, error) {
		headers := newHeaderScanner(slice.handle.file, slice.pos, slice.pos+int64(slice.size))
		defer headers.free()
		for {
			header, err := headers.next()
			switch {
			case errors.Is(err, io.EOF):
				return true, nil
			case errors.Is(err, errBadHeader):
				return false, p.corruptErr(slice.seg, headers.pos, next, "invalid batch header")
			case err != nil:
				return false, p.storageErr("read segment in", err)
			case header.BaseOffset > next || header.Count != header.LastOffsetDelta+1:
				return false, nil
			}
			next = header.NextOffset()
		}
	})

	if err != nil {
		return false, fmt.Errorf("failed to look for compacted offsets: %w", err)
	}
	return next >= to, nil
}
