package remotelog

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	maxPendingReads = 16384
	// maxWaiters limits the callbacks per pending read. Most belong to fetches that have timed out.
	maxWaiters = 4096
	// A consumer that seeks or leaves abandons a read for each of its partitions, and those must not delay other readers. A
	// read is therefore canceled if nobody repeats it within idleTime, and its result is pinned for only minResultTime.
	idleTime      = time.Second
	minResultTime = 250 * time.Millisecond
	// A reader that has missed either limit is slow, and could lose its data to other readers every time (KAFKA-15776). Its
	// reads are not canceled, and their results are kept until resultTime after it last requested them. So are all errors.
	resultTime   = 3 * time.Second
	maxSlowReads = 2 * maxPendingReads
	// errorTime is how long an error is repeated after it was first returned, so that all waiting readers receive it.
	errorTime = 250 * time.Millisecond

	// damageTime is how long Log.Damage remembers a failed read.
	damageTime     = 10 * time.Minute
	maxDamagedLogs = 1000
)

// readKey identifies a pending read. It excludes the pointer, which may change faster than a slow store responds.
type readKey struct {
	log       metadata.PartitionID
	offset    int64
	committed bool
}

func (l Log) readKey(q *Query) readKey { return readKey{l.key, q.Offset, q.Committed} }

// pendingRead is a read that missed the cache. It runs in the background and then holds its result.
type pendingRead struct {
	manifest  metadata.ManifestLocation // of the pointer with which it was started
	waiters   []func()
	requested time.Time // of the last call to Read
	slow      bool      // the reader is known to be slow
	done      bool
	found     located
	err       error
	reported  time.Time // when err was first returned
}

// readDamage is the result of Log.Damage for one partition.
type readDamage struct {
	err    *DamageError
	at     time.Time
	offset int64 // of the read
}

// pendingReads holds the pending reads. Its mutex is acquired before the cache's.
type pendingReads struct {
	mu      sync.Mutex
	byKey   map[readKey]*pendingRead
	running int              // reads that are not done
	slow    map[readKey]bool // the positions at which slow readers would continue
	damaged map[metadata.PartitionID]readDamage
}

func (p *pendingReads) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running
}

// locateInBackground returns the result of the pending read for a query. If there is none yet, it returns ErrPending, and starts
// the read if necessary. It returns ErrBusy instead if that would exceed maxPendingReads.
func (l Log) locateInBackground(query *Query, ready func()) (located, error) {
	storage, reads := l.storage, &l.storage.reads
	key := l.readKey(query)

	reads.mu.Lock()
	read := reads.byKey[key]
	switch {
	case read == nil && len(reads.byKey) >= maxPendingReads:
		reads.mu.Unlock()
		return located{}, ErrBusy
	case read == nil: // it is started below
	case !read.done:
		read.requested = storage.opts.Now()
		dropped := max(0, len(read.waiters)+1-maxWaiters) // the oldest
		read.waiters = append(read.waiters[dropped:], ready)
		reads.mu.Unlock()
		return located{}, ErrPending
	case read.err == nil && (read.found.final || read.manifest == l.pointer.Manifest):
		// Unless it is final, a result for another pointer may lack aborted transactions.
		found := read.found
		storage.cache.pinAgain(found.item)
		reads.mu.Unlock()
		return found, nil
	case read.err != nil && read.manifest == l.pointer.Manifest:
		if read.reported.IsZero() {
			read.reported = storage.opts.Now()
		}
		if storage.opts.Now().Sub(read.reported).Abs() < errorTime {
			reads.mu.Unlock()
			return located{}, read.err
		}
	}

	// There is no read yet, or its result is for another pointer, or its error has been returned for long enough.
	next := &pendingRead{manifest: l.pointer.Manifest, waiters: []func(){ready}, requested: storage.opts.Now(), slow: reads.slow[key]}
	reads.byKey[key] = next
	reads.running++
	reads.mu.Unlock()

	reads.discard(storage, key, read)
	queryCopy := *query
	storage.opts.Sched.Go(func() { l.runPending(&queryCopy, next) })
	return located{}, ErrPending
}

