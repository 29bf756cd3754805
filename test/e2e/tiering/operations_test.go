//go:build integration

package tiering

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/fault/torture/disk"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMisconfiguredStoreIsExplained(t *testing.T) {
	t.Parallel()
	store := fleet.StartS3(t)
	for _, mistake := range []struct{ setting, want string }{
		{"storage.url=s3://misspelled/test", "misspelled"},
		{"storage.s3.secret.access.key=wrong", "credentials"},
		{fmt.Sprint("storage.s3.endpoint=http://127.0.0.1:", harness.FreePort(t)), "storage.s3.endpoint"},
	} {
		f := fleet.Start(t, 1, quickly(append(store.Properties(), mistake.setting)...)...)
		c := newCluster(t, f)
		c.await(1, "FAILED|"+mistake.want, "storage", "check")
		c.await(anyCode, "he object store is unavailable on broker 1|"+mistake.want, "doctor")
		f.Nodes[0].Stop(t)
	}
	newCluster(t, fleet.Start(t, 1)).await(1, "storage.url is not set", "storage", "check")
}

func TestStorageOperationsRequireAlter(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 1, "storage.url=file://"+t.TempDir(), "allow.everyone.if.no.acl.found=true",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	c := newCluster(t, f)
	c.await(0, "OK", "storage", "check")
	c.await(anyCode, "Adding ACLs", "acls", "--add", "--cluster", "--allow-principal", "User:ANONYMOUS",
		"--operation", "Describe", "--operation", "ClusterAction")
	c.await(1, "needs the ALTER permission", "storage", "check")
	c.await(0, "No topic is tiered", "storage", "status")
	client := f.Client(t, adminapi.ClientOptions()...)
	for _, operation := range []string{adminapi.StorageClaimOperation, adminapi.StorageRepairOperation,
		adminapi.StorageCopyOperation, adminapi.StorageAdoptOperation} {
		if _, err := adminapi.Call[struct{}](t.Context(), client, operation, nil); !errors.Is(err, wire.ClusterAuthorizationFailed) {
			t.Errorf("%s: %v", operation, err)
		}
	}
}

func TestOutageLosesNothing(t *testing.T) {
	t.Parallel()
	store := fleet.StartS3(t)
	f := fleet.Start(t, 1, quickly(store.Properties()...)...)
	c, node := newCluster(t, f), f.Nodes[0]
	c.create("t", 1)
	c.produce("t", 0, 100)
	c.awaitEviction("t", 70, node)

	store.Pause()
	reading := c.consume("t", 0, 300)
	c.produce("t", 100, 200)
	c.await(1, "The object store is unavailable on broker 1", "storage", "status")
	store.Kill()
	node.Kill()
	node.Start(t)
	c.produce("t", 200, 300)
	c.mustConsume("t", 100, 300)
	switch r, err := c.replica(node, "t"); {
	case err != nil:
		t.Fatalf("describing the replica during the outage: %v", err)
	case r.LocalStartOffset > 100:
		t.Fatalf("during the outage, the local log starts at %d, want at most 100", r.LocalStartOffset)
	case r.StartOffset != 0:
		t.Fatalf("during the outage, the log starts at %d, want 0", r.StartOffset)
	}

	if err := store.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-reading; err != nil {
		t.Fatal(err)
	}
	c.awaitEviction("t", 270, node)
	c.await(0, "none", "storage", "status")
	c.mustConsume("t", 0, 300)

	// The operator removes the setting by mistake, and then restores it.
	node.Stop(t)
	node.Set("storage.url=")
	node.Start(t)
	reading = c.consume("t", 0, 300)
	c.await(anyCode, "storage.url is not set", "doctor")
	node.Stop(t)
	node.Set(store.Properties()...)
	node.Start(t)
	if err := <-reading; err != nil {
		t.Fatal(err)
	}
}

// dataObjects returns the files in a directory store, oldest first.
func dataObjects(t *testing.T, dir string) []string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*", "data", "*"))
	modified := map[string]time.Time{}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			modified[path] = info.ModTime()
		}
	}
	slices.SortFunc(paths, func(a, b string) int { return modified[a].Compare(modified[b]) })
	return paths
}

