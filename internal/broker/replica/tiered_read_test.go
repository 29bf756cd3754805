package replica

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// inTieredLab runs fn with a tiered topic t on all brokers. Its records a to d are only remote, and e is only local.
func inTieredLab(t *testing.T, fn func(t *testing.T, l *lab), brokers ...int32) {
	t.Helper()
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", brokers...)
		l.tier("t")
		l.mustProduce(1, "t", "a", "b")
		l.archive("t", brokers...)
		l.mustProduce(1, "t", "c")
		l.mustProduce(1, "t", "d")
		l.archive("t", brokers...)
		l.mustProduce(1, "t", "e")
		time.Sleep(time.Second)
		fn(t, l)
	}, brokers...)
}

func TestConsumersReadAcrossTheLocalStart(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		for _, broker := range []int32{1, 2} {
			l.wantOffsets(broker, 0, 4, 5)
			l.wantRecords(broker, "a b c d e")
		}
		if got, err := l.readAll(1, 1); err != nil || len(got) != 4 {
			t.Errorf("from the middle of a batch: %v, %v", got, err)
		}
	}, 1, 2)
}

// Redpanda 7043, KAFKA-17801.
func TestAbortedTransactionsAcrossTheRemoteEnd(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.tier("t")
		l.write(1, 0, true, "aborted-in-the-same-segment")
		l.endTxn(1, false)
		l.write(2, 0, true, "aborted-in-the-next-segment")
		l.write(3, 0, true, "aborted-locally")
		l.write(4, 0, true, "committed-locally")
		l.write(1, 1, true, "committed")
		l.archive("t")
		l.endTxn(1, true)
		l.endTxn(2, false)
		l.archive("t", 1, 2)
		l.wantOffsets(1, 0, 0, 8) // open transactions prevent the eviction
		l.wantRecords(1, "")
		l.endTxn(3, false)
		l.endTxn(4, true)
		l.evict("t", 1, 2)
		for _, broker := range []int32{1, 2} {
			l.wantOffsets(broker, 0, 8, 10)
			l.wantRecords(broker, "committed-locally committed")
		}
	}, 1, 2)
}

// KAFKA-15388.
func TestRemoteReadSkipsCompactionGaps(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1)
		l.tier("t")
		log := l.part(1, "t").log
		oneBatchPerSegment := *log.Config()
		oneBatchPerSegment.SegmentBytes = 100
		log.SetConfig(&oneBatchPerSegment)
		for _, offset := range []int64{0, 5, 10} {
			b := someBatch(fmt.Sprint(offset))
			batch.SetBaseOffset(b, offset)
			batch.SetLeaderEpoch(b, 0)
			_, err := log.AppendAsFollower(b)
			l.must(err)
		}
		l.mustProduce(1, "t", "11")
		l.upload("t", 5)
		l.upload("t", 10) // both remote segments end with a gap
		l.evict("t", 1)
		l.addReplica()
		l.wantOffsets(2, 0, 10, 12)
		for from, want := range map[int64]string{0: "[0 5 10 11]", 2: "[5 10 11]", 9: "[10 11]"} {
			if got, err := l.readAll(2, from); err != nil || fmt.Sprint(got) != want {
				t.Errorf("from %d: %v, %v", from, got, err)
			}
		}
	}, 1, 2)
}

func TestRemoteReadOmitsEmptyBatches(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1)
		l.tier("t")
		offset := int64(0)
		for _, segment := range []string{"ee", "ereer", "ee"} {
			for _, kind := range segment {
				b := someBatch(fmt.Sprint(offset))
				batch.SetBaseOffset(b, offset)
				batch.SetLeaderEpoch(b, 0)
				if h, _ := batch.ParseHeader(b); kind == 'e' {
					b = batch.AppendEmpty(nil, h)
				}
				_, err := l.part(1, "t").log.AppendAsFollower(b)
				l.must(errors.Join(err, l.part(1, "t").Commit()))
				offset++
			}
			l.archive("t", 1)
		}
		l.mustProduce(1, "t", "9")
		l.wantOffsets(1, 0, 9, 10)
		for from, want := range map[int64]string{0: "[3 6]", 7: "[9]"} {
			l.fetch(1, fetchRequest(from, "t"), func(results []FetchResult) {
				b, err := results[0].Records.Bytes()
				var got []int64
				l.must(errors.Join(results[0].Err, err, batch.ForEach(b, func(h batch.Header, _ []byte) error {
					got = append(got, h.BaseOffset)
					return nil
				})))
				if fmt.Sprint(got) != want {
					t.Errorf("from %d: batches at %v, want %s", from, got, want)
				}
			})
		}
	}, 1)
}

