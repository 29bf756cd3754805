package load

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/test/framework/history"
)

// QueueGroup is a share group (KIP-932) that consumes every record of the topic. Its members continually join and
// leave, and some crash while holding unacknowledged records.
const QueueGroup = "queue"

const (
	sharers = 3
	// QueueLock is the record acquisition lock duration.
	QueueLock = 10 * time.Second
	// ackFlushTimeout is how long a member waits for the responses to its acknowledgements.
	ackFlushTimeout = 15 * time.Second
)

// startShareGroup configures the share group to start at the earliest offset and starts its members.
func (l *Load) startShareGroup() error {
	client := l.client()
	defer client.Close()
	ctx, cancel := context.WithTimeout(l.ctx, finishTimeout)
	defer cancel()
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	group := kmsg.NewIncrementalAlterConfigsRequestResource()
	group.ResourceType, group.ResourceName = kmsg.ConfigResourceTypeGroupConfig, QueueGroup
	for name, value := range map[string]string{"share.auto.offset.reset": "earliest", "share.delivery.count.limit": "25"} {
		one := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		one.Name, one.Value = name, &value
		group.Configs = append(group.Configs, one)
	}
	req.Resources = append(req.Resources, group)
	resp, err := req.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("failed to set the configs of group %s: %w", QueueGroup, err)
	}
	for i := range sharers {
		l.running.Go(func() {
			for n := 0; l.ctx.Err() == nil; n++ {
				l.runShareConsumer(memberLife+time.Duration(i*3+n%3)*time.Second, n%2 == 1)
			}
		})
	}
	return nil
}

// shareConsumer is a member of the share group.
type shareConsumer struct {
	l        *Load
	name     string
	client   *kgo.Client
	fetches  fetchTimes
	mu       sync.Mutex
	rejected map[int32]bool // partitions with a rejected acknowledgement since the last poll
}

// runShareConsumer consumes and acknowledges records until its lifetime expires. After Settle, the member stays in the group.
// A member that crashes neither acknowledges its last records nor leaves the group.
func (l *Load) runShareConsumer(lifetime time.Duration, crashes bool) {
	alive, crash := context.WithCancel(context.Background())
	defer crash()
	s := &shareConsumer{l: l, name: fmt.Sprint("sharer", l.names.Add(1)), rejected: map[int32]bool{}}
	s.client = l.client(kgo.ShareGroup(QueueGroup), kgo.ConsumeTopics(l.Topic), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.WithHooks(&s.fetches),
		kgo.ShareAckCallback(s.onAckResults), kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			if alive.Err() != nil {
				return nil, alive.Err()
			}
			conn, err := l.dial(ctx, network, address)
			if err == nil {
				context.AfterFunc(alive, func() { conn.Close() })
			}
			return conn, err
		}))
	defer s.client.Close()
	for begin := time.Now(); l.ctx.Err() == nil; {
		ctx, cancel := context.WithTimeout(l.ctx, time.Second)
		records := s.client.PollRecords(ctx, 500).Records()
		cancel()
		places := s.receive(records)
		if time.Since(begin) > lifetime && !l.settled.Load() {
			if crashes {
				crash()
			}
			return // leaving the group releases any unacknowledged records
		}
		s.acknowledge(records, places)
	}
}

// receive records a delivery and returns its index in the history.
func (s *shareConsumer) receive(records []*kgo.Record) int {
	at, index := s.l.now(), 0
	s.l.H.Record(func(h *history.History) {
		index = len(h.Deliveries)
		for _, r := range records {
			decoded := r.AcquisitionDeadline().Add(-QueueLock)
			h.Deliveries = append(h.Deliveries,
				history.Delivery{Partition: s.l.partitionOf(r.Partition), Group: QueueGroup, Member: s.name, Offset: r.Offset,
					Asked: s.fetches.sentBefore(decoded).Sub(s.l.Begin.Round(0)), At: at})
		}
	})
	return index
}

