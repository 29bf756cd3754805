package gc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

var (
	storageID = wire.UUID{1}
	topicID   = wire.UUID{2}
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster is the metadata of a cluster, a stand-in for its controller, and its coordinator.
type cluster struct {
	*Collector
	t       testing.TB
	now     *time.Time
	image   *metadata.Image
	stale   *metadata.Image // if set, the coordinator sees this image
	store   *objstoretest.Client
	storage *remotelog.Storage
	src     *commitlog.Log // the records of every partition
}

func newCluster(t testing.TB) *cluster {
	c := &cluster{t: t, now: new(time.UnixMilli(1e12)), image: metadata.Empty(), store: objstoretest.New()}
	c.apply(&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: 20},
		&wire.RegisterBrokerRecord{BrokerId: 1, Features: []wire.RegisterBrokerRecordBrokerFeature{{Name: metadata.StorageConfigured}}},
		&wire.TopicRecord{Name: "t", TopicId: topicID}, &wire.StorageRecord{StorageId: storageID, Version: 1})
	for i := range int32(3) {
		c.apply(&wire.PartitionRecord{TopicId: topicID, PartitionId: i, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1})
	}
	fs, cfg := vfstest.NewMem(), commitlog.DefaultConfig()
	must(t, fs.MkdirAll("t-0", 0o755))
	var err error
	c.src, err = commitlog.Open("t-0", commitlog.Options{Config: &cfg, RecoveryPoint: commitlog.Unknown,
		Env: &commitlog.Env{FS: fs, Now: func() int64 { return 0 }, FDs: commitlog.NewFDCache(8)}})
	must(t, err)
	for range 300 {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(1, nil, nil)
		_, err := c.src.Append(0, b.Build(nil), commitlog.AppendCheck{})
		must(t, err)
	}
	c.restart()
	return c
}

func (c *cluster) restart() {
	now := func() time.Time { return *c.now }
	c.storage = remotelog.New(remotelog.Options{Store: c.store, Now: now, Sched: sched.Scheduler{Stepper: sched.Inline{}}})
	c.Collector = New(Options{
		Sched:   sched.Scheduler{Stepper: sched.Inline{}},
		Storage: c.storage, BrokerID: 1, Now: now, Update: c.update, MarkDamaged: c.markDamaged,
		Image: func() *metadata.Image {
			if c.stale != nil {
				return c.stale
			}
			return c.image
		}})
}

// clone returns a cluster with a copy of the metadata and the same bucket.
func (c *cluster) clone() *cluster {
	other := *c
	other.store = &objstoretest.Client{Bucket: c.store.Bucket}
	other.restart()
	return &other
}

func (c *cluster) apply(records ...wire.Record) {
	c.t.Helper()
	var err error
	c.image, _, err = c.image.Apply(records, c.image.EndOffset()+int64(len(records)), 1)
	must(c.t, err)
}

func (c *cluster) update(_ context.Context, next metadata.Storage) error {
	if next.Version != c.image.Storage().Version || len(next.Tokens) > metadata.MaxStorageTokens {
		return wire.InvalidUpdateVersion
	}
	next.Version++
	c.apply(new(next.Record()))
	return nil
}

func key(partition int32) metadata.PartitionID {
	return metadata.PartitionID{TopicID: topicID, Partition: partition}
}

func (c *cluster) log(partition int32) remotelog.Log {
	p, _ := c.image.RemoteLog(topicID, partition)
	return c.storage.Log(storageID, key(partition), p)
}

func (c *cluster) commit(partition int32, p metadata.RemoteLog) {
	c.apply(new(p.Record(key(partition))))
}

// prepare uploads a segment of one record, and returns the uncommitted pointer and the name of the object.
func (c *cluster) prepare(partition int32) (metadata.RemoteLog, string) {
	c.t.Helper()
	p, _ := c.image.RemoteLog(topicID, partition)
	p, err := c.log(partition).Upload(context.Background(), c.src, p.EndOffset+1, c.image.Storage().Generation)
	must(c.t, err)
	return p, remotelog.Object{ID: p.Manifest.Object, Generation: p.Manifest.Generation}.Name(storageID)
}

