package daemon

import (
	"log/slog"
	"time"
)

const (
	// stopTimeout is how long the node may take to close after a signal, so that the process exits within two seconds.
	stopTimeout = 1700 * time.Millisecond
	// failedStopTimeout is how long a node may take to close after a failure or for a restart.
	failedStopTimeout = 30 * time.Second
)

// closeWithin closes a node and waits at most limit; ended is false on a timeout. For the data, a timeout is equivalent
// to killing the process: acknowledged records are preserved, and the next start recovers unsynced logs.
func closeWithin(limit time.Duration, log *slog.Logger, closeNode func() error) (ended bool, err error) {
	done := make(chan error, 1)
	go runClose(closeNode, done)
	late := time.NewTimer(limit)
	defer late.Stop()
	select {
	case err := <-done:
		return true, err
	case <-late.C:
		log.Warn("Shutdown timed out; exiting now. The data directories will be recovered at the next start", "waited", limit)
		return false, nil
	}
}

// runClose may outlive closeWithin, in which case the process exits without waiting for it.
func runClose(closeNode func() error, done chan<- error) { done <- closeNode() }
