package backup

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// both creates the topics a on broker 1 and b on broker 2, with one record each.
func (c *cluster) both() {
	c.create("a", "", 1)
	c.create("b", "", 2)
	c.produce("a", "k=1")
	c.produce("b", "k=1")
}

func TestBackupsAreIncremental(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.create("empty", "", 2)
		c.complete(1)
		c.expect("a", 0, 1, "k=1")
		c.expect("empty", 0, 0, "")
		if !c.leader("empty").Log().Unused() {
			t.Error("an unused log was loaded")
		}
		puts := func() int64 {
			before := c.bucket.Stats(objstoretest.Put).Requests
			c.complete(1)
			return c.bucket.Stats(objstoretest.Put).Requests - before
		}
		idle := puts()
		c.produce("b", "k=2")
		if changed := puts(); idle != 3 || changed != 4 {
			t.Errorf("%d PUTs without changes and %d with one; want the probe and two descriptors, and one more", idle, changed)
		}
		c.expect("b", 0, 2, "k=1 k=2")
		must(c.leader("b").DeleteRecords(1))
		c.complete(1)
		c.expect("b", 1, 2, "k=2")
		c.expectUnpinned("b")
	})
}

func TestCheckpointExcludesLaterRecords(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.on("after pause", 1, do(func() {
			if c.produce("b", "k=2"); c.leader("b").HighWatermark() != 1 {
				t.Error("a record was committed during the pause")
			}
		}))
		c.complete(1)
		c.expect("b", 0, 1, "k=1")
		if hw := c.leader("b").HighWatermark(); hw != 2 {
			t.Errorf("the high watermark is %d after the backup", hw)
		}
	})
}

func TestInterruptedPauseIsNeverComplete(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		// Broker 1 resumes on its own. What it then commits causes a record on broker 2, which has not paused yet.
		c.on("before pause", 1, do(func() {
			<-time.After(PauseLimit + time.Millisecond)
			if c.produce("a", "cause=1"); c.leader("a").HighWatermark() != 2 {
				t.Error("the broker has not resumed")
			}
			c.produce("b", "effect=1")
		}))
		c.complete(2)
		c.expect("a", 0, 2, "k=1 cause=1")

		c.on("before resume", -1, do(func() { <-time.After(PauseLimit + time.Millisecond) }))
		c.incomplete("the checkpoint took longer")
		if !c.newest().Partition(keyOf("a")).Incomplete {
			t.Error("a partition counts as complete without a valid checkpoint")
		}
	})
}

func TestFailedStepsAreRetried(t *testing.T) {
	events := []string{controller.SyncStorage, controller.RegisterBackup, "after " + controller.RegisterBackup,
		put(1, "data"), put(2, "data"), put(1, "backups")}
	for _, op := range []string{opBegin, opPrepare, opPause, opResume, opUpload} {
		events = append(events, "before "+op, "after "+op)
	}
	for _, event := range events {
		t.Run(event, func(t *testing.T) {
			run(t, "", func(c *cluster) {
				c.both()
				c.on(event, 1, fail)
				switch j := c.take("name"); {
				case j.Error != "":
					t.Fatalf("the job failed: %s", j.Error)
				case j.Attempt != 2:
					t.Fatalf("the job took %d attempts, want 2", j.Attempt)
				case j.Backup.Name != "name":
					t.Fatalf(`the backup is called %q, want "name"`, j.Backup.Name)
				}
				if got := c.published(); len(got) != 1 {
					t.Fatalf("published %+v, want one backup", got)
				}
				c.expect("b", 0, 1, "k=1")
				c.expectUnpinned("b")
			})
		})
	}
}

func TestElectionDuringTheAttempt(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.create("moved", "", 1, 2)
		c.complete(1)
		c.on("after begin", 1, do(func() {
			c.brokers[1].lags.Store(true)
			c.elect("moved", 2, 2)
			c.produce("moved", "k=1")
		}))
		c.complete(1) // broker 2 reported it in the new epoch
		c.expect("moved", 0, 1, "k=1")

		c.on("after resume", 1, do(func() { c.elect("a", 1, 1) }))
		c.complete(2)
	})
}

func TestStaleMarkIsNotUploaded(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		// Broker 2 keeps leading in an epoch that has ended, which only the controller knows.
		c.on("after begin", 1, do(func() {
			c.brokers[1].lags.Store(true)
			c.brokers[2].lags.Store(true)
			c.elect("b", 2, 2)
		}))
		c.incomplete("broker 2")
	})
}

func TestPartitionCreatedDuringTheCheckpoint(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.on("after resume", 1, do(func() {
			c.create("later", "", 2)
			c.produce("later", "k=1")
		}))
		c.complete(1)
		c.expect("later", 0, 0, "")

		c.on("after prepare", 1, do(func() {
			c.create("unpaused", "", 2)
			c.produce("unpaused", "k=1")
		}))
		c.complete(2)
		c.expect("unpaused", 0, 1, "k=1")
	})
}