func (c *cluster) upload(partition int32, segments int) (names []string) {
	for range segments {
		p, name := c.prepare(partition)
		c.commit(partition, p)
		names = append(names, name)
	}
	return names
}

func (c *cluster) raiseStart(partition int32, start int64) {
	p, err := c.log(partition).WithStart(context.Background(), start)
	must(c.t, err)
	c.commit(partition, p)
}

// pass steps the collectors of c and the others until d has elapsed.
func (c *cluster) pass(d time.Duration, others ...*cluster) {
	for end := c.now.Add(d); c.now.Before(end); {
		delay := min(c.Step(context.Background()), end.Sub(*c.now))
		for _, other := range others {
			delay = min(delay, other.Step(context.Background()))
		}
		*c.now = c.now.Add(delay)
	}
}

// fail makes the requests of one kind fail if their name contains the text.
func (c *cluster) fail(op objstoretest.Op, text string, fault objstoretest.Fault) {
	c.store.Inject = func(o objstoretest.Op, name string) objstoretest.Fault {
		if o == op && strings.Contains(name, text) {
			return fault
		}
		return objstoretest.Fault{}
	}
}

// expect checks that exactly these data objects exist.
func (c *cluster) expect(when string, names ...[]string) {
	c.t.Helper()
	got, want := c.store.Names(remotelog.DataPrefix(storageID)), slices.Sorted(slices.Values(slices.Concat(names...)))
	if !slices.Equal(got, want) {
		c.t.Fatalf("%s: there are %d objects instead of the expected %d; status %+v", when, len(got), len(want), c.Status())
	}
}

const long = 6 * time.Hour

// KAFKA-16511, KAFKA-17428, Redpanda 9597.
func TestDeletesExactlyTheUnreachableObjects(t *testing.T) {
	c := newCluster(t)
	paged, emptied := c.upload(0, 280), c.upload(1, 2)
	_, orphan := c.prepare(2)
	unknown := []string{remotelog.DataPrefix(storageID) + "notes.txt"}
	neighbour := remotelog.Object{}.Name(wire.UUID{9})
	for _, name := range append(unknown, neighbour) {
		must(t, c.store.Put(t.Context(), name, []byte("x")))
	}
	c.pass(time.Minute)
	c.expect("after one run", paged, emptied, unknown, []string{orphan})
	c.pass(long)
	c.expect("without the orphan", paged, emptied, unknown)
	c.raiseStart(0, 100)
	c.raiseStart(1, 2)
	c.pass(time.Hour)
	c.expect("after one run has found them unmarked", paged, emptied, unknown)
	c.pass(time.Hour)
	c.expect("after retention", paged[100:], unknown)
	c.apply(&wire.RemoveTopicRecord{TopicId: topicID})
	c.pass(long)
	c.expect("after the topic was deleted", unknown)
	if rest := c.store.Names(""); len(rest) != 4 || !slices.Contains(rest, neighbour) {
		t.Errorf("besides two foreign objects, a token and an export should remain: %v", rest)
	}
	s := c.Status()
	if s.Error != "" {
		t.Errorf("the status has the error %q", s.Error)
	}
	if s.Contested {
		t.Error("the store is contested")
	}
	if s.MissingObjects > 0 {
		t.Errorf("%d objects are missing, want none", s.MissingObjects)
	}
	if age := c.now.UnixMilli() - s.CompletedMs; age > time.Hour.Milliseconds() {
		t.Errorf("the last run completed %d ms ago, want at most an hour", age)
	}
}

// The controller accepts an upload of the previous generation, however many runs have found it unmarked.
func TestKeepsUploadsThatMayStillBeCommitted(t *testing.T) {
	c := newCluster(t)
	_, name := c.prepare(0)
	c.pass(time.Minute)
	for range 3 { // the time of the last collection keeps moving, so no new generation starts
		state := c.image.Storage()
		state.CollectedMs = c.now.Add(time.Hour).UnixMilli()
		must(t, c.update(t.Context(), state))
		c.pass(time.Hour)
	}
	if g := c.image.Storage().Generation; g != 1 {
		t.Fatalf("generation %d", g)
	}
	if c.expect("in the next generation", []string{name}); len(c.candidates) > 0 {
		t.Error("the upload is a candidate")
	}
}

