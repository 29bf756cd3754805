package membership

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// metadataView gives access to the metadata of this node.
type metadataView interface {
	// Image returns the latest image, and Applied the latest one that all components have applied.
	Image() *metadata.Image
	Applied() *metadata.Image
	// NextChange returns a channel that is closed when Applied next changes.
	NextChange() <-chan struct{}
	// Await waits until cond is true for an image that all components have applied, or until the timeout, and returns
	// the latest image.
	Await(timeout time.Duration, cond func(*metadata.Image) bool) *metadata.Image
}

// StartTimeout is how long a starting broker waits to join its cluster while no metadata arrives. It allows for the
// replay of a long metadata log.
const StartTimeout = 60 * time.Second

// ErrStopped means that startup was canceled.
var ErrStopped = errors.New("stopped before the broker was registered")

// LogInterval is the interval between log messages about unreachable controllers.
const LogInterval = 10 * time.Second
