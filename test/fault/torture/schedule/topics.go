package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/history"
)

// Churned is the topic that is repeatedly deleted and recreated.
const Churned = "churned"

// topicChanges returns the faults that recreate a topic, add partitions and change configs under load.
func topicChanges() []kind {
	return []kind{
		{"topics", "delete-recreate", laneAdmin, recreate},
		{"topics", "more-partitions", laneAdmin, grow},
		{"topics", "config-flip", laneAdmin, changeConfigs},
		{"topics", "delete-records", laneAdmin, deleteRecords},
	}
}

// recreate deletes and recreates the topic three times. Each incarnation gets distinct values, which must not appear in
// any other.
func recreate(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*adminTimeout)
	defer cancel()
	incarnations := 0
	for range 3 {
		if ctx.Err() != nil {
			break
		}
		if err := w.deleteTopic(limited); err != nil {
			return "", false, err
		}
		sleep(ctx, randomDuration(rng, 0, time.Second))
		if err := w.Cluster.CreateTopic(limited, w.Admin, Churned, 2, nil); err != nil {
			return "", false, err
		}
		incarnation := fmt.Sprintf("incarnation %x", rng.Uint64())
		sent, err := w.checkIncarnation(limited, incarnation)
		if err != nil {
			return "", false, err
		}
		incarnations++
		sleep(ctx, randomDuration(rng, 0, time.Duration(1+sent)*50*time.Millisecond))
	}
	return fmt.Sprintf("deleted and recreated %s %d times", Churned, incarnations), incarnations > 0, nil
}

func (w *World) deleteTopic(ctx context.Context) error {
	for {
		resp, err := w.Admin.DeleteTopic(ctx, Churned)
		if err == nil {
			err = resp.Err
		}
		if err == nil || errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// checkIncarnation writes a few records to the current incarnation and reads everything in it.
func (w *World) checkIncarnation(ctx context.Context, incarnation string) (sent int, err error) {
	client, err := w.Cluster.Client(kgo.ConsumeTopics(Churned), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.UnknownTopicRetries(-1), kgo.FetchMaxWait(200*time.Millisecond))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	const records = 20
	var all []*kgo.Record
	for i := range records {
		all = append(all, &kgo.Record{Topic: Churned, Value: fmt.Appendf(nil, "%s record %d", incarnation, i)})
	}
	for _, r := range client.ProduceSync(ctx, all...) {
		if r.Err == nil {
			sent++
		}
	}
	read := map[string]bool{}
	for len(read) < sent && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if !strings.HasPrefix(string(r.Value), incarnation) {
				w.ReportViolation("I21 topic identity: %s-%d@%d is %q, want a record of %q", Churned, r.Partition, r.Offset, r.Value, incarnation)
			}
			read[string(r.Value)] = true
		})
	}
	if len(read) < sent {
		return sent, fmt.Errorf("read only %d of %d records of %s: %w", len(read), sent, incarnation, ctx.Err())
	}
	return sent, nil
}

// grow repeatedly adds partitions to a dedicated topic.
func grow(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*adminTimeout)
	defer cancel()
	const name = "growing"
	if err := w.Cluster.CreateTopic(limited, w.Admin, name, 1, nil); err != nil {
		return "", false, err
	}
	more, n := 1+rng.IntN(4), 0
	err := retry(limited, func(ctx context.Context) error {
		resp, err := w.Admin.CreatePartitions(ctx, more, name)
		return errors.Join(err, resp.Error())
	})
	if err == nil {
		err = retry(limited, func(ctx context.Context) error {
			listed, err := w.Admin.ListTopics(ctx, name)
			n = len(listed[name].Partitions)
			return err
		})
	}
	if err != nil {
		return "", false, err
	}
	return fmt.Sprintf("%s now has %d partitions", name, n), n > 1, nil
}

// changeConfigs changes configs of the workload's topic that do not affect the checked invariants.
func changeConfigs(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), adminTimeout)
	defer cancel()
	choices := [][2]string{
		{"segment.bytes", fmt.Sprint(1<<20 + rng.IntN(1<<20))}, {"flush.messages", fmt.Sprint(1 + rng.IntN(1000))},
		{"index.interval.bytes", fmt.Sprint(rng.IntN(8192))}, {"max.message.bytes", fmt.Sprint(1<<20 + rng.IntN(1<<20))},
		{"retention.bytes", fmt.Sprint(int64(1)<<40 + rng.Int64N(1000))},
		{"segment.ms", fmt.Sprint(3_000 + rng.IntN(60_000))}, {"unclean.leader.election.enable", "false"},
	}
	one := choices[rng.IntN(len(choices))]
	err := retry(limited, func(ctx context.Context) error {
		resp, err := w.Admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{
			{Op: kadm.SetConfig, Name: one[0], Value: kadm.StringPtr(one[1])},
		}, w.Topic)
		if err == nil && len(resp) == 1 {
			err = resp[0].Err
		}
		return err
	})
	return fmt.Sprintf("%s=%s", one[0], one[1]), err == nil, err
}

// deleteRecords deletes records at the start of a partition that all consumers have passed.
func deleteRecords(ctx context.Context, w *World, rng *rand.Rand) (string, bool, error) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), adminTimeout)
	defer cancel()
	p := rng.Int32N(w.Partitions)
	before := w.ConsumedOffset(p) / 2
	if before <= 0 {
		return "", false, errSkipped
	}
	one := history.Delete{Partition: history.Partition{Topic: w.Topic, Number: p}, Before: before, Invoked: w.Now()}
	offsets := kadm.Offsets{}
	offsets.Add(kadm.Offset{Topic: w.Topic, Partition: p, At: before})
	err := retry(limited, func(ctx context.Context) error {
		resp, err := w.Admin.DeleteRecords(ctx, offsets)
		return errors.Join(err, resp.Error())
	})
	if err == nil {
		one.Outcome = history.OK
	}
	one.Ended = w.Now()
	w.History.Record(func(h *history.History) { h.Deletes = append(h.Deletes, one) })
	return fmt.Sprintf("partition %d now starts at offset %d", p, before), err == nil, err
}