func TestRestartsAndRetriesDoNotHurry(t *testing.T) {
	c := newCluster(t)
	for range 10 {
		c.restart()
		c.pass(time.Minute)
	}
	if g := c.image.Storage().Generation; g != 1 {
		t.Errorf("ten minutes took %d generations", g)
	}
	kept, dropped := c.upload(0, 2), c.upload(1, 1)
	c.pass(long + 20*time.Minute)                 // the next generation starts within the grace period
	must(t, c.store.Delete(t.Context(), kept[0])) // missing objects make runs more frequent
	c.raiseStart(1, 1)
	c.restart()
	c.pass(59 * time.Minute)
	c.expect("within the grace period", kept[1:], dropped)
}

func TestNothingIsDeletedUnlessAllManifestsAreRead(t *testing.T) {
	for name, harm := range map[string]func(c *cluster, objects []string){
		"outage": func(c *cluster, objects []string) {
			c.fail(objstoretest.Get, objects[259], objstoretest.Fault{Err: objstore.ErrTimeout})
		},
		"corrupt manifest": func(c *cluster, objects []string) {
			c.fail(objstoretest.Get, objects[259], objstoretest.Fault{FlipBit: 9})
		},
		"missing page": func(c *cluster, objects []string) {
			c.fail(objstoretest.Get, objects[255], objstoretest.Fault{Err: objstore.ErrNotFound})
		},
		"failed export": func(c *cluster, _ []string) {
			c.fail(objstoretest.Put, "backups", objstoretest.Fault{Err: objstore.ErrDenied})
		},
		"newer backup": func(c *cluster, _ []string) { c.store.Put(t.Context(), storageID.String()+"/backups/daily", nil) },
		"hold":         func(c *cluster, _ []string) { c.store.Put(t.Context(), storageID.String()+"/holds/daily", nil) },
	} {
		c := newCluster(t)
		objects := c.upload(0, 260)
		_, orphan := c.prepare(1)
		harm(c, objects)
		c.pass(long)
		if c.expect(name, objects, []string{orphan}); c.Status().Error == "" {
			t.Errorf("%s: no error is reported", name)
		}
		c.store.Inject = nil
		for _, dir := range []string{"/backups/", "/holds/"} {
			must(t, c.store.Delete(t.Context(), storageID.String()+dir+"daily"))
		}
		c.pass(long)
		if c.expect(name+" is over", objects); c.Status().Error != "" {
			t.Errorf("%s: the error remains: %s", name, c.Status().Error)
		}
	}
}

func TestReportsMissingObjects(t *testing.T) {
	c := newCluster(t)
	c.upload(0, 2)
	must(t, c.store.Delete(t.Context(), c.upload(1, 2)[0]))
	must(t, c.store.Delete(t.Context(), c.upload(2, 2)[1]))
	c.pass(time.Minute)
	s := c.Status()
	if s.MissingObjects != 2 {
		t.Errorf("%d objects are missing, want 2", s.MissingObjects)
	}
	if want := []string{"t-1", "t-2"}; !slices.Equal(s.Damaged, want) {
		t.Errorf("%q are damaged, want %q", s.Damaged, want)
	}
	if !strings.Contains(s.Error, "t-2") {
		t.Errorf("the error is %q, want it to name t-2", s.Error)
	}
	c.raiseStart(1, 1)
	c.raiseStart(2, 2)
	c.pass(5 * time.Minute)
	s = c.Status()
	if s.MissingObjects != 0 {
		t.Errorf("after the loss was accepted, %d objects are missing, want none", s.MissingObjects)
	}
	if s.Damaged != nil {
		t.Errorf("after the loss was accepted, %q are damaged, want nil", s.Damaged)
	}
	if s.Error != "" {
		t.Errorf("after the loss was accepted, the status has the error %q", s.Error)
	}
}

