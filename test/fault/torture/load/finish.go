package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/history"
)

// finishTimeout is the timeout for the last requests and the final read.
const finishTimeout = 90 * time.Second

// Finish fetches the groups' committed offsets and reads the entire topic with a new client. All producers must have
// stopped.
func (l *Load) Finish() error {
	client := l.client(kgo.RequestRetries(3))
	defer client.Close()
	admin := kadm.NewClient(client)
	deadline := time.Now().Add(finishTimeout)
	for _, group := range l.committing() {
		for !l.requestCommitted(admin, group) {
			if time.Now().After(deadline) {
				return fmt.Errorf("failed to fetch the committed offsets of group %s", group)
			}
			time.Sleep(200 * time.Millisecond)
		}
	}
	ends, err := l.finalEndOffsets(admin)
	if err != nil {
		return err
	}
	return errors.Join(l.recordFinalState(admin), l.readAll(ends), l.finishTransactions(admin))
}

func (l *Load) finalEndOffsets(admin *kadm.Client) (map[int32]int64, error) {
	for deadline := time.Now().Add(finishTimeout); ; time.Sleep(200 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		listed, err := admin.ListEndOffsets(ctx, l.Topic)
		cancel()
		if err = errors.Join(err, listed.Error()); err == nil {
			ends := map[int32]int64{}
			for p, o := range listed[l.Topic] {
				ends[p] = o.Offset
			}
			return ends, nil
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("failed to list the final end offsets: %w", err)
		}
	}
}

// readAll reads everything up to the given end offsets.
func (l *Load) readAll(ends map[int32]int64) error {
	client := l.client(kgo.ConsumePartitions(l.startAt(kgo.NewOffset().AtStart())), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxWait(500*time.Millisecond))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), finishTimeout)
	defer cancel()
	for next := map[int32]int64{}; !reached(next, ends); {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("final read stopped at offsets %v of %v: %w", next, ends, fetches.Err())
		}
		fetches.EachRecord(func(r *kgo.Record) {
			next[r.Partition] = r.Offset + 1
			l.H.Final = append(l.H.Final, history.Poll{
				Partition: l.partitionOf(r.Partition), Consumer: "final read", Offset: r.Offset, Epoch: r.LeaderEpoch,
				Value: string(r.Value), At: l.now(),
			})
		})
	}
	return nil
}

func reached(next, ends map[int32]int64) bool {
	for p, end := range ends {
		if next[p] < end {
			return false
		}
	}
	return true
}
