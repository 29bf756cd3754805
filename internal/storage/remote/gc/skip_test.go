package gc

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// protect makes the store refuse to delete some objects.
func (c *cluster) protect(names ...string) {
	c.store.Inject = func(op objstoretest.Op, name string) objstoretest.Fault {
		if op == objstoretest.Delete && slices.Contains(names, name) {
			return objstoretest.Fault{Err: errors.New("SnapshotsPresent")}
		}
		return objstoretest.Fault{}
	}
}

func TestUndeletableObjectsAreSkippedAndReported(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	garbage := c.upload(0, 5)
	c.pass(time.Minute)
	first := []string{slices.Min(garbage)}
	c.protect(slices.Concat(first, c.store.Names(catalog.OwnerPrefix(storageID)), c.store.Names(catalog.BackupsPrefix(storageID)))...)
	c.apply(&wire.RemoveTopicRecord{TopicId: topicID})

	c.pass(long)
	c.expect("while an object, a token and an export are protected", first)
	if got := c.Status().Error; !strings.Contains(got, "skipped") || !strings.Contains(got, "SnapshotsPresent") {
		t.Errorf("the status has the error %q", got)
	}
	if age := c.now.UnixMilli() - c.Status().CompletedMs; age > time.Hour.Milliseconds() {
		t.Errorf("the last run completed %d ms ago, want at most an hour", age)
	}

	c.protect()
	c.pass(2 * time.Hour)
	c.expect("without the protection")
	if got := c.Status().Error; got != "" {
		t.Errorf("the status still has the error %q", got)
	}
}

func TestUndeletableObjectIsNoOutage(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	_, orphan := c.prepare(0)
	c.protect(orphan)
	for range 60 * 6 {
		c.pass(time.Minute)
		if err := c.storage.Health().Err; err != nil {
			t.Fatalf("the store counts as unavailable: %v", err)
		}
	}
	if c.Status().Error == "" {
		t.Error("the object was not reported")
	}
}

func TestBriefRefusalIsNotReportedForLong(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.pass(time.Minute)
	c.protect(c.store.Names(catalog.OwnerPrefix(storageID))...)
	c.pass(30 * time.Minute)
	c.protect(c.store.Names(catalog.BackupsPrefix(storageID))...)
	c.pass(30 * time.Minute)
	if got := c.Status().Error; got == "" {
		t.Error("the export was not reported")
	}

	c.protect()
	c.pass(5 * time.Minute)
	if got := c.Status().Error; got != "" {
		t.Errorf("the status still has the error %q", got)
	}
}

func TestOutageEndsTheDeletions(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	garbage := c.upload(0, 5)
	c.apply(&wire.RemoveTopicRecord{TopicId: topicID})
	c.fail(objstoretest.Delete, slices.Min(garbage), objstoretest.Fault{Err: objstore.ErrUnreachable})
	c.pass(long)
	if got := c.Status().Error; got == "" || strings.Contains(got, "skipped") {
		t.Errorf("the status has the error %q, want the outage", got)
	}
}

// The objects of an old export are not marked, so a restore must not take it for the newest.
func TestUndeletableExportIsSupersededDespiteABackup(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.upload(0, 1)
	c.pass(time.Minute)
	old := c.store.Names(catalog.BackupsPrefix(storageID))
	c.protect(old...)
	c.backup()

	c.pass(time.Hour)
	superseded := slices.ContainsFunc(c.store.Names(catalog.BackupsPrefix(storageID)), func(name string) bool {
		_, _, isExport := catalog.ParseExportName(storageID, name)
		return isExport && name > old[0]
	})
	if !superseded {
		t.Errorf("%s is still the newest export", old[0])
	}
}
