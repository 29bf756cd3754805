package logdir

import (
	"errors"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// cleaners holds the log cleaner goroutines and their shared state.
type cleaners struct {
	d    *Dirs
	cfg  CleanerConfig
	stop chan struct{}
	wg   sync.WaitGroup

	limiter *ratelimit.Limiter // limits the bytes read and written by all cleaners

	mu    sync.Mutex
	busy  map[*partition]struct{} // logs that a cleaner is compacting
	idle  map[*partition]struct{} // unloaded logs with only an active segment
	state cleanerState

	postponed map[*partition]int64 // logs whose compaction ran out of space, and when (ms)
}

// noSpaceDelayMs is how long a log is skipped after its compaction ran out of space, so that other logs can be
// compacted.
const noSpaceDelayMs = 60_000

// cleanerState is the state that is preserved when the cleaners are reconfigured.
type cleanerState struct {
	CleanerState
	uncleanable map[*partition]error
}

// SetProducerIDExpiration sets how long an idle producer ID is retained.
func (d *Dirs) SetProducerIDExpiration(ms int64) { d.idExpirationMs.Store(ms) }

// SetCleaner reconfigures the cleaners. Running compactions are aborted and restarted.
func (d *Dirs) SetCleaner(cfg CleanerConfig) {
	d.cleanerMu.Lock()
	defer d.cleanerMu.Unlock()
	d.stopCleanersLocked()

	d.mu.RLock()
	closed := d.closed
	d.mu.RUnlock()
	if closed || !cfg.Enable || cfg.Threads < 1 {
		return
	}

	c := &cleaners{
		d:         d,
		cfg:       cfg,
		stop:      make(chan struct{}),
		state:     d.cleanerState,
		limiter:   d.newLimiter(cfg.MaxBytesPerSecond, ioWindow),
		busy:      map[*partition]struct{}{},
		idle:      map[*partition]struct{}{},
		postponed: map[*partition]int64{},
	}
	d.cleaners = c
	if d.cfg.Stepped {
		return
	}

	c.wg.Add(cfg.Threads)
	for range cfg.Threads {
		go c.runCleaner()
	}
}

// stopCleanersLocked stops the cleaners and waits for them.
func (d *Dirs) stopCleanersLocked() {
	if c := d.cleaners; c != nil {
		close(c.stop)
		c.wg.Wait()
		d.cleanerState = c.state
		d.cleaners = nil
	}
}

// Cleaner returns the cleaners' statistics.
func (d *Dirs) Cleaner() CleanerState {
	d.cleanerMu.Lock()
	defer d.cleanerMu.Unlock()
	state := d.cleanerState
	if c := d.cleaners; c != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		state = c.state
	}

	out := state.CleanerState
	out.Uncleanable = make(map[commitlog.TopicPartition]error, len(state.uncleanable))
	for p, err := range state.uncleanable {
		out.Uncleanable[p.tp] = err
	}
	return out
}

// runCleaner repeatedly compacts the dirtiest log, and backs off when no log needs compaction.
func (c *cleaners) runCleaner() {
	defer c.wg.Done()
	tick, stopTick := c.d.cfg.NewTicker(max(c.cfg.Backoff, time.Millisecond))
	defer stopTick()
	worker := c.newWorker()

	for {
		select {
		case <-c.stop:
			return
		case <-tick:
		}
		sched.Compute(func() {
			for c.cleanDirtiest(worker) {
			}
		})
	}
}

func (c *cleaners) newWorker() *commitlog.Compactor {
	chunk := 0
	if c.cfg.BufferBytes > 0 {
		chunk = max(c.cfg.BufferBytes/c.cfg.Threads/2, 1) // half of a thread's share is for reads, and half for writes
	}
	return commitlog.NewCompactor(commitlog.CompactorOptions{
		MapBytes: c.cfg.DedupeBufferBytes / int64(c.cfg.Threads),
		MapLoad:  c.cfg.LoadFactor,
		Pace:     c.pace,
		Chunk:    chunk,
		AwaitPin: c.awaitPin,
	})
}

