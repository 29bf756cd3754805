package quorum

import (
	"log/slog"
	"sync/atomic"
	"time"
)

// catchUpLogInterval is the interval between progress messages during a long metadata fetch.
const catchUpLogInterval = 5 * time.Second

// catchUp logs the progress of a long metadata fetch. All fields except bytes are owned by the fetching goroutine.
type catchUp struct {
	bytes      atomic.Int64 // total fetched so far; safe for concurrent use
	part       string       // "log" or "snapshot"; empty if no fetch is in progress
	lastLogged time.Time
}

// record counts received bytes of the log or of a snapshot, and periodically logs the position reached and the target position.
func (c *catchUp) record(log *slog.Logger, part string, bytes int, reached, end int64) {
	c.bytes.Add(int64(bytes))

	switch now := time.Now(); {
	case reached >= end:
		c.part = ""
	case c.part != part:
		c.part, c.lastLogged = part, now
	case now.Sub(c.lastLogged) >= catchUpLogInterval:
		c.lastLogged = now
		log.Info("Still fetching metadata from the controllers", "part", part, "at", reached, "end", end)
	}
}

// FetchedBytes returns the total size of the metadata fetched from other nodes. Callers use it to detect progress.
func (q *Quorum) FetchedBytes() int64 { return q.catchUp.bytes.Load() }
