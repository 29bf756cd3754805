package main

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// member is a consumer that commits the offsets that it has consumed.
type member struct {
	r      *round
	client *kgo.Client
	cancel context.CancelFunc
	done   chan struct{}
	dead   atomic.Bool

	mu    sync.Mutex
	conns map[net.Conn]struct{}
	owned map[int32]bool
}

var errCrashed = errors.New("member has crashed")

func (r *round) newMember(ctx context.Context) (*member, error) {
	m := &member{r: r, done: make(chan struct{}), conns: map[net.Conn]struct{}{}, owned: map[int32]bool{}}
	gone := func(_ context.Context, _ *kgo.Client, p map[string][]int32) { m.own(p[topic], false) }
	client, err := kgo.NewClient(kgo.SeedBrokers(r.addr), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ServerSideBalancer(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.MetadataMinAge(10*time.Second),
		kgo.Dialer(m.dial), kgo.OnPartitionsRevoked(gone), kgo.OnPartitionsLost(gone),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, p map[string][]int32) { m.own(p[topic], true) }))
	if err != nil {
		return nil, err
	}
	m.client = client
	ctx, m.cancel = context.WithCancel(ctx)
	go m.consume(ctx)
	return m, nil
}

func (m *member) own(partitions []int32, has bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range partitions {
		if has {
			m.owned[p] = true
		} else {
			delete(m.owned, p)
		}
	}
}

// dial opens a connection, or fails if the member has crashed.
func (m *member) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if m.dead.Load() {
		return nil, errCrashed
	}
	c, err := new(net.Dialer).DialContext(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dead.Load() {
		return nil, errors.Join(errCrashed, c.Close())
	}
	m.conns[c] = struct{}{}
	return c, nil
}

// consume commits after each poll. Rebalances are blocked between the poll and the commit.
func (m *member) consume(ctx context.Context) {
	defer close(m.done)
	for ctx.Err() == nil {
		fetches := m.client.PollFetches(ctx)
		var last []*kgo.Record
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			if len(p.Records) == 0 || m.dead.Load() {
				return
			}
			m.r.ledger.checkRead(p.Partition, p.Records[0].Offset)
			m.r.ledger.read.Add(int64(len(p.Records)))
			last = append(last, p.Records[len(p.Records)-1])
		})
		if len(last) > 0 && m.client.CommitRecords(context.WithoutCancel(ctx), last...) == nil {
			for _, r := range last {
				m.r.ledger.committed(r.Partition, r.Offset+1)
			}
		}
		m.client.AllowRebalance()
	}
}

// leave makes the member leave the group gracefully.
func (m *member) leave() {
	m.cancel()
	<-m.done
	m.client.CloseAllowingRebalance()
}

// crash stops the member without notifying the broker.
func (m *member) crash() {
	m.mu.Lock()
	m.dead.Store(true)
	for c := range m.conns {
		_ = c.Close() // may already be closed
	}
	m.mu.Unlock()
	m.leave()
}