// KAFKA-16073, Redpanda 4624: readers at the local start see every record, while it keeps moving past them.
func TestReadersRaceWithUploadsAndEvictions(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		const rounds = 100
		l.topic("t", 1)
		l.tier("t")
		p, readers := l.part(1, "t"), new(sync.WaitGroup)
		for round := range int64(rounds) {
			l.mustProduce(1, "t", fmt.Sprint(round))
			l.must(p.Roll())
			for range 4 {
				readers.Go(func() {
					got, err := l.readAll(1, round)
					for i, value := range got {
						if value != fmt.Sprint(round+int64(i)) {
							err = errors.New("a record is missing")
						}
					}
					if err != nil || len(got) == 0 {
						t.Errorf("from offset %d: %v, %v", round, got, err)
					}
				})
			}
			l.upload("t", round+1)
			l.evict("t", 1)
		}
		readers.Wait()
	}, 1)
}

func TestStoreFailuresAreRetriable(t *testing.T) {
	for name, fault := range map[string]objstoretest.Fault{"down": storeDown, "corrupt": {FlipBit: 77}} {
		t.Run(name, func(t *testing.T) {
			inTieredLab(t, func(t *testing.T, l *lab) {
				l.store.inject(fault)
				if got, err := l.readAll(1, 0); err != ErrRemoteStorage || got != nil {
					t.Errorf("read %v, %v", got, err)
				}
				if _, err := l.part(1, "t").OffsetFor(OffsetQuery{LeaderEpoch: -1}); err != ErrRemoteStorage {
					t.Errorf("timestamp lookup: %v", err)
				}
				l.mustProduce(1, "t", "f")
				l.change("t", 2)
				l.mustProduce(2, "t", "g")
				if got, err := l.readAll(2, 4); err != nil || len(got) != 3 {
					t.Errorf("local records: %v, %v", got, err)
				}
				l.store.inject(objstoretest.Fault{})
				time.Sleep(time.Minute)
				l.wantRecords(1, "a b c d e f g")
			}, 1, 2)
		})
	}
}

func TestBrokerWithoutAStoreKeepsItsFiles(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.kill(1)
		l.store.absent = true
		l.restart(1, false)
		if _, err := l.readAll(1, 0); err != ErrRemoteStorage {
			t.Errorf("read: %v", err)
		}
		l.mustProduce(1, "t", "f")
		l.wantOffsets(1, 0, 4, 6)
	}, 1)
}

// KAFKA-15776, Aiven 404: downloads outlive the fetches that start them.
func TestReaderAdvancesOnASlowStore(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.store.inject(objstoretest.Fault{Before: 3 * time.Second})
		req := fetchRequest(0, "t")
		req.MaxWaitMs = 100
		for polls, bytes := 0, 0; bytes == 0; polls++ {
			begin := time.Now()
			l.fetch(1, req, func(results []FetchResult) {
				bytes = results[0].Bytes
				if err := results[0].Err; err != nil {
					t.Fatalf("after %d fetches: %v", polls, err)
				}
				if hw := results[0].HighWatermark; hw != 5 {
					t.Fatalf("after %d fetches, the high watermark is %d, want 5", polls, hw)
				}
				if polls > 200 {
					t.Fatalf("no records after %d fetches", polls)
				}
			})
			if took := time.Since(begin); took > 100*time.Millisecond {
				t.Fatalf("a fetch took %v", took)
			}
		}
	}, 1)
}

func TestFetchCompletesWhenItsDownloadEnds(t *testing.T) {
	for name, change := range map[string]func(*wire.FetchRequest){
		"waiting":     func(*wire.FetchRequest) {},
		"many bytes":  func(r *wire.FetchRequest) { r.MinBytes, r.Topics[0].Partitions[0].PartitionMaxBytes = 1<<20, 1 },
		"no wait":     func(r *wire.FetchRequest) { r.MaxWaitMs = 0 },
		"no minBytes": func(r *wire.FetchRequest) { r.MinBytes = 0 },
	} {
		inTieredLab(t, func(t *testing.T, l *lab) {
			l.store.inject(objstoretest.Fault{Before: 10 * time.Millisecond})
			l.store.configure(RemoteConfig{FetchWait: 500 * time.Millisecond})
			req, begin := fetchRequest(0, "t"), time.Now()
			change(req)
			l.fetch(1, req, func(results []FetchResult) {
				if took := time.Since(begin); results[0].Bytes == 0 || took > 100*time.Millisecond {
					t.Errorf("%s: %d bytes after %v", name, results[0].Bytes, took)
				}
			})
		}, 1)
	}
}

