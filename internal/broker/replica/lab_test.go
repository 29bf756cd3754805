package replica

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// lab is a cluster of replica sets in one process with in-memory files and connections. Its
// controller makes the same decisions as Kafka's. Use it in a synctest bubble.
type lab struct {
	t       testing.TB
	unclean bool // unclean.leader.election.enable
	fsync   bool // log.durability=fsync

	store         labStore
	firstManifest []byte // broker 1's, saved by missPurge

	mu      sync.Mutex
	image   *metadata.Image
	brokers map[int32]*labBroker
	epoch   int64             // the last assigned broker epoch
	cut     map[[2]int32]bool // broken connections, by source and destination
	refuse  func(req *wire.AlterPartitionRequest) error
	lost    func(resp *wire.AlterPartitionResponse) error
	fetched func(resp *wire.FetchResponse) // called with every response before the follower receives it
	waited  atomic.Int64                   // how long followers' fetches have waited for data, in nanoseconds
}

// labBroker is a broker in a lab. A restart creates a new Set from its files.
type labBroker struct {
	lab     *lab
	id      int32
	set     *Set
	logs    *labLogs
	epoch   int64
	metrics metrics.Replica
	alive   bool // the process is running
	frozen  bool // the broker receives no metadata updates
	unaware bool // the broker believes that it has a session, even if it is frozen
	cfg     ReplicationConfig
	starts  map[commitlog.TopicPartition]int64
	flushed int64 // see labLogs.flushed

	applyMu sync.Mutex
	applied *metadata.Image
}

// labLogs holds the logs of a broker.
type labLogs struct {
	env        *commitlog.Env
	mem        *vfstest.Mem
	watermarks map[commitlog.TopicPartition]int64
	starts     map[commitlog.TopicPartition]int64 // log start offsets of the previous process
	flushed    int64                              // recovery point of each log; 0 if unknown

	syncs sync.WaitGroup

	mu    sync.Mutex
	open  map[commitlog.TopicPartition]*commitlog.Log
	saved map[commitlog.TopicPartition]int64 // log start offsets that survive a kill
}

func (l *labLogs) Salvage(tp commitlog.TopicPartition) (*commitlog.Log, commitlog.Recovery, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	cfg := commitlog.DefaultConfig()
	log, err := commitlog.Open("/"+tp.String(), commitlog.Options{Env: l.env, Config: &cfg,
		RecoveryPoint: l.flushed, LogStartOffset: commitlog.Unknown, Salvage: true})
	if err != nil {
		return nil, commitlog.Recovery{}, err
	}
	l.open[tp] = log
	return log, log.Recovered(), nil
}

func (l *labLogs) Create(tp commitlog.TopicPartition, _ [16]byte, _ logdir.DirAssignment, cfg *commitlog.Config) (*commitlog.Log, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if log := l.open[tp]; log != nil {
		return log, nil
	}
	dir := "/" + tp.String()
	if err := l.mem.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	point := int64(commitlog.Unknown)
	if l.flushed > 0 {
		point = l.flushed
	}
	log, err := commitlog.Open(dir, commitlog.Options{Env: l.env, Config: cfg, RecoveryPoint: point, LogStartOffset: l.starts[tp]})
	if err == nil {
		l.open[tp] = log
	}
	return log, err
}

func (l *labLogs) BeginRebuild(tp commitlog.TopicPartition) (*commitlog.Log, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	dir := "/" + tp.String() + "-delete"
	if err := l.mem.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	return commitlog.Open(dir, commitlog.Options{Env: l.env, Config: l.open[tp].Config(), CleanShutdown: true})
}

func (l *labLogs) CancelRebuild(log *commitlog.Log) {
	log.Close(false)
	l.mem.RemoveAll(log.Dir())
}

func (l *labLogs) FinishRebuild(tp commitlog.TopicPartition, log *commitlog.Log) error {
	return errors.Join(log.Close(true), l.delete(tp), l.mem.Rename(log.Dir(), "/"+tp.String()))
}

func (l *labLogs) DeleteAll(deletions []logdir.Deletion) (err error) {
	for _, x := range deletions {
		err = errors.Join(err, l.delete(x.TopicPartition))
	}
	return err
}

func (l *labLogs) delete(tp commitlog.TopicPartition) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if log := l.open[tp]; log != nil {
		log.Close(false)
		delete(l.open, tp)
	}
	return l.mem.RemoveAll("/" + tp.String())
}

func (l *labLogs) HighWatermark(tp commitlog.TopicPartition) (int64, bool) {
	hw, ok := l.watermarks[tp]
	return hw, ok
}

// SyncSoon implements Syncer. Each sync takes diskTime.
func (l *labLogs) SyncSoon(log *commitlog.Log, to logdir.Waiter) {
	l.syncs.Go(func() {
		time.Sleep(diskTime)
		to.Synced(log.Sync())
	})
}

