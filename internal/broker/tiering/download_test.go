package tiering

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

var sourceID, holdID = wire.UUID{3}, wire.UUID{4}

// runRestored runs a test in a restored cluster.
func runRestored(t *testing.T, settings string, lazy bool, test func(b *broker)) {
	restore := metadata.Restore{BackupID: wire.UUID{5}, SourceURL: "s3://source", SourceID: sourceID, SourceGeneration: 3, Lazy: lazy}
	if !lazy {
		restore.HoldID = holdID
	}
	runWith(t, settings, []wire.Record{&wire.StorageRecord{StorageId: storageID, Generation: 5, Version: 1}, new(restore.Record())}, test)
}

// register registers broker 1, which makes it the storage coordinator if it has a store.
func (b *broker) register() {
	r := new(wire.RegisterBrokerRecord)
	r.SetDefaults()
	r.BrokerId, r.BrokerEpoch, r.Fenced = 1, 1, false
	if b.m.o.Store != nil {
		r.Features = []wire.RegisterBrokerRecordBrokerFeature{{Name: metadata.StorageConfigured, MaxSupportedVersion: 1}}
	}
	b.apply(r)
}

// changeStorage implements Options.ChangeStorage. It removes a pointer if broker 1 has the only replica.
func (b *broker) changeStorage(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
	b.applyMu.Lock()
	defer b.applyMu.Unlock()
	var records []wire.Record
	switch r := b.image.Restore(); req.Operation {
	case controller.ReportDownloads:
		var report controller.DownloadReport
		must(0, json.Unmarshal(req.Arguments, &report))
		for _, d := range report.Partitions {
			if b.reports++; len(b.image.TopicByID(d.TopicID).Partition(d.Partition).Replicas) == 1 {
				records = append(records, &wire.RemoveRemoteLogRecord{TopicId: d.TopicID, PartitionId: d.Partition})
			}
		}
	case controller.IdentifyStore:
		var q controller.StoreIdentity
		must(0, json.Unmarshal(req.Arguments, &q))
		state := b.image.Storage()
		state.StoreID = q.ID
		b.applyLocked([]wire.Record{new(state.Record())})
		return &wire.DocumentResponse{Body: req.Arguments}, nil
	case controller.MarkSourceCopied:
		r.Copied = true
		records = append(records, new(r.Record()))
	case controller.MarkHoldReleased:
		r.HoldID = wire.ZeroUUID
		records = append(records, new(r.Record()))
	}
	b.applyLocked(records)
	return new(wire.DocumentResponse), nil
}

// restored uploads n batches to the source, and returns the records that restore them as partition 0 of a topic.
func (b *broker) restored(name string, id wire.UUID, n int64, configs string, replicas ...int32) []wire.Record {
	mem := vfstest.NewMem()
	must(0, mem.MkdirAll("/t-0", 0o755))
	env := &commitlog.Env{FS: mem, Now: func() int64 { return time.Now().UnixMilli() }, FDs: commitlog.NewFDCache(16)}
	src := must(commitlog.Open("/t-0", commitlog.Options{Env: env, Config: new(commitlog.DefaultConfig())}))
	for range n {
		builder := batch.NewBuilder(batch.NoProducer())
		builder.Append(time.Now().UnixMilli(), nil, make([]byte, 32))
		must(src.Append(0, builder.Build(nil), commitlog.AppendCheck{}))
	}
	key, pointer := metadata.PartitionID{TopicID: id}, metadata.RemoteLog{LastEpoch: -1, Version: 1}
	storage := remotelog.New(remotelog.Options{Store: b.source, SegmentBytes: segmentBytes / 2})
	for pointer.EndOffset < n {
		pointer = must(storage.Log(sourceID, key, pointer).Upload(b.t.Context(), src, n, 3))
	}
	p := new(wire.PartitionRecord)
	p.SetDefaults()
	p.PartitionId = 0
	p.TopicId, p.Leader, p.LeaderEpoch, p.PartitionEpoch, p.Replicas, p.Isr = id, 1, 1, 0, append([]int32{1}, replicas...), []int32{1}
	records := []wire.Record{&wire.TopicRecord{Name: name, TopicId: id}, p, new(pointer.Record(key)), &wire.RestoredTopicRecord{TopicId: id}}
	return append(records, configRecords(metadata.TopicResource, name, "internal.segment.bytes=1000 "+configs)...)
}