func TestUncommittedOffsetMakesTheBackupIncomplete(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.create("stuck", "", 2, 1)
		c.produce("stuck", "k=1")
		c.complete(1)
		c.elect("stuck", 2, 2, 1)
		c.produce("stuck", "k=2")
		c.elect("stuck", 2, 2, 1) // an earlier leader might have committed the record
		c.produce("a", "k=2")
		c.incomplete("offset 1 has not been committed")
		c.expect("stuck", 0, 1, "k=1")
		c.expect("a", 0, 2, "k=1 k=2")
	})
}

func TestPartitionBelowMinISRCausesAWarning(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.create("small", "", 2, 1)
		if job := c.complete(1); job.Warning != "" {
			t.Errorf("warning with a sufficient ISR: %s", job.Warning)
		}
		c.create("stalled", "min.insync.replicas=2", 2, 1)
		c.produce("stalled", "k=1")
		if job := c.complete(1); !strings.Contains(job.Warning, "1 partition, including stalled-0") {
			t.Errorf("warning: %q", job.Warning)
		}
	})
}

func TestOfflinePartitionKeepsItsManifest(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.complete(1)
		c.produce("a", "k=2")
		c.elect("b", metadata.NoLeader, 2)
		c.incomplete("partition b-0 has no leader")
		c.expect("a", 0, 2, "k=1 k=2")
		c.expect("b", 0, 1, "k=1")
		if d := c.newest(); d.Partition(keyOf("a")).Incomplete || !d.Partition(keyOf("b")).Incomplete {
			t.Errorf("partitions: %+v", d.Partitions)
		}
		if n := c.brokers[1].metrics.Backup.Failures.Value(); n != 1 {
			t.Errorf("%d failures were counted", n)
		}
	})
}

func TestRecordsDeletedAfterTheCheckpointAreSaved(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.create("compacted", "cleanup.policy=compact", 2)
		c.produce("compacted", "k=1 j=1")
		c.on("after resume", 1, do(func() {
			must(c.leader("b").DeleteRecords(replica.ToHighWatermark))
			c.produce("compacted", "k=2 j")
			c.clean("b")
			c.clean("compacted")
		}))
		c.complete(1)
		c.expect("b", 0, 1, "k=1")
		c.expect("compacted", 0, 2, "k=1 j=1")
	})
}

func TestPurgedTombstoneDoesNotReviveItsKey(t *testing.T) {
	for _, later := range []string{"compact", "delete"} {
		t.Run(later, func(t *testing.T) {
			run(t, "", func(c *cluster) {
				c.create("t", "cleanup.policy=compact", 2)
				c.produce("t", "a=1 b=1 gone=1")
				c.complete(1)
				c.produce("t", "gone c=1")
				c.clean("t")
				c.apply(configRecords(metadata.TopicResource, "t", "cleanup.policy="+later)...)
				c.complete(1)
				c.expect("t", 0, 5, "a=1 b=1 c=1")
			})
		})
	}
}

func TestCompactedLogIsRewritten(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("t", "cleanup.policy=compact", 2)
		c.produce("t", "a=1 b=1 c=1")
		c.complete(1)
		c.produce("t", "a=2")
		c.complete(1)
		c.clean("t")
		c.complete(1)
		c.expect("t", 0, 4, "a=1 b=1 c=1 a=2")
		c.pass(7 * 24 * time.Hour)
		c.complete(1)
		c.expect("t", 0, 4, "b=1 c=1 a=2")
		c.pass(7 * 24 * time.Hour)
		if j := c.complete(1); j.UploadedBytes != 0 {
			t.Error("the log was uploaded again although the cleaner has not run")
		}
		c.produce("t", "a=3 b=2 c=2")
		c.complete(1)
		c.clean("t")
		c.complete(1)
		c.expect("t", 0, 7, "a=3 b=2 c=2")
	})
}

func TestLocalLogIsAuthoritative(t *testing.T) {
	for name, records := range map[string]string{"shorter": "x=1", "diverged": "x=1 x=2", "longer": "x=1 x=2 x=3"} {
		t.Run(name, func(t *testing.T) {
			run(t, "", func(c *cluster) {
				c.create("t", "", 1, 2)
				c.produce("t", "k=1 k=2")
				c.complete(1)
				c.elect("t", 2, 2)
				c.produce("t", records)
				c.complete(1)
				c.expect("t", 0, int64(len(strings.Fields(records))), records)
			})
		})
	}
}

