package membership

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	// shutdownCheckInterval is the interval at which ControlledShutdown checks for a timeout or an unreachable controller.
	shutdownCheckInterval = 100 * time.Millisecond
	// stopSpread is the maximum delay between the stop signals of nodes that are stopped
	// together.
	stopSpread = 50 * time.Millisecond
)

// ControlledShutdown performs a controlled shutdown: it waits up to timeout for the controller to move this broker's leaderships,
// and reports whether the shutdown was approved. It gives up early if no controller responds.
func (r *Registrar) ControlledShutdown(timeout time.Duration) bool {
	close(r.shutdownRequested)
	begin := time.Now()
	ticker := time.NewTicker(shutdownCheckInterval)
	defer ticker.Stop()

	for {
		select {
		case <-r.shutdownApproved:
			r.Log.Info("Controlled shutdown approved", "broker", r.Request.BrokerId)
			return true
		case <-r.done:
			return false
		case <-ticker.C:
		}

		silent := time.Since(r.begin) - time.Duration(r.aliveNs.Load())
		waited := time.Since(begin)
		unreachable := waited > HeartbeatTimeout && silent > HeartbeatTimeout
		if waited > timeout || unreachable {
			r.Log.Warn("Controlled shutdown did not complete; stopping without transferring all leaderships",
				"broker", r.Request.BrokerId, "waited", waited)
			return false
		}
	}
}

// AwaitOtherShutdowns keeps this controller in the quorum, for up to timeout, while other brokers are shutting down.
// Otherwise, when a whole cluster is stopped at once, the last brokers would have no quorum with which to finish their
// shutdown.
func AwaitOtherShutdowns(view metadataView, self int32, timeout time.Duration) {
	spread, deadline := time.NewTimer(stopSpread), time.NewTimer(timeout)
	defer spread.Stop()
	defer deadline.Stop()

	// The other nodes may not have been signaled yet, so the metadata is not trusted until stopSpread has passed.
	early := true
	for {
		changed := view.NextChange()
		if !early && !OthersShuttingDown(view.Applied(), self) {
			return
		}
		select {
		case <-changed:
		case <-spread.C:
			early = false
		case <-deadline.C:
			return
		}
	}
}

// OthersShuttingDown reports whether another broker is in controlled shutdown.
func OthersShuttingDown(image *metadata.Image, self int32) bool {
	for b := range image.Brokers() {
		if b.ID != self && b.InControlledShutdown && !b.Fenced {
			return true
		}
	}
	return false
}
