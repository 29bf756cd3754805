package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// segmentBytes limits remote segments. A batch of the tests has about 70 bytes.
const segmentBytes = 1000

// cluster has brokers 1 and 2 with real logs and replicas, and a controller that only applies what it is sent.
type cluster struct {
	t       *testing.T
	static  *config.Static
	bucket  *objstoretest.Bucket
	brokers [3]*broker

	applyMu sync.Mutex
	image   *metadata.Image

	hook atomic.Pointer[func(event string) error]
}

// broker also stands in for tiering.Manager.
type broker struct {
	c        *cluster
	m        *Manager
	replicas *replica.Set
	store    *objstoretest.Client
	storage  *remotelog.Storage
	throttle *ratelimit.Limiter
	metrics  *metrics.Registry
	image    *metadata.Image // guarded by cluster.applyMu, like pending
	pending  []wire.Record
	// lags keeps metadata from the broker until the next request to the controller.
	lags, diskLow, contested atomic.Bool
}

func must[T any](value T, err error) T {
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return value
}

// run runs a test in a synctest bubble. settings are broker configs.
func run(t *testing.T, settings string, test func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, image: metadata.Empty(), bucket: new(objstoretest.Bucket)}
		c.static = must(config.Load(config.Standalone(), strings.Fields("storage.url=file:///unused "+settings)))
		records := []wire.Record{&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: metadata.OwnFormatsLevel}}
		for id := int32(1); id <= 2; id++ {
			defer c.start(id)()
			r := new(wire.RegisterBrokerRecord)
			r.SetDefaults()
			r.BrokerId, r.BrokerEpoch, r.Fenced = id, 1, false
			r.Features = []wire.RegisterBrokerRecordBrokerFeature{{Name: metadata.StorageConfigured, MaxSupportedVersion: 1}}
			records = append(records, r)
		}
		c.apply(records...)
		test(c)
	})
}

func (c *cluster) start(id int32) (stop func()) {
	b := &broker{c: c, image: metadata.Empty(), metrics: metrics.New(time.Now)}
	b.throttle = ratelimit.New(time.Now, ratelimit.Unlimited, time.Second)
	b.store = &objstoretest.Client{Bucket: c.bucket, Inject: func(op objstoretest.Op, name string) objstoretest.Fault {
		return objstoretest.Fault{Err: c.event(fmt.Sprintf("%d %v %s", id, op, strings.Split(name, "/")[1]))}
	}}
	b.storage = remotelog.New(remotelog.Options{Store: b.store, SegmentBytes: segmentBytes})
	dirs := must(logdir.Open(logdir.Config{
		Dirs: []string{"/data"}, NodeID: id, ClusterID: "backupAAAAAAAAAAAAAAAA", Format: true, Stepped: true,
		NewID: func() logdir.UUID { return logdir.UUID{0: 1, 6: 0x40, 8: 0x80, 15: 1} },
		Log:   replica.LogConfig(config.ResolveTopic(nil, c.static.Lookup)),
	}, vfstest.NewMem(), func() int64 { return time.Now().UnixMilli() }))
	b.replicas = replica.NewSet(replica.Options{
		BrokerID: id, Logs: dirs, RandomInt32: func() int32 { return 1 }, Storage: b.storage,
		Settings: func(image *metadata.Image, topic string) config.TopicSettings {
			return config.ResolveTopic(image.Config(metadata.TopicResource, topic), c.static.Lookup)
		},
	})
	b.m = New(Options{
		BrokerID: id, ClusterID: "test", Tiering: b, Replicas: func() *replica.Set { return b.replicas }, Metrics: b.metrics,
		Controller: controller.StorageClient{BrokerID: id, BrokerEpoch: func() int64 { return 1 }, Send: c.changeStorage},
		DiskLow:    b.diskLow.Load,
		Config: func() Config {
			return ConfigOf(&config.Effective{Static: c.static, Cluster: b.image.Config(metadata.BrokerResource, "")})
		},
		Send: func(to int32, req *wire.BackupRequest) (*wire.DocumentResponse, error) {
			if err := c.event("before " + req.Operation); err != nil {
				return nil, err
			}
			resp := c.brokers[to].m.Serve(req)
			return resp, c.event("after " + req.Operation)
		},
	})
	c.brokers[id] = b
	return func() {
		c.hook.Store(nil)
		b.m.Close()
		b.replicas.Close()
		b.storage.Close()
		if err := dirs.Close(true); err != nil {
			c.t.Error(err)
		}
	}
}