const diskTime = 5 * time.Millisecond

func (l *labLogs) Report(*commitlog.Log, error) {}

func (l *labLogs) SaveStartOffsets(logs []*commitlog.Log) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for tp, log := range l.open {
		if slices.Contains(logs, log) {
			l.saved[tp] = log.StartOffset()
		}
	}
	return nil
}

func newLab(t testing.TB, fsync bool, ids ...int32) *lab {
	l := &lab{t: t, fsync: fsync, image: metadata.Empty(), brokers: map[int32]*labBroker{}, cut: map[[2]int32]bool{}}
	for _, id := range ids {
		b := &labBroker{lab: l, id: id, applied: metadata.Empty()}
		l.brokers[id] = b
		b.start(vfstest.NewMem(), nil)
	}
	t.Cleanup(l.close)
	return l
}

func (l *lab) close() {
	for _, b := range l.brokers {
		if b.alive {
			b.set.Close()
			b.logs.syncs.Wait()
		}
	}
}

// start starts a broker process and registers it.
func (b *labBroker) start(mem *vfstest.Mem, watermarks map[commitlog.TopicPartition]int64) {
	b.logs = &labLogs{mem: mem, flushed: b.flushed, watermarks: watermarks, starts: b.starts,
		open:  map[commitlog.TopicPartition]*commitlog.Log{},
		saved: maps.Clone(b.starts),
		env:   &commitlog.Env{VerifyFiles: true, FS: mem, Now: func() int64 { return testNowMs }, FDs: commitlog.NewFDCache(64)}}
	if b.logs.saved == nil {
		b.logs.saved = map[commitlog.TopicPartition]int64{}
	}
	l := b.lab
	unset := func(string) (string, bool) { return "", false }
	session := int32(0)
	var syncer Syncer
	if l.fsync {
		syncer = b.logs
	}
	set := NewSet(Options{
		BrokerID: b.id, Logs: b.logs, Rebuilder: b.logs, Syncer: syncer,
		Settings: func(img *metadata.Image, topic string) config.TopicSettings {
			return config.ResolveTopic(img.Config(2, topic), unset)
		},
		RandomInt32: func() int32 { session++; return session }, MaxSessions: 10,
		Connect: func(id int32) Leader { return &labConn{lab: l, from: b.id, to: id, stop: make(chan struct{})} },
		AlterPartition: func(req *wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error) {
			return l.alterPartition(b, req)
		},
		BrokerEpoch: func() int64 { l.mu.Lock(); defer l.mu.Unlock(); return b.epoch },
		Alive:       func() bool { l.mu.Lock(); defer l.mu.Unlock(); return !b.frozen || b.unaware },
		Replication: b.cfg, ReplicaMetrics: &b.metrics,
		Storage: l.store.connect(), AdvanceRemoteStart: l.advanceRemoteStart, RemoteConfig: l.store.remoteConfig,
	})
	l.mu.Lock()
	l.epoch++
	b.set, b.epoch, b.alive, b.frozen, b.applied = set, l.epoch, true, false, metadata.Empty()
	l.mu.Unlock()
	reg := &wire.RegisterBrokerRecord{}
	reg.SetDefaults()
	reg.BrokerId, reg.BrokerEpoch, reg.IncarnationId = b.id, b.epoch, id(fmt.Sprint("incarnation ", b.epoch))
	rack := fmt.Sprint("rack ", b.id)
	reg.Rack = &rack
	reg.Fenced = false
	l.apply(reg)
}

// apply commits records and sends them to every connected broker.
func (l *lab) apply(recs ...wire.Record) {
	l.t.Helper()
	l.mu.Lock()
	img, _, err := l.image.Apply(recs, l.image.EndOffset()+int64(len(recs)), 1)
	if err != nil {
		l.mu.Unlock()
		l.t.Fatal(err)
	}
	l.image = img
	var hear []*labBroker
	for _, b := range l.brokers {
		if b.alive && !b.frozen {
			hear = append(hear, b)
		}
	}
	l.mu.Unlock()
	slices.SortFunc(hear, func(a, b *labBroker) int { return int(a.id - b.id) })
	for _, b := range hear {
		b.catchUp()
	}
}

// catchUp applies the latest metadata to a broker.
func (b *labBroker) catchUp() {
	b.applyMu.Lock()
	defer b.applyMu.Unlock()
	b.lab.mu.Lock()
	img := b.lab.image
	b.lab.mu.Unlock()
	if img == b.applied {
		return
	}
	b.set.Apply(img, metadata.Diff(b.applied, img))
	b.applied = img
}

// disconnect makes requests from one broker to another fail. reconnect restores all
// connections.
func (l *lab) disconnect(from, to int32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut[[2]int32{from, to}] = true
}

