package members

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
)

// The members consume Topic, which has the given number of partitions, and send heartbeats at the given interval.
const (
	Topic      = "grouped"
	Partitions = 1000
	Heartbeat  = time.Second
)

// Result holds the broker's CPU time and the elapsed time for forming a group and for adding one more member.
type Result struct {
	CPU, Seconds, OneCPU, OneSeconds float64
}

// CreateTopic creates Topic, unless it exists, and waits until a group can consume it.
func CreateTopic(b *brokers.Cluster) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = kadm.NewClient(client).CreateTopic(context.Background(), Partitions, 1, nil, Topic)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := awaitCoordinator(client); err != nil {
		return err
	}
	time.Sleep(3 * time.Second) // wait for the partition directories to be created
	return nil
}

// awaitCoordinator waits until the group coordinator is available. The first request triggers the creation of
// __consumer_offsets, during which Kafka returns COORDINATOR_NOT_AVAILABLE for longer than the client retries.
func awaitCoordinator(client *kgo.Client) error {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		_, err := kadm.NewClient(client).FetchOffsets(context.Background(), "any")
		if err == nil || !kerr.IsRetriable(err) || time.Now().After(deadline) {
			return err
		}
	}
}

// clientGroup tracks the clients of a group and the number of partitions assigned to each.
type clientGroup struct {
	addr, group string
	opts        []kgo.Opt
	clients     []*kgo.Client

	mu      sync.Mutex
	owned   map[int]int
	holding int // members with at least one partition
	total   int // total assigned partitions
	changed chan struct{}
}

// Join starts count members and measures the time until all have assignments, then repeats the measurement for one
// additional member. The extra options apply to every member.
func Join(b *brokers.Cluster, group string, count int, extra ...kgo.Opt) (j Result, err error) {
	m := &clientGroup{addr: b.Addr, group: group, opts: extra, owned: map[int]int{}, changed: make(chan struct{}, 1)}
	defer m.close()
	begin := time.Now()
	j.CPU, err = b.CPUOf(func() error {
		for i := range count {
			if err := m.add(i); err != nil {
				return err
			}
		}
		return m.awaitBalance(count)
	})
	if err != nil {
		return j, err
	}
	j.Seconds = time.Since(begin).Seconds()
	time.Sleep(2 * Heartbeat)
	begin = time.Now()
	j.OneCPU, err = b.CPUOf(func() error {
		if err := m.add(count); err != nil {
			return err
		}
		return m.awaitBalance(count + 1)
	})
	j.OneSeconds = time.Since(begin).Seconds()
	return j, err
}

// add starts a member.
func (m *clientGroup) add(number int) error {
	opts := []kgo.Opt{
		kgo.SeedBrokers(m.addr), kgo.ConsumerGroup(m.group), kgo.ConsumeTopics(Topic),
		kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(Heartbeat),
		kgo.SessionTimeout(30 * time.Second), kgo.DisableAutoCommit(), kgo.FetchMaxWait(30 * time.Second),
		kgo.MetadataMinAge(10 * time.Second),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, p map[string][]int32) {
			m.addPartitions(number, len(p[Topic]))
		}),
		kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, p map[string][]int32) {
			m.addPartitions(number, -len(p[Topic]))
		}),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, p map[string][]int32) {
			m.addPartitions(number, -len(p[Topic]))
		}),
	}
	client, err := kgo.NewClient(append(opts, m.opts...)...)
	if err != nil {
		return err
	}
	m.clients = append(m.clients, client)
	return nil
}

// addPartitions adjusts a member's partition count by a positive or negative delta. KIP-848 assignments are incremental.
func (m *clientGroup) addPartitions(number, partitions int) {
	m.mu.Lock()
	m.total += partitions
	m.owned[number] += partitions
	m.holding = 0
	for _, n := range m.owned {
		if n > 0 {
			m.holding++
		}
	}
	m.mu.Unlock()
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

// awaitBalance waits until all partitions are assigned across the given number of members.
func (m *clientGroup) awaitBalance(holding int) error {
	timeout := time.After(2 * time.Minute)
	for {
		m.mu.Lock()
		done := m.holding == holding && m.total == Partitions
		owners, total := m.holding, m.total
		m.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-m.changed:
		case <-timeout:
			return fmt.Errorf("group %s: %d of %d members own %d of %d partitions", m.group, owners, holding, total, Partitions)
		}
	}
}

// close closes the clients. This is not measured.
func (m *clientGroup) close() {
	var wg sync.WaitGroup
	for _, c := range m.clients {
		wg.Go(c.CloseAllowingRebalance)
	}
	wg.Wait()
}
