//go:build integration

package tables

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

func TestCompetingWritersOnDirectory(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	c := newCluster(t)
	p := compete(c, strings.TrimPrefix(c.store, "file://"))
	catalog, direct := c.startPython()
	_, spark := c.startSpark()
	p.verify(append(catalog, spark), direct)
}

func TestCompetingWritersOnMinIO(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	path, err := s3.Binary(harness.Root(t))
	check(t, err)
	endpoint := freeURL(t)
	server := &s3.Server{Binary: path, Dir: t.TempDir(), Address: strings.TrimPrefix(endpoint, "http://")}
	check(t, server.Start(t.Context()))
	t.Cleanup(func() { server.Kill() })
	c := newCluster(t)
	c.store = "s3://" + s3.Bucket + "/tables"
	settings := slices.DeleteFunc(server.Properties(), func(s string) bool { return strings.HasPrefix(s, "storage.url=") })
	p := compete(c, filepath.Join(server.Dir, "data", s3.Bucket, "tables"), settings...)
	p.verify(c.startPython(endpoint, "us-east-1", s3.AccessKey, s3.SecretKey))
}

// filesPerCommit counts a data file, a manifest, a manifest list and the metadata.
const filesPerCommit = 4

// watchFiles returns a function that counts the files that a table has gained since now, and says if they include a commit.
func watchFiles(table string) func() (added int, committed bool) {
	list := func() map[string]bool {
		paths, _ := filepath.Glob(filepath.Join(table, "*", "*"))
		files := map[string]bool{}
		for _, path := range paths {
			if slices.Contains([]string{".parquet", ".avro", ".json"}, filepath.Ext(path)) {
				files[path] = true
			}
		}
		return files
	}
	before := list()
	return func() (added int, committed bool) {
		for path := range list() {
			if !before[path] {
				added++
				committed = committed || strings.HasSuffix(path, ".metadata.json")
			}
		}
		return added, committed
	}
}

// compete kills or pauses one of two writers 100 times. A writer is idle most of the time, so each fault waits until some of a
// commit's files have appeared in dir, the local directory of the store. It leaves one writer running, with the catalog.
func compete(c *cluster, dir string, settings ...string) *topic {
	const faults = 100
	t, r := c.t, seeded("faults")
	c.startBroker()
	p := c.createTopic("orders")
	start := func() *harness.Process { return c.startWriter(p.name, append(settings, "tables.listener=none")...) }
	victim, rival := start(), start()
	interrupted := 0
	for i := range faults {
		if i%40 == 0 {
			p.evolve(&avro{})
		}
		p.produceMixed() // both writers compete for these
		p.await()

		check(t, rival.Signal(syscall.SIGSTOP))
		changes, files := watchFiles(filepath.Join(dir, "kafka", p.name)), 1+r.IntN(filesPerCommit)
		p.produce(partitions)
		waittest.WithinEvery(t, patience, 200*time.Microsecond, func() error {
			if added, _ := changes(); added < files {
				return fmt.Errorf("fault %d: the writer has added %d files, want %d", i, added, files)
			}
			return nil
		})
		signal := pick(r, syscall.SIGKILL, syscall.SIGSTOP)
		check(t, victim.Signal(signal))
		if _, committed := changes(); !committed {
			interrupted++
		}

		if r.IntN(4) == 0 { // a new writer collects garbage, which includes the victim's files
			rival.Kill()
			rival = start()
		}
		check(t, rival.Signal(syscall.SIGCONT))
		p.produce(partitions)
		p.await()
		if signal == syscall.SIGKILL {
			victim = start()
		}
		check(t, victim.Signal(syscall.SIGCONT))
		victim, rival = rival, victim
	}
	victim.Kill()
	rival.Kill()
	awaitListener(t, c.startWriter(p.name, settings...), c.catalog)
	p.produceMixed()
	p.await()
	t.Logf("%d of %d faults interrupted a commit; %d merges; %d records", interrupted, faults, p.merges(), len(p.committed))
	if interrupted == 0 || p.merges() == 0 {
		t.Error("the run must include an interrupted commit and a merge")
	}
	return p
}

func TestLeaderChanges(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	c := newCluster(t)
	c.Fleet = fleet.New(t, 3, append(c.tableSettings(), "min.insync.replicas=2",
		"transaction.state.log.num.partitions=1", "schema.registry.listener="+c.registry)...)
	for _, n := range c.Nodes[1:] {
		n.Set("schema.registry.listener="+freeURL(t), "tables.listener="+freeURL(t))
	}
	c.Launch(t)
	p := c.createTopic("orders", enable)
	// awaitLeader waits until the given number of replicas is in sync, and returns the broker that writes the table.
	awaitLeader := func(inSync int) (leader *fleet.Node) {
		waittest.WithinEvery(t, patience, 200*time.Millisecond, func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second) // a frozen broker does not respond
			defer cancel()
			// Both clients must see the change: franz-go retries a frozen coordinator until its metadata no longer lists the broker.
			for _, client := range []*kgo.Client{p.plain, p.transactional} {
				topics, err := kadm.NewClient(client).ListTopics(ctx, p.name)
				first := topics[p.name].Partitions[0]
				if len(first.ISR) != inSync || first.Leader < 0 {
					return errors.Join(err, fmt.Errorf("partition 0 is %+v, want %d replicas in sync", first, inSync))
				}
				leader = c.Node(first.Leader)
			}
			return nil
		})
		return leader
	}
	for i := range 6 {
		leader := awaitLeader(3)
		if i%3 == 0 {
			p.evolve(jsonSchema{})
		}
		p.produceMixed()
		end := p.begin(i%2 == 0)
		resume := func() { leader.Start(t) }
		switch i % 3 {
		case 0:
			leader.Kill()
		case 1:
			leader.Stop(t)
		default:
			leader.Freeze(t)
			resume = func() { leader.Signal(syscall.SIGCONT) }
		}
		if awaitLeader(2) == leader {
			t.Fatalf("broker %d is still the leader", leader.ID)
		}
		end()
		p.produce(30)
		p.await()
		resume()
	}
	awaitLeader(3)
	p.produceMixed()
	p.verify(c.startPython())
}
