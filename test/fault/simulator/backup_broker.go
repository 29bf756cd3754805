package simulator

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"time"

	"github.com/brolga-io/brolga/internal/broker/backup"
	"github.com/brolga-io/brolga/internal/broker/backup/topicrestore"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// backupParts are the components of a process that only a run with backups has.
type backupParts struct {
	backups       *backup.Manager
	topicRestorer *topicrestore.Restorer
	orphans       *txn.Orphans
}

// buildBackups creates those components, as package node does.
func (p *process) buildBackups() {
	b := p.w.backups
	if b == nil {
		return
	}
	p.buildBackupManager(b.params.interval, b.params.retention)
	p.topicRestorer = topicrestore.New(topicrestore.Options{
		Image: func() *metadata.Image { return p.feed.image }, Storage: p.tiering.Storage(), Controller: p.storageClient(),
		Config:   func() config.Effective { return config.Effective{Static: p.static} },
		Defaults: func() map[string]string { return config.MirroredDefaults(p.static.Lookup) },
		Space:    func(int32) adminapi.RestoreSpace { return adminapi.RestoreSpace{Bytes: 1 << 40, Known: true} },
		Send:     p.sendToGroup, StoreStarts: p.storeStarts, Log: p.traceLog(), Sched: p.runtime.Scheduler,
		StoreCompleted: p.persister.StoreCompleted,
	})
	p.orphans = txn.NewOrphans(txn.OrphanOptions{
		Runtime: p.runtime, BrokerID: p.node.id, Coordinator: p.txns, Producers: p.replicas.LeaderProducers, Admin: p.askSettled,
		Log: cmp.Or(p.traceLog(), slog.New(slog.DiscardHandler)),
	})
	p.w.every(250*time.Millisecond, p, "clean", p.dirs.StepCleaner) // often enough to purge a tombstone between two backups
	if b.restoration != nil && p.incarnation > 1 && !b.plan.State().Lazy && b.unfinishedDownloads() != "" {
		b.counts.Interrupted++
	}
}

func (p *process) buildBackupManager(interval, retention time.Duration) {
	p.backups = backup.New(backup.Options{
		BrokerID: p.node.id, Tiering: p.tiering, Replicas: func() *replica.Set { return p.replicas }, Controller: p.storageClient(),
		Send: p.sendBackupStep, ClusterID: p.w.clusterID, Metrics: metrics.New(time.Now), Log: p.traceLog(),
		Config: func() backup.Config {
			c := backup.ConfigOf(&config.Effective{Static: p.static})
			c.Interval, c.Retention = interval, retention // below the limits of the settings
			return c
		},
		Timing: backup.Timing{
			Backoff: 15 * time.Millisecond, Poll: 200 * time.Millisecond, Wait: stepLimit / 2, Lease: 2 * time.Second, Stall: 4 * time.Second,
			Backlog: time.Second, Retry: 500 * time.Millisecond, Maintenance: 400 * time.Millisecond, Day: 4 * time.Second,
		},
		Sched: p.skewedScheduler(),
	})
}

// publishBackups is a step of publish.
func (p *process) publishBackups(image *metadata.Image, delta *metadata.Delta) {
	if b := p.w.backups; b != nil {
		p.backups.Apply(image, delta)
		p.orphans.Apply(image, delta)
		b.commits.watch(p)
	}
}

// bootstrapRecords returns the first records of the metadata log, or nil for the defaults.
func (w *simulation) bootstrapRecords() []wire.Record {
	if w.mirror != nil {
		return w.mirror.bootstrap
	}
	if w.backups == nil || w.backups.restoration == nil {
		return nil
	}
	return w.backups.plan.Records
}

func (p *process) openSource(string) (objstore.Store, error) {
	if p.w.mirror != nil {
		return p.w.tier.client(p, p.w.tier.bucket), nil
	}
	return p.w.tier.client(p, p.w.backups.sourceBucket), nil
}

