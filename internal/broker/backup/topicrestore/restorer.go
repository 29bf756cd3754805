package topicrestore

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// workers limits the concurrent requests of a restore to the store and to group coordinators.
const workers = 16

// Options configures a Restorer. All fields are required except those with a default.
type Options struct {
	// Image returns this broker's newest metadata.
	Image   func() *metadata.Image
	Storage *remotelog.Storage
	// Controller also identifies this broker.
	Controller controller.StorageClient
	// Send sends the newest version of an OffsetFetch or OffsetCommit request to a broker, which may be this one, and waits for
	// the response. It must have a timeout.
	Send func(broker int32, req wire.Request, resp wire.Message) error
	// StoreStarts calls group.Coordinator.StoreMirrored on a broker, which may be this one. It must have a timeout.
	StoreStarts func(broker int32, req group.MirroredOffsets) (skipped string, err error)
	// StoreCompleted is share.Persister.StoreCompleted.
	StoreCompleted func(share.Progress) error
	// Config returns this broker's current configuration.
	Config func() config.Effective
	// Defaults returns the entries of config.MirroredDefaults that all brokers are known to share.
	Defaults func() map[string]string
	// Space asks a broker, which may be this one, for its disk space. It must have a timeout.
	Space func(broker int32) adminapi.RestoreSpace
	// Log defaults to discarding.
	Log *slog.Logger

	// The simulator sets the following. By default they use the Go runtime.
	Sched sched.Scheduler
}

// Restorer lists and restores the topics in the cluster's backups. It runs one restore at a time, and holds at most two
// backup descriptors in memory. Its errors are messages for an operator, and most of them wrap a wire.ErrorCode.
type Restorer struct {
	o      Options
	ctx    context.Context
	cancel context.CancelFunc

	restoring atomic.Bool
	// listing is full while a call of Topics or Plan is loading descriptors.
	listing chan struct{}

	mu sync.Mutex
	// lastSeen caches the topics that a complete backup has and the next one lacks. Its values are immutable.
	lastSeen map[succession][]topicSummary
}

// New returns a Restorer. It starts no goroutines and does not access the store.
func New(o Options) *Restorer {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	r := &Restorer{o: o, listing: make(chan struct{}, 1), lastSeen: map[succession][]topicSummary{}}
	r.ctx, r.cancel = context.WithCancel(objstore.WithRetries(context.Background()))
	return r
}

// Close makes running and later calls fail. It does not wait for them.
func (r *Restorer) Close() { r.cancel() }

// image returns the metadata if this broker is the storage coordinator.
func (r *Restorer) image() (*metadata.Image, error) {
	image := r.o.Image()
	if id, _ := image.StorageCoordinator(); id != r.o.Controller.BrokerID {
		return nil, wire.Errorf(wire.NotCoordinator, "Broker %d is not the storage coordinator.", r.o.Controller.BrokerID)
	}
	return image, nil
}
