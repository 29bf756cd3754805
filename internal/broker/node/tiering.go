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

// buildTiering creates the manager of tiered storage on a broker. Without storage.url, it is idle unless the cluster is restored.
func (n *Node) buildTiering() error {
	store, err := remotelog.OpenStore(n.cfg)
	if err != nil {
		return err
	}
	if !n.isBroker() {
		return nil
	}
	if store == nil && n.cfg.Bool("remote.log.storage.system.enable") {
		n.log.Warn("Tiered storage is disabled although remote.log.storage.system.enable is true; set storage.url")
	}

	n.remote = tiering.New(tiering.Options{
		BrokerID:      n.cfg.NodeID(),
		BrokerEpoch:   n.brokerEpoch,
		Store:         store,
		Settings:      n.topicSettings,
		Controller:    n.channel,
		Config:        func() tiering.Config { return tiering.ConfigOf(n.effective.Load()) },
		Metrics:       n.metrics,
		Log:           n.logger(logging.Remote),
		Sched:         n.runtime.Scheduler,
		ChangeStorage: n.channel.ChangeStorage,
		Space:         n.space.Space,
		OpenSource:    func(url string) (objstore.Store, error) { return remotelog.OpenURL(url, n.cfg.Set()) },
		Find: func(image *metadata.Image, topicID wire.UUID, partition int32) (*replica.Partition, error) {
			return n.replicas.FindByID(image, topicID, partition)
		},
	})

	if store != nil {
		n.tiering = n.remote
		n.buildBackups()
	}
	return nil
}

// storeHealth returns a broker's observation of the object store, which includes restores and may include backups.
func (n *Node) storeHealth(image *metadata.Image, now time.Time) []health.ObjectStore {
	if !n.isBroker() {
		return nil
	}

	status := api.StatusWithoutStore(image)
	if n.remote.UsesStore() {
		status = n.remote.Status(adminapi.StorageStatusQuery{})
	}

	store := status.Observe(n.cfg.NodeID(), now)
	restore := n.remote.RestoreStatus()
	store.Restore = restore.Observe()
	if status.ReportsBackups(store.Broker) {
		store.Backups = new(n.backupStatus()).Observe(&restore, now)
	}
	return []health.ObjectStore{store}
}
