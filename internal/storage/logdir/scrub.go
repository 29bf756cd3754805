package logdir

// scrubBytesPerLog is a fixed cost charged per log in addition to its size, so that many small logs are throttled too.
const scrubBytesPerLog = 64 << 10

// StartScrubber verifies every log in the background until Close, to detect corruption in old data that recovery does
// not check. It runs immediately and then once per ScrubInterval, or continuously if a pass takes longer. Corruption is
// reported to Replicas.ReportCorrupt.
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
			d.Report(log, err)
		}

		select {
		case <-tick:
		case <-d.stop:
			return
		}
	}
}
