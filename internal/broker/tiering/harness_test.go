package tiering

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Every batch has one record and about batchBytes bytes, and a local segment holds ten of them.
const (
	batchBytes   = 100
	segmentBytes = 10 * batchBytes
)

var topicID, storageID = wire.UUID{1}, wire.UUID{2}

// broker is broker 1 with real logs, replicas and a manager, and a controller that only compares and sets pointers.
type broker struct {
	t        *testing.T
	m        *Manager
	replicas *replica.Set
	static   *config.Static
	store    *objstoretest.Client
	source   *objstoretest.Client // has the backup of a restored cluster
	metrics  *metrics.Registry

	full             atomic.Bool // the disk is full
	collectorUpdates atomic.Int32

	applyMu sync.Mutex
	image   *metadata.Image
	reports int // of complete downloads

	mu        sync.Mutex
	outage    error // fails all requests
	fault     func(op objstoretest.Op, name string) objstoretest.Fault
	intercept func(*wire.UpdateRemoteLogsRequest) (before, after error) // fails a request before or after its effect
	requests  []int                                                     // number of updates in each request
}

// run runs a test in a synctest bubble. settings are broker configs; segmentBytes limits remote segments.
func run(t *testing.T, settings string, test func(b *broker)) {
	runWith(t, settings, []wire.Record{&wire.StorageRecord{StorageId: storageID, Version: 1}}, test)
}

