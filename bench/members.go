package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// manyMembers measures the broker's CPU time for forming large classic groups, from the start of the first client until
// all members have assignments.
func manyMembers() scenario {
	return scenario{
		rows: []value{
			{name: "group-100-join-cpu", desc: "100 members join a group", unit: "CPU s", target: 0.1},
			{name: "group-1000-join-cpu", desc: "999 members join a group", unit: "CPU s", target: 0.8},
			{name: "group-1000-rebalance-cpu", desc: "… one more member joins", unit: "CPU s"},
			{name: "group-1000-rebalance-time", desc: "… time until all are reassigned", unit: "s",
				target: math.Round(10*(groupHeartbeat.Seconds()+0.4)) / 10},
		},
		run:     runMembers,
		repeats: 3,
	}
}

const (
	groupTopic      = "grouped"
	groupPartitions = 1000
	groupHeartbeat  = time.Second
)

// runMembers forms groups of 100 and of 1,000 members, and then adds a member to the larger
// one.
func runMembers(k kind, dir string) (rows []measure, err error) {
	b, err := k.with("group.initial.rebalance.delay.ms=0").startIn(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.terminate(syscall.SIGKILL)) }()
	if err := b.ready(); err != nil {
		return nil, err
	}
	if err := b.createGroupTopic(); err != nil {
		return nil, err
	}
	small, err := b.join("small", 100)
	if err != nil {
		return nil, err
	}
	large, err := b.join("large", groupPartitions-1)
	return withoutBaseline(small.cpu, large.cpu, large.oneCPU, large.oneSeconds), err
}

// joinResult holds the broker's CPU time and the elapsed time for forming a group and for adding one more member.
type joinResult struct {
	cpu, seconds, oneCPU, oneSeconds float64
}

func (b *broker) createGroupTopic() error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr))
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = kadm.NewClient(client).CreateTopic(context.Background(), groupPartitions, 1, nil, groupTopic)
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

// members tracks the clients of a group and the number of partitions assigned to each.
type members struct {
	addr, group string
	opts        []kgo.Opt
	clients     []*kgo.Client

	mu      sync.Mutex
	owned   map[int]int
	holding int // members with at least one partition
	total   int // total assigned partitions
	changed chan struct{}
}

// join starts count members and measures the time until all have assignments, then repeats the measurement for one
// additional member. The extra options apply to every member.
func (b *broker) join(group string, count int, extra ...kgo.Opt) (j joinResult, err error) {
	m := &members{addr: b.addr, group: group, opts: extra, owned: map[int]int{}, changed: make(chan struct{}, 1)}
	defer m.close()
	begin := time.Now()
	j.cpu, err = b.cpuOf(func() error {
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
	j.seconds = time.Since(begin).Seconds()
	time.Sleep(2 * groupHeartbeat)
	begin = time.Now()
	j.oneCPU, err = b.cpuOf(func() error {
		if err := m.add(count); err != nil {
			return err
		}
		return m.awaitBalance(count + 1)
	})
	j.oneSeconds = time.Since(begin).Seconds()
	return j, err
}

// add starts a member.
func (m *members) add(number int) error {
	opts := []kgo.Opt{
		kgo.SeedBrokers(m.addr), kgo.ConsumerGroup(m.group), kgo.ConsumeTopics(groupTopic),
		kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(groupHeartbeat),
		kgo.SessionTimeout(30 * time.Second), kgo.DisableAutoCommit(), kgo.FetchMaxWait(30 * time.Second),
		kgo.MetadataMinAge(10 * time.Second),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, p map[string][]int32) {
			m.addPartitions(number, len(p[groupTopic]))
		}),
		kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, p map[string][]int32) {
			m.addPartitions(number, -len(p[groupTopic]))
		}),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, p map[string][]int32) {
			m.addPartitions(number, -len(p[groupTopic]))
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
func (m *members) addPartitions(number, partitions int) {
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
func (m *members) awaitBalance(holding int) error {
	timeout := time.After(2 * time.Minute)
	for {
		m.mu.Lock()
		done := m.holding == holding && m.total == groupPartitions
		owners, total := m.holding, m.total
		m.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-m.changed:
		case <-timeout:
			return fmt.Errorf("group %s: %d of %d members own %d of %d partitions", m.group, owners, holding, total, groupPartitions)
		}
	}
}

// close closes the clients. This is not measured.
func (m *members) close() {
	var wg sync.WaitGroup
	for _, c := range m.clients {
		wg.Go(c.CloseAllowingRebalance)
	}
	wg.Wait()
}
