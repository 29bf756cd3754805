package tiering

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

const tick = time.Second + time.Millisecond

var unreachable = objstoretest.Fault{Err: objstore.ErrUnreachable}

func TestClosedSegmentsAreUploadedAndEvicted(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "local.retention.bytes=1500")
		b.expect(0, 0, 0)
		b.produce(0, 55)
		b.pass(tick)
		b.expect(0, 50, 40)
		b.expectIntact()
		want := adminapi.TieredSizes{LocalBytes: 1500, RemoteBytes: 5000}
		status := b.status()
		if status.TieredSizes != want {
			t.Errorf("got the sizes %+v, want %+v", status.TieredSizes, want)
		}
		if status.Problem != "" {
			t.Errorf("got the problem %q, want none", status.Problem)
		}
		if status.LocalStartOffset != 40 {
			t.Errorf("the local log starts at %d, want 40", status.LocalStartOffset)
		}
		if !status.Leader {
			t.Error("the status does not show the broker as the leader")
		}
		sizes := metrics.RemoteTopicSizes{Topic: "t", SizeBytes: 5000, Segments: 5}
		if got := b.m.topicSizes(); len(got) != 1 || got[0] != sizes {
			t.Errorf("got the gauges %+v, want %+v", got, sizes)
		}
		if got := b.metrics.Topics.Get("t").Remote().CopyBytes.Value(); got != 5000 {
			t.Errorf("counted %d uploaded bytes", got)
		}
	})
}

func TestUncommittedRecordsAreNeitherUploadedNorExpired(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "retention.bytes=1", 2)
		b.produce(0, 35)
		b.pass(5 * tick)
		b.expect(0, 0, 0)
	})
}

func TestIdlePartitionsCauseNoRequests(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "retention.ms=86400000 local.retention.bytes=1")
		b.produce(0, 25)
		b.pass(3 * tick)
		b.expect(0, 20, 20)
		gets, updates := b.store.Stats(objstoretest.Get), len(b.requests)
		b.pass(50 * time.Second)
		if got := b.store.Stats(objstoretest.Get); got != gets || len(b.requests) != updates {
			t.Errorf("%+v reads and %d updates grew to %+v and %d", gets, updates, got, len(b.requests))
		}
		b.configure("remote.storage.enable=false")
		b.pass(2 * tick)
		if b.m.scanner.timer != nil || len(b.m.topics) > 0 {
			t.Error("the manager still scans without a tiered topic")
		}
	})
}

func TestPointerUpdatesAreBatched(t *testing.T) {
	run(t, "", func(b *broker) {
		b.interceptUpdates(func(*wire.UpdateRemoteLogsRequest) (_, _ error) { return sleep(b.t.Context(), time.Millisecond), nil })
		b.create(2100, "")
		b.pass(10 * time.Millisecond)
		if got := b.m.currentImage().RemoteLogCount(); got != 2100 {
			t.Fatalf("%d pointers were committed, want 2100", got)
		}
		if len(b.requests) > 4 {
			t.Errorf("got requests of %v updates, want at most 4 requests", b.requests)
		}
		if got := slices.Max(b.requests); got > maxUpdates {
			t.Errorf("a request has %d updates, want at most %d", got, maxUpdates)
		}
		if b.log().Loaded() {
			t.Error("an unused log was loaded")
		}
	})
}

