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

func runConsoleConsumer(env *process.Env, o *consumerOptions, args []string) int {
	if err := o.parse(env, args); err != nil {
		return o.parser.Stop(env, err)
	}

	plan, err := newConsumerPlan(env, o)
	var wrong *joptsimple.OptionError
	switch {
	case errors.As(err, &wrong):
		return o.parser.Stop(env, joptsimple.Usage("%s", err.Error()))
	case err != nil:
		return o.parser.Stop(env, err)
	}

	c, err := openConsoleConsumer(env, plan)
	if err != nil {
		env.LogException("ERROR", "Unknown error when running consumer: ", consoleConsumerLogger, err)
		return 1
	}

	return c.run(o)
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

func newConsumerPlan(env *process.Env, o *consumerOptions) (*consumerPlan, error) {
	p := &consumerPlan{skipOnError: o.set.Has(o.skipOnError), systest: o.set.Has(o.systestEvents)}
	var err error
	if p.props, err = o.props(env); err != nil {
		return nil, err
	}

	if p.startOffset, err = o.startOffset(); err != nil {
		return nil, err
	}

	if o.set.Has(o.timeoutMs) {
		ms, err := o.set.Number(o.timeoutMs)
		if err != nil {
			return nil, err
		}
		if ms >= 0 {
			p.timeout = max(time.Duration(ms), 1) * time.Millisecond // --timeout-ms 0 must not mean "no timeout"
		}
	}

	if p.formatter, err = o.read(env); err != nil {
		return nil, err
	}

	if p.topic, err = o.set.Value(o.topic); err != nil {
		return nil, err
	}
	if p.include, err = o.set.Value(o.include); err != nil {
		return nil, err
	}

	if o.set.Has(o.partition) {
		id, err := o.set.Number(o.partition)
		if err != nil {
			return nil, err
		}
		partition := int32(id)
		p.partition = &partition
	}

	return p, nil
}

// run prints records until a stop condition is reached, then prints the record count.
func (c *consoleConsumer) run(o *consumerOptions) int {
	count, err := c.consume(o)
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
func (c *consoleConsumer) outputClosed() bool {
	if err := c.env.Flush(); err != nil {
		c.env.Errln("Unable to write to standard out, closing consumer.")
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
