package logdir

import (
	"errors"
	"hash/maphash"
	"math"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// idleAfterMs is how long after its last append a log releases its buffers and descriptors.
const idleAfterMs = 60_000

// runHousekeeper performs the periodic maintenance: checkpointing, retention, removal of deleted files, producer ID
// expiration, and quiescing of idle logs.
func (d *Dirs) runHousekeeper() {
	defer d.wg.Done()
	tick, stop := d.cfg.NewTicker(d.cfg.CheckpointEvery)
	defer stop()

	h := newHousekeeper(d)
	for {
		select {
		case <-d.stop:
			return
		case <-tick:
			h.runOnce(d.now())
		}
	}
}

// housekeeper is the state of runHousekeeper between passes.
type housekeeper struct {
	d             *Dirs
	lastRetention int64 // Unix time in ms
	lastExpiry    int64 // uptime of the last producer ID expiration, in ms
}

// newHousekeeper schedules the first retention check after FirstRetention.
func newHousekeeper(d *Dirs) housekeeper {
	early := max(0, d.cfg.RetentionInterval-d.cfg.FirstRetention)
	return housekeeper{d: d, lastRetention: d.now() - early.Milliseconds(), lastExpiry: d.cfg.Uptime().Milliseconds()}
}

// runOnce performs one pass of the housekeeper.
func (h *housekeeper) runOnce(nowMs int64) {
	d := h.d
	anyFull := false
	for _, dir := range d.dirs {
		if dir.offline() {
			continue
		}
		if d.full(dir) { // free up space first, because the checkpoint needs it
			anyFull = true
			d.removeDeletedPartitions(dir, math.MaxInt64)
		}
		if err := d.checkpointOffsets(dir); err != nil {
			d.fail(dir, err)
			continue
		}
		d.removeDeletedPartitions(dir, nowMs)
	}

	h.quiesceIdle(nowMs)
	d.removeDeletedSegments(nowMs)

	retentionDue := nowMs-h.lastRetention >= d.cfg.RetentionInterval.Milliseconds()
	clockSetBack := nowMs < h.lastRetention
	if anyFull || retentionDue || clockSetBack {
		h.lastRetention = nowMs
		d.EnforceRetention(nowMs)
	}

	// Producer IDs expire by uptime, so that a jump of the wall clock does not make the logs forget their producers.
	if uptimeMs := d.cfg.Uptime().Milliseconds(); uptimeMs-h.lastExpiry >= d.cfg.ProducerIDCheckInterval.Milliseconds() {
		h.lastExpiry = uptimeMs
		d.expireProducers(uptimeMs)
	}
}

func (d *Dirs) expireProducers(uptimeMs int64) {
	for _, dir := range d.dirs {
		for _, p := range d.partitionsIn(dir) {
			if p.log != nil && !p.log.Unused() {
				p.log.ExpireProducers(uptimeMs)
			}
		}
	}
}

// quiesceIdle releases the memory and file descriptors of idle logs.
func (h *housekeeper) quiesceIdle(nowMs int64) {
	for _, dir := range h.d.dirs {
		for _, l := range dir.flusher.drainIdle(nowMs - idleAfterMs) {
			if err := l.Quiesce(); err != nil {
				h.d.Report(l, err)
			}
		}
	}
}

// EnforceRetention enforces retention on all logs and removes deleted segments whose delay has elapsed. The housekeeper calls it
// every RetentionInterval.
func (d *Dirs) EnforceRetention(nowMs int64) {
	d.mu.RLock()
	watermarks, shortened := d.watermarks, d.onShortened
	d.mu.RUnlock()

	late := int32(0)
	for _, dir := range d.dirs {
		for _, part := range d.partitionsIn(dir) {
			if dir.offline() || d.stopping() {
				break
			}
			if part.log == nil || part.log.Unused() {
				continue
			}

			d.reportCorrupt(part.tp, part.log.CheckFiles())
			result, err := retain(part, watermarks, nowMs)
			d.logRetained(part, &result)
			if d.logLate(part, nowMs) {
				late++
			}
			if err != nil {
				d.Report(part.log, err)
				d.reportCorrupt(part.tp, err)
			}

			if len(result.Deleted) > 0 && shortened != nil {
				shortened(part.tp)
			}
		}
	}

	d.lateTxns.Store(late)
	d.removeDeletedSegments(nowMs)
}

// LateTransactions returns the number of partitions that had a hanging transaction at the last
// EnforceRetention.
func (d *Dirs) LateTransactions() int { return int(d.lateTxns.Load()) }

// retain enforces retention on the log of p. It does nothing if the high watermark is unknown.
func retain(
	p *partition, watermarks func(commitlog.TopicPartition) (int64, bool), nowMs int64,
) (done commitlog.RetentionResult, err error) {
	if watermarks == nil {
		return done, nil
	}
	highWatermark, ok := watermarks(p.tp)
	if !ok {
		return done, nil
	}
	return p.log.EnforceRetention(nowMs, highWatermark)
}

// checkpointOffsets writes the start offsets and high watermarks of dir.
func (d *Dirs) checkpointOffsets(dir *dataDir) error {
	d.mu.RLock()
	watermarks := d.watermarks
	d.mu.RUnlock()

	if err := d.writeStartOffsets(dir); err != nil {
		return err
	}

	var rows checkpoint
	for _, part := range d.partitionsIn(dir) {
		// A log that is being marked as stray must lose its entry before its directory is renamed; see MarkStray.
		if part.log == nil || part.stray.Load() {
			continue
		}
		// Querying the high watermark of an unloaded log would load it, and the value cannot have changed.
		if watermarks != nil && part.log.Loaded() {
			if hw, ok := watermarks(part.tp); ok {
				rows.add(part.tp, hw)
				continue
			}
		}
		if part.watermark != commitlog.Unknown {
			rows.add(part.tp, part.watermark)
		}
	}
	return d.replaceCheckpoint(dir, highWatermarkName, &rows)
}

// replaceCheckpoint writes a checkpoint file if its content has changed.
func (d *Dirs) replaceCheckpoint(dir *dataDir, name string, rows *checkpoint) error {
	dir.checkpointMu.Lock()
	defer dir.checkpointMu.Unlock()
	return d.replaceCheckpointLocked(dir, name, rows)
}

func (d *Dirs) replaceCheckpointLocked(dir *dataDir, name string, rows *checkpoint) error {
	data := rows.bytes()
	sum := maphash.Bytes(contentSeed, data)
	if last, ok := dir.checkpointSums[name]; ok && last == sum {
		return nil
	}

	if err := vfs.WriteFileAtomic(d.fs, filepath.Join(dir.path, name), data); err != nil {
		return err
	}

	if dir.checkpointSums == nil {
		dir.checkpointSums = map[string]uint64{}
	}
	dir.checkpointSums[name] = sum
	return nil
}

var contentSeed = maphash.MakeSeed()

func isClosed(err error) bool { return errors.Is(err, commitlog.ErrClosed) }