func TestOutageKeepsRecordsAndUploadsResume(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "local.retention.bytes=1")
		b.failData(objstoretest.Put, unreachable)
		b.produce(0, 35)
		b.pass(50 * time.Second)
		b.expect(0, 0, 0)
		s := b.m.Status(adminapi.StorageStatusQuery{})
		if len(s.Partitions) != 1 || s.Partitions[0].Damaged {
			t.Errorf("the status has the partitions %+v, want one that is not damaged", s.Partitions)
		}
		if s.Error == "" {
			t.Error("the status has no error during the outage")
		}
		if s.BacklogBytes != 3000 {
			t.Errorf("the backlog is %d bytes, want 3000", s.BacklogBytes)
		}
		if len(s.Topics) == 0 {
			t.Fatal("the status has no topics, want one")
		}
		if got := s.Topics[0].LagBytes; got != 3000 {
			t.Errorf("the topic lags by %d bytes, want 3000", got)
		}
		if got := s.Topics[0].LagMs; got < 48_000 {
			t.Errorf("the topic lags by %d ms, want at least 48000", got)
		}
		if puts := b.store.Stats(objstoretest.Put).Requests; puts > 12 {
			t.Errorf("%d attempts in 50 s despite the backoff", puts)
		}
		b.failData(objstoretest.Put, objstoretest.Fault{})
		b.pass(40 * time.Second)
		b.expect(0, 30, 30)
		s = b.m.Status(adminapi.StorageStatusQuery{})
		if len(s.Partitions) > 0 {
			t.Errorf("after the outage, the status has the partitions %+v, want none", s.Partitions)
		}
		if s.Error != "" {
			t.Errorf("after the outage, the status has the error %q", s.Error)
		}
		if got := s.Topics[0].LagMs; got != 0 {
			t.Errorf("after the outage, the topic lags by %d ms, want 0", got)
		}
	})
}

func TestNothingIsEvictedUnlessThisBrokerCanReadIt(t *testing.T) {
	for name, fault := range map[string]objstoretest.Fault{
		"down": unreachable, "wrong bucket": {Err: objstore.ErrNotFound}, "corrupt": {FlipBit: 99},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, "", func(b *broker) {
				b.create(1, "")
				b.produce(0, 35)
				b.pass(tick)
				stored := b.stored()
				b.failData(objstoretest.Get, fault)
				b.configure("local.retention.bytes=1")
				b.pass(20 * time.Second)
				b.expect(0, 30, 0)
				if b.status().Problem == "" || !slices.Equal(stored, b.stored()) {
					t.Errorf("got the status %+v and the objects %v", b.status(), b.stored())
				}
				b.failData(objstoretest.Get, objstoretest.Fault{})
				b.pass(time.Minute)
				b.expect(0, 30, 30)
			})
		})
	}
}

func TestUploadsDoNotContinueInAnotherStore(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 25)
		b.pass(tick)
		b.lose(b.stored()...)
		b.produce(0, 20)
		b.pass(time.Minute + tick)
		b.expect(0, 20, 0)
		if s := b.status(); !s.Damaged {
			t.Errorf("got the status %+v", s)
		}
	})
}

func TestUncommittedUploadIsProposedAgain(t *testing.T) {
	for name, failure := range map[string][2]error{"lost request": {wire.NotController, nil}, "lost response": {nil, wire.RequestTimedOut}} {
		t.Run(name, func(t *testing.T) {
			run(t, "", func(b *broker) {
				b.create(1, "")
				b.interceptUpdates(func(*wire.UpdateRemoteLogsRequest) (_, _ error) { return failure[0], failure[1] })
				b.produce(0, 25)
				b.pass(20 * time.Second)
				b.interceptUpdates(nil)
				b.pass(time.Minute)
				b.expect(0, 20, 0)
				if b.expectIntact(); len(b.stored()) != 2 {
					t.Errorf("two segments took the objects %v", b.stored())
				}
			})
		})
	}
}

func TestUploadIsRepeatedAfterTwoCollections(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.interceptUpdates(func(*wire.UpdateRemoteLogsRequest) (_, _ error) { return wire.NotController, nil })
		b.produce(0, 15)
		b.pass(tick)
		b.apply(&wire.StorageRecord{StorageId: storageID, Version: 2, Generation: 2})
		b.lose(b.stored()...)
		b.interceptUpdates(nil)
		b.pass(time.Minute)
		b.expect(0, 10, 0)
		b.expectIntact()
	})
}

func TestDeleteRecordsDoesNotDiscardASlowUpload(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 15)
		b.pass(tick)
		b.failData(objstoretest.Put, objstoretest.Fault{Before: 10 * time.Second})
		b.produce(0, 10)
		for offset := range int64(9) {
			b.pass(2 * time.Second)
			start, err := b.partition(0).DeleteRecords(offset + 1)
			if err != nil || start != offset+1 {
				t.Fatalf("DeleteRecords returned %d, %v; want %d", start, err, offset+1)
			}
			if got := b.pointer(0).StartOffset; got != start {
				t.Fatalf("the pointer starts at %d, want %d", got, start)
			}
		}
		b.expect(9, 20, 9)
		if b.expectIntact(); len(b.stored()) != 2 {
			t.Errorf("two segments took the objects %v", b.stored())
		}
	})
}

