package messages

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const shareConsumerLogger = "org.apache.kafka.tools.consumer.ConsoleShareConsumer"

// RunConsoleShareConsumer runs kafka-console-share-consumer (KIP-932).
func RunConsoleShareConsumer(env *process.Env, args []string) int {
	opts := newShareConsumerOptions()
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	consumer, err := newConsoleShareConsumer(env, opts)
	var optionErr *joptsimple.OptionError
	switch {
	case errors.As(err, &optionErr):
		return opts.parser.Stop(env, joptsimple.Usage("%s", err.Error()))
	case err != nil:
		return opts.parser.Stop(env, err)
	}

	return consumer.run(opts)
}

// consoleShareConsumer holds the state of one invocation of kafka-console-share-consumer.
type consoleShareConsumer struct {
	env           *process.Env
	props         connection.Props
	formatter     recordFormatter
	topic         string
	timeout       time.Duration // 0 means no timeout
	ackType       kgo.AckStatus // for each printed record
	rejectOnError bool
	systest       bool
	client        *connection.Client
}

func newConsoleShareConsumer(env *process.Env, opts *shareConsumerOptions) (*consoleShareConsumer, error) {
	consumer := &consoleShareConsumer{
		env:           env,
		ackType:       kgo.AckAccept,
		rejectOnError: opts.set.Has(opts.rejectOnError),
		systest:       opts.set.Has(opts.systestEvents),
	}
	switch {
	case opts.set.Has(opts.reject):
		consumer.ackType = kgo.AckReject
	case opts.set.Has(opts.release):
		consumer.ackType = kgo.AckRelease
	}

	var err error
	if consumer.props, err = opts.props(); err != nil {
		return nil, err
	}
	if consumer.formatter, err = opts.buildFormatter(env); err != nil {
		return nil, err
	}
	if consumer.topic, err = opts.set.Value(opts.topic); err != nil {
		return nil, err
	}

	if !opts.set.Has(opts.timeoutMs) {
		return consumer, nil
	}
	ms, err := opts.set.Number(opts.timeoutMs)
	if err != nil {
		return nil, err
	}
	if ms >= 0 {
		consumer.timeout = max(time.Duration(ms), 1) * time.Millisecond // --timeout-ms 0 must not mean "no timeout"
	}
	return consumer, nil
}

// run prints records until a stop condition is reached, then prints the record count.
func (c *consoleShareConsumer) run(opts *shareConsumerOptions) int {
	c.env.UntilStopped() // from here on, a signal lets the tool shut down by itself
	clientOpts, err := shareOptions(c.props)
	if err == nil {
		c.client, err = connection.New(c.env, "ShareConsumer", c.props, append(clientOpts, kgo.ConsumeTopics(c.topic))...)
	}
	if err != nil {
		c.env.LogException("ERROR", "Unknown error when running consumer: ", shareConsumerLogger, shareNotConstructed(err))
		return 1
	}

	count, err := c.consume(opts)
	_ = c.env.Flush()
	c.client.Close() // sends the acknowledgements and releases the records that were not printed
	c.env.Errln(fmt.Sprintf("Processed a total of %d messages", count))

	code := 0
	var stopped *process.SignalError
	switch {
	case errors.As(err, &stopped):
		code = process.SignalExit(stopped.Signal)
	case err != nil:
		c.env.LogException("ERROR", "Unknown error when running consumer: ", shareConsumerLogger, err)
		code = 1
	}

	if c.systest {
		c.env.Outln("shutdown_complete")
	}
	return code
}

func shareNotConstructed(cause error) error {
	return &java.Exception{Class: "org.apache.kafka.common.KafkaException", Text: "Failed to construct Kafka share consumer", Cause: cause}
}