func TestTieredPartition(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("t", "remote.storage.enable=true", 2)
		c.complete(1)
		c.apply(new(metadata.RemoteLog{LastEpoch: -1, Version: 1}.Record(keyOf("t"))))
		c.produce("t", "k=1")
		c.complete(1)
		must(0, errors.Join(c.leader("t").Roll(), c.leader("t").Evict(1)))
		if p, _ := c.leader("t").Remote(); p.EndOffset != 1 || c.leader("t").Log().LocalStartOffset() != 1 {
			t.Fatalf("the pointer is %+v, want it extended and the record evicted", p)
		}
		c.on("pointer", -1, fail) // as with remote.log.copy.disable
		c.produce("t", "k=2")
		c.complete(1)
		if j := c.complete(1); j.UploadedBytes != 0 {
			t.Error("an extension that is only in the backup was uploaded again")
		}
		c.expect("t", 0, 2, "k=1 k=2")

		c.emptyBucket()
		c.incomplete("unreadable")
	})
}

func TestBrokerWithAnotherStore(t *testing.T) {
	for id := range int32(2) {
		run(t, "", func(c *cluster) {
			c.both()
			c.brokers[id+1].store.Bucket = new(objstoretest.Bucket)
			c.incomplete("broker 2: the store lacks an object")
		})
	}
}

func TestEmptiedBucket(t *testing.T) {
	for _, event := range []string{"before begin", "after upload", "after resume", ""} {
		t.Run(event, func(t *testing.T) {
			run(t, "", func(c *cluster) {
				c.both()
				if event != "after upload" {
					c.complete(1)
				}
				if c.on(event, 1, do(c.emptyBucket)); event == "" {
					c.emptyBucket()
				}
				if j := c.take(""); j.Error != "" {
					t.Fatal(j.Error)
				}
				c.expect("a", 0, 1, "k=1")
				c.expect("b", 0, 1, "k=1")
			})
		})
	}
}

func TestBucketEmptiedAfterTheVerification(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("b", "", 2)
		c.produce("b", "k=1")
		c.on("after upload", 1, do(func() { c.on(put(1, "data"), 1, do(c.emptyBucket)) }))
		c.complete(3)
		c.expect("b", 0, 1, "k=1")
	})
}

func TestStoreReplacedOnOneBrokerDuringTheAttempt(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.on("before upload", 1, do(func() { c.brokers[2].store.Bucket = new(objstoretest.Bucket) }))
		must(c.coordinator().Create(adminapi.CreateBackup{Name: "name"}))
		c.pass(time.Millisecond)
		if j := c.coordinator().Status().Jobs[0]; !strings.Contains(j.Error, "broker 2: the store lacks an object") {
			t.Errorf("the first attempt does not name the broker: %+v", j)
		}
		c.incomplete("the store lacks an object")
	})
}

func TestUploadsOfAFailedAttemptAreLostWithTheBucket(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.on(controller.RegisterBackup, 1, func() error {
			c.emptyBucket()
			c.elect("a", metadata.NoLeader, 1) // an incomplete backup is not verified
			return errInjected
		})
		c.incomplete("no leader")
		c.expect("b", 0, 1, "k=1")
	})
}

func TestDamagedBackupIsNotExtended(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.complete(1)
		c.loseNewestSegment("b")
		c.produce("b", "k=2")
		c.complete(1) // found by the upload
		c.expect("b", 0, 2, "k=1 k=2")

		c.loseNewestSegment("a")
		damaged := c.current().Backups()[1]
		damaged.Damaged = true
		c.apply(new(damaged.Record()))
		c.elect("a", metadata.NoLeader, 1)
		c.incomplete("no leader") // keeps the damaged manifest
		c.elect("a", 1, 1)
		if j := c.complete(2); j.UploadedBytes != c.leader("a").Log().Size() {
			t.Errorf("%d bytes were uploaded, want only the damaged partition", j.UploadedBytes)
		}
		c.expect("a", 0, 1, "k=1")
	})
}

func TestUploadsAreNotReusedInAnotherGeneration(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.on("after upload", 1, do(c.advanceGeneration))
		c.complete(2)
		if d := c.newest(); d.Generation != 1 || d.Partition(keyOf("b")).Log.Manifest.Generation != 1 {
			t.Errorf("the backup refers to an object that garbage collection may delete: %+v", d.Partitions)
		}
	})
}

func TestCollectionIsDeferredDuringAnAttempt(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		m, deferred := c.coordinator(), false
		c.on("after resume", 1, do(func() { deferred = m.deferCollection() }))
		if c.complete(1); !deferred || m.deferCollection() {
			t.Errorf("deferred during the attempt: %v, and after it: %v", deferred, m.deferCollection())
		}
	})
}

