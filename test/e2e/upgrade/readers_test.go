//go:build integration

package upgrade

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const group = "readers"

// readers are the members of a group that commit the records they read. No committed record may be read again and no
// record may be skipped, regardless of node restarts and protocol changes.
type readers struct {
	f         *fleet.Fleet
	next      [partitions]atomic.Int64 // the offset after the last record that any member has read
	committed [partitions]atomic.Int64
	stop      context.CancelFunc
	members   sync.WaitGroup
}

// TestGroupAcrossAnUpgrade verifies that a group keeps consuming, and that members can join with the consumer protocol and
// producers can use transactions, at every step of an upgrade and a rollback.
func TestGroupAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	all := releases(t)
	latest := all[len(all)-1]
	from, to := olderBinary(t, latest), harness.Binary(t)
	f := fleet.New(t, 3, "min.insync.replicas=2")
	startAll(t, f, from)
	ctx, cancel := context.WithTimeout(t.Context(), 5*waittest.Timeout)
	defer cancel()
	admin := f.Admin(t)
	if _, err := admin.CreateTopic(ctx, partitions, 3, nil, topic); err != nil {
		t.Fatal(err)
	}
	load, r := begin(t, ctx, f), &readers{f: f}
	r.replace(t, ctx, kgo.ServerSideBalancer())
	r.awaitProgress(t)
	for _, program := range []string{to, from} {
		f.Server.Binary = program
		for _, n := range f.Nodes {
			n.Stop(t)
			n.Start(t)
			awaitInSync(t, ctx, admin)
			awaitConsumerProtocol(t, ctx, admin)
			r.replace(t, ctx, kgo.ServerSideBalancer())
			r.awaitProgress(t)
			r.awaitType(t, ctx, "consumer")
			if _, _, err := f.Client(t, kgo.TransactionalID("upgrade")).ProducerID(ctx); err != nil {
				t.Fatalf("failed to initialize a transactional producer after restarting node %d: %v", n.ID, err)
			}
		}
	}
	load.check(t, ctx, f)
}

// awaitConsumerProtocol waits until every node offers the consumer protocol.
func awaitConsumerProtocol(t *testing.T, ctx context.Context, admin *kadm.Client) {
	t.Helper()
	waittest.Eventually(t, func() error {
		nodes, err := admin.ApiVersions(ctx)
		if err != nil || len(nodes) != 3 {
			return fmt.Errorf("%d nodes: %w", len(nodes), err)
		}
		for id, n := range nodes {
			if _, ok := n.KeyMaxVersion(kmsg.ConsumerGroupHeartbeat.Int16()); !ok {
				return fmt.Errorf("node %d does not offer it: %w", id, n.Err)
			}
		}
		return nil
	})
}

// replace stops the members and starts two new ones. Members that use the consumer protocol fall back to the classic
// one while the cluster rejects it.
func (r *readers) replace(t *testing.T, ctx context.Context, opts ...kgo.Opt) {
	if r.stop != nil {
		r.stop()
		r.members.Wait()
	}
	ctx, r.stop = context.WithCancel(ctx)
	t.Cleanup(r.stop)
	for range 2 {
		client := r.f.Client(t, append([]kgo.Opt{kgo.AlwaysRetryEOF(), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
			kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(), kgo.Balancers(kgo.RangeBalancer()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())}, opts...)...)
		r.members.Go(func() {
			for ctx.Err() == nil {
				r.read(t, ctx, client)
			}
			client.CloseAllowingRebalance()
		})
	}
}

func (r *readers) read(t *testing.T, ctx context.Context, client *kgo.Client) {
	defer client.AllowRebalance()
	last := map[int32]*kgo.Record{}
	client.PollFetches(ctx).EachRecord(func(rec *kgo.Record) {
		if done := r.committed[rec.Partition].Load(); rec.Offset < done {
			t.Errorf("partition %d is read from %d, %d was committed", rec.Partition, rec.Offset, done)
		}
		if next := r.next[rec.Partition].Load(); rec.Offset > next {
			t.Errorf("partition %d is read from %d, nobody has read %d", rec.Partition, rec.Offset, next)
		}
		r.next[rec.Partition].Store(max(r.next[rec.Partition].Load(), rec.Offset+1))
		last[rec.Partition] = rec
	})
	for p, rec := range last {
		if client.CommitRecords(ctx, rec) == nil {
			r.committed[p].Store(rec.Offset + 1)
		}
	}
}

// awaitProgress waits until the group's committed offset has advanced in every partition.
func (r *readers) awaitProgress(t *testing.T) {
	t.Helper()
	var before [partitions]int64
	for p := range before {
		before[p] = r.committed[p].Load()
	}
	waittest.Eventually(t, func() error {
		for p := range before {
			if n := r.committed[p].Load(); n <= before[p] {
				return fmt.Errorf("partition %d is still committed up to %d", p, n)
			}
		}
		return nil
	})
}

// awaitType waits until the group uses the given protocol.
func (r *readers) awaitType(t *testing.T, ctx context.Context, want string) {
	t.Helper()
	client := r.f.Client(t)
	waittest.Eventually(t, func() error {
		resp, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, client) // sent to every broker
		if err != nil {
			return err
		}
		for _, g := range resp.Groups {
			if g.Group == group && g.GroupType == want {
				return nil
			}
		}
		return fmt.Errorf("the groups are %+v", resp.Groups)
	})
}
