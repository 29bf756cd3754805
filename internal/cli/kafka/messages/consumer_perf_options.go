package messages

import (
	"cmp"
	"strconv"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const consumerPerfAbout = "This tool is used to verify the consumer performance."

// consumerPerfOptions are the options of kafka-consumer-perf-test.
type consumerPerfOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, topic, include, group                  *joptsimple.Option
	fetchSize, property, fromLatest, socketBuffer     *joptsimple.Option
	consumerConfig, commandConfig, printMetrics       *joptsimple.Option
	details, timeout, messages, records               *joptsimple.Option
	intervalMs, dateFormat, hideHeader, oldBrokerList *joptsimple.Option
}

func newConsumerPerfOptions(env *process.Env) *consumerPerfOptions {
	p := joptsimple.NewParser()
	o := &consumerPerfOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The server(s) to connect to.").WithRequired("server to connect to")
	o.topic = p.Accepts("topic", "The topic to consume from.").WithRequired("topic")
	o.include = p.Accepts("include", "Regular expression specifying list of topics to include for consumption.").
		WithRequired("Java regex (String)")
	o.group = p.Accepts("group", "The group id to consume on.").WithRequired("gid").
		DefaultsTo("perf-consumer-" + strconv.Itoa(env.Random(100_000)))
	o.fetchSize = p.Accepts("fetch-size", "The maximum amount of data to fetch from a single partition per request.").
		WithRequired("size").OfType("Integer").DefaultsTo("1048576")
	o.property = p.Accepts("command-property", "Kafka consumer related configuration properties like client.id. "+
		"These configs take precedence over those passed via --command-config or --consumer.config.").WithRequired("prop1=val1")
	o.fromLatest = p.Accepts("from-latest", "If the consumer does not already have an established offset to consume from, "+
		"start with the latest record present in the log rather than the earliest record.")
	o.socketBuffer = p.Accepts("socket-buffer-size",
		"The size of the tcp RECV size.").WithRequired("size").OfType("Integer").DefaultsTo("2097152")
	o.consumerConfig = p.Accepts("consumer.config", "(DEPRECATED) Consumer config properties file. "+
		"This option will be removed in a future version. Use --command-config instead.").WithRequired("config file")
	o.commandConfig = p.Accepts("command-config", "Config properties file.").WithRequired("config file")
	o.addReports(p)

	// Options from other Kafka versions: an alias for the address, and two that never had any effect.
	o.oldBrokerList = p.AcceptsOld("broker-list").WithRequired("")
	p.AcceptsOld("threads").WithRequired("")
	p.AcceptsOld("num-fetch-threads").WithRequired("")
	return o
}

func (o *consumerPerfOptions) addReports(p *joptsimple.Parser) {
	o.printMetrics = p.Accepts("print-metrics", "Print out the metrics.")
	o.details = p.Accepts("show-detailed-stats", "If set, stats are reported for each reporting interval as configured by reporting-interval.")
	o.timeout = p.Accepts("timeout", "The maximum allowed time in milliseconds between returned records.").
		WithOptional("milliseconds").OfType("Long").DefaultsTo("10000")
	o.messages = p.Accepts("messages", "(DEPRECATED) The number of records to consume. "+
		"This option will be removed in a future version. Use --num-records instead.").WithRequired("count").OfType("Long")
	o.records = p.Accepts("num-records", "REQUIRED: The number of records to consume.").WithRequired("count").OfType("Long")
	o.intervalMs = p.Accepts("reporting-interval", "Interval in milliseconds at which to print progress info.").
		WithRequired("interval_ms").OfType("Long").DefaultsTo("5000")
	o.dateFormat = p.Accepts("date-format",
		"The date format to use for formatting the time field. See java.text.SimpleDateFormat for options.").
		WithRequired("date format").DefaultsTo("yyyy-MM-dd HH:mm:ss:SSS")
	o.hideHeader = p.Accepts("hide-header", "If set, skips printing the header for the stats.")
}

// parse parses a command line and rejects invalid option combinations. Option values are parsed after the header is
// printed.
func (o *consumerPerfOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, consumerPerfAbout); err != nil {
		return err
	}

	if !o.set.Has(o.bootstrap) && o.set.Has(o.oldBrokerList) {
		o.bootstrap = o.oldBrokerList
	}

	if err := cmp.Or(
		joptsimple.RequireOptions(o.set, o.bootstrap),
		joptsimple.RequireOneOf(o.set, o.topic, o.include),
		joptsimple.RequireOneOf(o.set, o.messages, o.records),
		joptsimple.RejectOptions(o.set, o.consumerConfig, o.commandConfig),
	); err != nil {
		return err
	}

	o.replaceOld(env)
	return nil
}

// replaceOld warns about deprecated options, and makes the fields of their replacements refer to them.
func (o *consumerPerfOptions) replaceOld(env *process.Env) {
	if o.set.Has(o.messages) {
		env.Outln("Warning: --messages is deprecated. Use --num-records instead.")
		o.records = o.messages
	}
	if o.set.Has(o.consumerConfig) {
		env.Outln("Warning: --consumer.config is deprecated. Use --command-config instead.")
		o.commandConfig = o.consumerConfig
	}
}

// props returns the consumer's properties. As in Kafka's tool, the defaults of --group and --fetch-size take precedence over the
// properties file.
func (o *consumerPerfOptions) props() (connection.Props, error) {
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

	size, err := o.set.Number(o.fetchSize)
	if err != nil {
		return nil, err
	}
	props["max.partition.fetch.bytes"] = strconv.FormatInt(size, 10)
	if size, err = o.set.Number(o.socketBuffer); err != nil {
		return nil, err
	}
	if o.set.Has(o.socketBuffer) {
		props["receive.buffer.bytes"] = strconv.FormatInt(size, 10)
	}

	props["auto.offset.reset"] = "earliest"
	if o.set.Has(o.fromLatest) {
		props["auto.offset.reset"] = "latest"
	}
	props["check.crcs"] = "false"
	props.OrDefault("client.id", "perf-consumer-client")
	return props, nil
}

// consumerPerfPlan is a parsed command line of kafka-consumer-perf-test.
type consumerPerfPlan struct {
	numRecords int64
	timeoutMs  int64
	intervalMs int64
	details    bool
	dates      java.DateFormat
}

func (o *consumerPerfOptions) plan() (*consumerPerfPlan, error) {
	plan := &consumerPerfPlan{details: o.set.Has(o.details)}

	var err error
	if plan.numRecords, err = o.set.Number(o.records); err != nil {
		return nil, err
	}
	if plan.timeoutMs, err = o.set.Number(o.timeout); err != nil {
		return nil, err
	}
	if plan.intervalMs, err = o.set.Number(o.intervalMs); err != nil {
		return nil, err
	}
	if plan.intervalMs <= 0 {
		return nil, java.IllegalArgument("Reporting interval must be greater than 0.")
	}

	pattern, err := o.set.Value(o.dateFormat)
	if err != nil {
		return nil, err
	}
	plan.dates, err = java.ParseDateFormat(pattern)
	return plan, err
}
