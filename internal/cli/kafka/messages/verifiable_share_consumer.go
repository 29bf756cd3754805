package messages

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// RunVerifiableShareConsumer runs kafka-verifiable-share-consumer (KIP-932).
func RunVerifiableShareConsumer(env *process.Env, args []string) int {
	p := newVerifiableShareConsumerArgs()
	return argparse.Run(p.Parser, env, args, p.plan, runVerifiableShareConsumer)
}

// verifiableShareConsumer holds the state of one invocation of kafka-verifiable-share-consumer.
type verifiableShareConsumer struct {
	*verifiableShareConsumerPlan
	env    *process.Env
	events *eventWriter
	client *connection.Client

	acknowledged int64
	// renewed holds the records that are redelivered without a fetch. nextAck holds, for each of them, the pattern index of its next
	// acknowledgement.
	renewed []*kgo.Record
	nextAck map[recordPosition]int

	mu       sync.Mutex
	rejected map[clusterinfo.TopicPartition]error // acknowledgements rejected by the broker since the last flush
}

type recordPosition struct {
	clusterinfo.TopicPartition
	offset int64
}

func runVerifiableShareConsumer(env *process.Env, plan *verifiableShareConsumerPlan) error {
	env.UntilStopped() // from here on, a signal lets the tool shut down by itself
	consumer := &verifiableShareConsumer{
		verifiableShareConsumerPlan: plan,
		env:                         env,
		events:                      &eventWriter{env: env},
		nextAck:                     map[recordPosition]int{},
		rejected:                    map[clusterinfo.TopicPartition]error{},
	}

	opts, err := shareOptions(plan.props)
	if err != nil {
		return shareNotConstructed(err)
	}
	admin, err := adminclient.New(env, maps.Clone(plan.props), plan.props["bootstrap.servers"])
	if err != nil {
		return err
	}
	defer admin.Close()

	consumer.events.write("startup_complete", nil)
	if err = consumer.setResetStrategy(admin); err == nil {
		// Creating the client joins the group, so its offset reset strategy must already be set.
		opts = append(opts, kgo.ConsumeTopics(plan.topic), kgo.ShareAckCallback(consumer.onAcknowledged))
		if consumer.client, err = connection.New(env, "ShareConsumer", plan.props, opts...); err != nil {
			return shareNotConstructed(err)
		}
		err = consumer.consume()
	}
	return consumer.end(err)
}

// end closes the client. As in Kafka's tool, an error is logged but the exit code is 0.
func (c *verifiableShareConsumer) end(err error) error {
	if errors.Is(err, context.Canceled) && c.env.Stopped() != nil { // the signal arrived during a request
		err = context.Cause(c.env.UntilStopped())
	}

	var stopped *process.SignalError
	interrupted := errors.As(err, &stopped)
	switch {
	case interrupted:
		c.events.write("shutdown_requested", nil)
	case err != nil:
		c.env.LogException("ERROR", "Error during processing, terminating share consumer process: ",
			"org.apache.kafka.tools.VerifiableShareConsumer", err)
	}

	if c.client != nil {
		c.client.Close()
	}
	c.events.write("shutdown_complete", nil)

	if interrupted {
		return &process.ExitError{Code: process.SignalExit(stopped.Signal)}
	}
	c.events.write("shutdown_requested", nil)
	return nil
}

// setResetStrategy configures the group's offset reset strategy, if one was given.
func (c *verifiableShareConsumer) setResetStrategy(admin *adminclient.Client) error {
	if c.reset == "" {
		return nil
	}
	if c.reset != "earliest" && c.reset != "latest" {
		return java.IllegalArgument("Unknown auto offset reset strategy: " + c.reset)
	}

	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeGroupConfig, c.props["group.id"]
	resource.Configs = []kmsg.IncrementalAlterConfigsRequestResourceConfig{
		{Name: "share.auto.offset.reset", Op: kmsg.IncrementalAlterConfigOpSet, Value: &c.reset},
	}
	if err := admin.AlterConfigs(resource); err != nil {
		return err
	}

	c.events.write("offset_reset_strategy_set", struct {
		Strategy string `json:"offsetResetStrategy"`
	}{c.reset})
	return nil
}

// consume processes records until enough have been acknowledged. Renewed records come before the next poll.
func (c *verifiableShareConsumer) consume() error {
	for c.maxMessages < 0 || c.acknowledged < c.maxMessages {
		records := c.renewed
		c.renewed = nil
		if len(records) == 0 {
			stopped := c.env.UntilStopped()
			ctx, cancel := context.WithTimeout(stopped, pollTimeout)
			fetches := c.client.PollRecords(ctx, 0)
			cancel()
			if stopped.Err() != nil {
				return context.Cause(stopped)
			}
			if records = fetches.Records(); len(records) == 0 {
				if err := pollError(fetches); err != nil {
					return err
				}
				continue
			}
		}

		if err := c.handleRecords(records); err != nil {
			return err
		}
	}
	return nil
}

// offsetsEvent holds the offsets of a partition in the records_consumed and offsets_acknowledged events.
type offsetsEvent struct {
	clusterinfo.TopicPartition
	Count   int     `json:"count"`
	Offsets []int64 `json:"offsets"`
}