func (b *broker) Storage() *remotelog.Storage  { return b.storage }
func (b *broker) Throttle() *ratelimit.Limiter { return b.throttle }
func (b *broker) DeferCollection(func() bool)  {}

func (b *broker) CheckOwner(context.Context) error {
	if b.contested.Load() {
		return errors.New("contested")
	}
	return nil
}

func (b *broker) ExtendRemoteLog(_ context.Context, key metadata.PartitionID, _ int32, _, next metadata.RemoteLog) {
	if b.c.event("pointer") == nil {
		next.Version = next.EndOffset + 1
		b.c.apply(new(next.Record(key)))
	}
}

// event runs the hook. The events are "before OP" and "after OP" for requests to the other broker, "BROKER OP DIRECTORY" for
// requests to the store, and the operations of the controller, also with "after".
func (c *cluster) event(name string) error {
	if hook := c.hook.Load(); hook != nil {
		return (*hook)(name)
	}
	return nil
}

// on replaces the hook by one that calls fn for the first n occurrences of an event, or for all if n is negative.
func (c *cluster) on(event string, n int64, fn func() error) {
	var seen atomic.Int64
	c.hook.Store(new(func(name string) error {
		if name != event || (seen.Add(1) > n && n >= 0) {
			return nil
		}
		return fn()
	}))
}

var errInjected = errors.New("injected failure")

func fail() error { return errInjected }

func put(broker int32, directory string) string {
	return fmt.Sprintf("%d %v %s", broker, objstoretest.Put, directory)
}

// do returns a hook that calls fn.
func do(fn func()) func() error { return func() error { fn(); return nil } }

func (c *cluster) pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (c *cluster) current() *metadata.Image {
	c.applyMu.Lock()
	defer c.applyMu.Unlock()
	return c.image
}

func (c *cluster) apply(records ...wire.Record) {
	c.applyMu.Lock()
	defer c.applyMu.Unlock()
	var err error
	c.image, _, err = c.image.Apply(records, c.image.EndOffset()+1, 1)
	must(0, err)
	for _, b := range c.brokers[1:] {
		if b.pending = append(b.pending, records...); !b.lags.Load() {
			image, delta, err := b.image.Apply(b.pending, c.image.EndOffset(), 1)
			b.image, b.pending = must(image, err), nil
			b.replicas.Apply(image, delta)
			b.m.Apply(image, delta)
		}
	}
}

func (c *cluster) changeStorage(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
	if err := c.event(req.Operation); err != nil {
		return nil, err
	}
	c.brokers[req.BrokerId].lags.Store(false)
	switch image := c.current(); req.Operation {
	case controller.SyncStorage:
		state := image.Storage().Record()
		state.StorageId = wire.UUID{2}
		c.apply(&state)
	case controller.RegisterBackup:
		var r controller.BackupRegistration
		must(0, json.Unmarshal(req.Arguments, &r))
		if base, _ := image.Backup(r.Base.ID); base != metadata.Backup(r.Base) || r.Backup.Generation != image.Storage().Generation {
			return &wire.DocumentResponse{ErrorCode: wire.InvalidUpdateVersion}, nil
		}
		c.apply(new(metadata.Backup(r.Backup).Record()))
	case controller.MarkBackupDamaged, controller.MarkBackupIntact:
		var q controller.BackupID
		must(0, json.Unmarshal(req.Arguments, &q))
		if b, ok := image.Backup(q.ID); ok {
			b.Damaged = req.Operation == controller.MarkBackupDamaged
			c.apply(new(b.Record()))
		}
	case controller.RemoveBackup:
		var q controller.BackupID
		must(0, json.Unmarshal(req.Arguments, &q))
		c.apply(&wire.RemoveBackupRecord{Id: q.ID})
	}
	body := must(json.Marshal(controller.StorageCommit{EndOffset: c.current().EndOffset()}))
	return &wire.DocumentResponse{Body: body}, c.event("after " + req.Operation)
}

