package daemon

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

const (
	// stallTimeout is how long a shutdown may go without progress. A single fsync can take many seconds on a busy disk.
	stallTimeout = 30 * time.Second
	// repeatWindow is the time within which another signal counts as a copy of the first. Programs such as timeout(1) signal both
	// their child and its process group.
	repeatWindow = 100 * time.Millisecond
)

// errUnclean indicates that the process gave up on closing its node. For the data, that is equivalent to killing the process.
var errUnclean = errors.New("Exiting before all logs were synced; the next start will recover them")

// shutdown waits for a node to close.
type shutdown struct {
	stallTimeout time.Duration
	progress     <-chan struct{}  // receives an item whenever the node has finished with a log
	signals      <-chan os.Signal // nil if signals do not interrupt the shutdown
}

// await returns the result of closeNode, however long that takes while there is progress. After a stall or a signal it returns
// errUnclean, and leaves closeNode running.
func (s shutdown) await(closeNode func() error) error {
	begin := time.Now()
	done := make(chan error, 1)
	go func() { done <- closeNode() }()

	stalled := time.NewTimer(s.stallTimeout)
	defer stalled.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-s.progress:
			stalled.Reset(s.stallTimeout)
		case <-stalled.C:
			return fmt.Errorf("%w. The shutdown made no progress for %v; check the disks", errUnclean, s.stallTimeout)
		case got := <-s.signals:
			if time.Since(begin) >= repeatWindow && got != syscall.SIGHUP { // closing the terminal is no request to hurry
				return fmt.Errorf("%w. A second signal (%s) interrupted the shutdown", errUnclean, signalName(got))
			}
		}
	}
}
