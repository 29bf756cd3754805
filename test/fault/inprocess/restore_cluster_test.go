package inprocess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// lostCluster is a cluster of three voters and one more broker, whose disks were wiped after a backup. Each of the six
// partitions of "orders" had a record of a committed transaction and one of an open transaction. The group "billing" had a
// member and an offset.
type lostCluster struct {
	*Cluster
	request clusterrestore.Request
}

const lostPartitions = 6

func runLostCluster(t *testing.T, f func(c *lostCluster)) {
	t.Helper()
	dir := t.TempDir()
	settings := []string{
		"storage.url=file://" + dir, "transaction.state.log.num.partitions=3", "transaction.state.log.replication.factor=3",
		"group.consumer.session.timeout.ms=60000",
	}
	RunWithObservers(t, 1, 4, 1, settings, func(cluster *Cluster) {
		c := &lostCluster{Cluster: cluster}
		c.CreateTopic("orders", lostPartitions)
		producer := c.transactionalProducer()
		c.produceTransaction(producer, "committed")
		c.must(producer.EndTransaction(c.T.Context(), kgo.TryCommit))
		c.produceTransaction(producer, "open")
		c.joinAndCommit()
		client := c.Client(adminapi.ClientOptions()...)
		_, err := adminapi.Call[adminapi.BackupJob](c.T.Context(), client.Broker(1), adminapi.BackupCreateOperation, adminapi.CreateBackup{})
		c.must(err)
		r := clusterrestore.Request{
			Store: objstore.NewDir(dir, time.Minute), SourceURL: "file://" + dir, Brokers: []int32{1, 2, 3, 4}, NewUUID: bootstrap.NewUUID,
		}
		c.Within(time.Minute, "the backup", func() error {
			entries, err := catalog.List(c.T.Context(), r.Store)
			if err == nil {
				r.Entry, err = catalog.Select(entries, "")
			}
			return err
		})
		r.Backup, err = catalog.Read(c.T.Context(), r.Store, r.Entry)
		c.must(err)
		for _, client := range c.open {
			client.Close()
		}
		c.open, c.request = nil, r
		for _, m := range c.Members {
			m.Kill()
			m.wipe()
		}
		f(c)
	})
}

func (c *lostCluster) transactionalProducer() *kgo.Client {
	return c.Client(kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
}

func (c *lostCluster) produceTransaction(producer *kgo.Client, value string) {
	c.T.Helper()
	c.Within(time.Minute, "a producer ID", producer.BeginTransaction)
	for p := range int32(lostPartitions) {
		c.must(producer.ProduceSync(c.T.Context(), &kgo.Record{Topic: "orders", Partition: p, Value: []byte(value)}).FirstErr())
	}
}

func (c *lostCluster) joinAndCommit() {
	c.T.Helper()
	client := c.Client()
	offsets := kadm.Offsets{"orders": {0: {Topic: "orders", At: 1, LeaderEpoch: -1}}}
	c.Within(time.Minute, "the commit", func() error { return kadm.NewClient(client).CommitAllOffsets(c.T.Context(), "billing", offsets) })
	join := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	join.Group, join.MemberID, join.RebalanceTimeoutMillis = "billing", "lost", 60_000
	join.SubscribedTopicNames, join.Topics = []string{"orders"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	resp, err := join.RequestWith(c.T.Context(), client)
	c.must(err)
	c.must(kerr.ErrorForCode(resp.ErrorCode))
}

// prepare runs `brolga restore cluster` for some members.
func (c *lostCluster) prepare(r clusterrestore.Request, members ...*Member) {
	c.T.Helper()
	for _, m := range members {
		cfg, err := config.Load(config.Standalone(), m.settings())
		c.must(err)
		r.Config, r.FS = cfg, m.files
		_, err = clusterrestore.Prepare(c.T.Context(), r)
		c.must(err)
	}
}

// checkRecords waits, for much less than the transaction timeout, until every partition has these committed records and no
// open transaction.
func (c *lostCluster) checkRecords(want ...string) {
	c.T.Helper()
	admin := c.Admin()
	c.Within(15*time.Second, "the end of all transactions", func() error {
		stable, err := admin.ListCommittedOffsets(c.T.Context(), "orders")
		ends, endErr := admin.ListEndOffsets(c.T.Context(), "orders")
		if err = errors.Join(err, endErr, stable.Error(), ends.Error()); err != nil {
			return err
		}
		for p := range int32(lostPartitions) {
			if s, e := stable["orders"][p].Offset, ends["orders"][p].Offset; s != e || e < int64(2*len(want)+2) {
				return fmt.Errorf("partition %d is stable up to %d of %d", p, s, e)
			}
		}
		return nil
	})
	consumer := c.Client(kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.PauseFetchTopics("orders")
	ctx, cancel := context.WithTimeout(c.T.Context(), 2*time.Second)
	defer cancel()
	got := make([][]string, lostPartitions)
	for ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got[r.Partition] = append(got[r.Partition], string(r.Value)) })
	}
	if slices.ContainsFunc(got, func(values []string) bool { return !slices.Equal(values, want) }) {
		c.T.Fatalf("the partitions have %v, want %v in each", got, want)
	}
}

