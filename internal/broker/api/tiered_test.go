package api

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// tieredBroker is a dataBroker whose topic t has one remote batch per partition, and no local records.
type tieredBroker struct {
	*dataBroker
	latency atomic.Int64 // of the store and of the controller
	down    atomic.Bool
}

func newTieredBroker(t *testing.T, partitions int, value string) *tieredBroker {
	b, store := new(tieredBroker), objstoretest.New()
	store.Inject = func(objstoretest.Op, string) objstoretest.Fault {
		if b.down.Load() {
			return objstoretest.Fault{Err: objstoretest.ErrInjected}
		}
		return objstoretest.Fault{Before: time.Duration(b.latency.Load())}
	}
	store.Sleep = func(ctx context.Context, d time.Duration) error {
		select {
		case <-time.After(d):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	storage, uploader := remotelog.New(remotelog.Options{Store: store, CacheBytes: 2 << 20}), remotelog.New(remotelog.Options{Store: store})
	t.Cleanup(storage.Close)
	b.dataBroker = newDataBrokerWith(t, vfstest.NewMem(), replica.FetchLimits{}, func(o *replica.Options) {
		o.Storage = storage
		o.AdvanceRemoteStart = func(*replica.Partition, int64) error {
			time.Sleep(time.Duration(b.latency.Load()))
			return nil
		}
	})
	b.topic("t", partitions, "remote.storage.enable", "true")
	b.apply(&wire.StorageRecord{StorageId: topicID("storage"), Version: 1})
	c := b.client()
	for i := range int32(partitions) {
		c.produce(9, produceTo("t", i, 1, records(value)))
		p, key := b.partition("t", i), metadata.PartitionID{TopicID: topicID("t"), Partition: i}
		pointer, err := uploader.Log(topicID("storage"), key, metadata.RemoteLog{Version: 1}).Upload(t.Context(), p.Log(), 1, 0)
		if err != nil {
			t.Fatal(err)
		}
		b.apply(new(pointer.Record(key)))
		requireEqual(t, p.Roll(), nil, "rolling partition %d", i)
		requireEqual(t, p.Evict(1), nil, "evicting partition %d", i)
		requireEqual(t, p.Log().LocalStartOffset(), 1, "local start offset of partition %d", i)
	}
	return b
}

func TestFetchFromRemoteStorage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTieredBroker(t, 1, "a")
		c := b.client()
		req := fetchFrom("t", 0, 0)
		req.MaxWaitMs = 10_000
		b.down.Store(true)
		if got := c.fetchOne(18, req); got.ErrorCode != wire.KafkaStorageError || len(b.logs.fails) > 0 {
			t.Errorf("without the store: %+v; reported disk failures: %v", got, b.logs.fails)
		}
		b.down.Store(false)
		time.Sleep(time.Second)
		for version := int16(4); version <= 18; version++ {
			if got := c.fetchOne(version, req); got.ErrorCode != wire.None || len(values(t, got.Records, 0)) != 1 {
				t.Errorf("version %d: %+v", version, got)
			}
		}
	})
}

// KAFKA-19763: each response holds a third of the budget, so leaks would soon block all reads.
func TestRemoteReadsReleaseTheirBudget(t *testing.T) {
	const partitions = 8
	for name, abandon := range map[string]func(*tieredBroker, *client, *wire.FetchRequest){
		"response sent": func(_ *tieredBroker, c *client, req *wire.FetchRequest) { c.fetchOne(18, req) },
		"closed while sending": func(_ *tieredBroker, c *client, req *wire.FetchRequest) {
			c.write(c.encode(req, 18))
			time.Sleep(time.Second)
			c.c.Close()
		},
		"closed during the download": func(b *tieredBroker, c *client, req *wire.FetchRequest) {
			b.latency.Store(int64(time.Second))
			c.write(c.encode(req, 18))
			time.Sleep(time.Millisecond)
			c.c.Close()
		},
		"never read": func(_ *tieredBroker, c *client, req *wire.FetchRequest) { c.write(c.encode(req, 18)) },
		"fetch expired": func(b *tieredBroker, c *client, req *wire.FetchRequest) {
			b.latency.Store(int64(time.Second))
			req.MaxWaitMs = 1
			c.fetchOne(18, req)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newTieredBroker(t, partitions+1, strings.Repeat("v", 500<<10))
			request := func(partition int32) *wire.FetchRequest {
				req := fetchFrom("t", partition, 0)
				req.MaxWaitMs = 10_000
				return req
			}
			for i := range int32(partitions) {
				abandon(b, b.client(), request(i))
				time.Sleep(5 * time.Minute)
			}
			if got := b.client().fetchOne(18, request(partitions)); len(got.Records) == 0 {
				t.Errorf("%s: the next fetch returned no records: %v", name, got.ErrorCode.Name())
			}
		})
	}
}

func TestRemoteOffsetLookupsRunConcurrently(t *testing.T) {
	for _, c := range []struct {
		version   int16
		timeoutMs int32
		latency   time.Duration
		within    time.Duration
		want      wire.ErrorCode
	}{
		{11, 60_000, time.Second, 3 * time.Second, wire.None},
		{11, 2000, time.Hour, 2 * time.Second, wire.RequestTimedOut},
		{9, 0, time.Hour, 30 * time.Second, wire.RequestTimedOut},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newTieredBroker(t, 8, "a")
			b.latency.Store(int64(c.latency))
			req := &wire.ListOffsetsRequest{ReplicaId: -1, TimeoutMs: c.timeoutMs}
			req.Topics = []wire.ListOffsetsRequestListOffsetsTopic{{Name: "t"}}
			for i := range int32(8) {
				req.Topics[0].Partitions = append(req.Topics[0].Partitions,
					wire.ListOffsetsRequestListOffsetsPartition{PartitionIndex: i, CurrentLeaderEpoch: -1})
			}
			req.Topics[0].Partitions[0].Timestamp = replica.EarliestTimestamp
			var resp wire.ListOffsetsResponse
			begin := time.Now()
			if b.client().roundTrip(req, c.version, &resp); time.Since(begin) > c.within {
				t.Errorf("%+v: the request took %v", c, time.Since(begin))
			}
			for i, got := range resp.Topics[0].Partitions {
				if i > 0 {
					expectEqual(t, got.ErrorCode, c.want, "%+v: error of partition %d", c, i)
				}
				if i == 0 || c.want == wire.None {
					expectEqual(t, got.Offset, 0, "%+v: offset of partition %d", c, i)
				}
			}
		})
	}
}

func TestTieredPartitionsDeleteRecordsConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTieredBroker(t, 3, "a")
		b.latency.Store(int64(time.Second))
		begin := time.Now()
		got := b.client().deleteRecords(2, "t",
			deletion{Offset: 1}, deletion{PartitionIndex: 1, Offset: -1}, deletion{PartitionIndex: 2, Offset: 2})
		took := time.Since(begin)
		expectEqual(t, got[0].LowWatermark, 1, "low watermark of partition 0")
		expectEqual(t, got[1].LowWatermark, 1, "low watermark of partition 1")
		expectEqual(t, got[2].ErrorCode, wire.OffsetOutOfRange, "error of partition 2")
		expectEqual(t, took, time.Second, "time to respond")
	})
}
