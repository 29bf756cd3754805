package tiering

import (
	"context"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Storage returns the broker's access to remote logs.
func (m *Manager) Storage() *remotelog.Storage { return m.storage }

// Throttle returns the limiter of uploads, in bytes (remote.log.manager.copy.max.bytes.per.second).
func (m *Manager) Throttle() *ratelimit.Limiter { return m.throttle }

// CheckOwner returns an error unless this broker may delete from the store. See gc.Collector.CheckOwner.
func (m *Manager) CheckOwner(ctx context.Context) error { return m.collector.CheckOwner(ctx) }

// DeferCollection sets the function that can postpone garbage collection. See gc.Options.Defer. It must be called before
// the first Apply.
func (m *Manager) DeferCollection(postpone func() bool) { m.deferCollection = postpone }

// ExtendRemoteLog tries once to replace the manifest pointer base by next, which a backup has derived from it in the given
// leader epoch with objects of a single generation. It does nothing if the remote log has been extended in the meantime or
// is read-only, and it gives up when ctx ends. A failure only means that the records will be uploaded again.
func (m *Manager) ExtendRemoteLog(ctx context.Context, key metadata.PartitionID, epoch int32, base, next metadata.RemoteLog) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer m.o.Sched.AfterFunc(requestTimeout, cancel).Stop()

	// The update is proposed once. The second call of the function ends the loop, whatever the outcome was.
	uploaded := &upload{epoch: epoch, base: base, next: next}
	proposed := false
	_ = m.updateUntil(ctx, key, func(ctx context.Context, view *partitionView) (*update, error) {
		if proposed || !view.leads || view.policy.copyDisabled || !uploaded.extends(view) {
			return nil, nil
		}
		proposed = true

		// The log start offset may have risen while the backup was uploading.
		current, err := m.storage.Log(view.storage.ID, key, next).WithStart(ctx, view.remote.StartOffset)
		if err != nil {
			return nil, err
		}
		return view.replaceWith(current, next.Manifest.Generation), nil
	})
}