func TestCorruptDataIsNeverServedOrSkipped(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := fleet.Start(t, 1, quickly("storage.url=file://"+dir)...)
	c, node := newCluster(t, f), f.Nodes[0]
	c.create("t", 1)
	c.produce("t", 0, 30)
	c.awaitEviction("t", 1, node)
	c.produce("t", 30, 100)
	c.awaitEviction("t", 70, node)
	c.await(0, "All records of t-0 are readable", "storage", "accept-loss", "t-0", "--yes")

	oldest := dataObjects(t, dir)[0]
	flip := func() {
		t.Helper()
		data, err := os.ReadFile(oldest)
		if err == nil {
			data[100_000] ^= 1
			err = os.WriteFile(oldest, data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	flip()
	node.Stop(t)
	node.Start(t)
	reading := c.consume("t", 0, 100)
	c.await(1, "Remote data is missing or corrupt|t-0", "storage", "status")
	flip()
	if err := <-reading; err != nil {
		t.Fatal(err)
	}

	if err := os.Remove(oldest); err != nil {
		t.Fatal(err)
	}
	c.await(1, "Lost:|offsets 0 to|add --yes", "storage", "accept-loss", "t-0")
	output, _ := c.run("storage", "accept-loss", "t-0", "--yes")
	if lost := c.mustConsumeExcept("t", 100, output); lost == 0 || lost > 30 {
		t.Fatal(output)
	}
	c.await(0, "none", "storage", "status")
}

func TestGarbageCollectionStopsForACopyOfTheCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := fleet.Start(t, 1, quickly("storage.url=file://"+dir, "storage.gc.interval.ms=1000")...)
	c := newCluster(t, f)
	c.create("deleted", 1)
	c.produce("deleted", 0, 60)
	c.awaitEviction("deleted", 30, f.Nodes...)
	c.await(0, "Last garbage collection", "storage", "status")

	owners, _ := filepath.Glob(filepath.Join(dir, "*", "owner"))
	if len(owners) != 1 {
		t.Fatalf("ownership directories: %v", owners)
	}
	if err := os.WriteFile(filepath.Join(owners[0], "AAAAAAAAAAAAAAAAAAAAAg"), []byte("other"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.await(1, "unknown ownership token", "storage", "status")
	garbage := dataObjects(t, dir)
	if _, err := c.admin.DeleteTopic(t.Context(), "deleted"); err != nil {
		t.Fatal(err)
	}
	c.create("kept", 1)
	c.produce("kept", 0, 60)
	c.awaitEviction("kept", 30, f.Nodes...)
	c.await(1, "add --yes", "storage", "claim")
	c.await(0, "Claimed the store", "storage", "claim", "--yes")
	waittest.Eventually(t, func() error {
		if left := dataObjects(t, dir); slices.ContainsFunc(garbage, func(path string) bool { return slices.Contains(left, path) }) {
			return fmt.Errorf("some of %v remain in %v", garbage, left)
		}
		return nil
	})
	c.mustConsume("kept", 0, 60)
}

// logBytes returns the size of the segments of a partition on a node.
func logBytes(n *fleet.Node, partition string) (size int64) {
	_ = filepath.WalkDir(n.Dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(filepath.Dir(path), partition) && strings.HasSuffix(path, ".log") {
			if info, err := d.Info(); err == nil {
				size += info.Size()
			}
		}
		return nil
	})
	return size
}

// reassign moves a topic's first partition and waits for the move to complete.
func (c cluster) reassign(topic string, brokers ...int32) {
	c.Helper()
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign(topic, 0, brokers)
	if resp, err := c.admin.AlterPartitionAssignments(c.Context(), req); err != nil || resp.Error() != nil {
		c.Fatal(resp, err)
	}
	for deadline, tick := time.Now().Add(waittest.Timeout), time.Tick(2*time.Millisecond); ; <-tick {
		moving, err := c.admin.ListPartitionReassignments(c.Context(), kadm.TopicsSet{topic: {0: {}}})
		if err == nil && len(moving[topic]) == 0 {
			return
		}
		if time.Now().After(deadline) {
			c.Fatalf("still moving: %v, %v", moving, err)
		}
	}
}

func TestNewReplicaCopiesOnlyTheLocalTail(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 2, quickly("storage.url=file://"+t.TempDir())...)
	c := newCluster(t, f)
	c.create("t", 1)
	c.reassign("t", 1)
	c.produce("t", 0, 400)
	c.awaitEviction("t", 370, f.Node(1))
	// With unlimited local retention, the new replica keeps everything that it copies.
	c.await(0, "Completed", "configs", "--alter", "--topic", "t", "--delete-config", "local.retention.bytes")
	plan, err := adminapi.Balancer{Kafka: f.Client(t, adminapi.ClientOptions()...)}.Plan(t.Context(),
		adminapi.PlanOptions{Kind: adminapi.Rebalance})
	if err != nil || plan.Brokers[0].Before.Bytes != logBytes(f.Node(1), "t-0") {
		t.Errorf("the balancer does not plan with the local size: %+v, %v", plan, err)
	}
	c.reassign("t", 2)
	if size := logBytes(f.Node(2), "t-0"); size > 2<<20 {
		t.Errorf("the new replica has %d of %d bytes", size, 400*recordBytes)
	}
	c.produce("t", 400, 410)
	c.mustConsume("t", 0, 410)
}

// TestTenTimesTheDisks gives each broker a small file system, and writes ten times their total size.
func TestTenTimesTheDisks(t *testing.T) {
	harness.FullOnly(t)
	const nodes, diskMiB = 3, 64
	if err := disk.Available(); err != nil {
		t.Fatal(err)
	}
	f := fleet.New(t, nodes, quickly(append(fleet.StartS3(t).Properties(), "min.insync.replicas=2", "log.dir.reserve.bytes=4194304")...)...)
	for _, n := range f.Nodes {
		d, err := disk.Make(t.TempDir(), "disk", diskMiB)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			n.Kill()
			d.Close()
		})
		n.Set("log.dirs=" + filepath.Join(d.Path(), "logs"))
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, nodes)
	c := newCluster(t, f)
	c.create("t", nodes, "segment.bytes=4194304")
	const total, step = 10*nodes*diskMiB<<20/recordBytes + 1, 300
	for from := int64(0); from < total; from += step {
		c.produce("t", from, min(from+step, total))
		c.awaitEviction("t", from-step/2, f.Nodes...) // a producer must not outpace the store for longer than the disks can buffer
	}
	c.mustConsume("t", 0, total)
	c.await(0, "GiB", "storage", "status")
}
