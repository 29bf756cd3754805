package inprocess

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// The source cluster has these topics, each with sourceRecords records in each of two partitions. Retention would delete those of
// the first one at once.
var sourceTopics = map[string][]string{
	"plain":     {"retention.bytes=1"},
	"compacted": {"cleanup.policy=compact"},
	"tiered":    {"remote.storage.enable=true"},
}

const sourceRecords, sourceOffset = 30, 17

// writeNumbers writes the numbers [from, to) to both partitions of each source topic.
func (c *Cluster) writeNumbers(from, to int) {
	c.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// An idempotent client would wait for its producer ID with a mutex held, which stops the bubble's clock.
	client := c.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite())
	var records []*kgo.Record
	for topic := range sourceTopics {
		for i := 2 * from; i < 2*to; i++ {
			number := []byte(strconv.Itoa(i / 2))
			records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % 2), Key: number, Value: number})
		}
	}
	c.must(client.ProduceSync(ctx, records...).FirstErr())
}

// expectNumbers checks that every partition has the numbers below n at their offsets, and that the group has its offset.
func (c *Cluster) expectNumbers(n int) {
	c.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client := c.Client(kgo.ConsumeTopics("plain", "compacted", "tiered"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	for left := 2 * len(sourceTopics) * n; left > 0; {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			c.T.Fatalf("%d records are missing", left)
		}
		for r := range fetches.RecordsAll() {
			if left--; string(r.Value) != strconv.Itoa(int(r.Offset)) {
				c.T.Fatalf("%s-%d has %q at offset %d", r.Topic, r.Partition, r.Value, r.Offset)
			}
		}
	}
	var offsets kadm.OffsetResponses
	admin := c.Admin()
	c.Within(time.Minute, "the committed offset", func() (err error) {
		offsets, err = admin.FetchOffsets(c.T.Context(), "g")
		return err
	})
	if o, _ := offsets.Lookup("plain", 0); o.At != sourceOffset {
		c.T.Fatalf("the committed offset is %d", o.At)
	}
}

// backUpSource runs a cluster that leaves one backup in dir.
func backUpSource(t *testing.T, dir string) {
	Run(t, 1, 3, []string{"storage.url=file://" + dir, "log.initial.task.delay.ms=3600000", "log.retention.check.interval.ms=3600000"},
		func(c *Cluster) {
			for topic, configs := range sourceTopics {
				c.CreateTopic(topic, 2, configs...)
			}
			var offsets kadm.Offsets
			offsets.AddOffset("plain", 0, sourceOffset, -1)
			c.Within(formTimeout, "the commit", func() error { return c.Admin().CommitAllOffsets(c.T.Context(), "g", offsets) })
			coordinator := c.Client(adminapi.ClientOptions()...).Broker(1)
			for i := 1; i <= 3; i++ { // each backup adds a remote segment
				c.writeNumbers((i-1)*sourceRecords/3, i*sourceRecords/3)
				_, err := adminapi.Call[adminapi.BackupJob](c.T.Context(), coordinator, adminapi.BackupCreateOperation,
					adminapi.CreateBackup{Name: fmt.Sprint("b", i)})
				c.must(err)
				c.Within(time.Minute, "the backup", func() error {
					s, err := adminapi.Call[adminapi.BackupStatus](c.T.Context(), coordinator, adminapi.BackupStatusOperation, struct{}{})
					if err == nil && (len(s.Backups) < i || !s.Jobs[len(s.Jobs)-1].Done) {
						err = fmt.Errorf("%+v", s)
					}
					return err
				})
			}
		})
}

// runRestored restores the newest backup in dir to three members, and calls f before any of them is started.
func runRestored(t *testing.T, dir string, lazy bool, overrides []string, f func(c *Cluster)) {
	overrides = append(overrides, "log.initial.task.delay.ms=0", "log.retention.check.interval.ms=1000")
	run(t, &Cluster{Seed: 2, overrides: overrides}, 3, func(c *Cluster) {
		store := objstore.NewDir(dir, 0)
		entries, err := catalog.List(c.T.Context(), store)
		c.must(err)
		entry, err := catalog.Select(entries, "b3")
		c.must(err)
		backup, err := catalog.Read(c.T.Context(), store, entry)
		c.must(err)
		for _, m := range c.Members {
			m.files = vfstest.NewMem()
			cfg, err := config.Load(config.Standalone(), m.settings())
			c.must(err)
			_, err = clusterrestore.Prepare(c.T.Context(), clusterrestore.Request{Config: cfg, FS: m.files, Store: store, SourceURL: "file://" + dir,
				Entry: entry, Backup: backup, Lazy: lazy, NewUUID: bootstrap.NewUUID})
			c.must(err)
		}
		f(c)
	})
}

// awaitDownloads waits until only the given topics are still being restored.
func (c *Cluster) awaitDownloads(remaining ...string) {
	c.T.Helper()
	c.Within(2*time.Minute, "the downloads", func() error {
		image := c.newestImage()
		for key := range image.RemoteLogs() {
			if name := image.TopicByID(key.TopicID).Name; image.Restoring(key.TopicID, key.Partition) && !slices.Contains(remaining, name) {
				return fmt.Errorf("%s-%d has a pointer", name, key.Partition)
			}
		}
		if r := image.Restore(); !r.Lazy && (!r.Copied || !r.HoldID.IsZero()) {
			return fmt.Errorf("the restore is %+v", r)
		}
		return nil
	})
}

func filesUnder(t *testing.T, dir string) (names []string) {
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		names = append(names, path)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func TestRestoredClusterDownloadsItsBackup(t *testing.T) {
	source := t.TempDir()
	backUpSource(t, source)

	t.Run("lazily, with the source's storage.url", func(t *testing.T) {
		before := filesUnder(t, source)
		runRestored(t, source, true, []string{"storage.url=file://" + source}, func(c *Cluster) {
			for _, m := range c.Members {
				m.Start()
			}
			c.AwaitBrokers(3)
			c.writeNumbers(sourceRecords, sourceRecords+5)
			c.awaitDownloads("plain", "compacted")
			time.Sleep(10 * time.Second)
			c.expectNumbers(sourceRecords + 5)
			broker := c.Client(adminapi.ClientOptions()...).Broker(2)
			s, err := adminapi.Call[adminapi.RestoreStatus](c.T.Context(), broker, adminapi.RestoreStatusOperation, struct{}{})
			switch {
			case err != nil:
				t.Errorf("getting the restore status: %v", err)
			case !s.Lazy:
				t.Error("the status does not show a lazy restore")
			case s.Partitions != 4:
				t.Errorf("the status has %d partitions, want 4", s.Partitions)
			case s.DownloadBytes != 0:
				t.Errorf("%d bytes are left to download, want none", s.DownloadBytes)
			case s.Error != "":
				t.Errorf("the status has the error %q", s.Error)
			}
			for _, m := range c.Members {
				if lines := c.log.errorsOf(m.ID); len(lines) > 0 {
					t.Errorf("node %d logged errors: %v", m.ID, lines)
				}
			}
		})
		if after := filesUnder(t, source); !slices.Equal(before, after) {
			t.Errorf("the store has changed from %v to %v", before, after)
		}
	})

	t.Run("through failures, until the source can be deleted", func(t *testing.T) {
		runRestored(t, source, false, []string{"storage.url=file://" + t.TempDir()}, func(c *Cluster) {
			for _, m := range c.Members {
				m.Start()
			}
			c.AwaitBrokers(3)
			c.Members[2].LosePower()
			c.writeNumbers(sourceRecords, sourceRecords+5)
			c.expectNumbers(sourceRecords + 5)
			c.Members[2].Start()
			c.awaitDownloads()
			if i := slices.IndexFunc(filesUnder(t, source), func(name string) bool { return strings.Contains(name, "/holds/") }); i >= 0 {
				t.Error("the hold was not released")
			}
			c.must(os.RemoveAll(source))

			// The records survive the loss of any broker.
			for _, m := range c.Members {
				c.Within(time.Minute, "the full ISR", func() error { return fullISR(c.newestImage()) })
				m.LosePower()
				c.AwaitBrokers(2)
				c.expectNumbers(sourceRecords + 5)
				m.Start()
				c.AwaitBrokers(3)
			}
		})
	})
}

func fullISR(image *metadata.Image) error {
	for topic := range image.Topics() {
		for _, p := range topic.Partitions() {
			if len(p.ISR) < len(p.Replicas) {
				return errors.New(topic.Name + " is under-replicated")
			}
		}
	}
	return nil
}