// runWith is like run, with the records of the first image.
func runWith(t *testing.T, settings string, first []wire.Record, test func(b *broker)) {
	synctest.Test(t, func(t *testing.T) {
		b := &broker{t: t, image: metadata.Empty(), store: objstoretest.New(), source: objstoretest.New(), metrics: metrics.New(time.Now)}
		b.static = must(config.Load(config.Standalone(), strings.Fields("storage.url=file:///unused "+settings)))
		b.store.Inject, b.store.Sleep = b.inject, sleep
		mem := vfstest.NewMem()
		dirs := must(logdir.Open(logdir.Config{
			Dirs: []string{"/data"}, NodeID: 1, ClusterID: "tieringAAAAAAAAAAAAAAA", Format: true, Stepped: true,
			NewID: func() logdir.UUID { return logdir.UUID{0: 1, 6: 0x40, 8: 0x80, 15: 1} },
			Log:   replica.LogConfig(config.ResolveTopic(nil, b.static.Lookup)),
		}, mem, func() int64 { return time.Now().UnixMilli() }))
		var store objstore.Store
		if b.static.String("storage.url") != "" {
			store = b.store
		}
		b.m = New(Options{
			OpenSource: func(string) (objstore.Store, error) { return b.source, nil }, ChangeStorage: b.changeStorage,
			BrokerID: 1, BrokerEpoch: func() int64 { return 1 }, Store: store, Settings: b.settings, Controller: b, Metrics: b.metrics,
			Config: func() Config { return ConfigOf(b.effective(b.image)) }, SegmentBytes: segmentBytes,
			Find: func(image *metadata.Image, id wire.UUID, number int32) (*replica.Partition, error) {
				return b.replicas.FindByID(image, id, number)
			},
		})
		o := replica.Options{BrokerID: 1, Logs: dirs, Settings: b.settings, RandomInt32: func() int32 { return 1 }, Metrics: &b.metrics.Topics}
		o.Admit = func(string, int) bool { return !b.full.Load() }
		b.m.Connect(&o)
		b.replicas = replica.NewSet(o)
		defer func() {
			b.m.Close()
			b.replicas.Close()
			if err := dirs.Close(true); err != nil {
				t.Error(err)
			}
		}()
		b.apply(first...)
		test(b)
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return value
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pass advances the bubble's clock and waits for the manager to become idle.
func (b *broker) pass(d time.Duration) {
	_ = sleep(b.t.Context(), d) // the context outlives the test
	synctest.Wait()
}

func (b *broker) effective(image *metadata.Image) *config.Effective {
	return &config.Effective{Static: b.static, Cluster: image.Config(metadata.BrokerResource, "")}
}

func (b *broker) settings(image *metadata.Image, topic string) config.TopicSettings {
	return config.ResolveTopic(image.Config(metadata.TopicResource, topic), b.effective(image).Lookup)
}

func (b *broker) inject(op objstoretest.Op, name string) objstoretest.Fault {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.outage != nil || b.fault == nil || !strings.Contains(name, "/data/") {
		return objstoretest.Fault{Err: b.outage}
	}
	return b.fault(op, name)
}

// failAll fails all requests with err, or none if it is nil.
func (b *broker) failAll(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.outage = err
}

// failData applies a fault to the requests of one kind for data objects. The zero Fault ends all faults.
func (b *broker) failData(kind objstoretest.Op, f objstoretest.Fault) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fault = func(op objstoretest.Op, _ string) objstoretest.Fault {
		if op == kind {
			return f
		}
		return objstoretest.Fault{}
	}
}

func (b *broker) interceptUpdates(fn func(*wire.UpdateRemoteLogsRequest) (before, after error)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.intercept = fn
}

func (b *broker) apply(records ...wire.Record) {
	b.applyMu.Lock()
	defer b.applyMu.Unlock()
	b.applyLocked(records)
}

func (b *broker) applyLocked(records []wire.Record) {
	image, delta, err := b.image.Apply(records, b.image.EndOffset()+1, 1)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	b.image = image
	b.replicas.Apply(image, delta)
	b.m.Apply(image, delta)
}

// UpdateRemoteLogs implements Controller.
func (b *broker) UpdateRemoteLogs(req *wire.UpdateRemoteLogsRequest) (*wire.UpdateRemoteLogsResponse, error) {
	b.mu.Lock()
	b.requests = append(b.requests, len(req.Updates))
	intercept := b.intercept
	b.mu.Unlock()
	var before, after error
	if intercept != nil {
		if before, after = intercept(req); before != nil {
			return nil, before
		}
	}
	b.applyMu.Lock()
	defer b.applyMu.Unlock()
	resp := &wire.UpdateRemoteLogsResponse{Results: make([]wire.ErrorCode, len(req.Updates))}
	var records []wire.Record
	for i, u := range req.Updates {
		key, next := metadata.RemoteLogOf(&u.Log)
		current, _ := b.image.RemoteLog(key.TopicID, key.Partition)
		switch p := b.image.TopicByID(key.TopicID).Partition(key.Partition); {
		case p.Leader != req.BrokerId || p.LeaderEpoch != u.LeaderEpoch:
			resp.Results[i] = wire.FencedLeaderEpoch
		case next.Version != current.Version || (u.OldestGeneration >= 0 && u.OldestGeneration < b.image.Storage().Generation-1):
			resp.Results[i] = wire.InvalidUpdateVersion
		case !next.Valid() || next.StartOffset < current.StartOffset || next.EndOffset < current.EndOffset:
			b.t.Errorf("invalid update from %+v to %+v", current, next)
			resp.Results[i] = wire.InvalidRequest
		default:
			next.Version = b.image.EndOffset()
			records = append(records, new(next.Record(key)))
		}
	}
	b.applyLocked(records)
	return resp, after
}

// UpdateStorage implements Controller. It rejects the request, so garbage collection never runs.
func (b *broker) UpdateStorage(*wire.UpdateStorageRequest) (*wire.UpdateStorageResponse, error) {
	b.collectorUpdates.Add(1)
	return nil, wire.NotController
}

func configRecords(kind int8, name, configs string) (records []wire.Record) {
	for _, c := range strings.Fields(configs) {
		key, value, _ := strings.Cut(c, "=")
		records = append(records, &wire.ConfigRecord{ResourceType: kind, ResourceName: name, Name: key, Value: &value})
	}
	return records
}

// create creates the tiered topic t. Broker 1 leads all partitions; other replicas never fetch.
func (b *broker) create(partitions int32, configs string, replicas ...int32) {
	records := []wire.Record{&wire.TopicRecord{Name: "t", TopicId: topicID}}
	for number := range partitions {
		p := new(wire.PartitionRecord)
		p.SetDefaults()
		p.TopicId, p.PartitionId, p.Leader, p.LeaderEpoch, p.PartitionEpoch = topicID, number, 1, 0, 0
		p.Replicas = append([]int32{1}, replicas...)
		p.Isr = p.Replicas
		records = append(records, p)
	}
	b.apply(append(records, configRecords(metadata.TopicResource, "t",
		"remote.storage.enable=true internal.segment.bytes=1000 retention.ms=-1 "+configs)...)...)
	synctest.Wait()
}

func (b *broker) configure(configs string) {
	b.apply(configRecords(metadata.TopicResource, "t", configs)...)
}

func (b *broker) partition(number int32) *replica.Partition {
	return b.replicas.TopicByID(topicID).Partition(number)
}

func (b *broker) log() *commitlog.Log { return b.partition(0).Log() }

// produce appends n batches of batchBytes to a partition.
func (b *broker) produce(number int32, n int) {
	for range n {
		builder := batch.NewBuilder(batch.NoProducer())
		builder.Append(time.Now().UnixMilli(), nil, make([]byte, 32))
		data := builder.Build(nil)
		p := b.partition(number)
		if err := errors.Join(p.Stage(data, replica.StageOptions{NowMs: time.Now().UnixMilli()}, new(replica.Staged)), p.Commit()); err != nil {
			b.t.Fatal(err)
		}
		if len(data) != batchBytes {
			b.t.Fatalf("a batch has %d bytes", len(data))
		}
	}
}

func (b *broker) pointer(number int32) metadata.RemoteLog {
	p, _ := b.m.currentImage().RemoteLog(topicID, number)
	return p
}

// expect checks the log start offset, remote end offset and local start offset of partition 0.
func (b *broker) expect(start, remoteEnd, localStart int64) {
	b.t.Helper()
	p := b.pointer(0)
	got := [...]int64{p.StartOffset, b.log().StartOffset(), p.EndOffset, b.log().LocalStartOffset()}
	if want := [...]int64{start, start, remoteEnd, localStart}; got != want {
		b.t.Fatalf("the pointer's start, log start, remote end and local start are %v, want %v; status: %+v", got, want, b.status())
	}
}

func (b *broker) status() adminapi.TieredPartition {
	return b.m.Status(adminapi.StorageStatusQuery{Topic: "t"}).Partitions[0]
}

// objects returns the names of the remote segments of partition 0, oldest first.
func (b *broker) objects() (names []string) {
	for s, err := range b.m.storage.Log(storageID, metadata.PartitionID{TopicID: topicID}, b.pointer(0)).Segments(b.t.Context()) {
		names = append(names, must(s, err).Object.Name(storageID))
	}
	return names
}

// stored returns the names of all data objects in the store.
func (b *broker) stored() []string { return b.store.Names(remotelog.DataPrefix(storageID)) }

func (b *broker) lose(names ...string) {
	for _, name := range slices.Clone(names) {
		must(0, b.store.Delete(b.t.Context(), name))
	}
}

// expectIntact checks that every byte of the remote log is readable by a broker with an empty cache.
func (b *broker) expectIntact() {
	b.t.Helper()
	p := b.pointer(0)
	log := remotelog.New(remotelog.Options{Store: b.store}).Log(storageID, metadata.PartitionID{TopicID: topicID}, p)
	if d, err := log.FindDamage(b.t.Context(), p.EndOffset, 1<<30); d != nil || err != nil {
		b.t.Fatalf("the remote log is unreadable: %v, %v", d, err)
	}
}
