package inprocess

import (
	"context"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// resetAtControllers makes the controllers see a reset of their connections from a host.
func (n *Network) resetAtControllers(host string) {
	n.set(func() {
		for c := range n.conns {
			if c.local == host && c.out.port == controllerPort {
				c.out.endLocked(syscall.ECONNRESET)
				c.out.errAt = time.Now()
			}
		}
	})
	synctest.Wait()
}

// TestLeaderIsReplacedWithinItsLease verifies that a leader which still trusts its session after it has been replaced loses only
// acks=1 writes.
func TestLeaderIsReplacedWithinItsLease(t *testing.T) {
	for name, isolate := range map[string]func(c *Cluster, host string){
		"new controller": func(c *Cluster, host string) {
			c.Net.CutControllers(host)
			c.active().Kill()
		},
		"lost connection": func(c *Cluster, host string) {
			c.Net.resetAtControllers(host)
			c.Net.CutControllers(host)
		},
	} {
		t.Run(name, func(t *testing.T) {
			RunWithObservers(t, 1, 6, 3, nil, func(c *Cluster) {
				c.createAssigned("t", []int32{4, 5, 6})
				writeToOldLeader := func(acks kgo.Acks) error {
					b := batch.NewBuilder(batch.NoProducer())
					b.Append(time.Now().UnixMilli(), nil, []byte("x"))
					req := &kmsg.ProduceRequest{TimeoutMillis: 10_000, Topics: []kmsg.ProduceRequestTopic{
						{Topic: "t", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build(nil)}}}}}
					client := c.Client(kgo.MaxVersions(kversion.V3_8_0()), kgo.DisableIdempotentWrite(), kgo.RequiredAcks(acks))
					resp, err := req.RequestWith(context.Background(), client.SeedBrokers()[3])
					if err != nil {
						return err
					}
					return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
				}
				time.Sleep(time.Second)
				isolate(c, c.Members[3].Host)

				// Write until the first failure, and prove with acks=1 that the lease outlasts the election.
				committed := make(chan int, 1)
				go func() {
					n := 0
					for ; writeToOldLeader(kgo.AllISRAcks()) == nil && n < 100; n++ {
						time.Sleep(50 * time.Millisecond)
					}
					committed <- n
				}()
				for begin := time.Now(); c.firstPartition("t").Leader == 4 && time.Since(begin) < formTimeout; {
					time.Sleep(10 * time.Millisecond)
				}
				time.Sleep(100 * time.Millisecond)
				if err := writeToOldLeader(kgo.LeaderAck()); err != nil {
					t.Errorf("acks=1 after the election: %v; the lease has already ended", err)
				}
				if writeToOldLeader(kgo.AllISRAcks()) == nil {
					t.Error("the replaced leader acknowledged an acks=all write")
				}
				want := <-committed
				c.Net.Heal()
				ends, err := c.Admin().ListEndOffsets(context.Background(), "t")
				c.noError(err)
				if got := ends["t"][0].Offset; want == 0 || got < int64(want) {
					t.Errorf("the new leader has %d records, but %d were acknowledged", got, want)
				}
			})
		})
	}
}
