package messages

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const consoleConsumerLogger = "org.apache.kafka.tools.consumer.ConsoleConsumer"

// RunConsoleConsumer runs kafka-console-consumer.
func RunConsoleConsumer(env *process.Env, args []string) int {
	return runConsoleConsumer(env, newConsumerOptions(), args)
}

func runConsoleConsumer(env *process.Env, opts *consumerOptions, args []string) int {
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	plan, err := newConsumerPlan(env, opts)
	var optionErr *joptsimple.OptionError
	switch {
	case errors.As(err, &optionErr):
		return opts.parser.Stop(env, joptsimple.Usage("%s", err.Error()))
	case err != nil:
		return opts.parser.Stop(env, err)
	}

	consumer, err := openConsoleConsumer(env, plan)
	if err != nil {
		env.LogException("ERROR", "Unknown error when running consumer: ", consoleConsumerLogger, err)
		return 1
	}

	return consumer.run(opts)
}

// consumerPlan is a parsed command line of kafka-console-consumer.
type consumerPlan struct {
	props       connection.Props
	formatter   recordFormatter
	topic       string // either topic or include is set
	include     string
	partition   *int32        // nil means consuming in a group
	startOffset int64         // applies to partition; may be adminclient.EarliestOffset or LatestOffset
	timeout     time.Duration // 0 means no timeout
	skipOnError bool
	systest     bool
}

func newConsumerPlan(env *process.Env, opts *consumerOptions) (*consumerPlan, error) {
	plan := &consumerPlan{skipOnError: opts.set.Has(opts.skipOnError), systest: opts.set.Has(opts.systestEvents)}
	var err error
	if plan.props, err = opts.props(env); err != nil {
		return nil, err
	}

	if plan.startOffset, err = opts.startOffset(); err != nil {
		return nil, err
	}

	if opts.set.Has(opts.timeoutMs) {
		ms, err := opts.set.Number(opts.timeoutMs)
		if err != nil {
			return nil, err
		}
		if ms >= 0 {
			plan.timeout = max(time.Duration(ms), 1) * time.Millisecond // --timeout-ms 0 must not mean "no timeout"
		}
	}

	if plan.formatter, err = opts.buildFormatter(env); err != nil {
		return nil, err
	}

	if plan.topic, err = opts.set.Value(opts.topic); err != nil {
		return nil, err
	}
	if plan.include, err = opts.set.Value(opts.include); err != nil {
		return nil, err
	}

	if opts.set.Has(opts.partition) {
		id, err := opts.set.Number(opts.partition)
		if err != nil {
			return nil, err
		}
		partition := int32(id)
		plan.partition = &partition
	}

	return plan, nil
}

// run prints records until a stop condition is reached, then prints the record count.
func (c *consoleConsumer) run(opts *consumerOptions) int {
	count, err := c.consume(opts)
	_ = c.env.Flush()
	c.close()
	c.env.Errln(fmt.Sprintf("Processed a total of %d messages", count))

	code := 0
	var stopped *process.SignalError
	switch {
	case errors.As(err, &stopped):
		code = process.SignalExit(stopped.Signal)
	case err != nil:
		c.env.LogException("ERROR", "Unknown error when running consumer: ", consoleConsumerLogger, err)
		return 1
	}

	if c.plan.systest {
		c.env.Outln("shutdown_complete")
	}
	return code
}

// outputClosed flushes the output and reports whether the reader has closed it.
func outputClosed(env *process.Env) bool {
	if err := env.Flush(); err != nil {
		env.Errln("Unable to write to standard out, closing consumer.")
		return true
	}
	return false
}

// print writes a record. An error ends the tool, unless --skip-message-on-error is set.
func (c *consoleConsumer) print(r *kgo.Record) error {
	err := c.plan.formatter.write(c.env.RawStdout(), r)
	if err != nil && c.plan.skipOnError {
		c.env.LogException("ERROR", "Error processing message, skipping this message: ", consoleConsumerLogger, err)
		return nil
	}
	return err
}