// KAFKA-14915, KAFKA-19462, KAFKA-19795.
func TestRemotePartitionsShareAFetch(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.topic("local", 1)
		l.mustProduce(1, "local", "x")
		l.topic("u", 1)
		l.tier("u")
		l.mustProduce(1, "u", "y", "z")
		l.archive("u", 1)
		l.store.inject(objstoretest.Fault{Before: time.Second})
		sizes := func(req *wire.FetchRequest) (bytes [3]int) {
			begin := time.Now()
			l.fetch(1, req, func(results []FetchResult) {
				for i := range results {
					l.must(results[i].Err)
					bytes[i] = results[i].Bytes
				}
			})
			if took := time.Since(begin); took > 0 {
				t.Errorf("the fetch took %v", took)
			}
			return bytes
		}
		one, two := len(someBatch("x")), len(someBatch("a", "b"))
		req := fetchRequest(0, "t", "u", "local")
		if got := sizes(req); got != [3]int{0, 0, one} {
			t.Errorf("during the downloads: %v", got)
		}
		for range 10 { // manifests, indexes and blocks
			time.Sleep(2 * time.Second)
			sizes(req)
		}
		req.Topics[0].Partitions[0].PartitionMaxBytes = int32(two)
		limits := map[int][3]int{1 << 20: {two, two, one}, 2 * two: {two, two, 0}, 2*two - 1: {two, 0, one}, 1: {two, 0, 0}}
		for maxBytes, want := range limits {
			if req.MaxBytes = int32(maxBytes); sizes(req) != want {
				t.Errorf("with a limit of %d bytes: %v, want %v", maxBytes, sizes(req), want)
			}
		}
	}, 1)
}

func TestReadNotifiesWatchersOfItsDownload(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.store.inject(objstoretest.Fault{Before: time.Second})
		p, ready := l.part(1, "t"), make(chan struct{}, 10)
		defer p.Watch(func() { ready <- struct{}{} })()
		records, _, err := p.Read(0, 1<<20, 5, true)
		if err != ErrDownloading {
			t.Fatal(err)
		}
		for err == ErrDownloading {
			<-ready
			records, _, err = p.Read(0, 1<<20, 5, true)
		}
		if records.Release(); err != nil || records.NextOffset < 2 {
			t.Errorf("read up to %d, %v", records.NextOffset, err)
		}
	}, 1)
}

func TestCorruptLocalBatchIsReadFromTheRemoteLog(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1)
		l.tier("t")
		l.fill(1, 3)
		l.archive("t")
		l.corrupt(1, 1, recordBytes)
		if l.scrub(1) == nil {
			t.Fatal("the log is intact")
		}
		l.wantRecords(1, "00 01 02")
	}, 1)
}

func TestOffsetsOfATieredPartition(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.tier("t")
		want := func(when string, offsets map[int64]int64) {
			t.Helper()
			for timestamp, offset := range offsets {
				got, err := l.leaderOf("t").OffsetFor(OffsetQuery{Timestamp: timestamp, LeaderEpoch: -1})
				if err != nil || got.Offset != offset {
					t.Errorf("%s: timestamp %d is at %+v, want offset %d; error: %v", when, timestamp, got, offset, err)
				}
			}
		}
		write := func(timestamps ...int64) {
			for _, timestamp := range timestamps {
				b := batch.NewBuilder(batch.NoProducer())
				b.Append(timestamp, nil, nil)
				l.writeBatch(b.Build(nil))
			}
		}
		want("empty", map[int64]int64{-1: 0, -2: 0, -3: -1, -4: 0, -5: -1, -6: -1, 0: -1})
		write(100, 900, 200)
		want("not uploaded", map[int64]int64{-3: 1, -4: 0, -5: -1, -6: 0})
		l.change("t", 2)
		write(300)
		l.archive("t", 1, 2)
		write(250, 900)
		want("evicted", map[int64]int64{-1: 6, -2: 0, -3: 1, -4: 4, -5: 3, -6: 4, 0: 0, 150: 1, 901: -1})
		p := l.leaderOf("t")
		if epoch, end, err := p.EndOfEpoch(-1, 0); err != nil {
			t.Errorf("the end of epoch 0: %v", err)
		} else if epoch != 0 || end != 3 {
			t.Errorf("epoch %d ends at %d, want epoch 0 to end at 3", epoch, end)
		}
		_, err := p.DeleteRecords(2)
		l.must(err)
		want("after DeleteRecords", map[int64]int64{-2: 2, -3: 5, -4: 4, -5: 3, 0: 2, 250: 3, 301: 5})

		l.change("t", 1)
		time.Sleep(time.Second)
		l.store.inject(objstoretest.Fault{Before: time.Minute})
		want("slow store", map[int64]int64{-1: 6, -2: 2, -4: 4, -5: 3, -6: 4})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := l.leaderOf("t").OffsetForContext(ctx, OffsetQuery{LeaderEpoch: -1}); err != wire.RequestTimedOut {
			t.Errorf("lookup in a slow store: %v", err)
		}
		time.Sleep(time.Hour)
	}, 1, 2)
}