// acknowledge accepts most records, releases or rejects the rest, and waits for the broker's responses.
func (s *shareConsumer) acknowledge(records []*kgo.Record, index int) {
	if len(records) == 0 {
		return
	}
	s.mu.Lock()
	clear(s.rejected)
	s.mu.Unlock()
	settled, at := make([]bool, len(records)), s.l.now()
	for i, r := range records {
		status := kgo.AckAccept
		switch rand.IntN(100) {
		case 0:
			status = kgo.AckRelease
		case 1:
			status = kgo.AckReject
		}
		settled[i] = status != kgo.AckRelease
		r.Ack(status)
	}
	ctx, cancel := context.WithTimeout(context.Background(), ackFlushTimeout)
	defer cancel()
	err := s.client.FlushAcks(ctx)
	ended := s.l.now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.l.H.Record(func(h *history.History) {
		for i, r := range records {
			one := &h.Deliveries[index+i]
			one.Settled, one.Answered, one.Ended = settled[i], at, ended
			if err == nil && !s.rejected[r.Partition] {
				one.Outcome = history.OK
			}
		}
	})
}

func (s *shareConsumer) onAckResults(_ *kgo.Client, results kgo.ShareAckResults) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range results {
		if r.Err != nil {
			s.rejected[r.Partition] = true
		}
	}
}

// fetchTimes records when each fetch was sent, because a record may sit in the client's buffer while another member
// acquires and accepts it.
type fetchTimes struct {
	mu    sync.Mutex
	nodes map[int32][]fetchTime
}

type fetchTime struct{ sent, received time.Time }

// OnBrokerE2E is called before the client decodes a response.
func (f *fetchTimes) OnBrokerE2E(meta kgo.BrokerMetadata, key int16, e2e kgo.BrokerE2E) {
	if key != kmsg.ShareFetch.Int16() || e2e.Err() != nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.nodes == nil {
		f.nodes = map[int32][]fetchTime{}
	}
	now := time.Now().Round(0)
	f.nodes[meta.NodeID] = append(f.nodes[meta.NodeID], fetchTime{now.Add(-e2e.DurationE2E()), now})
}

// sentBefore returns a lower bound for the send time of a fetch whose response was decoded at the given time. It relies
// on the client having at most one fetch in flight per node.
func (f *fetchTimes) sentBefore(decoded time.Time) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	first := decoded
	for _, all := range f.nodes {
		for i := len(all) - 1; i >= 0; i-- {
			if !all[i].received.After(decoded) {
				if all[i].sent.Before(first) {
					first = all[i].sent
				}
				break
			}
		}
	}
	return first
}

// CheckQueue returns an error until the share group has consumed every record.
func (l *Load) CheckQueue(admin *kadm.Client) error {
	offsets, err := l.fetchShareOffsets(admin)
	if err != nil {
		return err
	}
	var left int64
	for _, o := range offsets {
		left += o.Lag
	}
	if left != 0 || len(offsets) != int(l.Partitions) {
		return fmt.Errorf("group %s has a lag of %d records across %d partitions: %+v", QueueGroup, left, len(offsets), offsets)
	}
	return nil
}

// fetchShareOffsets fetches and records the share group's start offsets.
func (l *Load) fetchShareOffsets(admin *kadm.Client) (map[int32]kadm.ShareOffset, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	invoked := l.now()
	groups, err := admin.DescribeShareGroupOffsets(ctx, QueueGroup)
	ended, offsets := l.now(), groups[QueueGroup].Offsets[l.Topic]
	if err = errors.Join(err, groups.Error(), groups[QueueGroup].Offsets.Error()); err != nil {
		return nil, err
	}
	l.H.Record(func(h *history.History) {
		for p, o := range offsets {
			if o.StartOffset >= 0 {
				h.QueueStarts = append(h.QueueStarts, history.QueueStart{
					Partition: l.partitionOf(p), Group: QueueGroup, Offset: o.StartOffset, Invoked: invoked, Ended: ended,
				})
			}
		}
	})
	return offsets, nil
}
