package node

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/backup"
	"github.com/brolga-io/brolga/internal/broker/backup/topicrestore"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// buildBackups creates the manager of backups and the topic restorer on a broker that has storage.url.
func (b *brokerPart) buildBackups() {
	b.backupConns = b.connectBrokers(15 * time.Second)

	b.topicRestorer = topicrestore.New(topicrestore.Options{
		Image:      b.Image,
		Storage:    b.tiering.Storage(),
		Controller: b.storageClient(),
		Log:        b.logger(logging.Remote),
		Sched:      b.runtime.Scheduler,
		Config:     func() config.Effective { return *b.effective.Load() },
		Space:      b.requestRestoreSpace,
		Defaults:   func() map[string]string { return b.mirrors.TopicDefaults() },
		Send: func(broker int32, req wire.Request, resp wire.Message) error {
			return b.shareSender.send(broker, "topic restore", "", req, resp)
		},
		StoreStarts: func(broker int32, req group.MirroredOffsets) (string, error) {
			resp, err := b.mirrorPeers.send(broker, mirror.PeerRequest{Store: &req})
			return resp.Skipped, err
		},
		StoreCompleted: func(original share.Progress) error { return b.sharePersister.StoreCompleted(original) }, // it is built later
	})

	b.backups = backup.New(backup.Options{
		BrokerID:   b.cfg.NodeID(),
		ClusterID:  b.clusterID,
		Tiering:    b.tiering,
		Replicas:   func() *replica.Set { return b.replicas },
		Controller: b.storageClient(),
		Config:     func() backup.Config { return backup.ConfigOf(b.effective.Load()) },
		Metrics:    b.metrics,
		Log:        b.logger(logging.Remote),
		Sched:      b.runtime.Scheduler,
		Send: func(broker int32, req *wire.BackupRequest) (*wire.DocumentResponse, error) {
			resp := new(wire.DocumentResponse)
			return resp, b.backupConns.RoundTrip(broker, "backup", "", req, 0, resp)
		},
		DiskLow: func() bool { // before the writes of clients are rejected
			return slices.ContainsFunc(b.space.Spaces(), func(d metrics.DirSpace) bool { return d.Full || d.Usable < 2*d.Reserve })
		},
	})
}

// backupStatus returns the status of backups. A broker without a backup manager reports what its metadata and configuration show.
func (b *brokerPart) backupStatus() adminapi.BackupStatus {
	if b.backups == nil {
		return backup.StatusOf(b.Image(), backup.ConfigOf(b.effective.Load()))
	}
	return b.backups.Status()
}

// restoreSpace returns the disk space that this broker has for a restore, less what it has yet to download.
func (b *brokerPart) restoreSpace() adminapi.RestoreSpace {
	bytes, known := b.space.Space(b.cfg.LogDirs()...)
	return adminapi.RestoreSpace{Bytes: max(0, bytes-b.remote.RestoreStatus().DownloadBytes), Known: known}
}

// requestRestoreSpace returns a broker's restoreSpace, which is unknown if it does not respond.
func (b *brokerPart) requestRestoreSpace(broker int32) (space adminapi.RestoreSpace) {
	if broker == b.cfg.NodeID() {
		return b.restoreSpace()
	}

	req := &wire.AdminRequest{Operation: adminapi.RestoreSpaceOperation, Arguments: []byte("{}")}
	resp := new(wire.DocumentResponse)
	if b.backupConns.send(broker, "restore plan", "", req, resp) != nil || resp.Err() != nil || json.Unmarshal(resp.Body, &space) != nil {
		return adminapi.RestoreSpace{}
	}
	return space
}
