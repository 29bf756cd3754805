package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeCluster is a broker with a directory store.
type storeCluster struct {
	t                      *testing.T
	dir, bootstrap, server string
	client                 *kgo.Client
	produced, restores     int
}

func startStoreCluster(t *testing.T) *storeCluster {
	c := &storeCluster{t: t, dir: t.TempDir()}
	c.bootstrap = clitest.StartBroker(t, 1, "storage.url=file://"+c.dir, "num.partitions=1").Bootstrap
	c.server = " --bootstrap-server " + c.bootstrap
	var err error
	c.client, err = kgo.NewClient(kgo.SeedBrokers(c.bootstrap), kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(10*time.Millisecond))
	must(t, err)
	t.Cleanup(c.client.Close)
	return c
}

// produce writes the next number.
func (c *storeCluster) produce(topic string, at time.Time) {
	must(c.t, c.client.ProduceSync(c.t.Context(), &kgo.Record{Topic: topic, Timestamp: at, Value: fmt.Append(nil, c.produced)}).FirstErr())
	c.produced++
}

// backUp adds a record to the topic t and takes a backup. It returns the files of its descriptor and its newest segment.
func (c *storeCluster) backUp(name string) (files map[string]string) {
	c.produce("t", time.Now())
	expectBackup(c.t, "create "+name+c.server, 0)
	store := objstore.NewDir(c.dir, 0)
	entries, err := catalog.List(c.t.Context(), store)
	must(c.t, err)
	e, err := catalog.Select(entries, name)
	must(c.t, err)
	d, err := catalog.Read(c.t.Context(), store, e)
	must(c.t, err)
	at := d.Partition(metadata.PartitionID{TopicID: d.Image.TopicByName("t").ID}).Log.Manifest
	return map[string]string{
		"published":  filepath.Join(c.dir, e.Object.Name),
		"descriptor": filepath.Join(c.dir, catalog.DataObject(d.Backup).Name(d.StorageID)),
		"segment":    filepath.Join(c.dir, remotelog.Object{ID: at.Object, Generation: at.Generation}.Name(d.StorageID)),
	}
}

// expectState checks what list, verify and both kinds of restore make of a backup that has the given number of records.
func (c *storeCluster) expectState(name string, records int, intact bool) {
	t := c.t
	t.Helper()
	code := map[bool]int{true: 0, false: 1}[intact]
	var listed []listedBackup
	must(t, json.Unmarshal([]byte(expectBackup(t, "list --json"+c.server, 0)), &listed))
	if !slices.ContainsFunc(listed, func(l listedBackup) bool { return l.Name == name && l.Damaged != intact }) {
		t.Errorf("%s is intact: %v, but the list is %+v", name, intact, listed)
	}
	expectBackup(t, "verify "+name+" --from file://"+c.dir, code)
	line, _ := restoreLine(t, c.dir)
	expectRestore(t, line+" --lazy --topics t --at "+name, code)
	c.restores++
	as := fmt.Sprint("restored-", c.restores)
	// A topic can be restored if the damage is in a part of an object that it does not need.
	if code, output := runTool(runRestore, "topic t --as "+as+" --at "+name+c.server); code != 0 {
		if intact || !strings.Contains(output, "damaged") {
			t.Errorf("restoring %s:\n%s", name, output)
		}
		return
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(c.bootstrap), kgo.ConsumeTopics(as), kgo.KeepControlRecords(),
		kgo.DisableFetchSessions(), kgo.FetchMaxWait(10*time.Millisecond), kgo.MetadataMinAge(10*time.Millisecond))
	must(t, err)
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for next := 0; next <= records; { // a marker follows the records
		fetches := consumer.PollFetches(ctx)
		must(t, fetches.Err())
		for r := range fetches.RecordsAll() {
			if want := next == records; r.Attrs.IsControl() != want {
				t.Fatalf("record %d of %s is a marker: %t, want %t", next, name, r.Attrs.IsControl(), want)
			}
			if next < records && string(r.Value) != fmt.Sprint(next) {
				t.Fatalf("record %d of %s is %q, want its number", next, name, r.Value)
			}
			next++
		}
	}
	_, err = kadm.NewClient(c.client).DeleteTopic(ctx, as)
	must(t, err)
}

