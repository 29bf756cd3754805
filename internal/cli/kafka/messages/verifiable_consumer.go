package messages

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// RunVerifiableConsumer runs kafka-verifiable-consumer.
func RunVerifiableConsumer(env *process.Env, args []string) int {
	p := newVerifiableConsumerArgs()
	return argparse.Run(p.Parser, env, args, p.plan, runVerifiableConsumer)
}

// verifiableConsumer holds the state of one invocation of kafka-verifiable-consumer.
type verifiableConsumer struct {
	*verifiableConsumerPlan
	env       *process.Env
	events    *eventWriter
	conf      *consumerConfig
	client    *connection.Client
	positions *positions
	consumed  int64
}

func runVerifiableConsumer(env *process.Env, plan *verifiableConsumerPlan) error {
	env.UntilStopped() // from here on, a signal lets the tool shut down by itself
	consumer := &verifiableConsumer{verifiableConsumerPlan: plan, env: env, events: &eventWriter{env: env}, positions: newPositions()}
	var err error
	if consumer.conf, err = newConsumerConfig(env, plan.props); err != nil {
		return err
	}
	group, err := groupOptions(plan.props)
	if err != nil {
		return java.NotConstructed("consumer", err)
	}

	// Creating the client joins the group, so this event must be printed first to precede partitions_assigned.
	consumer.events.write("startup_complete", nil)
	opts := append(append(consumer.conf.opts, group...), kgo.ConsumeTopics(plan.topic),
		kgo.OnPartitionsAssigned(consumer.onAssigned), kgo.OnPartitionsRevoked(consumer.onRevoked), kgo.OnPartitionsLost(consumer.onLost))
	if consumer.client, err = connection.New(env, "Consumer", plan.props, opts...); err != nil {
		return java.NotConstructed("consumer", err)
	}

	return consumer.run()
}

// run consumes until it has enough records, a signal arrives or an error occurs. As in Kafka's
// tool, an error is logged but the exit code is 0.
func (c *verifiableConsumer) run() error {
	err := c.consume()
	var stopped *process.SignalError
	interrupted := errors.As(err, &stopped)
	switch {
	case interrupted:
		c.events.write("shutdown_requested", nil)
	case err != nil:
		c.env.LogException("ERROR", "Error during processing, terminating consumer process: ", "org.apache.kafka.tools.VerifiableConsumer", err)
	}

	c.close()
	c.events.write("shutdown_complete", nil)
	if interrupted {
		return &process.ExitError{Code: process.SignalExit(stopped.Signal)}
	}
	// Without a signal, Kafka's tool prints this event after shutdown_complete.
	c.events.write("shutdown_requested", nil)
	return nil
}

func (c *verifiableConsumer) close() {
	ctx, cancel := context.WithTimeout(c.env.UntilGraceExpires(), c.closeTimeout)
	defer cancel()
	if c.autocommit {
		c.positions.commit(ctx, c.client.Client, c.env, c.client.Name)
	}

	// After a signal or an error, the last poll still blocks the rebalance that leaving the group requires.
	c.client.AllowRebalance()
	_ = c.client.LeaveGroupContext(ctx) // if this fails, the session timeout removes the member
	c.client.Close()
}

func (c *verifiableConsumer) consume() error {
	lastCommit := c.env.Now()
	for c.maxMessages < 0 || c.consumed < c.maxMessages {
		stopped := c.env.UntilStopped()
		ctx, cancel := context.WithTimeout(stopped, pollTimeout)
		fetches := c.client.PollRecords(ctx, c.conf.pollRecords)
		cancel()
		if stopped.Err() != nil {
			return context.Cause(stopped)
		}

		if fetches.NumRecords() == 0 {
			if err := pollError(fetches); err != nil {
				return err
			}
		} else if err := c.handleRecords(fetches); err != nil {
			return err
		}

		if now := c.env.Now(); c.autocommit && now.Sub(lastCommit) >= c.conf.commitInterval {
			c.positions.commit(c.env.UntilGraceExpires(), c.client.Client, c.env, c.client.Name)
			lastCommit = now
		}
		c.client.AllowRebalance()
	}
	return nil
}

type recordsEvent struct {
	clusterinfo.TopicPartition
	Count     int   `json:"count"`
	MinOffset int64 `json:"minOffset"`
	MaxOffset int64 `json:"maxOffset"`
}

