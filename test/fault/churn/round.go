package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	topic = "work"
	group = "churn"
	// sessionTimeout is the default of group.consumer.session.timeout.ms.
	sessionTimeout = 45 * time.Second
	// produceEvery is the interval between produced records.
	produceEvery = 5 * time.Millisecond
	compareEvery = 2 * time.Second
)

// round is one run of the churn test.
type round struct {
	addr             string
	members, changes int
	length           time.Duration
	seed             uint64

	ledger           *ledger
	started          time.Time
	changed, crashed int
	settled          time.Duration // time from the last change until the group was stable
}

func (r *round) partitions() int { return 2 * r.members }

func (r *round) run(ctx context.Context) error {
	r.ledger, r.started = newLedger(), time.Now()
	client, err := kgo.NewClient(kgo.SeedBrokers(r.addr), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if _, err := admin.CreateTopic(ctx, int32(r.partitions()), 1, nil, topic); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var beside sync.WaitGroup
	defer beside.Wait()
	defer cancel()
	failed := make(chan error, 2)
	beside.Go(func() { failed <- r.produce(ctx, client) })
	beside.Go(func() { failed <- r.watch(ctx, admin) })

	live, err := r.churnMembers(ctx, client)
	if err == nil {
		err = r.settle(ctx, client, live)
	}
	if err == nil {
		err = r.compare(ctx, admin)
	}
	var closing sync.WaitGroup
	for _, m := range live {
		closing.Go(m.leave)
	}
	closing.Wait()
	cancel()
	return errors.Join(err, <-failed, <-failed, r.ledger.err())
}

// produce writes small records round-robin across all partitions.
func (r *round) produce(ctx context.Context, client *kgo.Client) error {
	ticks := time.NewTicker(produceEvery)
	defer ticks.Stop()
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks.C:
			client.Produce(ctx, &kgo.Record{Topic: topic, Partition: int32(i % r.partitions()), Value: []byte(strconv.Itoa(i))}, nil)
		}
	}
}

// watch periodically compares the group's offsets with the ledger.
func (r *round) watch(ctx context.Context, admin *kadm.Client) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(compareEvery):
		}
		if err := r.compare(ctx, admin); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

func (r *round) compare(ctx context.Context, admin *kadm.Client) error {
	before := r.ledger.snapshot()
	offsets, err := admin.FetchOffsets(ctx, group)
	if err == nil {
		r.ledger.compare(before, offsets[topic])
	}
	return err
}

// churnMembers starts the members, waits for the group to stabilize, and then applies membership changes. It returns the
// remaining members.
func (r *round) churnMembers(ctx context.Context, client *kgo.Client) (live []*member, err error) {
	for range r.members {
		m, err := r.newMember(ctx)
		if err != nil {
			return live, err
		}
		live = append(live, m)
	}
	if err := r.settle(ctx, client, live); err != nil {
		return live, err
	}
	fmt.Printf("group of %d members is stable after %v\n", len(live), time.Since(r.started).Round(100*time.Millisecond))
	random := rand.New(rand.NewPCG(r.seed, 0))
	ticks := time.NewTicker(time.Minute / time.Duration(r.changes))
	defer ticks.Stop()
	var leaving sync.WaitGroup
	defer leaving.Wait()
	for end, gone := time.Now().Add(r.length), 0; time.Now().Before(end) || len(live) < r.members; r.changed++ {
		select {
		case <-ctx.Done():
			return live, ctx.Err()
		case <-ticks.C:
		}
		if len(live) < r.members {
			m, err := r.newMember(ctx)
			if err != nil {
				return live, err
			}
			live = append(live, m)
			continue
		}
		i := random.IntN(len(live))
		m := live[i]
		live[i] = live[len(live)-1]
		live = live[:len(live)-1]
		if gone++; gone%5 == 0 {
			r.crashed++
			leaving.Go(m.crash)
		} else {
			leaving.Go(m.leave)
		}
	}
	return live, nil
}

// settle waits until the group is stable and records how long that took.
func (r *round) settle(ctx context.Context, client *kgo.Client, live []*member) error {
	begin := time.Now()
	for {
		why := r.checkStable(ctx, client, live)
		r.settled = time.Since(begin)
		if why == nil {
			return nil
		}
		if r.settled > 2*sessionTimeout {
			return fmt.Errorf("group is not stable after %v: %w", r.settled.Round(time.Second), why)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(500 * time.Millisecond):
		}
	}
}

// checkStable returns an error unless the group is stable and each partition has exactly one owner, according to both the
// broker and the members.
func (r *round) checkStable(ctx context.Context, client *kgo.Client, live []*member) error {
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = []string{group}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	g := &resp.Groups[0]
	if err := kerr.ErrorForCode(g.ErrorCode); err != nil {
		return err
	}
	if g.State != "Stable" || g.Epoch != g.AssignmentEpoch || len(g.Members) != len(live) {
		return fmt.Errorf("group is %s with group epoch %d and assignment epoch %d, and has %d of %d members",
			g.State, g.Epoch, g.AssignmentEpoch, len(g.Members), len(live))
	}
	assigned, held := make([]int, r.partitions()), make([]int, r.partitions())
	for i := range g.Members {
		for _, t := range g.Members[i].Assignment.TopicPartitions {
			for _, p := range t.Partitions {
				assigned[p]++
			}
		}
	}
	for _, m := range live {
		m.mu.Lock()
		for p := range m.owned {
			held[p]++
		}
		m.mu.Unlock()
	}
	for p := range assigned {
		if assigned[p] != 1 || held[p] != 1 {
			return fmt.Errorf("partition %d has %d owners according to the broker and %d according to the members", p, assigned[p], held[p])
		}
	}
	return nil
}
