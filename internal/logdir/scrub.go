package logdir

import (
	"errors"

	"github.com/brolga-io/brolga/internal/commitlog"
)

// scrubBytesPerLog is charged for each log besides its content, so that many small logs are throttled too.
const scrubBytesPerLog = 64 << 10

// StartScrubber verifies every log in the background until Close: now, and then once per ScrubInterval, or
// continuously if a pass takes longer. A disk may have changed old data that no recovery checks.
// Corruption goes to Replicas.ReportCorrupt.
func (d *Dirs) StartScrubber() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.closed && d.cfg.ScrubBytesPerSecond > 0 {
		d.wg.Go(d.runScrubber)
	}
}

func (d *Dirs) runScrubber() {
	tick, stop := d.cfg.NewTicker(d.cfg.ScrubInterval)
	defer stop()
	limiter := d.newLimiter(float64(d.cfg.ScrubBytesPerSecond), ioWindow)
	pace := func(bytes int) bool { return d.throttle(limiter, bytes, nil) }
	for {
		for _, tp := range d.All() {
			log, err := d.Get(tp)
			if err != nil || log.Unused() {
				continue
			}
			if !pace(scrubBytesPerLog) {
				return
			}
			err = log.Verify(pace)
			d.reportCorrupt(tp, err)
			if errors.Is(err, commitlog.ErrStorage) {
				d.cfg.Logger.Error("Scrubbing could not read a log; check the disk", "topic", tp.Topic, "partition", tp.Partition, "err", err)
			}
		}
		select {
		case <-tick:
		case <-d.stop:
			return
		}
	}
}