func configRecords(kind int8, name, configs string) (records []wire.Record) {
	for _, c := range strings.Fields(configs) {
		key, value, _ := strings.Cut(c, "=")
		records = append(records, &wire.ConfigRecord{ResourceType: kind, ResourceName: name, Name: key, Value: &value})
	}
	return records
}

func keyOf(topic string) (key metadata.PartitionID) {
	copy(key.TopicID[:], topic)
	return key
}

// create creates a topic with one partition. The first replica leads, and the others never fetch.
func (c *cluster) create(topic, configs string, replicas ...int32) {
	p := new(wire.PartitionRecord)
	p.SetDefaults()
	p.TopicId, p.PartitionId, p.Leader, p.LeaderEpoch, p.PartitionEpoch = keyOf(topic).TopicID, 0, replicas[0], 0, 0
	p.Replicas, p.Isr = replicas, replicas[:1]
	c.apply(append([]wire.Record{&wire.TopicRecord{Name: topic, TopicId: p.TopicId}, p},
		configRecords(metadata.TopicResource, topic, "internal.segment.bytes=300 "+configs)...)...)
}

func (c *cluster) elect(topic string, leader int32, isr ...int32) {
	r := new(wire.PartitionChangeRecord)
	r.SetDefaults()
	r.TopicId, r.PartitionId, r.Leader, r.Isr = keyOf(topic).TopicID, 0, leader, isr
	c.apply(r)
}

func (c *cluster) advanceGeneration() {
	state := c.current().Storage().Record()
	state.Generation++
	c.apply(&state)
}

func (c *cluster) leader(topic string) *replica.Partition {
	t := c.current().TopicByName(topic)
	return c.brokers[t.Partition(0).Leader].replicas.TopicByID(t.ID).Partition(0)
}

// produce appends one batch for each key=value. A key alone is a tombstone.
func (c *cluster) produce(topic, records string) {
	for _, r := range strings.Fields(records) {
		builder := batch.NewBuilder(batch.NoProducer())
		if key, value, ok := strings.Cut(r, "="); ok {
			builder.Append(time.Now().UnixMilli(), []byte(key), []byte(value))
		} else {
			builder.Append(time.Now().UnixMilli(), []byte(key), nil)
		}
		p := c.leader(topic)
		must(0, errors.Join(p.Stage(builder.Build(nil), replica.StageOptions{NowMs: time.Now().UnixMilli()}, new(replica.Staged)), p.Commit()))
	}
}

// clean compacts a topic until its tombstones are purged, and applies retention.
func (c *cluster) clean(topic string) {
	p := c.leader(topic)
	log := p.Log()
	must(0, errors.Join(log.Roll(), log.Sync()))
	for i := range int64(2) {
		if nowMs := time.Now().UnixMilli() + i*30*24*3600*1000; log.Config().Compact {
			dirty := must(log.CleanableRange(commitlog.Unknown, p.HighWatermark(), nowMs))
			if dirty.Pinned {
				break
			}
			must(commitlog.NewCompactor(commitlog.CompactorOptions{MapBytes: 1 << 16, MapLoad: 0.9}).Compact(log, dirty, nowMs))
		}
	}
	must(log.EnforceRetention(time.Now().UnixMilli(), p.HighWatermark()))
}

func (c *cluster) coordinator() *Manager {
	id, _ := c.current().StorageCoordinator()
	return c.brokers[id].m
}

// take runs a job to its end.
func (c *cluster) take(name string) adminapi.BackupJob {
	m := c.coordinator()
	id := must(m.Create(adminapi.CreateBackup{Name: name})).ID
	for synctest.Wait(); ; c.pass(time.Second) {
		jobs := m.Status().Jobs
		if j := jobs[slices.IndexFunc(jobs, func(j adminapi.BackupJob) bool { return j.ID == id })]; j.Done {
			return j
		}
	}
}