// ackCounts counts acknowledgements by type. The fields are in the iteration order of Java's HashMap.
type ackCounts struct {
	Accept  int `json:"ACCEPT,omitempty"`
	Reject  int `json:"REJECT,omitempty"`
	Renew   int `json:"RENEW,omitempty"`
	Release int `json:"RELEASE,omitempty"`
}

func (n *ackCounts) add(status kgo.AckStatus) {
	switch status {
	case kgo.AckAccept:
		n.Accept++
	case kgo.AckReject:
		n.Reject++
	case kgo.AckRenew:
		n.Renew++
	case kgo.AckRelease:
		n.Release++
	}
}

// handleRecords prints the polled records and acknowledges them. Acknowledgements are sent immediately in every mode; the
// modes of Kafka's tool differ only in which Java client call sends them.
func (c *verifiableShareConsumer) handleRecords(records []*kgo.Record) error {
	offsets := map[clusterinfo.TopicPartition][]int64{}
	counts := map[clusterinfo.TopicPartition]*ackCounts{}

	for _, record := range records {
		tp := clusterinfo.TopicPartition{Topic: record.Topic, Partition: record.Partition}
		if c.verbose {
			c.events.write("record_data", recordEvent(record))
		}

		if counts[tp] == nil {
			counts[tp] = &ackCounts{}
		}

		status := c.nextAckType(recordPosition{tp, record.Offset})
		c.client.MarkAcks(status, record)
		offsets[tp] = append(offsets[tp], record.Offset)
		if status == kgo.AckRenew {
			c.renewed = append(c.renewed, record)
		}
		counts[tp].add(status)
	}

	c.events.write("records_consumed", struct {
		Count      int            `json:"count"`
		Partitions []offsetsEvent `json:"partitions"`
	}{len(records), offsetsEvents(offsets)})

	if err := c.client.FlushAcks(c.env.UntilGraceExpires()); err != nil {
		return err
	}
	c.reportAcks(offsets, counts)
	return nil
}

// nextAckType returns the acknowledgement type for a record: the pattern entry selected by its offset or, after a renewal, the
// next entry. It remembers a renewal for the next call.
func (c *verifiableShareConsumer) nextAckType(at recordPosition) kgo.AckStatus {
	if len(c.pattern) == 0 {
		return kgo.AckAccept
	}

	i, again := c.nextAck[at]
	if !again {
		i = int(at.offset % int64(len(c.pattern)))
	}

	delete(c.nextAck, at)
	if c.pattern[i] == kgo.AckRenew {
		c.nextAck[at] = (i + 1) % len(c.pattern)
	}
	return c.pattern[i]
}

// onAcknowledged records the acknowledgements that the broker rejected.
func (c *verifiableShareConsumer) onAcknowledged(_ *kgo.Client, results kgo.ShareAckResults) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range results {
		if r.Err != nil {
			c.rejected[clusterinfo.TopicPartition{Topic: r.Topic, Partition: r.Partition}] = r.Err
		}
	}
}

// reportAcks prints one event for all accepted acknowledgements, and one for each partition whose acknowledgements were rejected.
// It removes those partitions from offsets, and adds the accepted ones to c.acknowledged.
func (c *verifiableShareConsumer) reportAcks(
	offsets map[clusterinfo.TopicPartition][]int64, counts map[clusterinfo.TopicPartition]*ackCounts,
) {
	c.mu.Lock()
	rejected := c.rejected
	c.rejected = map[clusterinfo.TopicPartition]error{}
	c.mu.Unlock()

	type event struct {
		Count      int            `json:"count"`
		Partitions []offsetsEvent `json:"partitions"`
		Error      string         `json:"error,omitempty"`
		Success    bool           `json:"success"`
		Types      *ackCounts     `json:"ackTypeCounts,omitempty"`
	}

	for tp, err := range rejected {
		if known, ok := java.AsBrokerError(err); ok {
			err = known
		}
		if acked := offsets[tp]; len(acked) > 0 {
			c.events.write("offsets_acknowledged", event{
				Count: len(acked), Partitions: offsetsEvents(map[clusterinfo.TopicPartition][]int64{tp: acked}), Error: err.Error(),
			})
			delete(offsets, tp)
		}
	}
	if len(offsets) == 0 {
		return
	}

	accepted := event{Partitions: offsetsEvents(offsets), Success: true}
	if len(c.pattern) > 0 {
		accepted.Types = &ackCounts{}
	}
	for tp, acked := range offsets {
		accepted.Count += len(acked)
		if n := counts[tp]; accepted.Types != nil {
			accepted.Types.Accept += n.Accept
			accepted.Types.Reject += n.Reject
			accepted.Types.Renew += n.Renew
			accepted.Types.Release += n.Release
		}
	}

	c.events.write("offsets_acknowledged", accepted)
	c.acknowledged += int64(accepted.Count)
}

func offsetsEvents(offsets map[clusterinfo.TopicPartition][]int64) []offsetsEvent {
	events := make([]offsetsEvent, 0, len(offsets))
	for tp, list := range offsets {
		events = append(events, offsetsEvent{tp, len(list), list})
	}

	slices.SortFunc(events, func(a, b offsetsEvent) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return events
}