// TestDamageToEachKindOfObject harms a backup, and follows the advice of the commands.
func TestDamageToEachKindOfObject(t *testing.T) {
	t.Parallel()
	// A harm returns the new content of an object, or nil. Objects are immutable, so a reverted one has that of its predecessor.
	for name, harm := range map[string]func(content, earlier []byte) []byte{
		"delete":        func(_, _ []byte) []byte { return nil },
		"truncate":      func(b, _ []byte) []byte { return b[:len(b)/2] },
		"corrupt start": func(b, _ []byte) []byte { b[30] ^= 1; return b },
		"corrupt end":   func(b, _ []byte) []byte { b[len(b)-10] ^= 1; return b },
		"revert":        func(_, earlier []byte) []byte { return earlier },
	} {
		t.Run(name, func(t *testing.T) {
			if name != "corrupt start" && os.Getenv("BROLGA_TEST_FULL") != "1" {
				t.Skip("runs with BROLGA_TEST_FULL=1")
			}
			t.Parallel()
			c := startStoreCluster(t)
			for _, kinds := range []string{"published", "descriptor", "published-descriptor", "segment", "inherited"} {
				c.harm(kinds, harm)
			}
		})
	}
}

func (c *storeCluster) harm(name string, harm func(content, earlier []byte) []byte) {
	t := c.t
	read := func(path string) []byte {
		b, err := os.ReadFile(path)
		must(t, err)
		return b
	}
	first, second, files := c.backUp(name+"-1"), c.backUp(name+"-2"), c.backUp(name)
	first["inherited"], files["inherited"] = first["segment"], second["segment"]
	records, originals := c.produced, map[string][]byte{}
	for kind := range strings.SplitSeq(name, "-") {
		path := files[kind]
		originals[path] = read(path)
		if b := harm(read(path), read(first[kind])); b == nil {
			must(t, os.Remove(path))
		} else {
			must(t, os.WriteFile(path, b, 0o600))
		}
	}
	// With one intact copy of the descriptor, the periodic check may be the first to repair the other.
	repairable := name == "published" || name == "descriptor"
	code, output := runTool(runBackup, "verify"+c.server)
	if !strings.Contains(output, name+": ") {
		t.Fatalf("%s: verify exited with %d and does not name the backup:\n%s", name, code, output)
	}
	if !repairable && code != 1 {
		t.Fatalf("%s: verify exited with %d, want 1:\n%s", name, code, output)
	}
	if !repairable && !strings.Contains(output, "Take a new backup") {
		t.Fatalf("%s: verify does not advise a new backup:\n%s", name, output)
	}
	c.expectState(name, records, repairable)
	c.backUp(name + "-next")
	c.expectState(name+"-next", records+1, true)
	if !repairable {
		for path, b := range originals {
			must(t, os.WriteFile(path, b, 0o600))
		}
		expectBackup(t, "verify --all"+c.server, 0)
		c.expectState(name, records, true)
	}
}

func TestDamageToACopyFlagsNothing(t *testing.T) {
	t.Parallel()
	c, other := startStoreCluster(t), t.TempDir()
	segment := c.backUp("nightly")["segment"]
	expectBackup(t, "copy --to file://"+other+c.server, 0)
	must(t, os.Remove(strings.Replace(segment, c.dir, other, 1)))
	expectBackup(t, "verify --from file://"+other+c.server, 1, "DAMAGED", "finds no damage to nightly in its own store")
	c.expectState("nightly", 1, true)

	expectBackup(t, "copy nightly --to file://"+other+c.server, 0)
	must(t, os.Remove(segment))
	expectBackup(t, "verify"+c.server, 1, "has flagged nightly")
	expectBackup(t, "verify --from file://"+other+c.server, 0, "still flags nightly")
}
