package simulator

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/broker/tiering"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// process is one incarnation of a node. It consists of the production components, wired as in package node, and the
// drivers that step them.
type process struct {
	w           *simulation
	node        *node
	rng         *rand.Rand
	incarnation int
	dead        bool
	failedIO    bool
	// pausedUntil is the time at which a paused process resumes.
	pausedUntil time.Duration
	calling     *call
	open        []*exchange // requests received by this process

	static        *config.Static
	files         *files
	dirs          *logdir.Dirs
	runtime       *shard.Runtime
	quorum        *quorum
	feed          *feed
	controller    *controller.Controller // nil on a node outside the quorum
	replicas      *replica.Set
	groups        *group.Coordinator
	shareStates   *share.Coordinator
	persister     *share.Persister
	shares        *share.Leader
	txns          *txn.Coordinator
	verifier      *txn.Verifier
	registrar     *registrar
	tiering       *tiering.Manager // nil unless the run has tiered topics
	followers     []*follower
	held          []*heldFetch
	pollScheduled bool
	committing    bool
	alterInFlight bool // an AlterPartition request is in flight
	tickets       map[uint64]func(code int16)
	lastTicket    uint64
	strays        bool // stray logs have been handled
	// wrongDirs means that the metadata may have a wrong directory for some replica, and
	// reportingDirs that a report to the controller is in progress.
	wrongDirs, reportingDirs bool
	backupParts
	mirrors *mirror.Manager // nil unless the run mirrors between clusters
}

// start starts a process on the node's files. A failed start is retried.
func (n *node) start() {
	n.incarnations++
	w := n.w
	p := &process{w: w, node: n, incarnation: n.incarnations, rng: n.rng, tickets: map[uint64]func(int16){}}
	n.proc = p
	p.files = newFiles(p)
	if n.w.run.DieInStart && n.rng.IntN(6) == 0 && !w.stopped {
		p.files.dieAt, p.files.torn = 1+n.rng.IntN(30), n.rng.IntN(2) == 0
	}
	static, err := config.Load(config.Standalone(), w.settings(n.id))
	must(err)
	p.static = static
	if err := p.openDirs(); err != nil {
		if !p.dead && !p.failedIO {
			w.fail("node %d failed to start: %v", n.id, err)
		}
		p.die()
		return
	}
	p.build()
	w.note("node %d starts", n.id)
}

func (w *simulation) settings(id int32) []string {
	s := []string{
		fmt.Sprintf("node.id=%d", id), "offsets.topic.num.partitions=2", "offsets.topic.replication.factor=3",
		"default.replication.factor=3", "min.insync.replicas=2", "group.initial.rebalance.delay.ms=0",
		"broker.session.timeout.ms=1200", "broker.heartbeat.interval.ms=250", "leader.imbalance.check.interval.seconds=3",
		"log.retention.check.interval.ms=2000", "offsets.commit.timeout.ms=2000", "log.cleaner.backoff.ms=500",
		"group.share.min.record.lock.duration.ms=1000",
	}
	if !w.run.Fsync {
		s = append(s, "log.durability=os")
	}
	if w.tier != nil {
		s = append(s, tieredSettings()...)
	}
	return s
}

func (p *process) openDirs() error {
	o := logdir.Config{
		Dirs: []string{dataDir}, NodeID: p.node.id, ClusterID: p.w.clusterID, RecoveryThreads: 1, Stepped: true,
		Log: replica.LogConfig(config.ResolveTopic(nil, p.static.Lookup)), Machine: p.node.bootID, NewID: func() logdir.UUID {
			return logdir.UUID(p.newUUID())
		},
		RetentionInterval: 2 * time.Second, CheckpointEvery: time.Second, FlushInterval: 2 * time.Second,
		Cleaner: logdir.CleanerConfig{
			Enable: true, Threads: 1, Backoff: time.Second, DedupeBufferBytes: 1 << 16, LoadFactor: 0.9, MaxBytesPerSecond: 1e18,
		},
		OnFailure: p.directoryFailed,
		// The journal is small, so that it is often reused and sometimes full.
		JournalBytes: func(string) int64 { return 256 << 10 },
	}
	var err error
	if p.dirs, err = logdir.Open(o, p.files, p.wallMs); err != nil {
		return err
	}
	return p.dirs.SyncAll()
}

