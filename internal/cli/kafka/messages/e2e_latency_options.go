package messages

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const e2eAbout = "This tool measures end-to-end latency in Kafka by sending messages and timing their reception."

// e2eOptions are the options of kafka-e2e-latency.
type e2eOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, topic, records, acks, recordSize         *joptsimple.Option
	keySize, headerKeySize, headerSize, headers, config *joptsimple.Option
}

func newE2EOptions() *e2eOptions {
	p := joptsimple.NewParser()
	o := &e2eOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server",
		"REQUIRED: The Kafka broker list string in the form HOST1:PORT1,HOST2:PORT2.").WithRequired("bootstrap-server")
	o.topic = p.Accepts("topic", "REQUIRED: The topic to use for the test.").WithRequired("topic-name")
	o.records = p.Accepts("num-records", "REQUIRED: The number of messages to send.").WithRequired("count").OfType("Integer")
	o.acks = p.Accepts("producer-acks", "REQUIRED: Producer acknowledgements. Must be '1' or 'all'.").WithRequired("producer-acks")
	o.recordSize = p.Accepts("record-size", "REQUIRED: The size of each message payload in bytes.").WithRequired("bytes").OfType("Integer")
	o.keySize = p.Accepts("record-key-size", "Optional: The size of the message key in bytes. If not set, messages are sent without a key.").
		WithOptional("bytes").OfType("Integer").DefaultsTo("0")
	o.headerKeySize = p.Accepts("record-header-key-size",
		"Optional: The size of the message header key in bytes. Used together with record-header-size.").
		WithOptional("bytes").OfType("Integer").DefaultsTo("0")
	o.headerSize = p.Accepts("record-header-size", "Optional: The size of message header value in bytes. Use -1 for null header value.").
		WithOptional("bytes").OfType("Integer").DefaultsTo("0")
	o.headers = p.Accepts("num-headers", "Optional: The number of headers to include in each message.").
		WithOptional("count").OfType("Integer").DefaultsTo("0")
	o.config = p.Accepts("command-config", "Optional: A property file for Kafka producer/consumer/admin client configuration.").
		WithOptional("config-file")
	return o
}

// e2ePlan is a parsed command line of kafka-e2e-latency.
type e2ePlan struct {
	topic, bootstrap, acks    string
	records, recordSize       int64
	keySize, headers          int64
	headerKeySize, headerSize int64 // a headerSize of -1 means a null value
	props                     connection.Props
}

// namedArgs converts the positional arguments of versions up to 4.1 to options.
func namedArgs(env *process.Env, args []string) ([]string, error) {
	names := []string{"--bootstrap-server", "--topic", "--num-records", "--producer-acks", "--record-size", "--command-config"}
	if len(args) == 0 {
		return args, nil
	}
	// A command line that has one of these options is not positional.
	for _, arg := range args {
		if slices.Contains(names, arg) || arg == "--help" || arg == "--version" {
			return args, nil
		}
	}

	if len(args) != 5 && len(args) != 6 {
		return nil, process.Terse(fmt.Sprintf("Invalid number of arguments. Expected 5 or 6 positional arguments, but got %d. "+
			"Usage: bootstrap-server topic num-records producer-acks record-size [optional] command-config", len(args)))
	}

	env.Outln("WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. " +
		"Please use named arguments instead: " +
		"--bootstrap-server, --topic, --num-records, --producer-acks, --record-size, --command-config")
	var named []string
	for i, arg := range args {
		named = append(named, names[i], arg)
	}
	return named, nil
}

func (o *e2eOptions) plan(env *process.Env, args []string) (*e2ePlan, error) {
	if err := o.parser.HelpOrVersion(env, args, o.set, e2eAbout); err != nil {
		return nil, err
	}
	if err := joptsimple.RequireOptions(o.set, o.bootstrap, o.topic, o.records, o.acks, o.recordSize); err != nil {
		return nil, err
	}

	plan := &e2ePlan{}
	if err := o.readTexts(plan); err != nil {
		return nil, err
	}
	if plan.acks != "1" && plan.acks != "all" {
		return nil, joptsimple.Usage("Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. " +
			"Please use '1' or 'all'.")
	}

	for _, number := range []struct {
		opt    *joptsimple.Option
		value  *int64
		lowest int64
		must   string
	}{
		{o.records, &plan.records, 1, "a positive integer."},
		{o.recordSize, &plan.recordSize, 0, "a non-negative integer."},
		{o.keySize, &plan.keySize, 0, "a non-negative integer."},
		{o.headerKeySize, &plan.headerKeySize, 0, "a non-negative integer."},
		{o.headerSize, &plan.headerSize, -1, "a non-negative integer or -1 for null header value."},
		{o.headers, &plan.headers, 0, "a non-negative integer."},
	} {
		var err error
		if *number.value, err = o.set.Number(number.opt); err != nil {
			return nil, err
		}
		if *number.value < number.lowest {
			return nil, joptsimple.Usage("Value for --%s must be %s", number.opt.Name, number.must)
		}
	}

	var err error
	plan.props, err = connection.LoadPropsOption(o.set, o.config)
	return plan, err
}

func (o *e2eOptions) readTexts(p *e2ePlan) error {
	for opt, text := range map[*joptsimple.Option]*string{o.topic: &p.topic, o.bootstrap: &p.bootstrap, o.acks: &p.acks} {
		var err error
		if *text, err = o.set.Value(opt); err != nil {
			return err
		}
	}
	return nil
}
