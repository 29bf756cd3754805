package node

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/backup"
	"github.com/brolga-io/brolga/internal/broker/backup/topicrestore"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// buildBackups creates the manager of backups and the topic restorer on a broker that has storage.url.
func (n *Node) buildBackups() {
	n.backupConns = newBrokerConns(n, 15*time.Second)
	client := controller.StorageClient{BrokerID: n.cfg.NodeID(), BrokerEpoch: n.brokerEpoch, Send: n.channel.ChangeStorage}

	n.topicRestorer = topicrestore.New(topicrestore.Options{
		Image:      n.Image,
		Storage:    n.tiering.Storage(),
		Controller: client,
		Log:        n.logger(logging.Remote),
		Sched:      n.runtime.Scheduler,
		Config:     func() config.Effective { return *n.effective.Load() },
		Space:      n.requestRestoreSpace,
		Defaults:   func() map[string]string { return n.mirrors.TopicDefaults() },
		Send: func(broker int32, req wire.Request, resp wire.Message) error {
			return n.shareSender.send(broker, "topic restore", "", req, resp)
		},
		StoreStarts: func(broker int32, req group.MirroredOffsets) (string, error) {
			resp, err := n.mirrorPeers.send(broker, mirror.PeerRequest{Store: &req})
			return resp.Skipped, err
		},
	})

	n.backups = backup.New(backup.Options{
		BrokerID:   n.cfg.NodeID(),
		ClusterID:  n.clusterID,
		Tiering:    n.tiering,
		Replicas:   func() *replica.Set { return n.replicas },
		Controller: client,
		Config:     func() backup.Config { return backup.ConfigOf(n.effective.Load()) },
		Metrics:    n.metrics,
		Log:        n.logger(logging.Remote),
		Sched:      n.runtime.Scheduler,
		Send: func(broker int32, req *wire.BackupRequest) (*wire.DocumentResponse, error) {
			resp := new(wire.DocumentResponse)
			return resp, n.backupConns.pool.RoundTrip(broker, "backup", "", req, 0, resp)
		},
		DiskLow: func() bool { // before the writes of clients are rejected
			return slices.ContainsFunc(n.space.Spaces(), func(d metrics.DirSpace) bool { return d.Full || d.Usable < 2*d.Reserve })
		},
	})
}

// backupStatus returns the status of backups. A node without a backup manager reports what its metadata and configuration show.
func (n *Node) backupStatus() adminapi.BackupStatus {
	if n.backups == nil {
		return backup.StatusOf(n.Image(), backup.ConfigOf(n.effective.Load()))
	}
	return n.backups.Status()
}

// restoreSpace returns the disk space that this broker has for a restore, less what it has yet to download.
func (n *Node) restoreSpace() adminapi.RestoreSpace {
	bytes, known := n.space.Space(n.cfg.LogDirs()...)
	return adminapi.RestoreSpace{Bytes: max(0, bytes-n.remote.RestoreStatus().DownloadBytes), Known: known}
}

// requestRestoreSpace returns a broker's restoreSpace, which is unknown if it does not respond.
func (n *Node) requestRestoreSpace(broker int32) (space adminapi.RestoreSpace) {
	if broker == n.cfg.NodeID() {
		return n.restoreSpace()
	}

	req := &wire.AdminRequest{Operation: adminapi.RestoreSpaceOperation, Arguments: []byte("{}")}
	resp := new(wire.DocumentResponse)
	if n.backupConns.send(broker, "restore plan", "", req, resp) != nil || resp.Err() != nil || json.Unmarshal(resp.Body, &space) != nil {
		return adminapi.RestoreSpace{}
	}
	return space
}
