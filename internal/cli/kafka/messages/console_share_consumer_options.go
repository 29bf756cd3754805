package messages

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// shareConsumerOptions are the options of kafka-console-share-consumer.
type shareConsumerOptions struct {
	formatterOptions
	parser *joptsimple.Parser

	topic, bootstrap, group                       *joptsimple.Option
	consumerProperty, commandProperty             *joptsimple.Option
	consumerConfig, commandConfig                 *joptsimple.Option
	maxMessages, timeoutMs                        *joptsimple.Option
	reject, release, rejectOnError, systestEvents *joptsimple.Option
}

const shareConsumerAbout = "This tool helps to read data from Kafka topics using share groups and outputs it to standard output."

func newShareConsumerOptions() *shareConsumerOptions {
	p := joptsimple.NewParser()
	o := &shareConsumerOptions{parser: p}
	o.topic = p.Accepts("topic", "The topic to consume from.").WithRequired("topic")
	o.consumerProperty = p.Accepts("consumer-property", "(DEPRECATED) Consumer config properties in the form key=value. "+
		"This option will be removed in a future version. Use --command-property instead.").WithRequired("consumer_prop")
	o.commandProperty = p.Accepts("command-property", "Consumer config properties in the form key=value.").WithRequired("consumer_prop")
	o.consumerConfig = p.Accepts("consumer-config",
		"(DEPRECATED) Consumer config properties file. Note that [command-property] takes precedence over this config. "+
			"This option will be removed in a future version. Use --command-config instead.").WithRequired("config file")
	o.commandConfig = p.Accepts("command-config",
		"Consumer config properties file. Note that [command-property] takes precedence over this config.").WithRequired("config file")
	o.acceptFormatter(p, "The name of a class to use for formatting Kafka messages for display.",
		strings.Replace(formatterPropertyText, " print.epoch=", " print.delivery=true|false\n print.epoch=", 1))
	o.maxMessages = p.Accepts("max-messages", "The maximum number of messages to consume before exiting. "+
		"If not set, consumption is continual.").WithRequired("num_messages").OfType("Integer")
	o.timeoutMs = p.Accepts("timeout-ms",
		"If specified, exit if no message is available for consumption for the specified interval.").WithRequired("timeout_ms").OfType("Integer")
	o.reject = p.Accepts("reject", "If specified, messages are rejected as they are consumed.")
	o.release = p.Accepts("release", "If specified, messages are released as they are consumed.")
	o.rejectOnError = p.Accepts("reject-message-on-error", "If there is an error when processing a message, reject it instead of halting.")
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The server(s) to connect to.").WithRequired("server to connect to")
	o.group = p.Accepts("group", "The share group id of the consumer.").WithRequired("share group id")
	o.systestEvents = p.Accepts("enable-systest-events",
		"Log lifecycle events of the share consumer in addition to logging consumed messages. (This is specific for system tests.)")
	return o
}

// parse parses a command line and reports the errors that Kafka's tool detects before reading any file.
func (o *shareConsumerOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, shareConsumerAbout); err != nil {
		return err
	}

	set := o.set
	if !set.Has(o.topic) {
		return joptsimple.Usage("--topic is a required argument")
	}
	if err := joptsimple.RequireOptions(set, o.bootstrap); err != nil {
		return err
	}

	switch {
	case set.Has(o.reject) && set.Has(o.release):
		return joptsimple.Usage("At most one of --reject and --release may be specified.")
	case set.Has(o.consumerProperty) && set.Has(o.commandProperty):
		return joptsimple.Usage("Options --consumer-property and --command-property cannot be specified together.")
	case set.Has(o.consumerConfig) && set.Has(o.commandConfig):
		return joptsimple.Usage("Options --consumer-config and --command-config cannot be specified together.")
	}

	if set.Has(o.consumerProperty) {
		env.Outln("Option --consumer-property is deprecated and will be removed in a future version. Use --command-property instead.")
		o.commandProperty = o.consumerProperty
	}
	if set.Has(o.consumerConfig) {
		env.Outln("Option --consumer-config is deprecated and will be removed in a future version. Use --command-config instead.")
		o.commandConfig = o.consumerConfig
	}
	return nil
}

// props returns the consumer's properties.
func (o *shareConsumerOptions) props() (connection.Props, error) {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return nil, err
	}

	extra := connection.Props(joptsimple.ParseKeyValues(o.set.All(o.commandProperty)))
	group, err := o.groupID(props, extra)
	if err != nil {
		return nil, err
	}
	props.Merge(extra)

	props["group.id"] = group
	props.OrDefault("client.id", "console-share-consumer")
	props["bootstrap.servers"], err = o.set.Value(o.bootstrap)
	return props, err
}

// groupID returns the group ID. If it is given more than once, all values must be the same.
func (o *shareConsumerOptions) groupID(file, extra connection.Props) (string, error) {
	var ids []string
	if o.set.Has(o.group) {
		id, err := o.set.Value(o.group)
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

	switch len(ids) {
	case 0:
		return "console-share-consumer", nil
	case 1:
		return ids[0], nil
	}
	return "", joptsimple.Usage("The group ids provided in different places (directly using '--group', "+
		"via '--consumer-property', or via '--consumer-config') do not match. Detected group ids: '%s'", strings.Join(ids, "', '"))
}