// handleRecords prints an event for the polled records, up to the maximum count, and commits them unless auto-commit is
// enabled.
func (c *verifiableConsumer) handleRecords(fetches kgo.Fetches) error {
	summaries := []recordsEvent{} // not nil, which would be printed as null
	offsets := map[string]map[int32]kgo.EpochOffset{}
	fetches.EachPartition(func(partition kgo.FetchTopicPartition) {
		records := partition.Records
		if c.maxMessages >= 0 {
			records = records[:min(int64(len(records)), c.maxMessages-c.consumed)]
		}
		if len(records) == 0 {
			return
		}

		last := records[len(records)-1]
		tp := clusterinfo.TopicPartition{Topic: partition.Topic, Partition: partition.Partition}
		summaries = append(summaries, recordsEvent{TopicPartition: tp, Count: len(records), MinOffset: records[0].Offset, MaxOffset: last.Offset})

		if offsets[partition.Topic] == nil {
			offsets[partition.Topic] = map[int32]kgo.EpochOffset{}
		}
		offsets[partition.Topic][partition.Partition] = kgo.EpochOffset{Epoch: -1, Offset: last.Offset + 1}
		c.positions.advance(last)

		if c.verbose {
			c.printRecords(records)
		}
		c.consumed += int64(len(records))
	})

	// As in Kafka's tool, the count includes the polled records beyond --max-messages.
	c.events.write("records_consumed", struct {
		Count      int            `json:"count"`
		Partitions []recordsEvent `json:"partitions"`
	}{fetches.NumRecords(), summaries})

	if c.autocommit {
		return nil
	}
	return c.commit(offsets)
}

func (c *verifiableConsumer) printRecords(records []*kgo.Record) {
	for _, r := range records {
		c.events.write("record_data", recordEvent(r))
	}
}

func recordEvent(r *kgo.Record) any {
	return struct {
		Key   jsonText `json:"key"`
		Value jsonText `json:"value"`
		clusterinfo.TopicPartition
		Offset int64 `json:"offset"`
	}{jsonText{r.Key}, jsonText{r.Value}, clusterinfo.TopicPartition{Topic: r.Topic, Partition: r.Partition}, r.Offset}
}

type commitEvent struct {
	clusterinfo.TopicPartition
	Offset int64 `json:"offset"`
}

// commit commits offsets and prints the result. It returns an error only if the member has been fenced.
func (c *verifiableConsumer) commit(offsets map[string]map[int32]kgo.EpochOffset) error {
	var failed error
	ctx := kgo.PreCommitFnContext(c.env.UntilGraceExpires(), withoutMetadata)
	c.client.CommitOffsetsSync(ctx, offsets, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error) {
		failed = commitFailure(resp, err)
	})

	var exception *java.Exception
	if errors.As(failed, &exception) && exception.Class == java.ErrorsPackage+"FencedInstanceIdException" {
		return failed
	}

	event := struct {
		Offsets []commitEvent `json:"offsets"`
		Error   string        `json:"error,omitempty"`
		Success bool          `json:"success"`
	}{Offsets: []commitEvent{}, Success: failed == nil}
	if failed != nil {
		event.Error = failed.Error()
	}
	for topic, partitions := range offsets {
		for id, at := range partitions {
			event.Offsets = append(event.Offsets, commitEvent{clusterinfo.TopicPartition{Topic: topic, Partition: id}, at.Offset})
		}
	}
	slices.SortFunc(event.Offsets, func(a, b commitEvent) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})

	c.events.write("offsets_committed", event)
	return nil
}

// commitFailure returns the first error of a commit.
func commitFailure(resp *kmsg.OffsetCommitResponse, err error) error {
	if known, ok := java.AsBrokerError(err); ok {
		return known
	}
	if err != nil || resp == nil {
		return err
	}

	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, java.BrokerError(p.ErrorCode, nil))
		}
	}
	return err
}

func (c *verifiableConsumer) onAssigned(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	c.partitionsEvent("partitions_assigned", partitions)
}

func (c *verifiableConsumer) onRevoked(ctx context.Context, cl *kgo.Client, partitions map[string][]int32) {
	if c.autocommit {
		// c.client may not be set yet, so its name is rebuilt here.
		c.positions.commit(ctx, cl, c.env, "[Consumer clientId="+connection.ClientLabel("Consumer", c.props)+"]")
	}
	c.onLost(ctx, cl, partitions)
}

// onLost prints the same event as onRevoked, matching the default onPartitionsLost of a Java listener.
func (c *verifiableConsumer) onLost(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	c.positions.forget(partitions)
	c.partitionsEvent("partitions_revoked", partitions)
}

func (c *verifiableConsumer) partitionsEvent(name string, partitions map[string][]int32) {
	list := []clusterinfo.TopicPartition{}
	for topic, ids := range partitions {
		for _, id := range ids {
			list = append(list, clusterinfo.TopicPartition{Topic: topic, Partition: id})
		}
	}

	slices.SortFunc(list, clusterinfo.ComparePartitions)
	c.events.write(name, struct {
		Partitions []clusterinfo.TopicPartition `json:"partitions"`
	}{list})
}
