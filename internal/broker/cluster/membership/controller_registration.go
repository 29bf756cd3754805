package membership

import (
	"log/slog"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ControllerRegistrar registers this controller's endpoints and supported features with the cluster (KIP-919). One
// registration lasts for the lifetime of the process.
type ControllerRegistrar struct {
	log     *slog.Logger
	channel *Channel
	image   metadataView
	request wire.ControllerRegistrationRequest

	stop chan struct{}
	done chan struct{}
}

// controllerRegistrationPause is the delay between registration attempts.
const controllerRegistrationPause = 500 * time.Millisecond

// Run retries the registration until it appears in the metadata image. As in Kafka, it registers again if the controller is
// unregistered while it is running.
func (r *ControllerRegistrar) Run() {
	defer close(r.done)
	seen := false // this process has been registered
	for {
		changed := r.image.NextChange()
		image := r.image.Applied()
		registration := image.Controller(r.request.ControllerId)
		seen = seen || (registration != nil && registration.IncarnationID == r.request.IncarnationId)

		// An existing registration counts only once this process has seen its own, because it may be that of the previous process.
		var retry <-chan time.Time
		if (registration == nil || !seen) && metadata.ControllersRegister(image.Feature(metadata.MetadataVersion)) {
			retry = time.After(controllerRegistrationPause)
			resp, err := r.channel.registerController(&r.request)
			if err == nil && resp.ErrorCode != wire.None {
				err = resp.ErrorCode
			}
			if err != nil {
				r.log.Debug("Controller registration failed; retrying", "err", err)
				changed = nil // wait for the retry delay, even if the metadata changes
			}
		}

		select {
		case <-r.stop:
			return
		case <-changed:
		case <-retry:
		}
	}
}

// Close stops the running ControllerRegistrar and waits for it.
func (r *ControllerRegistrar) Close() {
	close(r.stop)
	<-r.done
}

// NewControllerRegistrar returns a ControllerRegistrar for the request. Call Run to start it.
func NewControllerRegistrar(
	log *slog.Logger, c *Channel, image metadataView, request wire.ControllerRegistrationRequest,
) *ControllerRegistrar {
	return &ControllerRegistrar{log: log, channel: c, image: image, request: request, stop: make(chan struct{}), done: make(chan struct{})}
}