func (l *lab) reconnect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.cut)
}

// freeze disconnects a broker from the controller, and thaw reconnects it.
func (l *lab) freeze(broker int32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.brokers[broker].frozen = true
}

func (l *lab) thaw(broker int32) {
	l.mu.Lock()
	l.brokers[broker].frozen = false
	l.mu.Unlock()
	l.brokers[broker].catchUp()
}

// onAlter registers fn to be called, with the lab's mutex held, before every AlterPartition request. If fn returns an
// error, the broker receives that error instead of a response.
func (l *lab) onAlter(fn func(*wire.AlterPartitionRequest) error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refuse = fn
}

// alterPartition handles ISR changes like the controller.
func (l *lab) alterPartition(from *labBroker, req *wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error) {
	l.mu.Lock()
	if from.frozen || !from.alive {
		l.mu.Unlock()
		return nil, errors.New("no connection to the controller")
	}
	if l.refuse != nil {
		if err := l.refuse(req); err != nil {
			l.mu.Unlock()
			return nil, err
		}
	}
	lost := l.lost
	resp := &wire.AlterPartitionResponse{}
	var recs []wire.Record
	if b := l.image.Broker(req.BrokerId); b == nil || b.Fenced || b.Epoch != req.BrokerEpoch {
		resp.ErrorCode = wire.StaleBrokerEpoch
		req = &wire.AlterPartitionRequest{}
	}
	for _, t := range req.Topics {
		to := wire.AlterPartitionResponseTopicData{TopicId: t.TopicId}
		for _, d := range t.Partitions {
			code, rec := l.decide(t.TopicId, &d)
			if rec != nil {
				recs = append(recs, rec)
			}
			to.Partitions = append(to.Partitions, wire.AlterPartitionResponsePartitionData{PartitionIndex: d.PartitionIndex, ErrorCode: code})
		}
		resp.Topics = append(resp.Topics, to)
	}
	l.mu.Unlock()
	if len(recs) > 0 {
		l.apply(recs...)
	}
	if lost != nil {
		if err := lost(resp); err != nil {
			return nil, err
		}
	}
	return resp, nil
}

func (l *lab) decide(topic wire.UUID, d *wire.AlterPartitionRequestPartitionData) (wire.ErrorCode, wire.Record) {
	p := l.image.TopicByID(topic).Partition(d.PartitionIndex)
	switch {
	case d.LeaderEpoch != p.LeaderEpoch:
		return wire.FencedLeaderEpoch, nil
	case d.PartitionEpoch != p.PartitionEpoch:
		return wire.InvalidUpdateVersion, nil
	}
	r := &wire.PartitionChangeRecord{}
	r.SetDefaults()
	r.TopicId, r.PartitionId, r.LeaderRecoveryState = topic, d.PartitionIndex, d.LeaderRecoveryState
	for _, s := range d.NewIsrWithEpochs {
		b := l.image.Broker(s.BrokerId)
		if b == nil || b.Fenced || (s.BrokerEpoch != -1 && s.BrokerEpoch != b.Epoch) {
			return wire.IneligibleReplica, nil
		}
		r.Isr = append(r.Isr, s.BrokerId)
	}
	if !slices.Contains(r.Isr, p.Leader) {
		r.Leader, r.LeaderRecoveryState = r.Isr[0], metadata.Recovered
		return wire.NewLeaderElected, r
	}
	return wire.None, r
}

// topic creates a topic with one partition, led by the first replica.
func (l *lab) topic(name string, replicas ...int32) {
	p := &wire.PartitionRecord{}
	p.SetDefaults()
	p.TopicId, p.PartitionId, p.Replicas, p.Isr = id(name), 0, replicas, replicas
	p.Leader, p.LeaderEpoch, p.PartitionEpoch = replicas[0], 0, 0
	l.apply(&wire.TopicRecord{Name: name, TopicId: id(name)}, p)
}

func (l *lab) state(topic string) *metadata.Partition {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.image.TopicByName(topic).Partition(0)
}

// change sets the leader, unless it is keepLeader, and the ISR, unless it is nil.
func (l *lab) change(topic string, leader int32, isr ...int32) {
	r := &wire.PartitionChangeRecord{}
	r.SetDefaults()
	r.TopicId, r.PartitionId, r.Leader, r.Isr = id(topic), 0, leader, isr
	l.apply(r)
}

// fence fences a broker. It is removed from every ISR of which it is not the last member, and new leaders are elected.
func (l *lab) fence(broker int32) {
	f := &wire.BrokerRegistrationChangeRecord{}
	f.SetDefaults()
	l.mu.Lock()
	f.BrokerId, f.BrokerEpoch, f.Fenced = broker, l.brokers[broker].epoch, 1
	img := l.image
	l.mu.Unlock()
	recs := []wire.Record{f}
	for t := range img.Topics() {
		p := t.Partition(0)
		if r := l.without(t.ID, p, broker); r != nil {
			recs = append(recs, r)
		}
	}
	l.apply(recs...)
}

