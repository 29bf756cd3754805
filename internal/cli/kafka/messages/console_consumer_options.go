package messages

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// consumerOptions are the options of kafka-console-consumer.
type consumerOptions struct {
	formatterOptions
	parser *joptsimple.Parser

	topic, include, whitelist, partition, offset *joptsimple.Option
	consumerProperty, commandProperty, oldConfig *joptsimple.Option
	commandConfig, fromBeginning, maxMessages    *joptsimple.Option
	timeoutMs, skipOnError, bootstrap            *joptsimple.Option
	systestEvents, isolation, groupOpt           *joptsimple.Option
}

const consumerAbout = "This tool helps to read data from Kafka topics and outputs it to standard output."

func newConsumerOptions() *consumerOptions {
	p := joptsimple.NewParser()
	o := &consumerOptions{parser: p}
	o.topic = p.Accepts("topic", "The topic to consume from.").WithRequired("topic")
	o.include = p.Accepts("include", "Regular expression specifying list of topics to include for consumption.").
		WithRequired("Java regex (String)")
	o.whitelist = p.AcceptsOld("whitelist").WithRequired("")
	o.partition = p.Accepts("partition", "The partition to consume from. "+
		"Consumption starts from the end of the partition unless '--offset' is specified.").WithRequired("partition").OfType("Integer")
	o.offset = p.Accepts("offset", "The offset to consume from (a non-negative number), or 'earliest' which means "+
		"from beginning, or 'latest' which means from end").WithRequired("consume offset").DefaultsTo("latest")
	o.consumerProperty = p.Accepts("consumer-property", "(DEPRECATED) Consumer config properties in the form key=value. "+
		"This option will be removed in a future version. Use --command-property instead.").WithRequired("consumer_prop")
	o.commandProperty = p.Accepts("command-property", "Consumer config properties in the form key=value.").WithRequired("consumer_prop")
	o.oldConfig = p.Accepts("consumer.config",
		"(DEPRECATED) Consumer config properties file. Note that [command-property] takes precedence over this config. "+
			"This option will be removed in a future version. Use --command-config instead.").WithRequired("config file")
	o.commandConfig = p.Accepts("command-config",
		"Consumer config properties file. Note that [command-property] takes precedence over this config.").WithRequired("config file")
	o.acceptFormatter(p, "The name of a class to use for formatting kafka messages for display.", formatterPropertyText)
	o.acceptReading(p)
	return o
}

func (o *consumerOptions) acceptReading(p *joptsimple.Parser) {
	o.fromBeginning = p.Accepts("from-beginning",
		"If the consumer does not already have an established offset to consume from, start with the earliest message "+
			"present in the log rather than the latest message.")
	o.maxMessages = p.Accepts("max-messages", "The maximum number of messages to consume before exiting. "+
		"If not set, consumption is continual.").WithRequired("num_messages").OfType("Integer")
	o.timeoutMs = p.Accepts("timeout-ms",
		"If specified, exit if no message is available for consumption for the specified interval.").WithRequired("timeout_ms").OfType("Long")
	o.skipOnError = p.Accepts("skip-message-on-error", "If there is an error when processing a message, skip it instead of halt.")
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The server(s) to connect to.").WithRequired("server to connect to")
	o.systestEvents = p.Accepts("enable-systest-events",
		"Log lifecycle events of the consumer in addition to logging consumed messages. (This is specific for system tests.)")
	o.isolation = p.Accepts("isolation-level",
		"Set to read_committed in order to filter out transactional messages which are not committed. "+
			"Set to read_uncommitted to read all messages.").WithRequired("").DefaultsTo("read_uncommitted")
	o.groupOpt = p.Accepts("group", "The consumer group id of the consumer.").WithRequired("consumer group id")
}

// parse parses a command line and reports the errors that Kafka's tool detects before reading any file.
func (o *consumerOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, consumerAbout); err != nil {
		return err
	}

	set := o.set
	if !set.Has(o.include) && set.Has(o.whitelist) {
		o.include = o.whitelist
	}
	if err := joptsimple.RequireOneOf(set, o.topic, o.include); err != nil {
		return err
	}

	switch {
	case set.Has(o.partition) && !set.Has(o.topic):
		return joptsimple.Usage("The topic is required when partition is specified.")
	case set.Has(o.partition) && set.Has(o.fromBeginning) && set.Has(o.offset):
		return joptsimple.Usage("Options from-beginning and offset cannot be specified together.")
	case !set.Has(o.partition) && set.Has(o.offset):
		return joptsimple.Usage("The partition is required when offset is specified.")
	}

	if err := joptsimple.RequireOptions(set, o.bootstrap); err != nil {
		return err
	}

	switch {
	case set.Has(o.consumerProperty) && set.Has(o.commandProperty):
		return joptsimple.Usage("Options --consumer-property and --command-property cannot be specified together.")
	case set.Has(o.oldConfig) && set.Has(o.commandConfig):
		return joptsimple.Usage("Options --consumer.config and --command-config cannot be specified together.")
	}

	o.replaceOld(env)
	return nil
}