func TestCloneSuspendsDeletionUntilClaim(t *testing.T) {
	c := newCluster(t)
	shared := c.upload(0, 1)
	c.pass(time.Minute)
	clone := c.clone()
	own, foreign := c.upload(0, 1), clone.upload(0, 1)
	c.pass(long, clone)
	if c.expect("while both run", shared, own, foreign); !c.Status().Contested || !clone.Status().Contested {
		t.Errorf("status %+v and %+v", c.Status(), clone.Status())
	}
	must(t, c.Claim(t.Context()))
	c.pass(long, clone)
	c.expect("after a claim while the clone still runs", shared, own, foreign)
	c.restart()
	c.pass(long)
	c.expect("after the clone has stopped", shared, own, foreign)
	if must(t, c.Claim(t.Context())); c.Status().Contested {
		t.Error("still contested")
	}
	c.pass(long)
	c.expect("after the claim", shared, own)
}

func TestRollbackSuspendsDeletionAndKeepsTheExport(t *testing.T) {
	c := newCluster(t)
	c.pass(time.Minute)
	before := c.image
	lost := c.upload(0, 50)
	c.pass(2 * time.Hour)
	export := c.store.Names(catalog.BackupsPrefix(storageID))
	c.image = before
	c.restart()
	c.pass(3 * time.Hour)
	if c.expect("after the rollback", lost); !slices.Equal(c.store.Names(catalog.BackupsPrefix(storageID)), export) {
		t.Error("the export with the lost pointers was replaced")
	}
	must(t, c.Claim(t.Context()))
	if c.pass(10 * time.Minute); slices.Contains(c.store.Names(""), export[0]) {
		t.Error("the abandoned export is still the newest")
	}
}

func TestCloneThatAppearsDuringRunSuspendsDeletion(t *testing.T) {
	c := newCluster(t)
	_, orphan := c.prepare(0)
	c.pass(90 * time.Minute)
	clone := c.clone()
	c.store.Inject = func(op objstoretest.Op, name string) objstoretest.Fault {
		if op == objstoretest.List && name == remotelog.DataPrefix(storageID) {
			must(t, clone.renew(t.Context(), false))
		}
		return objstoretest.Fault{}
	}
	c.pass(long)
	c.expect("after the run", []string{orphan})
}

func TestOwnTokensNeverLookForeign(t *testing.T) {
	for _, f := range []struct {
		op       objstoretest.Op
		fault    objstoretest.Fault
		duration time.Duration
	}{
		{objstoretest.Put, objstoretest.Fault{Err: objstore.ErrDenied}, 24 * time.Hour},
		{objstoretest.Delete, objstoretest.Fault{Err: objstore.ErrDenied}, 24 * time.Hour},
		{objstoretest.Put, objstoretest.Fault{Late: true}, time.Hour},
		{objstoretest.Put, objstoretest.Fault{LoseResponse: true}, 24 * time.Hour},
	} {
		c := newCluster(t)
		c.pass(time.Hour)
		c.fail(f.op, "owner", f.fault)
		c.pass(f.duration)
		c.store.Inject = nil
		c.restart()
		c.pass(time.Hour)
		c.store.ApplyLate()
		c.pass(time.Hour)
		if s := c.Status(); s.Contested {
			t.Errorf("%+v: the store is contested: %s", f, s.Error)
		} else if s.Error != "" {
			t.Errorf("%+v: the status has the error %q", f, s.Error)
		}
		if tokens := c.store.Names(catalog.OwnerPrefix(storageID)); len(tokens) != 1 {
			t.Errorf("%+v: got the tokens %v, want one", f, tokens)
		}
	}
}

// A coordinator may stall for hours between any two requests, while its successor carries on.
func TestDeposedCoordinatorIsHarmless(t *testing.T) {
	for stallAt, reached := 0, true; reached; stallAt++ {
		c := newCluster(t)
		c.upload(0, 3)
		c.pass(2 * time.Hour)
		c.raiseStart(0, 1)
		c.pass(time.Hour)
		deposed, requests := c.Collector, 0
		reached = false
		c.store.Inject = func(objstoretest.Op, string) objstoretest.Fault {
			if requests++; requests > stallAt {
				reached, c.store.Inject = true, nil
				image := c.image
				c.restart()
				c.upload(0, 2)
				c.pass(4 * time.Hour)
				c.stale = image
			}
			return objstoretest.Fault{}
		}
		if deposed.Step(t.Context()); !reached {
			break
		}
		for range 3 {
			*c.now = c.now.Add(time.Hour)
			deposed.Step(t.Context())
		}
		if deposed.Claim(t.Context()) == nil {
			t.Errorf("request %d: a stale coordinator has claimed the store", stallAt)
		}
		exports := c.store.Names(catalog.BackupsPrefix(storageID))
		d, err := catalog.Decode(c.store.Object(exports[len(exports)-1]))
		must(t, err)
		p, _ := d.Image.RemoteLog(topicID, 0)
		if err := c.storage.Log(storageID, key(0), p).Verify(t.Context(), 0, 5); err != nil {
			t.Errorf("request %d: %v", stallAt, err)
		}
		c.stale = nil
		if c.pass(time.Hour); c.Status().Contested {
			t.Errorf("request %d: the deposed coordinator's token looks foreign", stallAt)
		}
	}
}