// without returns the record that removes a broker from a partition's ISR.
func (l *lab) without(topic wire.UUID, p *metadata.Partition, broker int32) wire.Record {
	r := &wire.PartitionChangeRecord{}
	r.SetDefaults()
	r.TopicId, r.PartitionId = topic, 0
	rest := slices.DeleteFunc(slices.Clone(p.ISR), func(id int32) bool { return id == broker })
	if len(rest) > 0 && len(rest) < len(p.ISR) {
		r.Isr = rest
	}
	if p.Leader == broker {
		r.Leader = metadata.NoLeader
		for _, id := range p.Replicas {
			if id != broker && l.ready(id) && slices.Contains(rest, id) {
				r.Leader = id
				break
			}
		}
		if r.Leader == metadata.NoLeader && l.unclean {
			for _, id := range p.Replicas {
				if id != broker && l.ready(id) {
					r.Leader, r.Isr, r.LeaderRecoveryState = id, []int32{id}, metadata.Recovering
					break
				}
			}
		}
	}
	if r.Isr == nil && r.Leader == metadata.NoLeaderChange {
		return nil
	}
	return r
}

func (l *lab) ready(id int32) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.image.Broker(id)
	return l.brokers[id].alive && b != nil && !b.Fenced
}

// electIfNone elects an available member of the ISR for each partition without a leader.
func (l *lab) electIfNone() {
	l.mu.Lock()
	img := l.image
	l.mu.Unlock()
	for t := range img.Topics() {
		p := t.Partition(0)
		if p.Leader != metadata.NoLeader {
			continue
		}
		for _, id := range p.ISR {
			if l.ready(id) {
				l.change(t.Name, id)
				break
			}
		}
	}
}

// kill kills a broker's process and fences it.
func (l *lab) kill(broker int32) {
	b := l.brokers[broker]
	l.mu.Lock()
	b.alive = false
	l.mu.Unlock()
	b.set.Close()
	b.logs.syncs.Wait()
	b.starts = b.logs.saved
	l.fence(broker)
}

// restart restarts a killed broker from its files. If power is set, its unsynced data is lost.
func (l *lab) restart(broker int32, power bool) {
	b := l.brokers[broker]
	marks := map[commitlog.TopicPartition]int64{}
	b.set.All(func(p *Partition) {
		if hw := p.watermark.Load(); hw != unknownOffset {
			marks[p.id()] = hw
		}
	})
	mem := b.logs.mem
	if power {
		mem = mem.CrashClone(vfstest.CrashOptions{})
	}
	b.start(mem, marks)
	l.electIfNone()
}

func (l *lab) part(broker int32, topic string) *Partition {
	l.t.Helper()
	l.mu.Lock()
	img := l.image
	l.mu.Unlock()
	p, err := l.brokers[broker].set.Find(img, topic, 0)
	if err != nil {
		l.t.Fatalf("%s on %d: %v", topic, broker, err)
	}
	return p
}

// produce appends a batch on a broker and waits, with a timeout, for acks=all.
func (l *lab) produce(broker int32, topic string, values ...string) (Staged, error) {
	p := l.part(broker, topic)
	var s Staged
	if err := p.Stage(someBatch(values...), StageOptions{NowMs: testNowMs, AllAcks: true}, &s); err != nil {
		return s, err
	}
	if err := p.Commit(); err != nil {
		return s, err
	}
	done := make(chan int16, 1)
	p.Await(s.Required(), s.Epoch, completeFunc(func(code int16) { done <- code }), 1, testNowMs, testNowMs+10_000)
	select {
	case code := <-done:
		if code != 0 {
			return s, wire.ErrorCode(code)
		}
		return s, nil
	case <-time.After(10 * time.Second):
		return s, wire.RequestTimedOut
	}
}

type completeFunc func(code int16)

func (f completeFunc) Complete(_ uint64, code int16) { f(code) }

// mustProduce produces a batch, which must be acknowledged.
func (l *lab) mustProduce(broker int32, topic string, values ...string) Staged {
	l.t.Helper()
	s, err := l.produce(broker, topic, values...)
	if err != nil {
		l.t.Fatalf("produce %v at %d: %v", values, broker, err)
	}
	return s
}

// stageOnly appends without waiting for other replicas (acks=1).
func (l *lab) stageOnly(broker int32, topic string, values ...string) {
	l.t.Helper()
	p := l.part(broker, topic)
	var s Staged
	if err := p.Stage(someBatch(values...), StageOptions{NowMs: testNowMs}, &s); err != nil {
		l.t.Fatal(err)
	}
	if err := p.Commit(); err != nil {
		l.t.Fatal(err)
	}
}
