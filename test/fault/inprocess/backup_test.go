package inprocess

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// takeBackup has a broker take a complete backup, and returns its verified descriptor from the store.
func (c *Cluster) takeBackup(client *kgo.Client, coordinator int, store objstore.Store, name string) *catalog.Descriptor {
	ctx, broker := context.Background(), client.Broker(coordinator)
	c.Within(time.Minute, "the backup starts", func() error {
		_, err := adminapi.Call[adminapi.BackupJob](ctx, broker, adminapi.BackupCreateOperation, adminapi.CreateBackup{Name: name})
		return err
	})
	c.Within(time.Minute, "the backup is complete", func() error {
		s, err := adminapi.Call[adminapi.BackupStatus](ctx, broker, adminapi.BackupStatusOperation, struct{}{})
		if err != nil {
			return err
		}
		if j := s.Jobs[len(s.Jobs)-1]; !j.Done || j.Error != "" {
			return fmt.Errorf("the job is %+v", j)
		}
		return nil
	})
	entries, err := catalog.List(ctx, store)
	c.noError(err)
	entry, err := catalog.Select(entries, name)
	c.noError(err)
	d, err := catalog.Read(ctx, store, entry)
	c.noError(err)
	c.noError(catalog.Verify(ctx, store, d, catalog.Options{}))
	return d
}

// A producer writes to the partitions in turn and waits for each record to be committed. A consistent backup therefore has a prefix
// of that sequence, although the partitions have different leaders.
func TestBackupsAreConsistentAcrossBrokers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	Run(t, 1, 3, []string{"storage.url=file://" + dir}, func(c *Cluster) {
		c.CreateTopic("t", 3)
		client, store := c.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0)), objstore.NewDir(dir, 0)
		admin := c.Client(adminapi.ClientOptions()...)
		c.Net.Delay(c.Members[0].Host, c.Members[2].Host, 10*time.Millisecond) // the brokers pause at different times
		produce := func(ctx context.Context, n int32) error {
			return client.ProduceSync(ctx, &kgo.Record{Topic: "t", Partition: n % 3, Value: []byte("v")}).FirstErr()
		}
		c.noError(produce(context.Background(), 0))
		ctx, stop := context.WithCancel(context.Background())
		stopped := make(chan error, 1)
		defer stop()
		go func() {
			var err error
			for n := int32(1); err == nil; n++ {
				err = errors.Join(produce(context.Background(), n), ctx.Err())
			}
			stopped <- err
		}()
		var previous int64
		check := func(coordinator int, name string) {
			d := c.takeBackup(admin, coordinator, store, name)
			var ends [3]int64
			for i := range ends {
				ends[i] = d.Partition(metadata.PartitionID{TopicID: d.Image.TopicByName("t").ID, Partition: int32(i)}).Log.EndOffset
			}
			total := ends[0] + ends[1] + ends[2]
			if ends[0] < ends[1] || ends[1] < ends[2] || ends[0] > ends[2]+1 {
				c.T.Errorf("backup %s ends at the offsets %v, want them to descend by at most 1 in all", name, ends)
			}
			if least := max(previous, 1); total < least {
				c.T.Errorf("backup %s has %d records, want at least %d", name, total, least)
			}
			previous = total
		}
		for i := range 4 {
			check(1, fmt.Sprint("before-", i))
		}
		c.Members[0].Kill()
		check(2, "after")
		stop()
		if err := <-stopped; !errors.Is(err, context.Canceled) {
			c.T.Error(err)
		}
	})
}