func (p *process) storageClient() controller.StorageClient {
	return controller.StorageClient{BrokerID: p.node.id, BrokerEpoch: func() int64 { return p.registrar.epoch }, Send: p.changeStorage}
}

func (p *process) changeStorage(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
	return awaitController(p, req.Operation, req, (*controller.Controller).ChangeStorage)
}

// stepLimit is the timeout of a request from the backup coordinator.
const stepLimit = 1200 * time.Millisecond

// sendBackupStep sends a request of the backup coordinator.
func (p *process) sendBackupStep(broker int32, req *wire.BackupRequest) (resp *wire.DocumentResponse, err error) {
	b, done := p.w.backups, false
	if b != nil {
		b.injectAimed(req.Operation)
	}
	p.w.request(p.node.id, p, broker, "backup", stepLimit, func(to *process, reply func(any)) {
		p.w.after(b.stepDelay(req.Operation), to, "backup step", func() {
			if !to.feed.published {
				return
			}
			to.call(func() {
				response := to.backups.Serve(req)
				p.w.note("node %d: backup step %s from node %d: %v", to.node.id, req.Operation, p.node.id, response.ErrorCode)
				to.wakeFetches()
				reply(response)
			})
		})
	}, func(response any, failure error) {
		resp, _ = response.(*wire.DocumentResponse)
		err, done = failure, true
	})
	stepper{p}.Park(func() bool { return done })
	return resp, err
}

// stepDelay returns the additional delay of a request from the backup coordinator. The brokers pause at very different times, so
// that only the pause makes their offsets consistent, and sometimes so late that the others have resumed. A late upload gives
// retention and compaction time to run.
func (b *backups) stepDelay(operation string) time.Duration {
	most := 3 * time.Millisecond
	switch {
	case b == nil:
		return most
	case b.w.stopped:
	case operation == "pause":
		most = oneOf[time.Duration](b.rng, 6, 6, 6, 6, 6, 25) * backup.PauseLimit / 10
	case operation == "upload":
		most = oneOf(b.rng, most, 300*time.Millisecond)
	}
	return time.Duration(b.rng.Int64N(int64(most)))
}

// sendToGroup implements topicrestore.Options.Send.
func (p *process) sendToGroup(broker int32, req wire.Request, resp wire.Message) error {
	const version = 10
	got, err := roundTrip[wire.Message](p, broker, "restore offsets", func(to *process, reply func(any)) {
		to.call(func() {
			switch req := req.(type) {
			case *wire.OffsetFetchRequest:
				reply(to.groups.OffsetFetch(version, req))
			case *wire.OffsetCommitRequest:
				reply(to.groups.OffsetCommit(version, req))
			default:
				panic(fmt.Sprintf("BUG: unexpected request %T", req))
			}
		})
		to.wakeFetches()
	})
	if err == nil {
		resp.Decode(wire.NewReader(got.Append(nil, version)), version)
	}
	return err
}

// storeStarts implements topicrestore.Options.StoreStarts.
func (p *process) storeStarts(broker int32, req group.MirroredOffsets) (string, error) {
	type result struct {
		skipped string
		err     error
	}
	got, err := roundTrip[result](p, broker, "restore start offsets", func(to *process, reply func(any)) {
		to.call(func() {
			skipped, err := to.groups.StoreMirrored(req)
			reply(result{skipped, err})
		})
		to.wakeFetches()
	})
	return got.skipped, cmp.Or(err, got.err)
}

// askSettled implements txn.OrphanOptions.Admin.
func (p *process) askSettled(broker int32, _ *wire.AdminRequest) (*wire.DocumentResponse, error) {
	return roundTrip[*wire.DocumentResponse](p, broker, "settled", func(to *process, reply func(any)) {
		to.call(func() {
			body, err := json.Marshal(to.txns.Settled())
			must(err)
			reply(&wire.DocumentResponse{Body: body})
		})
	})
}
