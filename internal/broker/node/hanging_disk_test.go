package node

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/storage/logdir/assignment"
)

// TestResponsesDoNotWaitForHungDisk verifies that a client gets the response to a metadata change that another node has
// committed, although this node cannot apply it yet.
func TestResponsesDoNotWaitForHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{publisher: newPublisher(slog.New(slog.DiscardHandler)), hanging: &assignment.HangingDisk{}}
		began := time.Now()
		if n.awaitOffset(1); time.Since(began) == 0 {
			t.Error("did not wait for what is on its way")
		}
		n.hanging.Hangs.Store(true)
		began = time.Now()
		if n.awaitOffset(1); time.Since(began) != 0 {
			t.Errorf("waited for %v", time.Since(began))
		}
	})
}
