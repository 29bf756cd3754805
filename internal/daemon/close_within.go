package daemon

import (
	"log/slog"
	"time"
)

const (
	// stopLimit is how long the node may take to close after a signal, so that the process ends within two seconds.
	stopLimit = 1700 * time.Millisecond
	// failedLimit is the same for a node that has failed or restarts.
	failedLimit = 30 * time.Second
)

// closeWithin closes a node, but does not wait longer than the limit; then ended is false. For
// the data that is like a killed process: everything acknowledged is there, and the next start
// recovers what was not synced.
func closeWithin(limit time.Duration, log *slog.Logger, closeNode func() error) (ended bool, err error) {
	done := make(chan error, 1)
	go runClose(closeNode, done)
	late := time.NewTimer(limit)
	defer late.Stop()
	select {
	case err := <-done:
		return true, err
	case <-late.C:
		log.Warn("Stopping takes too long: the process ends now, and the next start recovers the data directories", "waited", limit)
		return false, nil
	}
}

// runClose may outlive closeWithin; the process then ends without it.
func runClose(closeNode func() error, done chan<- error) { done <- closeNode() }
