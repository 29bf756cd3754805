package inprocess

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/cluster/recovery"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// readTree adds the contents of the files below dir to all, by path.
func (m *Member) readTree(dir string, all map[string][]byte) map[string][]byte {
	entries, err := m.files.ReadDir(dir)
	m.c.must(err)
	for _, e := range entries {
		if name := path.Join(dir, e.Name()); e.IsDir() {
			m.readTree(name, all)
		} else if b, err := vfs.ReadFile(m.files, name, maxDumpBytes); err == nil { // a temporary file may be gone
			all[name] = b
		}
	}
	return all
}

// acceptDirLoss does what `brolga log accept-loss` does with the data directory.
func (m *Member) acceptDirLoss() (loss logdir.DirLoss, metadataDamaged bool) {
	dir := logdir.StoppedDir{FS: m.files, Path: dataDir, Now: func() int64 { return time.Now().UnixMilli() }}
	loss, err := dir.PlanLoss()
	m.c.must(err)
	m.c.must(dir.AcceptLoss(loss))
	metadataDamaged, err = recovery.Host{Stdout: io.Discard, FS: m.files, Now: time.Now}.RecoverOnlyVoter(dataDir, false)
	m.c.must(err)
	return loss, metadataDamaged
}

// keepBusy creates a topic, commits and aborts transactions in several segments of t, and commits an offset. It returns the
// committed values.
func (c *Cluster) keepBusy(name string, offset int64) (values []string) {
	ctx := context.Background()
	_, err := c.Admin().CreateTopic(ctx, 1, 1, map[string]*string{"cleanup.policy": new("compact")}, name)
	c.must(err)
	c.must(c.Client().ProduceSync(ctx, &kgo.Record{Topic: name, Key: []byte("k")}).FirstErr())
	client := c.Client(kgo.TransactionalID(name), kgo.DefaultProduceTopic("t"))
	for i := range 6 {
		value := fmt.Sprint("aborted ", i)
		if i%2 == 1 {
			value = fmt.Sprint(name, i)
			values = append(values, value)
		}
		c.must(client.BeginTransaction())
		c.must(client.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr())
		c.must(client.EndTransaction(ctx, kgo.TransactionEndTry(i%2 == 1)))
		time.Sleep(400 * time.Millisecond)
	}
	var offsets kadm.Offsets
	offsets.AddOffset("t", 0, offset, -1)
	c.must(c.Admin().CommitAllOffsets(ctx, "g", offsets))
	time.Sleep(11 * time.Second) // until the checkpoints cover these records
	return values
}

// TestCopyOfRunningNode starts a node from a copy that takes each file from one of two moments.
func TestCopyOfRunningNode(t *testing.T) {
	t.Parallel()
	repaired := map[string]bool{}
	for seed := range uint64(16) {
		settings := []string{"log.durability=" + []string{"os", "fsync"}[seed%2], "min.insync.replicas=1", "offsets.topic.replication.factor=1",
			"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1"}
		Run(t, seed, 1, settings, func(c *Cluster) {
			ctx, m := context.Background(), c.Members[0]
			_, err := c.Admin().CreateTopic(ctx, 1, 1, map[string]*string{"segment.ms": new("500")}, "t")
			c.must(err)
			want := c.keepBusy("before", 1)
			earlier := m.readTree(dataDir, map[string][]byte{})
			c.keepBusy("during", 2)
			later := m.readTree(dataDir, map[string][]byte{})
			m.Kill()
			m.files = mixFiles(c, rand.New(rand.NewPCG(seed, 0)), earlier, later)
			m.boots++

			loss, metadataDamaged := m.acceptDirLoss()
			for part, damaged := range map[string]bool{"journal": loss.Journal != nil, "logs": len(loss.Logs) > 0, "metadata": metadataDamaged} {
				if damaged {
					repaired[part] = true
				}
			}
			c.Heal("t")
			c.produceValues("after")
			got := c.committedValues("after")
			missing := slices.ContainsFunc(want, func(v string) bool { return !slices.Contains(got, v) })
			if missing || strings.Contains(fmt.Sprint(got), "aborted") {
				c.T.Errorf("seed %d: read %q", seed, got)
			}
			offsets, err := c.Admin().FetchOffsets(ctx, "g")
			if o, _ := offsets.Lookup("t", 0); err != nil || o.At < 1 {
				c.T.Errorf("seed %d: the committed offset is %d: %v", seed, o.At, err)
			}
			c.keepBusy("afterwards", 3)
			for _, f := range m.Node().Health().Findings {
				// The metadata may be from before the topic was created, and its directory from afterwards.
				forgotten := f.Name == health.StrayPartitions && strings.Contains(f.Cause, `"during"`)
				if f.Name != health.LostRecords && !forgotten {
					c.T.Errorf("seed %d: %+v", seed, f)
				}
			}
		})
	}
	if len(repaired) != 3 {
		t.Errorf("the copies needed only these repairs: %v", repaired)
	}
}

// A copy whose logs are newer than its metadata is not damaged, but it has producer IDs that the metadata has yet to allocate.
func TestCopyOfRunningNodeReusesNoProducerID(t *testing.T) {
	t.Parallel()
	Run(t, 1, 1, []string{"min.insync.replicas=1"}, func(c *Cluster) {
		m := c.Members[0]
		_, err := c.Admin().CreateTopic(context.Background(), 1, 1, nil, "t")
		c.must(err)
		copied := m.readTree(dataDir, map[string][]byte{})
		c.produceValues("during the copy")
		m.readTree(dataDir+"/t-0", copied)
		m.Kill()
		m.files = mixFiles(c, c.rng, copied, copied)
		c.Heal("t")
		c.produceValues("after the restore")
		c.committedValues("after the restore")
	})
}

func mixFiles(c *Cluster, rng *rand.Rand, earlier, later map[string][]byte) *vfstest.Mem {
	files := vfstest.NewMem()
	names := slices.Concat(slices.Collect(maps.Keys(earlier)), slices.Collect(maps.Keys(later)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if b, ok := []map[string][]byte{earlier, later}[rng.IntN(2)][name]; ok {
			c.must(files.MkdirAll(path.Dir(name), 0o755))
			c.must(writeDurably(files, name, b))
		}
	}
	return files
}

// TestAcceptLossLeavesTheMetadataOfAQuorumAlone verifies that a voter is never split from its peers without `brolga quorum recover`.
func TestAcceptLossLeavesTheMetadataOfAQuorumAlone(t *testing.T) {
	t.Parallel()
	Run(t, 1, 3, nil, func(c *Cluster) {
		c.CreateTopic("t", 1)
		c.produceValues("v")
		m := c.Members[0]
		m.Stop()
		m.overwrite(metadataLogDir+"/00000000000000000000.log", 0, make([]byte, 100)...)
		if _, repaired := m.acceptDirLoss(); repaired {
			t.Error("the node was made the only voter")
		}
	})
}

// Other brokers would set aside the topics that the recovered metadata lacks.
func TestAcceptLossLeavesTheMetadataOfSeveralBrokersAlone(t *testing.T) {
	t.Parallel()
	RunWithObservers(t, 1, 3, 2, nil, func(c *Cluster) {
		c.CreateTopic("t", 1)
		c.produceValues("v")
		m := c.Members[0]
		m.Stop()
		const segment = metadataLogDir + "/00000000000000000000.log"
		info, err := m.files.Stat(segment)
		c.must(err)
		m.overwrite(segment, info.Size()-200, make([]byte, 100)...)
		if _, repaired := m.acceptDirLoss(); repaired {
			t.Error("the metadata log was recovered")
		}
	})
}