// directoryFailed stops a process whose only directory is offline.
func (p *process) directoryFailed(f logdir.Failure) {
	if p.dead {
		return
	}
	p.w.note("node %d: data directory is offline: %v", p.node.id, f.Err)
	if !p.failedIO {
		p.w.fail("node %d: data directory went offline without an injected fault: %v", p.node.id, f.Err)
	}
	p.w.after(p.shortDelay(), p, "offline", p.die)
}

// build creates the process's components and starts driving them.
func (p *process) build() {
	p.runtime = shard.NewSteppedRuntime(clock{p}, stepper{p})
	p.registrar = newRegistrar(p)
	p.feed = newFeed(p)
	p.quorum = newQuorum(p)
	p.buildReplicas()
	p.buildShares()
	p.groups = p.newGroups()
	p.buildTransactions()
	p.buildBackups()
	p.buildMirrors()
	if p.node.id <= voters {
		p.controller = controller.New(controller.Options{
			UncleanWaitMs: 150,
			Runtime:       p.runtime, MetadataLog: p.quorum, NodeID: p.node.id, ClusterID: p.w.clusterID, Static: p.static,
			Rand: rand.New(rand.NewPCG(p.rng.Uint64(), 1)), NewUUID: p.newUUID, Bootstrap: p.w.bootstrapRecords(),
		})
	}
	p.w.after(p.shortDelay(), p, "register", p.registrar.register)
	p.background()
}

func (p *process) newGroups() *group.Coordinator {
	return group.New(group.Options{
		Runtime: p.runtime, Config: groupConfig(p.static), Topics: func() group.Topics { return group.TopicsOf(p.feed.image) },
		ConsumerGroup: func(string) group.ConsumerGroupConfig {
			return group.ConsumerGroupConfig{
				SessionTimeoutMs: int32(consumerSession.Milliseconds()), HeartbeatIntervalMs: 300, AssignmentIntervalMs: 200,
			}
		},
		ShareGroup: func(string) group.ConsumerGroupConfig {
			return group.ConsumerGroupConfig{
				SessionTimeoutMs: int32(consumerSession.Milliseconds()), HeartbeatIntervalMs: 300, AssignmentIntervalMs: 200,
				SetsOffsetReset: true, // the leaders' default here is earliest
			}
		},
		StreamsGroup: streamsConfig, ShareStates: p.persister, ListOffsets: p.listOffsets,
		Partitions:      func() int32 { return int32(p.static.Int("offsets.topic.num.partitions")) },
		MaxMessageBytes: func() int { return 1 << 20 }, NewUUID: p.newUUID,
		RestoredEnd: func(number int32) int64 { return p.replicas.RestoredEnd(p.feed.image, metadata.OffsetsTopic, number) },
	})
}