func TestLongBacklogIsThrottledAndSaved(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		records := "k=1" + strings.Repeat(" k=2", 199)
		c.produce("b", records[4:])
		c.brokers[2].throttle.SetRate(2) // a segment takes longer than Timing.Stall
		saved, began := 0, time.Now()
		c.on(controller.RegisterBackup, -1, do(func() { saved++ }))
		j := c.complete(1)
		c.expect("b", 0, 200, records)
		if saved < 3 {
			t.Errorf("%d backups were saved, want at least 3 that record the progress", saved)
		}
		if n := len(c.published()); n != 1 {
			t.Errorf("%d backups remain published, want only the complete one", n)
		}
		if n := len(c.current().Backups()); n != 1 {
			t.Errorf("%d backups remain registered, want only the complete one", n)
		}
		if size := c.leader("a").Log().Size() + c.leader("b").Log().Size(); j.UploadedBytes != size || time.Since(began) < 100*time.Minute {
			t.Errorf("uploaded %d of %d bytes in %v", j.UploadedBytes, size, time.Since(began))
		}
	})
}

func TestPinsCannotFillADisk(t *testing.T) {
	timing := Timing{}.withDefaults()
	for _, test := range []struct {
		name, event string
		diskLow     bool
		limit       time.Duration
	}{
		{"coordinator hangs", "after resume", false, timing.Lease},
		{"upload hangs", put(2, "data"), false, timing.Stall},
		{"disk is low", put(2, "data"), true, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			run(t, "", func(c *cluster) {
				c.both()
				c.brokers[2].diskLow.Store(test.diskLow)
				hang := make(chan struct{})
				defer close(hang)
				c.on(test.event, 1, do(func() { <-hang }))
				must(c.coordinator().Create(adminapi.CreateBackup{}))
				c.pass(5 * timing.Poll)
				must(c.leader("b").DeleteRecords(replica.ToHighWatermark))
				if c.clean("b"); c.leader("b").Log().Size() == 0 {
					t.Fatal("the log is not pinned")
				}
				c.pass(test.limit + 2*timing.Poll)
				c.expectUnpinned("b")
			})
		})
	}
}

func TestExcludedTopics(t *testing.T) {
	run(t, "backup.exclude.topics=a,_*", func(c *cluster) {
		topics := map[string]bool{"a": true, "ab": false, "_scratch": true, "_schemas": false, metadata.ShareStateTopic: false}
		for topic := range topics {
			c.create(topic, "", 2)
			c.produce(topic, "k=1")
		}
		c.complete(1)
		for topic, excluded := range topics {
			if excluded {
				c.expect(topic, 1, 1, "")
			} else {
				c.expect(topic, 0, 1, "k=1")
			}
		}
		c.apply(configRecords(metadata.BrokerResource, "", "backup.exclude.topics=other")...)
		c.complete(1)
		c.expect("a", 0, 1, "k=1")
	})
}

func TestRequestsAreChecked(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		expect := func(m *Manager, name string, want wire.ErrorCode) {
			t.Helper()
			if _, err := m.Create(adminapi.CreateBackup{Name: name}); !errors.Is(err, want) {
				t.Errorf("creating %q: %v, want %v", name, err, want)
			}
		}
		m := c.coordinator()
		c.on("after resume", 1, do(func() {
			if j := must(m.Create(adminapi.CreateBackup{Name: "x"})); j.Attempt != 1 {
				t.Errorf("a repeated request returned %+v", j)
			}
		}))
		c.take("x")
		expect(m, "x", wire.DuplicateResource)
		expect(m, "2026-01-01", wire.InvalidRequest)
		expect(c.brokers[2].m, "", wire.NotCoordinator)
		if err := m.Delete(adminapi.BackupQuery{Name: "y"}); !errors.Is(err, wire.ResourceNotFound) {
			t.Errorf("deleting an unknown backup: %v", err)
		}
		for _, req := range []*wire.BackupRequest{{Operation: opPause}, {Operation: opPause, Arguments: new(message).encode()}} {
			if resp := m.Serve(req); resp.ErrorCode == wire.None {
				t.Errorf("a request outside an attempt succeeded")
			}
		}
		c.apply(&wire.RestoreRecord{BackupId: wire.UUID{1}})
		expect(m, "", wire.InvalidRequest)
		c.apply(&wire.RestoreRecord{}, &wire.FeatureLevelRecord{Name: metadata.BrolgaVersion})
		expect(m, "", wire.InvalidRequest)
	})
}

func FuzzMessage(f *testing.F) {
	f.Add((&message{entries: []entry{{Key: keyOf("t"), Log: emptyLog(3), Complete: true}}, problem: "problem"}).encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decodeMessage(b)
		if err != nil {
			return
		}
		if again, err := decodeMessage(m.encode()); err != nil || !reflect.DeepEqual(again, m) {
			t.Fatalf("%+v was decoded again as %+v: %v", m, again, err)
		}
	})
}