// replaceOld warns about deprecated options, and makes the fields of their replacements refer to them.
func (o *consumerOptions) replaceOld(env *process.Env) {
	if o.set.Has(o.consumerProperty) {
		env.Outln("Option --consumer-property is deprecated and will be removed in a future version. Use --command-property instead.")
		o.commandProperty = o.consumerProperty
	}
	if o.set.Has(o.oldConfig) {
		env.Outln("Option --consumer.config is deprecated and will be removed in a future version. Use --command-config instead.")
		o.commandConfig = o.oldConfig
	}
}

// props returns the consumer's properties.
func (o *consumerOptions) props(env *process.Env) (connection.Props, error) {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return nil, err
	}

	// The group IDs are compared before Merge overwrites the one from the file.
	extra := joptsimple.ParseKeyValues(o.set.All(o.commandProperty))
	group, err := o.group(props, extra)
	if err != nil {
		return nil, err
	}
	props.Merge(extra)

	if err := o.applyResetPolicy(env, props); err != nil {
		return nil, err
	}

	if props["bootstrap.servers"], err = o.set.Value(o.bootstrap); err != nil {
		return nil, err
	}
	props.OrDefault("client.id", "console-consumer")
	if err := props.MergeOption("isolation.level", o.set, o.isolation); err != nil {
		return nil, err
	}

	if group == "" {
		// Do not leave committed offsets behind for a generated group that will never be used again.
		group = fmt.Sprintf("console-consumer-%d", env.Random(100000))
		props.OrDefault("enable.auto.commit", "false")
	}
	props["group.id"] = group
	return props, nil
}

// group returns the group ID, or "" if none is given. If it is given more than once, all values must be the same.
func (o *consumerOptions) group(file, extra connection.Props) (string, error) {
	var ids []string
	if o.set.Has(o.groupOpt) {
		id, err := o.set.Value(o.groupOpt)
		if err != nil {
			return "", err
		}
		ids = append(ids, id)
	}

	for _, props := range []connection.Props{file, extra} {
		if id, ok := props["group.id"]; ok && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}

	if len(ids) > 1 {
		return "", joptsimple.Usage("The group ids provided in different places (directly using '--group', "+
			"via '--consumer-property', or via '--consumer.config') do not match. Detected group ids: '%s'", strings.Join(ids, "', '"))
	}
	if len(ids) == 1 && o.set.Has(o.partition) {
		return "", joptsimple.Usage("Options group and partition cannot be specified together.")
	}

	return strings.Join(ids, ""), nil // ids has at most one element
}

// applyResetPolicy sets auto.offset.reset according to --from-beginning, unless the properties already have a value.
func (o *consumerOptions) applyResetPolicy(env *process.Env, props connection.Props) error {
	policy, hasPolicy := props["auto.offset.reset"]
	switch {
	case hasPolicy && o.set.Has(o.fromBeginning) && policy != "earliest":
		env.Errln("Can't simultaneously specify --from-beginning and 'auto.offset.reset=" + policy + "', please remove one option")
		return &process.ExitError{Code: 1}
	case hasPolicy:
	case o.set.Has(o.fromBeginning):
		props["auto.offset.reset"] = "earliest"
	default:
		props["auto.offset.reset"] = "latest"
	}
	return nil
}

// startOffset returns the offset at which --partition starts: a number, adminclient.LatestOffset or adminclient.EarliestOffset.
func (o *consumerOptions) startOffset() (int64, error) {
	if !o.set.Has(o.offset) {
		if o.set.Has(o.fromBeginning) {
			return adminclient.EarliestOffset, nil
		}
		return adminclient.LatestOffset, nil
	}

	text, err := o.set.Value(o.offset)
	if err != nil {
		return 0, err
	}
	switch strings.ToLower(text) {
	case "earliest":
		return adminclient.EarliestOffset, nil
	case "latest":
		return adminclient.LatestOffset, nil
	}

	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0, joptsimple.Usage("The provided offset value '%s' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.",
			text)
	}
	return n, nil
}