// holdSource stores a hold in the source.
func (b *broker) holdSource() {
	must(0, b.source.Put(b.t.Context(), fmt.Sprintf("%s%x", catalog.HoldsPrefix(sourceID), holdID[:]), []byte("hold")))
}

func (b *broker) held() bool { return len(b.source.Names(catalog.HoldsPrefix(sourceID))) > 0 }

// readAll returns the number of records that a consumer reads from partition 0 of topic t before it gets an error.
func (b *broker) readAll() (n int64) {
	p := b.partition(0)
	for offset := p.Log().StartOffset(); offset < p.HighWatermark(); {
		records, _, err := p.Read(offset, 1<<20, p.HighWatermark(), true)
		if errors.Is(err, replica.ErrDownloading) {
			synctest.Wait()
			continue
		}
		if err != nil {
			break
		}
		n, offset = n+int64(records.Len()/batchBytes), records.NextOffset
		records.Release()
	}
	return n
}

func (b *broker) expectLog(start, localStart, end int64, pointer bool) {
	b.t.Helper()
	_, exists := b.m.currentImage().RemoteLog(topicID, 0)
	got := [...]int64{b.log().StartOffset(), b.log().LocalStartOffset(), b.log().EndOffset(), b.readAll()}
	if want := [...]int64{start, localStart, end, end - start}; got != want || exists != pointer {
		b.t.Fatalf("start, local start, end and readable records are %v, want %v; pointer: %v; status: %+v", got, want, exists,
			b.m.RestoreStatus())
	}
}

func TestRestoredClusterEndsItsDependenceOnTheSource(t *testing.T) {
	for _, settings := range []string{"", "storage.url="} {
		runRestored(t, settings, false, func(b *broker) {
			b.holdSource()
			b.full.Store(true)
			b.apply(b.restored("t", topicID, 1400, "retention.ms=1000 retention.bytes=100")...) // enough segments for a page
			b.pass(time.Minute)
			b.full.Store(false)
			b.produce(0, 15)
			b.full.Store(true)
			b.expectLog(0, 1400, 1415, true)
			status := b.m.RestoreStatus()
			if status.Partitions != 1 {
				t.Errorf("with a full disk, the status has %d partitions, want 1", status.Partitions)
			}
			if status.DownloadBytes != 1400*batchBytes {
				t.Errorf("with a full disk, %d bytes are left to download, want %d", status.DownloadBytes, 1400*batchBytes)
			}
			if !strings.Contains(status.Error, "too full") {
				t.Errorf(`with a full disk, the error is %q, want "too full"`, status.Error)
			}

			b.register()
			b.pass(time.Minute)
			if copied := settings == ""; b.held() == copied {
				t.Fatalf("%q: the source is held: %v; status: %+v", settings, b.held(), b.m.RestoreStatus())
			} else if copied {
				for _, name := range b.source.Names("") {
					must(0, b.source.Delete(t.Context(), name))
				}
			}
			b.full.Store(false)
			b.pass(time.Minute)
			b.expectLog(0, 0, 1415, false)
			if s := b.m.RestoreStatus(); !reflect.DeepEqual(s, adminapi.RestoreStatus{SuspendedTopics: 1}) || b.held() {
				t.Errorf("the final status is %+v; the source is held: %v", s, b.held())
			}
			if n := b.log().Overview().Segments; n != 142 {
				t.Errorf("280 remote segments of half the segment size and 15 new batches became %d local segments", n)
			}
		})
	}
}