func (p *process) buildReplicas() {
	o := replica.Options{
		BrokerID: p.node.id, Logs: replicaLogs{p.dirs}, Rebuilder: p.dirs, Settings: p.topicSettings, MaxSessions: 100,
		RandomInt32: p.rng.Int32, Connect: func(id int32) replica.Leader { return leaderConn{p, id} },
		AlterPartition: func(*wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error) {
			panic("BUG: AlterPartition called on a stepped Set")
		},
		BrokerEpoch: func() int64 { return p.registrar.epoch }, Alive: p.registrar.alive, Fenced: p.registrar.fenced, Stepper: p,
		Replication: replica.ReplicationConfig{WaitMax: 300 * time.Millisecond, BackoffMax: 200 * time.Millisecond,
			LagTimeMax: p.w.run.lag(), SessionTimeout: session, FetchMaxBytes: p.w.run.fetchBytes()},
	}
	if p.w.run.Fsync {
		o.Syncer = syncer{p}
	}
	if p.w.run.Handover {
		o.Admit = func(string, int) bool { return !p.node.full }
	}
	p.buildTiering(&o)
	p.replicas = replica.NewSet(o)
	p.dirs.SetReplicas(p.replicas)
	p.dirs.SetOnShortened(func(tp commitlog.TopicPartition) {
		p.replicas.LogShortened(tp)
		if p.w.run.Tiered {
			p.w.tier.shortened(p, tp)
		}
		p.wakeFetches()
	})
	p.dirs.SetHighWatermarks(func(tp commitlog.TopicPartition) (int64, bool) {
		part, err := p.replicas.Find(p.feed.image, tp.Topic, tp.Partition)
		if err != nil {
			return 0, false
		}
		return part.HighWatermark(), true
	})
}

// background schedules the periodic work that goroutines perform in a real node.
func (p *process) background() {
	p.w.every(1000*time.Millisecond, p, "flush", p.dirs.StepFlusher)
	if p.w.run.Fsync {
		p.dirs.SetJournal(true)
		p.w.every(100*time.Millisecond, p, "journal", p.dirs.StepJournals)
	}
	p.w.every(1000*time.Millisecond, p, "housekeep", p.dirs.StepHousekeeper)
	p.w.every(700*time.Millisecond, p, "clean", p.dirs.StepCleaner)
	p.w.every(p.w.run.lag()/2, p, "review", p.replicas.ReviewISR)
	p.w.every(50*time.Millisecond, p, "ask for ISRs", p.sendAlterPartition)
	p.w.every(200*time.Millisecond, p, "directories", p.reportDirectories)
}

// wallMs returns the wall clock, which may jump.
func (p *process) wallMs() int64 { return time.Now().Add(p.node.skew).UnixMilli() }

// shortDelay returns a random scheduling delay.
func (p *process) shortDelay() time.Duration {
	d := time.Duration(p.rng.IntN(300)) * time.Microsecond
	if p.rng.IntN(40) == 0 {
		d += time.Duration(p.rng.IntN(20)) * time.Millisecond
	}
	return d
}

// diskDelay returns the duration of a sync.
func (p *process) diskDelay() time.Duration {
	d := time.Duration(50+p.rng.IntN(500)) * time.Microsecond
	if p.node.slow > 0 {
		d += time.Duration(p.rng.Int64N(int64(p.node.slow)))
	}
	return d
}

func (p *process) newUUID() wire.UUID {
	var id wire.UUID
	for i := range id {
		id[i] = byte(p.rng.Uint32())
	}
	return id
}

func (p *process) topicSettings(image *metadata.Image, topic string) config.TopicSettings {
	e := config.Effective{Static: p.static, Cluster: image.Config(metadata.BrokerResource, ""),
		PerBroker: image.Config(metadata.BrokerResource, fmt.Sprint(p.node.id))}
	return config.ResolveTopic(image.Config(metadata.TopicResource, topic), e.Lookup)
}

// replicaLogs provides the replicas' logs, like the type of the same name in package node.
type replicaLogs struct{ *logdir.Dirs }

// Create implements replica.Logs.
func (r replicaLogs) Create(
	tp commitlog.TopicPartition, topicID [16]byte, home logdir.DirAssignment, cfg *commitlog.Config,
) (*commitlog.Log, error) {
	log, err := r.Dirs.Create(tp, topicID, home, cfg)
	if errors.Is(err, logdir.ErrExists) {
		if err := r.Dirs.MarkStray(tp); err != nil {
			return nil, err
		}
		log, err = r.Dirs.Create(tp, topicID, home, cfg)
	}
	if err != nil {
		return nil, err
	}
	log.SetConfig(cfg)
	return log, nil
}