func TestOnlyTheCoordinatorCollects(t *testing.T) {
	c := newCluster(t)
	c.apply(&wire.RegisterBrokerRecord{Features: []wire.RegisterBrokerRecordBrokerFeature{{Name: metadata.StorageConfigured}}})
	if c.pass(time.Hour); !errors.Is(c.Claim(t.Context()), ErrNotCoordinator) || c.store.Stats(objstoretest.List).Requests > 0 {
		t.Error("broker 1 is active although broker 0 is the coordinator")
	}
}

func TestCheckSharedDetectsAnotherBucket(t *testing.T) {
	c := newCluster(t)
	elsewhere := remotelog.New(remotelog.Options{Store: objstoretest.New()})
	must(t, elsewhere.CheckShared(t.Context(), c.image))
	must(t, c.store.Delete(t.Context(), c.upload(0, 1)[0]))
	c.upload(1, 1)
	must(t, c.storage.CheckShared(t.Context(), c.image))
	if err := elsewhere.CheckShared(t.Context(), c.image); !strings.Contains(fmt.Sprint(err), "same on all brokers") {
		t.Error(err)
	}
}

func TestCheckSharedDetectsAStorePerBroker(t *testing.T) {
	for elsewhere := range 2 {
		c := newCluster(t)
		change := new(wire.PartitionChangeRecord)
		change.SetDefaults()
		change.TopicId, change.PartitionId, change.Leader = topicID, 1, 2
		c.apply(change)
		names := slices.Concat(c.upload(0, 1), c.upload(1, 1))
		must(t, c.storage.CheckShared(t.Context(), c.image))
		must(t, c.store.Delete(t.Context(), names[elsewhere]))
		if err := c.storage.CheckShared(t.Context(), c.image); !strings.Contains(fmt.Sprint(err), "same on all brokers") {
			t.Errorf("without the objects of partition %d: got %v", elsewhere, err)
		}
	}
}

func TestExportHasPointersButNoPasswords(t *testing.T) {
	c := newCluster(t)
	c.upload(0, 2)
	for name, value := range map[string]string{"listener.name.tls.ssl.key.password": "hunter2", "plugin.token": "hunter2",
		"listener.name.sasl.plain.sasl.jaas.config": "hunter2", "log.retention.ms": "1000"} {
		c.apply(&wire.ConfigRecord{ResourceType: metadata.BrokerResource, ResourceName: "1", Name: name, Value: &value})
	}
	c.pass(long)
	names := c.store.Names(catalog.BackupsPrefix(storageID))
	export := c.store.Object(names[0])
	d, err := catalog.Decode(export)
	must(t, err)
	image := d.Image
	got, _ := image.RemoteLog(topicID, 0)
	if len(names) != 1 {
		t.Errorf("got the exports %v, want one", names)
	}
	if want, _ := c.image.RemoteLog(topicID, 0); got != want {
		t.Errorf("the exported pointer is %+v, want %+v", got, want)
	}
	if id := image.Storage().ID; id != storageID {
		t.Errorf("the exported storage ID is %v, want %v", id, storageID)
	}
	if value := image.Config(metadata.BrokerResource, "1")["log.retention.ms"]; value != "1000" {
		t.Errorf("the exported log.retention.ms is %q, want 1000", value)
	}
	if bytes.Contains(export, []byte("hunter2")) {
		t.Error("the export contains a password")
	}
	export[len(export)/2] ^= 1
	if _, err := catalog.Decode(export); err == nil {
		t.Error("a corrupt export was accepted")
	}
}
