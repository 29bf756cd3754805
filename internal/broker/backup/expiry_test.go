package backup

import (
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

func (c *cluster) expectCount(n int) {
	c.t.Helper()
	if registered, published := len(c.current().Backups()), len(c.published()); registered != n || published != n {
		c.t.Fatalf("%d backups are registered and %d published, want %d", registered, published, n)
	}
}

// fence makes the other broker the coordinator.
func (c *cluster) fence(id int32) {
	c.apply(&wire.BrokerRegistrationChangeRecord{BrokerId: id, BrokerEpoch: 1, Fenced: 1})
}

func TestSchedule(t *testing.T) {
	run(t, "backup.interval.ms=600000", func(c *cluster) {
		c.pass(time.Second)
		c.create("t", "", 2)
		c.expectCount(1)
		c.pass(15 * time.Minute)
		c.expectCount(2)
		c.fence(1)
		c.pass(4 * time.Minute)
		c.expectCount(2)
		c.pass(2 * time.Minute)
		c.expectCount(3)
		c.apply(configRecords(metadata.BrokerResource, "", "backup.interval.ms=60000")...)
		c.pass(30 * time.Second)
		c.expectCount(4)
		c.apply(configRecords(metadata.BrokerResource, "", "backup.interval.ms=0")...)
		c.pass(time.Hour)
		c.expectCount(4)
	})
}

func TestScheduleIgnoresBackupsFromTheFuture(t *testing.T) {
	if d := untilDue([]metadata.Backup{{Complete: true, TimeMs: 1e12}}, 1e6, time.Hour); d != 0 {
		t.Errorf("the next backup is due in %v", d)
	}
}

func TestRetention(t *testing.T) {
	run(t, "backup.retention.ms=7200000", func(c *cluster) {
		c.both()
		c.take("named")
		c.complete(1)
		c.complete(1)
		c.pass(3 * time.Hour)
		c.expectCount(3) // the clock alone may have jumped
		c.brokers[1].contested.Store(true)
		for range 3 {
			c.advanceGeneration()
		}
		c.pass(time.Hour)
		c.expectCount(3)
		if err := c.coordinator().Delete(adminapi.BackupQuery{Name: "named"}); err == nil {
			t.Error("a backup was deleted from a contested store")
		}
		c.brokers[1].contested.Store(false)
		c.pass(2 * time.Minute)
		c.expectCount(2)
		c.on(controller.RemoveBackup, 1, do(func() {
			if n := len(c.published()); n != 1 {
				t.Error("the registration is removed while the backup is still published")
			}
		}))
		must(0, c.coordinator().Delete(adminapi.BackupQuery{Name: "named"}))
		c.expectCount(1)
		c.expect("a", 0, 1, "k=1")
	})
}

func TestExpired(t *testing.T) {
	const hour = 3600_000
	c := &Config{Retention: 72 * time.Hour, CollectInterval: time.Hour}
	at := func(h int32, complete bool) metadata.Backup {
		return metadata.Backup{Generation: h, TimeMs: int64(h) * hour, Complete: complete}
	}
	named, damaged := at(1, true), at(3, true)
	named.Name, damaged.Damaged = "n", true
	for name, test := range map[string]struct {
		backups []metadata.Backup
		want    []int32
	}{
		"one per day": {[]metadata.Backup{named, at(2, true), at(30, true), at(31, true), at(32, false), at(80, true), at(81, true)},
			[]int32{2, 30, 32}},
		"newest complete": {[]metadata.Backup{at(1, true), at(2, true), damaged, at(4, false), at(5, false)}, []int32{1, 3, 4}},
	} {
		var got []int32
		for _, b := range expired(test.backups, 100, 100*hour, c, 24*time.Hour) {
			got = append(got, b.Generation)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: %v expired, want %v", name, got, test.want)
		}
	}
}

func TestNewCoordinatorPublishesRegisteredBackups(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.on(put(1, "backups"), -1, fail)
		j := c.take("")
		if j.Error == "" {
			t.Fatalf("the job succeeded, want an error: %+v", j)
		}
		if j.Backup != nil {
			t.Fatalf("the job reports the backup %+v, want none", j.Backup)
		}
		if n := len(c.current().Backups()); n != 1 {
			t.Fatalf("%d backups are registered, want 1", n)
		}
		c.fence(1)
		c.pass(time.Second)
		c.expectCount(1)
		c.expect("a", 0, 1, "k=1")
	})
}

func TestDeleteUnregisteredBackup(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.complete(1)
		b := c.current().Backups()[0]
		c.apply(&wire.RemoveBackupRecord{Id: b.ID}) // as after a rollback of the metadata
		must(0, c.coordinator().Delete(adminapi.BackupQuery{Name: catalog.ListedName(b)}))
		c.expectCount(0)
	})
}