// awaitPin waits until a backup has uploaded the log that is being compacted.
func (c *cleaners) awaitPin(released <-chan struct{}) error {
	if c.d.cfg.Stepped {
		return commitlog.ErrSegmentsChanged // a step must not block
	}
	select {
	case <-released:
		return nil
	case <-c.stop:
		return errStopped
	}
}

// pace throttles the cleaner after each read or write.
func (c *cleaners) pace(bytes int) error {
	if !c.d.throttle(c.limiter, bytes, c.stop) {
		return errStopped
	}
	return nil
}

// errStopped aborts a compaction when its cleaner is stopped.
var errStopped = errors.New("cleaner stopped")

// cleanDirtiest compacts one log. It returns false if the cleaner should back off, for example because no log needs compaction.
func (c *cleaners) cleanDirtiest(worker *commitlog.Compactor) bool {
	if sched.Closed(c.stop) {
		return false
	}
	part, cleanable := c.pickDirtiest()
	if part == nil {
		return false
	}

	defer func() {
		c.mu.Lock()
		delete(c.busy, part)
		c.mu.Unlock()
	}()

	// A follower that is still fetching this range needs its tombstones and transaction markers.
	if replicas := c.d.replicaLayer(); replicas != nil {
		cleanable.NoPurge = replicas.CatchingUp(part.tp, cleanable.To)
	}
	result, err := worker.Compact(part.log, cleanable, c.d.now())

	// The statistics include the work of a compaction that has failed.
	c.mu.Lock()
	c.state.Compactions++
	part.lastCompaction = c.state.Compactions
	c.state.ReadBytes += result.MapBytes + result.ReadBytes
	c.state.WrittenBytes += result.WrittenBytes
	c.mu.Unlock()
	if err != nil {
		return c.handleError(part, err)
	}

	c.d.cfg.Logger.Info("Compacted log", "topic", part.tp.Topic, "partition", part.tp.Partition,
		"startOffset", cleanable.From, "endOffset", result.Next, "readBytes", result.ReadBytes, "writtenBytes", result.WrittenBytes,
		"recordsRead", result.Records, "recordsRetained", result.Kept, "recordsWithoutKey", result.Keyless,
		"segmentsBefore", result.Before, "segmentsAfter", result.After)
	c.d.setCleaned(part, result.Next)
	return true
}

// handleError handles a compaction error and reports whether the cleaner should continue without backing off. A log that is
// marked uncleanable, or whose directory is offline, is not picked again.
func (c *cleaners) handleError(part *partition, err error) (proceed bool) {
	switch {
	case errors.Is(err, errStopped):
		return false
	case isClosed(err), part.dir.offline():
		return true
	case errors.Is(err, commitlog.ErrSegmentsChanged):
		return false // retry with the remaining segments on the next tick
	case errors.Is(err, commitlog.ErrNoSpaceToCompact):
		c.d.cfg.Logger.Warn("Log compaction postponed: not enough disk space for the new segment",
			"topic", part.tp.Topic, "partition", part.tp.Partition)
		c.mu.Lock()
		c.postponed[part] = c.d.now()
		c.mu.Unlock()
		return true
	case errors.Is(err, commitlog.ErrStorage):
		c.d.Report(part.log, err)
		return true
	}

	c.markUncleanable(part, err)
	return true
}

// markUncleanable marks a log as uncleanable until the process restarts, or its topic is no longer compacted.
func (c *cleaners) markUncleanable(p *partition, err error) {
	c.mu.Lock()
	if c.state.uncleanable == nil {
		c.state.uncleanable = map[*partition]error{}
	}
	c.state.uncleanable[p] = err
	c.mu.Unlock()

	c.d.cfg.Logger.Error("Failed to compact log; marking it as uncleanable until the broker restarts",
		"topic", p.tp.Topic, "partition", p.tp.Partition, "err", err)
	c.d.reportCorrupt(p.tp, err)
}
