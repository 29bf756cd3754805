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
	log       metadata.RemoteLogKey
	offset    int64
	committed bool
}

func (l Log) readKey(q *Query) readKey { return readKey{l.key, q.Offset, q.Committed} }

// pendingRead is a read that missed the cache. It runs in the background and then holds its result.
type pendingRead struct {
	manifest metadata.ManifestLocation // of the pointer with which it was started
	waiters  []func()
	asked    time.Time // of the last call to Read
	slow     bool      // the reader is known to be slow
	done     bool
	found    located
	err      error
	reported time.Time // when err was first returned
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
	damaged map[metadata.RemoteLogKey]readDamage
}

func (p *pendingReads) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running
}

// download returns the result of the pending read for q. If there is none yet, it returns ErrPending, and starts the read
// if necessary.
func (l Log) download(q *Query, ready func()) (located, error) {
	s, key := l.s, l.readKey(q)
	p := &s.reads

	p.mu.Lock()
	r := p.byKey[key]
	switch {
	case r == nil && len(p.byKey) >= maxPendingReads:
		p.mu.Unlock()
		return located{}, ErrBusy
	case r == nil: // it is started below
	case !r.done:
		r.asked = s.o.Now()
		r.waiters = append(r.waiters[max(0, len(r.waiters)+1-maxWaiters):], ready)
		p.mu.Unlock()
		return located{}, ErrPending
	case r.err == nil && (r.found.final || r.manifest == l.p.Manifest): // the data of another pointer may lack aborted transactions
		found := r.found
		s.cache.pinAgain(found.item)
		p.mu.Unlock()
		return found, nil
	case r.err != nil && r.manifest == l.p.Manifest:
		if r.reported.IsZero() {
			r.reported = s.o.Now()
		}
		if s.o.Now().Sub(r.reported).Abs() < errorTime {
			p.mu.Unlock()
			return located{}, r.err
		}
	}

	// There is no read yet, or its result is for another pointer, or its error has been returned for long enough.
	next := &pendingRead{manifest: l.p.Manifest, waiters: []func(){ready}, asked: s.o.Now(), slow: p.slow[key]}
	p.byKey[key] = next
	p.running++
	p.mu.Unlock()

	p.discard(s, key, r)
	query := *q
	s.o.Sched.Go(func() { l.run(&query, next) })
	return located{}, ErrPending
}

// run performs a pending read and notifies its waiters.
func (l Log) run(q *Query, r *pendingRead) {
	s, key := l.s, l.readKey(q)
	p := &s.reads

	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	if !r.slow {
		p.cancelIfIdle(s, key, r, cancel)
	}
	found, err := l.access(ctx, budgeted).locate(q)

	p.mu.Lock()
	waiters, keep := r.waiters, minResultTime
	if r.slow || err != nil {
		keep = max(keep, resultTime-s.o.Now().Sub(r.asked).Abs())
	}
	r.found = found
	r.err = err
	r.done = true
	r.waiters = nil
	p.running--
	p.noteDamageLocked(key, err, s.o.Now())
	p.mu.Unlock()

	// If the read is still registered when the time is up, its reader has not collected the records.
	s.o.Sched.AfterFunc(keep, func() {
		p.mu.Lock()
		if p.byKey[key] == r && err == nil {
			p.markSlowLocked(key)
		}
		p.mu.Unlock()
		p.discard(s, key, r)
	})
	notify(waiters)
}

// cancelIfIdle notifies the waiters of an unfinished read after every idleTime, so that those who still want it repeat it.
// If none has, it cancels the read. A request that the store has already received continues, and its result is cached.
func (p *pendingReads) cancelIfIdle(s *Storage, key readKey, r *pendingRead, cancel func()) {
	s.o.Sched.AfterFunc(idleTime, func() {
		p.mu.Lock()
		waiters, idle := r.waiters, !r.done && len(r.waiters) == 0
		r.waiters = nil
		if idle {
			delete(p.byKey, key)
			p.markSlowLocked(key)
		}
		p.mu.Unlock()

		if idle {
			cancel()
		} else if len(waiters) > 0 { // a finished read has none
			p.cancelIfIdle(s, key, r, cancel)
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
func (p *pendingReads) served(s *Storage, key readKey, next int64) {
	p.mu.Lock()
	r := p.byKey[key]
	done := r != nil && r.done
	delete(p.slow, key)
	if done && r.slow {
		p.markSlowLocked(readKey{key.log, next, key.committed}) // the reader stays slow at its next offset
	}
	p.mu.Unlock()
	if done {
		p.discard(s, key, r)
	}
}

// discard releases the result of a finished read. It does nothing if r is nil or already discarded.
func (p *pendingReads) discard(s *Storage, key readKey, r *pendingRead) {
	if r == nil {
		return
	}

	p.mu.Lock()
	if p.byKey[key] == r {
		delete(p.byKey, key)
	}
	it := r.found.item
	r.found = located{}
	p.mu.Unlock()

	if it != nil {
		s.cache.unpin(it, false)
	}
}

// noteDamageLocked records the outcome of a read for Log.Damage. Only a successful read at the same offset clears the damage.
func (p *pendingReads) noteDamageLocked(key readKey, err error, now time.Time) {
	if d, ok := errors.AsType[*DamageError](err); ok {
		if len(p.damaged) >= maxDamagedLogs {
			maps.DeleteFunc(p.damaged, func(_ metadata.RemoteLogKey, d readDamage) bool { return now.Sub(d.at) > damageTime })
		}
		if _, known := p.damaged[key.log]; known || len(p.damaged) < maxDamagedLogs {
			p.damaged[key.log] = readDamage{d, now, key.offset}
		}
	} else if d, known := p.damaged[key.log]; known && err == nil && d.offset == key.offset {
		delete(p.damaged, key.log)
	}
}

// Damage returns the error of the latest Read that failed on a missing or corrupt object within the last ten minutes. It
// returns nil if there is none, if that read has since succeeded, or if its offset is below the log start offset. It does
// not access the store.
func (l Log) Damage() *DamageError {
	p := &l.s.reads
	p.mu.Lock()
	defer p.mu.Unlock()
	if d, ok := p.damaged[l.key]; ok && d.offset >= l.p.StartOffset && l.s.o.Now().Sub(d.at) <= damageTime {
		return d.err
	}
	return nil
}

// NoteDamage replaces the result of Damage by what a repair has found, which may be nil. It does not expire.
func (l Log) NoteDamage(d *DamageError) {
	p := &l.s.reads
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.damaged, l.key)
	if d != nil {
		const forever = 10 * 365 * 24 * time.Hour
		if len(p.damaged) < maxDamagedLogs {
			p.damaged[l.key] = readDamage{d, l.s.o.Now().Add(forever), d.To - 1}
		}
	}
}
