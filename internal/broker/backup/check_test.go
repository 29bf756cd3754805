package backup

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// twoBackups takes two backups of a topic, and returns the name of the segment that they share.
func (c *cluster) twoBackups(topic string) string {
	c.produce(topic, "k=1")
	c.complete(1)
	d := c.newest()
	at := d.Partition(keyOf(topic)).Log.Manifest
	c.produce(topic, "k=2")
	c.complete(1)
	return remotelog.Object{ID: at.Object, Generation: at.Generation}.Name(d.StorageID)
}

func (c *cluster) expectFlags(want ...bool) {
	c.t.Helper()
	c.pass(time.Second)
	if all := c.current().Backups(); !slices.EqualFunc(all, want, func(b metadata.Backup, damaged bool) bool { return b.Damaged == damaged }) {
		c.t.Fatalf("backups %+v, want the damage flags %v", all, want)
	}
}

func TestBackupDoesNotInheritAMissingObject(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("t", "", 2)
		must(0, c.plainStore().Delete(t.Context(), c.twoBackups("t")))
		c.complete(2)
		c.expect("t", 0, 2, "k=1 k=2")
		c.expectFlags(true, true, false)
	})
}

func TestCorruptManifestIsNotExtendedFromTheCache(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.complete(1)
		d := c.newest()
		at := d.Partition(keyOf("b")).Log.Manifest
		c.bucket.Object(remotelog.Object{ID: at.Object, Generation: at.Generation}.Name(d.StorageID))[at.Offset+at.Length-1] ^= 1
		c.produce("b", "k=2")
		c.complete(1)
		c.expect("b", 0, 2, "k=1 k=2")
	})
}

func TestMissingTieredObjectNeedsARepair(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("t", "remote.storage.enable=true", 2)
		c.complete(1)
		c.apply(new(metadata.RemoteLog{LastEpoch: -1, Version: 1}.Record(keyOf("t"))))
		must(0, c.plainStore().Delete(t.Context(), c.twoBackups("t")))
		c.incomplete("run brolga storage repair")
		c.expectFlags(false, true, true, true)
	})
}

func TestConfirmedCorruptionIsRemembered(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("t", "", 2)
		name := c.twoBackups("t")
		q := adminapi.CheckBackups{IDs: []string{c.current().Backups()[0].ID.String()}, Suspects: []string{name}}
		must(c.coordinator().Check(q))
		c.expectFlags(false, false)

		c.bucket.Object(name)[65] ^= 1
		must(c.coordinator().Check(q))
		c.pass(2 * time.Hour)
		c.expectFlags(true, true)
		c.complete(2)
		c.expect("t", 0, 2, "k=1 k=2")

		c.bucket.Object(name)[65] ^= 1
		must(c.coordinator().Check(adminapi.CheckBackups{IDs: q.IDs}))
		c.expectFlags(false, false, false)
		if markers := c.bucket.Names(c.newest().StorageID.String() + "/corrupt/"); len(markers) > 0 {
			t.Errorf("markers are left: %v", markers)
		}
		if _, err := c.coordinator().Check(adminapi.CheckBackups{Suspects: []string{"../" + name}}); !errors.Is(err, wire.InvalidRequest) {
			t.Errorf("with an invalid name: %v", err)
		}
	})
}

func TestPeriodicCheckSetsAndClearsFlags(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("t", "", 2)
		name := c.twoBackups("t")
		intact := c.bucket.Object(name)
		must(0, c.plainStore().Put(t.Context(), name, intact[:10]))
		c.pass(time.Hour)
		c.expectFlags(true, true)

		must(0, c.plainStore().Put(t.Context(), name, intact))
		must(0, c.plainStore().Delete(t.Context(), c.published()[1].Object.Name))
		c.pass(time.Hour)
		c.expectFlags(false, false)
		c.expect("t", 0, 2, "k=1 k=2")
	})
}

func TestPeriodicCheckIsRateLimited(t *testing.T) {
	run(t, "", func(c *cluster) {
		const topics = 3 * checkRequests
		for i := range topics {
			c.create(fmt.Sprint("t", i), "", 2)
			c.produce(fmt.Sprint("t", i), "k=1")
		}
		c.complete(1)
		c.complete(1)
		perSecond, total := map[int64]int{}, 0
		c.hook.Store(new(func(string) error {
			perSecond[time.Now().Unix()]++
			total++
			return nil
		}))
		c.pass(90 * time.Minute)
		if total < topics || total > topics+10 {
			t.Errorf("got %d requests, want %d to %d", total, topics, topics+10)
		} else if peak := slices.Max(slices.Collect(maps.Values(perSecond))); peak > checkRequests {
			t.Errorf("got %d requests in one second, want at most %d: %v", peak, checkRequests, perSecond)
		}
	})
}