func TestSourceIsHeldUntilEveryObjectIsCopiedIntact(t *testing.T) {
	runRestored(t, "", false, func(b *broker) {
		b.holdSource()
		b.apply(b.restored("t", topicID, 20, "remote.storage.enable=true")...)
		b.pass(time.Second)
		var first string
		for s, err := range b.m.storage.Log(storageID, metadata.PartitionID{TopicID: topicID}, b.pointer(0)).Segments(t.Context()) {
			first = must(s, err).Object.Name(sourceID)
			break
		}
		intact := slices.Clone(b.source.Object(first))
		replace := func(data []byte) {
			must(0, errors.Join(b.source.Delete(t.Context(), first), b.source.Put(t.Context(), first, data)))
		}
		replace(slices.Concat(intact[:70], []byte{^intact[70]}, intact[71:]))
		b.register()
		b.pass(2 * time.Hour)
		status := b.m.RestoreStatus()
		if !b.held() {
			t.Fatal("the source was released before the copy was complete")
		}
		if status.CopyBytes != 5*batchBytes {
			t.Fatalf("%d bytes are left to copy, want %d", status.CopyBytes, 5*batchBytes)
		}
		if !strings.Contains(status.Error, "failed to copy t-0") {
			t.Fatalf("the error is %q, want a failure to copy t-0", status.Error)
		}
		if n := b.collectorUpdates.Load(); n > 0 {
			t.Errorf("garbage collection sent %d updates before the copy was complete", n)
		}
		replace(intact)
		b.pass(time.Minute)
		if b.held() || b.collectorUpdates.Load() == 0 {
			t.Fatalf("the source is held: %v; status: %+v", b.held(), b.m.RestoreStatus())
		}
		b.expectIntact()
		b.expectLog(0, 20, 20, true)
	})
}

func TestLazyClusterNeverWritesToAStore(t *testing.T) {
	for _, settings := range []string{"", "storage.url="} {
		for _, configs := range []string{"", "remote.storage.enable=true local.retention.bytes=1"} {
			runRestored(t, settings, true, func(b *broker) {
				offsetsID := wire.UUID{9}
				b.apply(slices.Concat(b.restored("t", topicID, 20, configs), b.restored(metadata.OffsetsTopic, offsetsID, 20, ""))...)
				puts := b.source.Stats(objstoretest.Put).Requests
				b.register()
				b.pass(time.Second)
				b.produce(0, 35)
				must(b.partition(0).DeleteRecords(3))
				b.pass(3 * time.Hour)
				b.expectLog(3, 20, 55, true)
				if _, ok := b.m.currentImage().RemoteLog(offsetsID, 0); ok {
					t.Error("the internal topic was not downloaded")
				}
				if b.m.Claim() == nil {
					t.Error("claiming the store succeeded, want an error")
				}
				if got := b.m.Check(adminapi.StorageCheckQuery{}).Error; got != "" {
					t.Errorf("the check failed: %s", got)
				}
				if got := b.m.RestoreStatus().Error; got != "" {
					t.Errorf("the restore failed: %s", got)
				}
				if err := b.m.storage.Store().Put(t.Context(), "x", nil); !errors.Is(err, errLazy) {
					t.Errorf("Put returned %v", err)
				}
				for _, op := range []objstoretest.Op{objstoretest.Put, objstoretest.List, objstoretest.Delete} {
					if n := b.store.Stats(op).Requests + b.source.Stats(op).Requests; n != map[objstoretest.Op]int64{objstoretest.Put: puts}[op] {
						t.Errorf("%q, %q: unexpected %s requests", settings, configs, op)
					}
				}
			})
		}
	}
}

func TestLazyClusterReportsADeletedBackup(t *testing.T) {
	runRestored(t, "storage.url=", true, func(b *broker) {
		b.apply(b.restored("t", topicID, 20, "")...)
		b.pass(time.Second)
		for _, name := range b.source.Names("") {
			must(0, b.source.Delete(t.Context(), name))
		}
		b.pass(2 * time.Minute)
		const want = "the backup in s3://source, from which this cluster was restored, is incomplete or has been deleted"
		if s := b.m.Status(adminapi.StorageStatusQuery{}); !strings.Contains(s.Error, want) || b.m.RestoreStatus().Error != s.Error {
			t.Errorf("the status is %+v", s)
		}
	})
}

func TestRetentionOfRemoteRecordsIsSuspended(t *testing.T) {
	for _, configs := range []string{"retention.ms=1000", "retention.bytes=0 remote.storage.enable=true"} {
		runRestored(t, "", true, func(b *broker) {
			b.apply(b.restored("t", topicID, 20, configs)...)
			b.pass(time.Minute)
			b.expectLog(0, 20, 20, true)
			b.apply(&wire.RestoredTopicRecord{TopicId: topicID, Finished: true})
			b.pass(time.Minute)
			b.expectLog(20, 20, 20, strings.Contains(configs, "remote"))
		})
	}
}