// shareOptions converts Java share consumer properties to client options.
func shareOptions(props connection.Props) ([]kgo.Opt, error) {
	mode, err := props.OneOf("share.acquire.mode", "batch_optimized", "batch_optimized", "record_limit")
	if err != nil {
		return nil, err
	}

	numbers := connection.Numbers{Props: props}
	opts := []kgo.Opt{
		kgo.ShareGroup(props["group.id"]),
		kgo.ShareMaxRecords(int32(numbers.Int("max.poll.records", 500, 1))),
		kgo.FetchMinBytes(int32(numbers.Int("fetch.min.bytes", 1, 0))),
		kgo.FetchMaxBytes(int32(min(numbers.Int("fetch.max.bytes", 50<<20, 0), math.MaxInt32))),
		kgo.FetchMaxWait(numbers.Millis("fetch.max.wait.ms", 500)),
		kgo.MetadataMaxAge(max(numbers.Millis("metadata.max.age.ms", 300_000), time.Second)),
	}

	if mode == "record_limit" {
		opts = append(opts, kgo.ShareMaxRecordsStrict())
	}
	if rack := props["client.rack"]; rack != "" {
		opts = append(opts, kgo.Rack(rack))
	}
	if !numbers.Boolean("check.crcs", true) {
		opts = append(opts, kgo.DisableFetchCRCValidation())
	}
	return opts, numbers.Err
}

// consume prints records until a stop condition is reached. It returns their number, including those that could not be formatted,
// and an error that affects the exit code. An error of a poll is only logged.
func (c *consoleShareConsumer) consume(opts *shareConsumerOptions) (int64, error) {
	limit := int64(noMessageLimit)
	if opts.set.Has(opts.maxMessages) {
		n, err := opts.set.Number(opts.maxMessages)
		if err != nil {
			return 0, err
		}
		limit = n
	}

	for count := int64(0); ; {
		if limit != noMessageLimit && count >= limit {
			return count, nil
		}

		records, err := c.poll()
		var stopped *process.SignalError
		if errors.As(err, &stopped) {
			return count, err
		}
		if err != nil {
			c.env.LogException("ERROR", "Error processing message, terminating consumer process: ", shareConsumerLogger, err)
			return count, nil
		}

		if limit != noMessageLimit && count+int64(len(records)) >= limit {
			c.client.PauseFetchTopics(c.topic) // otherwise released records could be redelivered to this consumer immediately
		}
		var printed []*kgo.Record
		for _, r := range records {
			count++
			if err = c.print(r); err != nil {
				break
			}
			printed = append(printed, r)
			if count == limit {
				break
			}
		}

		// The output is buffered, so a record can be acknowledged only after a flush.
		if outputClosed(c.env) {
			return count - int64(len(printed)), err
		}
		for _, r := range printed {
			c.client.MarkAcks(c.ackType, r) // a record that print has rejected stays so
		}
		if err != nil {
			return count, err
		}
	}
}

// poll waits for records. It fails on a signal, after --timeout-ms, or with the result of pollError.
func (c *consoleShareConsumer) poll() ([]*kgo.Record, error) {
	stopped := c.env.UntilStopped()
	ctx, cancel := stopped, context.CancelFunc(func() {})
	if c.timeout > 0 {
		ctx, cancel = context.WithTimeout(stopped, c.timeout)
	}
	defer cancel()

	for {
		fetches := c.client.PollRecords(ctx, 0)
		if records := fetches.Records(); len(records) > 0 {
			return records, nil
		}
		if stopped.Err() != nil {
			return nil, context.Cause(stopped)
		}
		if ctx.Err() != nil {
			return nil, java.TimedOut("")
		}
		if err := pollError(fetches); err != nil {
			return nil, err
		}
	}
}

// print prints a record. On an error, the record is released and the tool exits, unless
// --reject-message-on-error is set.
func (c *consoleShareConsumer) print(r *kgo.Record) error {
	err := c.formatter.write(c.env.RawStdout(), r)
	if err == nil || !c.rejectOnError {
		return err
	}
	c.env.LogException("ERROR", "Error processing message, rejecting this message: ", shareConsumerLogger, err)
	c.client.MarkAcks(kgo.AckReject, r)
	return nil
}