// complete takes a backup that must succeed in the given number of attempts.
func (c *cluster) complete(attempts int) adminapi.BackupJob {
	c.t.Helper()
	j := c.take("")
	switch {
	case j.Error != "":
		c.t.Fatalf("the job failed after %d attempts: %s", j.Attempt, j.Error)
	case j.Backup == nil || !j.Backup.Complete:
		c.t.Fatalf("got the backup %+v, want a complete one", j.Backup)
	case j.Attempt != attempts:
		c.t.Fatalf("the job took %d attempts, want %d", j.Attempt, attempts)
	}
	return j
}

// incomplete takes a backup that must fail for the given reason.
func (c *cluster) incomplete(reason string) {
	c.t.Helper()
	switch j := c.take("name"); {
	case !strings.Contains(j.Error, reason):
		c.t.Fatalf("the job has the error %q, want one with %q", j.Error, reason)
	case j.Backup != nil && j.Backup.Complete:
		c.t.Fatalf("the backup of the failed job is marked complete: %+v", j.Backup)
	case j.Backup != nil && j.Backup.Named:
		c.t.Fatalf("the backup of the failed job is named: %+v", j.Backup)
	}
}

func (c *cluster) plainStore() objstore.Store { return &objstoretest.Client{Bucket: c.bucket} }

func (c *cluster) published() []catalog.Entry {
	return must(catalog.List(c.t.Context(), c.plainStore()))
}

// newest returns the newest backup in the bucket, after verifying every byte.
func (c *cluster) newest() *catalog.Descriptor {
	c.t.Helper()
	entries := c.published()
	d := must(catalog.Read(c.t.Context(), c.plainStore(), entries[len(entries)-1]))
	if err := catalog.Verify(c.t.Context(), c.plainStore(), d, catalog.Options{}); err != nil {
		c.t.Fatal(err)
	}
	return d
}

// expect checks the offsets and the records of a topic in the newest backup.
func (c *cluster) expect(topic string, start, end int64, records string) {
	c.t.Helper()
	d := c.newest()
	p, got := d.Partition(keyOf(topic)), []string{}
	storage := remotelog.New(remotelog.Options{Store: c.plainStore()})
	defer storage.Close()
	must(0, storage.Log(d.StorageID, p.Key, p.Log).Scan(c.t.Context(), func(_ batch.Header, raw []byte) error {
		r := must(batch.NewReader(raw, batch.OutputCap(len(raw))))
		for r.Next() {
			got = append(got, strings.TrimSuffix(fmt.Sprintf("%s=%s", r.Record().Key, r.Record().Value), "="))
		}
		return r.Err()
	}))
	if p.Log.StartOffset != start || p.Log.EndOffset != end {
		c.t.Fatalf("the backup of %s has offsets %d to %d, want %d to %d", topic, p.Log.StartOffset, p.Log.EndOffset, start, end)
	}
	if !slices.Equal(got, strings.Fields(records)) {
		c.t.Fatalf("the backup of %s has the records %v, want [%s]", topic, got, records)
	}
	if !p.Log.Empty() && p.Log.LastEpoch < 0 {
		c.t.Fatalf("the backup of %s has no leader epoch", topic)
	}
}

// loseNewestSegment deletes the newest object of a topic in the newest backup.
func (c *cluster) loseNewestSegment(topic string) {
	d := c.newest()
	at := d.Partition(keyOf(topic)).Log.Manifest
	must(0, c.plainStore().Delete(c.t.Context(), remotelog.Object{ID: at.Object, Generation: at.Generation}.Name(d.StorageID)))
}

func (c *cluster) emptyBucket() {
	for _, name := range c.bucket.Names("") {
		must(0, c.plainStore().Delete(c.t.Context(), name))
	}
}

// expectUnpinned checks that retention can delete a topic's records.
func (c *cluster) expectUnpinned(topic string) {
	c.t.Helper()
	must(c.leader(topic).DeleteRecords(replica.ToHighWatermark))
	if c.clean(topic); c.leader(topic).Log().Size() != 0 {
		c.t.Fatalf("%s is still pinned", topic)
	}
}
