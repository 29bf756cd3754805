package node

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/tiering"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// buildTiering creates the manager of tiered storage. Without a store, it is idle unless the cluster is restored.
func (b *brokerPart) buildTiering(store objstore.Store) {
	if store == nil && b.cfg.Bool("remote.log.storage.system.enable") {
		b.log.Warn("Tiered storage is disabled although remote.log.storage.system.enable is true; set storage.url")
	}

	b.remote = tiering.New(tiering.Options{
		BrokerID:      b.cfg.NodeID(),
		BrokerEpoch:   b.brokerEpoch,
		Store:         store,
		Settings:      b.topicSettings,
		Controller:    b.channel,
		Config:        func() tiering.Config { return tiering.ConfigOf(b.effective.Load()) },
		Metrics:       b.metrics,
		Log:           b.logger(logging.Remote),
		Sched:         b.runtime.Scheduler,
		ChangeStorage: b.channel.ChangeStorage,
		Space:         b.space.Space,
		OpenSource:    func(url string) (objstore.Store, error) { return remotelog.OpenURL(url, b.cfg.Set()) },
		Find: func(image *metadata.Image, topicID wire.UUID, partition int32) (*replica.Partition, error) {
			return b.replicas.FindByID(image, topicID, partition)
		},
	})

	if store != nil {
		b.tiering = b.remote
		b.buildBackups()
	}
}

// storeHealth returns a broker's observation of the object store, which includes restores and may include backups.
func (b *brokerPart) storeHealth(image *metadata.Image, now time.Time) []health.ObjectStore {
	status := api.StatusWithoutStore(image)
	if b.remote.UsesStore() {
		status = b.remote.Status(adminapi.StorageStatusQuery{})
	}

	store := status.Observe(b.cfg.NodeID(), now)
	restore := b.remote.RestoreStatus()
	store.Restore = restore.Observe()
	if status.ReportsBackups(store.Broker) {
		store.Backups = new(b.backupStatus()).Observe(&restore, now)
	}
	return []health.ObjectStore{store}
}
