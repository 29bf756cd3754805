package messages

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunConsoleProducer runs kafka-console-producer.
func RunConsoleProducer(env *process.Env, args []string) int {
	return runConsoleProducer(env, newProducerOptions(), args)
}

func runConsoleProducer(env *process.Env, opts *producerOptions, args []string) int {
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	producer, err := openConsoleProducer(env, opts)
	var optionErr *joptsimple.OptionError
	if errors.As(err, &optionErr) {
		env.Errln(err.Error())
		return 1
	}
	if err != nil {
		env.Errln(java.ExceptionLine(err))
		return 1
	}

	return producer.run()
}

// consoleProducer sends each line of stdin as a record.
type consoleProducer struct {
	env        *process.Env
	client     *connection.Client
	reader     recordReader
	topic      string
	sync       bool
	maxBlock   time.Duration
	maxRequest int64
	waiter     *topicWaiter
	topicKnown bool // the topic has been seen at least once
}

func openConsoleProducer(env *process.Env, opts *producerOptions) (*consoleProducer, error) {
	topic, err := opts.set.Value(opts.topic)
	if err != nil {
		return nil, err
	}
	reader, err := openLineReader(env, opts, topic)
	if err != nil {
		return nil, err
	}

	props, err := opts.props()
	if err != nil {
		return nil, err
	}
	conf, err := newProducerConfig(props)
	if err != nil {
		return nil, err
	}
	client, err := connection.New(env, "Producer", props, conf.opts...)
	if err != nil {
		return nil, &java.Exception{
			Class: "org.apache.kafka.common.KafkaException", Text: "Failed to construct kafka producer\n" + err.Error(), Cause: err,
		}
	}

	return &consoleProducer{
		env:        env,
		client:     client,
		reader:     reader,
		topic:      topic,
		sync:       opts.set.Has(opts.sync),
		maxBlock:   conf.maxBlock,
		maxRequest: conf.maxRequest,
		waiter:     &topicWaiter{Client: client, create: true},
	}, nil
}

// recordReader converts a line of input to a record.
type recordReader interface {
	record(line string) (*kgo.Record, error)
}

// openLineReader creates the reader that --line-reader selects: Kafka's, under either of its class names, or one of Confluent's.
func openLineReader(env *process.Env, opts *producerOptions, topic string) (recordReader, error) {
	class, err := opts.set.Value(opts.lineReader)
	if err != nil {
		return nil, err
	}
	format, withSchema := schemaTypeOf(class, readerSuffix)
	plain := class == "org.apache.kafka.tools.LineMessageReader" || class == "kafka.tools.ConsoleProducer$LineMessageReader"
	if !withSchema && !plain {
		return nil, &java.Exception{Class: "java.lang.ClassNotFoundException", Text: class}
	}

	props, err := opts.readerProps()
	if err != nil {
		return nil, err
	}
	if withSchema {
		return newSchemaReader(env, format, topic, props)
	}
	return newLineReader(topic, props)
}

// run reads input until EOF, an error or a signal. In each case, it flushes the records read so far.
func (p *consoleProducer) run() int {
	stopped := p.env.UntilStopped()
	defer p.client.Close()
	defer func() { _ = p.client.Flush(p.env.UntilGraceExpires()) }() // runs before Close

	lines := make(chan inputLine)
	quit := make(chan struct{})
	defer close(quit)
	// Do not wait for this goroutine: reading from a terminal cannot be interrupted.
	go p.runInput(lines, quit)

	for {
		select {
		case <-stopped.Done():
			return process.ExitCode(p.env.Stopped())
		case line := <-lines:
			if line.err == io.EOF {
				return 0
			}

			err := line.err
			if err == nil {
				err = p.send(line.text)
			}
			// A signal takes precedence over the error, which it may have caused.
			if stopped.Err() != nil {
				return process.ExitCode(p.env.Stopped())
			}
			if err != nil {
				p.env.Errln(java.ExceptionLine(err))
				return 1
			}
		}
	}
}

type inputLine struct {
	text string
	err  error
}

// runInput reads lines and, on a terminal, prints a prompt before each.
func (p *consoleProducer) runInput(lines chan<- inputLine, quit <-chan struct{}) {
	in := newLineInput(p.env.Stdin)
	for {
		if p.env.Console {
			p.env.Outf(">")
			_ = p.env.Flush()
		}
		text, err := in.next()
		select {
		case lines <- inputLine{text, err}:
		case <-quit:
			return
		}
		if err != nil {
			return
		}
	}
}

// send produces one line. It returns an error only if the tool must exit.
func (p *consoleProducer) send(line string) error {
	record, err := p.reader.record(line)
	if err != nil {
		return err
	}

	if err := p.awaitTopic(); err != nil {
		return p.handleFailure(record, err)
	}
	if err := checkRecordSize(record, p.maxRequest); err != nil {
		return p.handleFailure(record, err)
	}

	if p.sync {
		if err := p.client.ProduceSync(p.env.UntilGraceExpires(), record).FirstErr(); err != nil {
			return p.handleFailure(record, err)
		}
		return nil
	}

	p.client.Produce(context.Background(), record, func(r *kgo.Record, err error) {
		if err != nil {
			_ = p.handleFailure(r, err) // the tool continues, and run notices a signal by itself
		}
	})
	return nil
}

// awaitTopic waits for the topic's metadata, as Java's send does.
func (p *consoleProducer) awaitTopic() error {
	if p.topicKnown {
		return nil
	}

	ctx, cancel := context.WithTimeout(p.env.UntilStopped(), p.maxBlock)
	defer cancel()
	err := p.waiter.wait(ctx, p.topic)
	if err != nil && ctx.Err() != nil && p.env.Stopped() == nil {
		return java.TimedOut(fmt.Sprintf("Topic %s not present in metadata after %d ms.", p.topic, p.maxBlock.Milliseconds()))
	}
	p.topicKnown = err == nil
	return err
}

// handleFailure handles a record that could not be produced. With --sync the tool exits; otherwise it logs the error and
// continues. After a signal, it only returns the signal's error.
func (p *consoleProducer) handleFailure(r *kgo.Record, err error) error {
	if stopped := p.env.Stopped(); stopped != nil {
		return stopped
	}

	err = p.client.ProduceError(r, err)
	if p.sync {
		return java.ExecutionFailed(err)
	}
	p.env.LogException("ERROR", fmt.Sprintf("Error when sending message to topic %s with key: %s, value: %s with error:",
		r.Topic, sizeText(r.Key), sizeText(r.Value)), "org.apache.kafka.clients.producer.internals.ErrorLoggingCallback", err)
	return nil
}

func sizeText(b []byte) string {
	if b == nil {
		return "null"
	}
	return fmt.Sprintf("%d bytes", len(b))
}