func (c *lostCluster) checkNoHold() error {
	holds, err := catalog.Objects(c.T.Context(), c.request.Store, catalog.HoldsPrefix(c.request.Entry.StorageID))
	if len(holds) > 0 {
		return fmt.Errorf("%d holds remain", len(holds))
	}
	return err
}

func TestRestoredClusterServesTheBackup(t *testing.T) {
	t.Parallel()
	runLostCluster(t, func(c *lostCluster) {
		voters, late := c.Members[:3], c.Members[3]
		c.prepare(c.request, voters[0], voters[1], late)
		for _, m := range voters {
			m.Start()
		}
		time.Sleep(12 * time.Second)
		if voters[0].Node() != nil || !strings.Contains(c.log.tail(), "this node is to restore a backup, but controller 3 is not") {
			c.T.Fatal("the voters do not wait for the one that has no plan")
		}
		voters[2].Stop()
		c.prepare(c.request, voters[2])
		voters[2].Start()
		c.AwaitBrokers(3)
		if id := voters[0].Node().ClusterID(); id == clusterID || c.newestImage().Storage().ID == c.request.Entry.StorageID {
			c.T.Fatal("the restored cluster has an ID of its source")
		}
		c.checkRecords("committed")
		admin := c.Admin()
		c.Within(5*time.Second, "the removal of the group's member", func() error {
			groups, err := admin.ListGroups(c.T.Context())
			if state := groups["billing"].State; err == nil && state != "Empty" {
				err = errors.New("the group is " + state)
			}
			return err
		})
		offsets, err := admin.FetchOffsets(c.T.Context(), "billing")
		if c.must(err); offsets["orders"][0].At != 1 {
			c.T.Fatalf("committed offsets: %v", offsets)
		}
		producer := c.transactionalProducer()
		c.produceTransaction(producer, "new")
		c.must(producer.EndTransaction(c.T.Context(), kgo.TryCommit))

		late.Start()
		c.Within(time.Minute, "the end of the restore", func() error {
			image := c.newestImage()
			for topic := range image.Topics() {
				for number, p := range topic.Partitions() {
					if p.Leader != p.PreferredReplica() || len(p.ISR) != 3 || image.Restoring(topic.ID, number) {
						return fmt.Errorf("%s-%d has leader %d and ISR %v of %v", topic.Name, number, p.Leader, p.ISR, p.Replicas)
					}
				}
			}
			return c.checkNoHold()
		})
		c.checkRecords("committed", "new")
		client := c.Client(adminapi.ClientOptions()...)
		finished, err := adminapi.Call[adminapi.RestoreFinished](c.T.Context(), client.Broker(4), adminapi.RestoreFinishOperation, nil)
		if c.must(err); finished.Topics != 3 {
			c.T.Fatalf("retention has resumed for %d topics", finished.Topics)
		}
	})
}

func TestLazyRestoreAbortsTransactionsThatNoCoordinatorKnows(t *testing.T) {
	t.Parallel()
	runLostCluster(t, func(c *lostCluster) {
		r := c.request
		for i, p := range r.Backup.Partitions {
			if r.Backup.Image.TopicByID(p.Key.TopicID).Name == metadata.TransactionTopic {
				r.Backup.Partitions[i].Log = metadata.RemoteLog{LastEpoch: -1}
			}
		}
		r.Lazy, r.Brokers = true, []int32{1, 2, 3}
		c.prepare(r, c.Members[:3]...)
		for _, m := range c.Members[:3] {
			m.Start()
		}
		c.AwaitBrokers(3)
		c.checkRecords("committed")

		r.NoSecurity, r.Brokers = true, []int32{1, 2, 3, 4}
		c.prepare(r, c.Members[3])
		c.Members[3].start(true)
		c.Members[3].mustExit("was restored from another backup, or with other options")
	})
}

// The restored cluster has no store of its own, so it depends on the backup until the downloads end.
func TestRestoreSurvivesTheLossOfTheActiveController(t *testing.T) {
	t.Parallel()
	runLostCluster(t, func(c *lostCluster) {
		for _, m := range c.Members {
			m.Overrides = []string{"internal.metadata.max.batch.size.in.bytes=1000", "storage.url="}
		}
		c.prepare(c.request, c.Members...)
		for _, m := range c.Members[:3] {
			m.Start()
			m.SlowDisk(50 * time.Millisecond)
		}
		var active *Member
		c.Within(time.Minute, "the start of the restore", func() error {
			for _, active = range c.Members {
				if strings.Contains(c.log.tail(), fmt.Sprintf("node %d INFO Restoring the metadata", active.ID)) {
					return nil
				}
			}
			return errors.New("no controller has begun")
		})
		time.Sleep(120 * time.Millisecond) // some batches are committed, but not all
		active.LosePower()
		c.Within(time.Minute, "a second attempt", func() error {
			if !strings.Contains(c.log.tail(), "restarted=true") {
				return errors.New("no controller has found an open transaction")
			}
			return nil
		})
		for _, m := range c.Members {
			if m.SlowDisk(0); !m.Running() {
				m.Start()
			}
		}
		c.AwaitBrokers(4)
		c.checkRecords("committed")
		c.Within(time.Minute, "the release of the hold", c.checkNoHold)
	})
}