// KAFKA-16073: the segment with the result is uploaded and evicted while the lookup waits for the store.
func TestTimestampLookupRacesWithEviction(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(testNowMs+1, nil, nil)
		l.writeBatch(b.Build(nil))
		l.roll("t")
		l.store.inject(objstoretest.Fault{Before: time.Second})
		done := make(chan struct{})
		go func() {
			defer close(done)
			if got, err := l.part(1, "t").OffsetFor(OffsetQuery{Timestamp: testNowMs + 1, LeaderEpoch: -1}); err != nil || got.Offset != 5 {
				t.Errorf("found %+v, %v", got, err)
			}
		}()
		time.Sleep(time.Millisecond)
		l.store.inject(objstoretest.Fault{})
		l.upload("t", 6)
		l.evict("t", 1)
		<-done
	}, 1)
}

func TestDeleteRecordsOfATieredPartition(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		p := l.part(1, "t")
		l.store.inject(storeDown)
		if _, err := p.DeleteRecords(3); err == nil || errors.Is(err, commitlog.ErrStorage) {
			t.Errorf("without the store: %v", err)
		}
		l.store.inject(objstoretest.Fault{})
		l.wantOffsets(1, 0, 4, 5)
		start, err := p.DeleteRecords(3)
		l.must(err)
		if low, err := p.AwaitLowWatermark(start, time.Now().Add(time.Second), nil); low != 3 || err != nil {
			t.Errorf("low watermark %d, %v", low, err)
		}
		for _, broker := range []int32{1, 2} {
			if _, err := l.readAll(broker, 2); err != ErrOffsetOutOfRange {
				t.Errorf("deleted record on broker %d: %v", broker, err)
			}
			l.wantRecords(broker, "d e")
		}
		// The pointer alone preserves the start offset.
		l.kill(2)
		l.kill(1)
		l.wipe(1)
		time.Sleep(time.Second)
		l.wantOffsets(1, 3, 4, 4)
	}, 1, 2)
}

func TestDisablingTieredStorage(t *testing.T) {
	inTieredLab(t, func(t *testing.T, l *lab) {
		l.kill(3)
		l.untier("t")
		l.restart(3, false)
		for _, broker := range []int32{1, 2, 3} {
			l.wantOffsets(broker, 4, 4, 5)
			if _, err := l.readAll(broker, 3); err != ErrOffsetOutOfRange {
				t.Errorf("broker %d: %v", broker, err)
			}
		}
		l.awaitIdle("t")
	}, 1, 2, 3)
}

func TestRemoteConfigOf(t *testing.T) {
	static, err := config.Load(config.Standalone(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := RemoteConfigOf(&config.Effective{Static: static}); got != (RemoteConfig{500 * time.Millisecond, 30 * time.Second, false}) {
		t.Errorf("defaults: %+v", got)
	}
	got := RemoteConfigOf(&config.Effective{Static: static, PerBroker: map[string]string{"remote.fetch.max.wait.ms": "7",
		"remote.list.offsets.request.timeout.ms": "9", "follower.fetch.last.tiered.offset.enable": "TRUE"}})
	if got != (RemoteConfig{7 * time.Millisecond, 9 * time.Millisecond, true}) {
		t.Errorf("dynamic: %+v", got)
	}
}