// runPending performs a pending read and notifies its waiters.
func (l Log) runPending(query *Query, read *pendingRead) {
	storage, reads := l.storage, &l.storage.reads
	key := l.readKey(query)

	ctx, cancel := context.WithCancel(storage.ctx)
	defer cancel()
	if !read.slow {
		reads.cancelIfIdle(storage, key, read, cancel)
	}
	found, err := l.access(ctx, budgeted).locate(query)

	reads.mu.Lock()
	waiters := read.waiters
	keep := minResultTime
	if read.slow || err != nil {
		keep = max(keep, resultTime-storage.opts.Now().Sub(read.requested).Abs())
	}
	read.found = found
	read.err = err
	read.done = true
	read.waiters = nil
	reads.running--
	reads.noteDamageLocked(key, err, storage.opts.Now())
	reads.mu.Unlock()

	// If the read is still registered when the time is up, its reader has not collected the records.
	storage.opts.Sched.AfterFunc(keep, func() {
		reads.mu.Lock()
		if reads.byKey[key] == read && err == nil {
			reads.markSlowLocked(key)
		}
		reads.mu.Unlock()
		reads.discard(storage, key, read)
	})
	notify(waiters)
}

// cancelIfIdle notifies the waiters of an unfinished read after every idleTime, so that those who still want it repeat it.
// If none has, it cancels the read. A request that the store has already received continues, and its result is cached.
func (p *pendingReads) cancelIfIdle(storage *Storage, key readKey, read *pendingRead, cancel func()) {
	storage.opts.Sched.AfterFunc(idleTime, func() {
		p.mu.Lock()
		waiters := read.waiters
		idle := !read.done && len(waiters) == 0 // each repetition of the read adds a waiter
		read.waiters = nil
		if idle {
			delete(p.byKey, key)
			p.markSlowLocked(key)
		}
		p.mu.Unlock()

		if idle {
			cancel()
		} else if len(waiters) > 0 { // a finished read has none
			p.cancelIfIdle(storage, key, read, cancel)
			notify(waiters)
		}
	})
}

func (p *pendingReads) markSlowLocked(key readKey) {
	if len(p.slow) >= maxSlowReads {
		clear(p.slow) // most of the readers have left, and the others are marked again
	}
	p.slow[key] = true
}

func notify(waiters []func()) {
	for _, ready := range waiters {
		if ready != nil {
			ready()
		}
	}
}

// served discards the finished read for key, if there is one, because its reader has received the records up to next.
func (p *pendingReads) served(storage *Storage, key readKey, next int64) {
	p.mu.Lock()
	read := p.byKey[key]
	done := read != nil && read.done
	delete(p.slow, key)
	if done && read.slow {
		p.markSlowLocked(readKey{key.log, next, key.committed}) // the reader stays slow at its next offset
	}
	p.mu.Unlock()
	if done {
		p.discard(storage, key, read)
	}
}

// discard releases the result of a finished read. It does nothing if read is nil or already discarded.
func (p *pendingReads) discard(storage *Storage, key readKey, read *pendingRead) {
	if read == nil {
		return
	}

	p.mu.Lock()
	if p.byKey[key] == read {
		delete(p.byKey, key)
	}
	it := read.found.item
	read.found = located{}
	p.mu.Unlock()

	if it != nil {
		storage.cache.unpin(it, false)
	}
}

// noteDamageLocked records the outcome of a read for Log.Damage. Only a successful read at the same offset clears the damage.
func (p *pendingReads) noteDamageLocked(key readKey, err error, now time.Time) {
	if d, ok := errors.AsType[*DamageError](err); ok {
		if len(p.damaged) >= maxDamagedLogs {
			maps.DeleteFunc(p.damaged, func(_ metadata.PartitionID, d readDamage) bool { return now.Sub(d.at) > damageTime })
		}
		if _, known := p.damaged[key.log]; known || len(p.damaged) < maxDamagedLogs {
			p.damaged[key.log] = readDamage{err: d, at: now, offset: key.offset}
		}
	} else if d, known := p.damaged[key.log]; known && err == nil && d.offset == key.offset {
		delete(p.damaged, key.log)
	}
}

// Damage returns the error of the latest Read that failed on a missing or corrupt object within the last ten minutes. It
// returns nil if there is none, if that read has since succeeded, or if its offset is below the log start offset. It does
// not access the store.
func (l Log) Damage() *DamageError {
	p := &l.storage.reads
	p.mu.Lock()
	defer p.mu.Unlock()
	d, ok := p.damaged[l.key]
	if !ok || d.offset < l.pointer.StartOffset || l.storage.opts.Now().Sub(d.at) > damageTime {
		return nil
	}
	return d.err
}

// NoteDamage replaces the result of Damage by what a repair has found, which may be nil. It does not expire.
func (l Log) NoteDamage(d *DamageError) {
	p := &l.storage.reads
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.damaged, l.key)
	if d == nil || len(p.damaged) >= maxDamagedLogs {
		return
	}

	// With the last offset, the damage is reported until the log start offset has passed all of it.
	const forever = 10 * 365 * 24 * time.Hour
	p.damaged[l.key] = readDamage{err: d, at: l.storage.opts.Now().Add(forever), offset: d.To - 1}
}
