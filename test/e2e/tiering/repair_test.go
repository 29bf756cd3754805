//go:build integration

package tiering

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs a brolga command once, and returns its output and whether it has succeeded.
func (c cluster) run(args ...string) (string, bool) {
	out, err := exec.CommandContext(c.Context(), harness.Binary(c), append(args, "--bootstrap-server", c.Bootstrap())...).CombinedOutput()
	return string(out), err == nil
}

// mustConsumeExcept reads the records below end, and expects exactly those that the output of accept-loss names to be missing.
func (c cluster) mustConsumeExcept(topic string, end int64, output string) (lost int64) {
	c.Helper()
	from := int64(0)
	_, abandoned, _ := strings.Cut(output, "Abandoned")
	for _, m := range regexp.MustCompile(`offsets? (\d+)(?: to (\d+))?`).FindAllStringSubmatch(abandoned, -1) {
		first, _ := strconv.ParseInt(m[1], 10, 64)
		last, _ := strconv.ParseInt(cmp.Or(m[2], m[1]), 10, 64)
		skip := fmt.Sprintf("got offset %d, want %d ", last+1, first)
		if err := <-c.consume(topic, from, end); !strings.Contains(fmt.Sprint(err), skip) {
			c.Fatalf("%s: %v, after: %s", topic, err, output)
		}
		from, lost = last+1, lost+last+1-first
	}
	c.mustConsume(topic, from, end)
	return lost
}

// objectFaults change the contents of an object, given those of an earlier one. A nil result deletes it.
func objectFaults() map[string]func(data, earlier []byte) []byte {
	return map[string]func(data, earlier []byte) []byte{
		"delete":    func(_, _ []byte) []byte { return nil },
		"truncate":  func(data, _ []byte) []byte { return data[:len(data)/2] },
		"flip":      func(data, _ []byte) []byte { data[len(data)/2] ^= 1; return data },
		"flip-tail": func(data, _ []byte) []byte { data[len(data)-10] ^= 1; return data },
		"revert":    func(_, earlier []byte) []byte { return earlier },
	}
}

func applyFault(t *testing.T, fault, path string, earlier []byte) {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	if data = objectFaults()[fault](data, earlier); data == nil {
		must(t, os.Remove(path))
	} else {
		must(t, os.WriteFile(path, data, 0o600))
	}
}

// TestSegmentFaultSweep damages a middle segment and the newest one in each way, and follows the advice of the commands.
func TestSegmentFaultSweep(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := fleet.Start(t, 1, quickly("storage.url=file://"+dir)...)
	c, node := newCluster(t, f), f.Nodes[0]
	const segmentRecords, end = 20, 61
	var topics []string
	for fault := range objectFaults() {
		for position := 1; position <= 2; position++ {
			topic := fmt.Sprint(fault, ".", position)
			c.create(topic, 1)
			c.produce(topic, 0, 1)
			for next := int64(1); next < end; next += segmentRecords {
				c.produce(topic, next, next+segmentRecords-1)
				c.produce(topic, next+segmentRecords-1, next+segmentRecords) // closes the segment
				c.awaitEviction(topic, next+segmentRecords-1, node)
			}
			objects := dataObjects(t, dir)
			objects = objects[len(objects)-3:]
			earlier, err := os.ReadFile(objects[0])
			must(t, err)
			applyFault(t, fault, objects[position], earlier)
			topics = append(topics, topic)
		}
	}
	node.Stop(t)
	node.Start(t)
	c.await(1, "Run brolga storage repair", "storage", "status")
	c.await(1, "add --yes", "storage", "repair")
	advice, _ := c.run("storage", "repair", "--yes")
	for _, topic := range topics {
		c.mustConsume(topic, 0, 1)
		var output string
		if strings.Contains(advice, "brolga storage accept-loss "+topic+"-0") {
			output, _ = c.run("storage", "accept-loss", topic+"-0", "--yes")
		}
		limit := map[string]int64{"delete": 20, "revert": 20, "truncate": 15, "flip": 5}[topic[:len(topic)-2]]
		if lost := c.mustConsumeExcept(topic, end, output); lost > limit {
			t.Errorf("%s has lost %d records, want at most %d", topic, lost, limit)
		}
	}
	c.await(0, "Found no damage in 10 partitions", "storage", "repair")
	c.await(0, "none", "storage", "status")
}

// TestBookkeepingFaultSweep damages the identity, the ownership token and the metadata export in each way.
func TestBookkeepingFaultSweep(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := fleet.Start(t, 1, quickly("storage.url=file://"+dir)...)
	c, node := newCluster(t, f), f.Nodes[0]
	c.create("t", 1)
	end := int64(0)
	for fault := range objectFaults() {
		c.await(0, "Last garbage collection", "storage", "status")
		node.Stop(t)
		for _, kind := range []string{"identity", "owner", "backups"} {
			paths, _ := filepath.Glob(filepath.Join(dir, "*", kind, "*"))
			if len(paths) == 0 {
				t.Fatalf("there is nothing in %s", kind)
			}
			for _, path := range paths {
				if info, err := os.Stat(path); err == nil && info.Size() >= 10 {
					applyFault(t, fault, path, make([]byte, 16))
				}
			}
		}
		node.Start(t)
		if fault == "delete" {
			c.await(1, "brolga storage adopt", "storage", "status")
			c.mustConsume("t", 0, end)
			c.await(0, "Adopted", "storage", "adopt", "--yes")
		}
		c.produce("t", end, end+30)
		c.awaitEviction("t", end+1, node)
		end += 30
		c.mustConsume("t", 0, end)
	}
}