func TestDeleteRecordsFailsUnlessCommitted(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 25)
		b.pass(tick)
		b.interceptUpdates(func(*wire.UpdateRemoteLogsRequest) (_, _ error) { return wire.NotController, nil })
		if _, err := b.partition(0).DeleteRecords(13); !errors.Is(err, wire.RequestTimedOut) {
			t.Errorf("got %v", err)
		}
		b.expect(0, 20, 0)
		b.interceptUpdates(nil)
		must(b.partition(0).DeleteRecords(23))
		b.produce(0, 10)
		b.pass(tick)
		b.expect(23, 30, 23)
		b.expectIntact()
	})
}

func TestRetention(t *testing.T) {
	for _, c := range []struct {
		name, configs           string
		start, remoteEnd, local int64
	}{
		{"size", "retention.bytes=2500", 30, 50, 30},
		{"size, evicted", "retention.bytes=2500 local.retention.bytes=1", 30, 50, 50},
		{"size just not reached", "retention.bytes=2501 local.retention.bytes=1", 20, 50, 50},
		{"time", "retention.ms=45000", 20, 50, 20},
		{"time, everything", "retention.ms=5000", 55, 55, 55},
		{"local time", "local.retention.ms=45000", 0, 50, 20},
		{"local time rolls the active segment", "local.retention.ms=5000", 0, 55, 55},
		{"no cleanup policy", "retention.bytes=1 local.retention.bytes=1 cleanup.policy=", 0, 50, 50},
	} {
		t.Run(c.name, func(t *testing.T) {
			run(t, "", func(b *broker) {
				b.create(1, "")
				for _, n := range []int{10, 10, 10, 10, 10, 5} {
					b.produce(0, n)
					b.pass(10 * time.Second)
				}
				b.configure(c.configs)
				b.pass(3 * tick)
				b.expect(c.start, c.remoteEnd, c.local)
				b.expectIntact()
			})
		})
	}
}

func TestRetentionByTimeNeedsNoAppend(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "retention.ms=60000 local.retention.ms=20000")
		b.produce(0, 15)
		b.pass(19 * time.Second)
		b.expect(0, 10, 0)
		b.pass(40 * time.Second)
		b.expect(0, 15, 15)
		b.pass(3 * time.Second)
		b.expect(15, 15, 15)
	})
}

// A remote segment may end within a local one, for example after an election (KAFKA-20732).
func TestPartlyUploadedSegmentIsCountedOnce(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "internal.segment.bytes=2000")
		puts := 0
		b.fault = func(op objstoretest.Op, _ string) objstoretest.Fault {
			if op == objstoretest.Put {
				if puts++; puts > 3 {
					return unreachable
				}
			}
			return objstoretest.Fault{}
		}
		b.produce(0, 45)
		b.pass(tick)
		b.configure("retention.bytes=3500")
		b.pass(3 * tick)
		b.expect(10, 30, 10)
	})
}

func TestCopyDisabledExpiresLocalRecordsButEvictsNone(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 25)
		b.pass(tick)
		b.configure("remote.log.copy.disable=true retention.bytes=4000")
		b.produce(0, 30)
		b.pass(3 * tick)
		b.expect(10, 20, 10)
		b.produce(0, 20)
		b.pass(3 * tick)
		b.expect(30, 30, 30)
	})
}

