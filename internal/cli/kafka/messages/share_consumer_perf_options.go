package messages

import (
	"cmp"
	"strconv"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const sharePerfAbout = "This tool is used to verify the share consumer performance."

// sharePerfOptions are the options of kafka-share-consumer-perf-test. Most are shared with kafka-consumer-perf-test.
type sharePerfOptions struct {
	consumerPerfOptions
	threads, consumerStats *joptsimple.Option
}

func newSharePerfOptions() *sharePerfOptions {
	p := joptsimple.NewParser()
	o := &sharePerfOptions{consumerPerfOptions: consumerPerfOptions{parser: p}}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED. The server(s) to connect to.").WithRequired("server to connect to")
	o.topic = p.Accepts("topic", "REQUIRED: The topic to consume from.").WithRequired("topic")
	o.group = p.Accepts("group", "The group id to consume on.").WithRequired("gid").DefaultsTo("perf-share-consumer")
	o.fetchSize = p.Accepts("fetch-size",
		"The amount of data to fetch in a single request.").WithRequired("size").OfType("Integer").DefaultsTo("1048576")
	o.property = p.Accepts("command-property", "Kafka share consumer related configuration properties like client.id. "+
		"These configs take precedence over those passed via --command-config or --consumer.config.").WithRequired("prop1=val1")
	o.socketBuffer = p.Accepts("socket-buffer-size",
		"The size of the tcp RECV size.").WithRequired("size").OfType("Integer").DefaultsTo("2097152")
	o.consumerConfig = p.Accepts("consumer.config", "(DEPRECATED) Share consumer config properties file. "+
		"This option will be removed in a future version. Use --command-config instead.").WithRequired("config file")
	o.commandConfig = p.Accepts("command-config", "Config properties file.").WithRequired("config file")
	o.addReports(p)
	o.threads = p.Accepts("threads", "The number of share consumers to use for sharing the load.").WithRequired("count").
		OfType("Integer").DefaultsTo("1")
	o.consumerStats = p.Accepts("show-consumer-stats", "If set, stats are reported for each share consumer depending on the no. of threads.")
	return o
}

// parse parses a command line and rejects invalid option combinations. Option values are parsed after the header is
// printed.
func (o *sharePerfOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, sharePerfAbout); err != nil {
		return err
	}

	if err := cmp.Or(
		joptsimple.RequireOptions(o.set, o.topic, o.bootstrap),
		joptsimple.RequireOneOf(o.set, o.messages, o.records),
		joptsimple.RejectOptions(o.set, o.consumerConfig, o.commandConfig),
	); err != nil {
		return err
	}

	o.replaceOld(env)
	return nil
}

// props returns the properties common to all consumers.
func (o *sharePerfOptions) props() (connection.Props, error) {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return nil, err
	}
	props.Merge(joptsimple.ParseKeyValues(o.set.All(o.property)))

	for key, opt := range map[string]*joptsimple.Option{"bootstrap.servers": o.bootstrap, "group.id": o.group} {
		if props[key], err = o.set.Value(opt); err != nil {
			return nil, err
		}
	}

	buffer, err := o.set.Number(o.socketBuffer)
	if err != nil {
		return nil, err
	}
	if o.set.Has(o.socketBuffer) {
		props["receive.buffer.bytes"] = strconv.FormatInt(buffer, 10)
	}

	size, err := o.set.Number(o.fetchSize)
	props["fetch.max.bytes"] = strconv.FormatInt(size, 10)
	props["check.crcs"] = "false"
	props.OrDefault("client.id", "perf-share-consumer-client")
	return props, err
}