func TestCompleteReplicaIsReportedUntilThePointerIsRemoved(t *testing.T) {
	runRestored(t, "", false, func(b *broker) {
		var requests atomic.Int32
		b.source.Inject = func(objstoretest.Op, string) (f objstoretest.Fault) {
			if requests.Add(1) > 100 { // ends a cycle of downloads and evictions, which would stop the bubble's clock
				f.Err = objstoretest.ErrInjected
			}
			return f
		}
		b.apply(b.restored("t", topicID, 20, "local.retention.bytes=1", 2)...)
		b.pass(time.Minute)
		b.produce(0, 25)
		b.pass(time.Minute)
		b.expectLog(0, 0, 45, true)
		s := b.m.Status(adminapi.StorageStatusQuery{})
		b.applyMu.Lock()
		if b.reports < 10 || b.reports > 30 {
			t.Errorf("got %d reports, want 10 to 30", b.reports)
		}
		if got := b.stored(); len(got) > 0 {
			t.Errorf("uploaded %v, want nothing", got)
		}
		if s.BacklogBytes > 0 {
			t.Errorf("the backlog is %d bytes, want none", s.BacklogBytes)
		}
		if len(s.Topics) > 0 {
			t.Errorf("the status has the topics %+v, want none", s.Topics)
		}
		b.applyMu.Unlock()
	})
}

func TestInternalTopicsAreDownloadedFirst(t *testing.T) {
	runRestored(t, "", false, func(b *broker) {
		var others []wire.Record
		for i := range byte(10 * maxDownloads) {
			others = append(others, b.restored(fmt.Sprint("other-", i), wire.UUID{10, i}, 5, "")...)
		}
		internal := b.restored(metadata.OffsetsTopic, topicID, 5, "")
		b.source.Sleep = sleep
		b.source.Inject = func(objstoretest.Op, string) objstoretest.Fault { return objstoretest.Fault{Before: time.Second} }
		b.apply(others...)
		b.pass(3500 * time.Millisecond)
		b.apply(internal...)
		b.pass(4 * time.Second)
		if _, ok := b.m.currentImage().RemoteLog(topicID, 0); ok || b.m.RestoreStatus().Partitions == 0 {
			t.Errorf("the internal topic has a pointer: %v; status: %+v", ok, b.m.RestoreStatus())
		}
	})
}

func TestReplicaMayApplyTheRemovalOfItsPointerFirst(t *testing.T) {
	for _, batches := range []int64{0, 20} {
		runRestored(t, "", false, func(b *broker) {
			b.apply(b.restored("t", topicID, batches, "", 2)...)
			b.pass(time.Minute)
			image, delta, err := b.m.currentImage().Apply([]wire.Record{&wire.RemoveRemoteLogRecord{TopicId: topicID}}, 1000, 1)
			b.replicas.Apply(must(image, err), delta)
			b.pass(time.Minute)
			if s := b.m.RestoreStatus(); s.Error != "" {
				t.Errorf("%d batches: %s", batches, s.Error)
			}
		})
	}
}

func TestDownloadLeavesRoomForProducers(t *testing.T) {
	runRestored(t, "", false, func(b *broker) {
		var room atomic.Int64
		room.Store(1)
		b.m.o.Space = func(...string) (int64, bool) { return room.Load(), true }
		b.apply(b.restored("t", topicID, 20, "retention.ms=1000")...)
		b.pass(time.Minute)
		b.produce(0, 5)
		b.expectLog(0, 20, 25, true)
		if s := b.m.RestoreStatus(); !strings.Contains(s.Error, "paused") {
			t.Errorf("the status is %+v", s)
		}
		expiry := b.m.RestoreExpiry().Topics[0]
		if expiry.Offsets != 25 {
			t.Errorf("during the download, the expiry counts %d offsets, want 25", expiry.Offsets)
		}
		if expiry.ExpiredOffsets != 20 {
			t.Errorf("during the download, %d offsets are expired, want 20", expiry.ExpiredOffsets)
		}
		if expiry.Checked != 0 {
			t.Errorf("during the download, the expiry has checked %d, want 0", expiry.Checked)
		}
		room.Store(1 << 30)
		b.pass(2 * time.Minute)
		b.expectLog(0, 0, 25, false)
		if e := b.m.RestoreExpiry().Topics[0]; e.ExpiredOffsets != 25 || e.Checked != 1 {
			t.Errorf("after the download, the expiry is %+v", e)
		}
	})
}