func TestRepairUsesAFollower(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := fleet.Start(t, 2, quickly("storage.url=file://"+dir, "follower.fetch.last.tiered.offset.enable=true")...)
	c := newCluster(t, f)
	c.create("t", 1, "local.retention.bytes=-2")
	c.reassign("t", 1)
	c.produce("t", 0, 70)
	waittest.Until(t, "the records are uploaded", func() bool {
		r, _ := c.replica(f.Node(1), "t")
		return r.RemoteEndOffset > 50
	})
	c.reassign("t", 2, 1)
	c.await(0, "", "leader-election", "--election-type", "preferred", "--all-topic-partitions")
	for _, path := range dataObjects(t, dir) {
		must(t, os.Remove(path))
	}
	c.await(1, "The follower on broker 1 still has offsets 0 to", "storage", "repair", "--dry-run")
	c.await(0, "No records were lost", "storage", "repair", "t-0", "--yes")
	c.mustConsume("t", 0, 70)
}

func TestAcceptLossNeedsTheCheckOfEveryBroker(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3, quickly("storage.url=file://"+t.TempDir())...)
	c := newCluster(t, f)
	c.create("t", 3)
	c.produce("t", 0, 50)
	c.awaitEviction("t", 30, f.Nodes...)

	f.Node(3).Stop(t)
	c.await(1, "broker 3 did not check the store", "storage", "accept-loss", "t-0", "--yes")
	c.await(0, "are readable", "storage", "accept-loss", "t-0", "--yes", "--ignore-offline-replicas")
}

func TestRepairUsesABackup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := fleet.Start(t, 1, quickly("storage.url=file://"+dir)...)
	c := newCluster(t, f)
	c.create("t", 1, "remote.storage.enable=false")
	c.produce("t", 0, 30)
	c.await(0, "", "backup", "create")
	backedUp := dataObjects(t, dir)
	c.await(0, "Completed", "configs", "--alter", "--topic", "t", "--add-config", "remote.storage.enable=true")
	c.awaitEviction("t", 1, f.Nodes...)
	for _, path := range dataObjects(t, dir) {
		if !slices.Contains(backedUp, path) {
			must(t, os.Remove(path))
		}
	}
	c.await(0, "No records were lost", "storage", "repair", "--topic", "t", "--yes")
	c.mustConsume("t", 0, 30)
}

// TestMoveToAnotherBucket follows the guide, with the mistakes that it warns of.
func TestMoveToAnotherBucket(t *testing.T) {
	t.Parallel()
	old, moved := t.TempDir(), t.TempDir()
	f := fleet.Start(t, 2, quickly("storage.url=file://"+old)...)
	c := newCluster(t, f)
	restart := func(whileStopped func(), dirs ...string) {
		for _, n := range f.Nodes {
			n.Kill()
		}
		whileStopped()
		for i, n := range f.Nodes {
			n.Set("storage.url=file://" + dirs[i])
			n.Start(t)
		}
		f.AwaitBrokers(t, len(f.Nodes))
	}
	c.create("t", 2)
	c.produce("t", 0, 50)
	c.awaitEviction("t", 30, f.Nodes...)
	c.await(0, "", "backup", "create", "before")

	restart(func() {}, moved, moved)
	c.await(anyCode, "not the cluster's store", "doctor")
	c.await(1, "not the cluster's store", "storage", "accept-loss", "t-0", "--yes")
	c.await(1, "objects are missing", "storage", "adopt", "--yes")
	if entries, _ := os.ReadDir(moved); len(entries) > 0 {
		t.Fatalf("the wrong store was written to: %v", entries)
	}

	restart(func() { must(t, os.CopyFS(moved, os.DirFS(old))) }, moved, moved)
	c.await(0, "OK", "storage", "check")
	c.await(0, "Found no damage", "storage", "repair", "--dry-run")
	c.await(0, "", "backup", "verify", "before")
	c.produce("t", 50, 100)
	c.awaitEviction("t", 70, f.Nodes...)
	c.mustConsume("t", 0, 100)

	restart(func() {}, moved, old)
	c.await(1, "Broker 2: file://"+old+": FAILED: this is not the cluster's store", "storage", "check")
	c.await(1, "Give all brokers the same store", "storage", "adopt", "--yes")

	// A rolling move leaves the two brokers with different copies.
	restart(func() {}, moved, moved)
	c.await(0, "Last garbage collection", "storage", "status")
	copied := t.TempDir()
	waittest.Eventually(t, func() error { return errors.Join(os.RemoveAll(copied), os.CopyFS(copied, os.DirFS(moved))) })
	f.Node(2).Stop(t)
	f.Node(2).Set("storage.url=file://" + copied)
	f.Node(2).Start(t)
	c.await(1, "not the cluster's store", "storage", "status")
}