func TestCopyLag(t *testing.T) {
	for configs, want := range map[string][2]int64{
		"remote.copy.lag.ms=30000":                            {0, 30},
		"remote.copy.lag.ms=30000 remote.copy.lag.bytes=0":    {30, 30},
		"remote.copy.lag.ms=30000 remote.copy.lag.bytes=1500": {20, 30},
		"remote.copy.lag.ms=-1":                               {0, 0},
		"remote.copy.lag.ms=-1 local.retention.bytes=2500":    {10, 10},
		"remote.copy.lag.ms=-1 local.retention.ms=30000":      {0, 35},
	} {
		t.Run(configs, func(t *testing.T) {
			run(t, "", func(b *broker) {
				b.create(1, configs)
				b.produce(0, 35)
				var got [2]int64
				for i := range got {
					b.pass(20 * time.Second)
					got[i] = b.pointer(0).EndOffset
				}
				if got != want || b.status().LagBytes != 0 {
					t.Errorf("the remote end was %v, want %v; status: %+v", got, want, b.status())
				}
			})
		})
	}
}

func TestRollsAreLimitedToOnePerRetentionCheck(t *testing.T) {
	run(t, "log.retention.check.interval.ms=30000", func(b *broker) {
		b.create(1, "local.retention.ms=1")
		for range 9 {
			b.produce(0, 1)
			b.pass(5 * time.Second)
		}
		if got := len(b.stored()); got != 2 {
			t.Errorf("got %d objects", got)
		}
	})
}

func TestOwnRetentionBeforeTieringIsCommitted(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 35)
		must(0, b.log().AdvanceStartOffset(20))
		b.pass(2 * tick)
		b.expect(20, 30, 20)
	})
}

func TestPartitionsTakeTurnsWithinTheLimits(t *testing.T) {
	run(t, "remote.log.manager.copier.thread.pool.size=2", func(b *broker) {
		b.create(4, "")
		b.failData(objstoretest.Put, objstoretest.Fault{Before: 10 * time.Second})
		for number := range int32(4) {
			b.produce(number, 105)
		}
		b.pass(45 * time.Second)
		for number := range int32(4) {
			if got := b.pointer(number).EndOffset; got != 20 {
				t.Errorf("partition %d is uploaded up to %d", number, got)
			}
		}
		if got := b.status().LagMs; got < 43_000 {
			t.Errorf("the lag is %d ms although the oldest segment has waited longer", got)
		}
	})
}

func TestUploadThrottle(t *testing.T) {
	run(t, "remote.log.manager.copy.max.bytes.per.second=100 remote.log.manager.copy.quota.window.num=1", func(b *broker) {
		b.create(1, "")
		b.produce(0, 105)
		b.pass(35 * time.Second)
		b.expect(0, 40, 0)
		b.apply(configRecords(metadata.BrokerResource, "", "remote.log.manager.copy.max.bytes.per.second=1000000")...)
		b.pass(tick)
		b.expect(0, 100, 0)
	})
}

func TestCloseAbortsAHangingUpload(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.failData(objstoretest.Put, objstoretest.Fault{Before: time.Hour})
		b.produce(0, 15)
		b.pass(tick)
		began := time.Now()
		b.m.Close()
		if synctest.Wait(); time.Since(began) > 0 {
			t.Errorf("Close took %v", time.Since(began))
		}
	})
}

func TestStoreIsTestedWithoutTraffic(t *testing.T) {
	run(t, "", func(b *broker) {
		synctest.Wait()
		b.failAll(objstore.ErrCredentials)
		b.pass(probeInterval)
		if s := b.m.Status(adminapi.StorageStatusQuery{}); !strings.Contains(s.Error, "secret key") || s.URL != "file:///unused" {
			t.Errorf("got the status %+v", s)
		}
		b.failAll(nil)
		b.pass(failingProbeInterval)
		if s := b.m.Status(adminapi.StorageStatusQuery{}); s.Error != "" {
			t.Errorf("got the status %+v", s)
		}
	})
}

func TestDueMarksAreBounded(t *testing.T) {
	var marks []dueMark
	began := time.Unix(0, 0)
	for i := range int64(1000) {
		marks = markDue(marks, 0, i+1, began.Add(time.Duration(i)*time.Second))
	}
	marks = markDue(marks, 500, 1000, began)
	if len(marks) > maxDueMarks {
		t.Errorf("got %d marks, want at most %d", len(marks), maxDueMarks)
	}
	if age := marks[0].at.Sub(began); age < 400*time.Second || age > 500*time.Second {
		t.Errorf("offset 500 became due after %v, want 400 to 500 s", age)
	}
}
