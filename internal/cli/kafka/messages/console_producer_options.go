package messages

import (
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// producerOptions are the options of kafka-console-producer.
type producerOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet
	// schemaTool is set for Confluent's tools, which are documented with --property.
	schemaTool bool

	topic, bootstrap, brokerList, sync, compression             *joptsimple.Option
	batchSize, retries, retryBackoff, linger, acks              *joptsimple.Option
	requestTimeout, metadataExpiry, maxBlock, memory            *joptsimple.Option
	partitionMemory, lineReader, socketBuffer                   *joptsimple.Option
	property, readerProperty, readerConfig                      *joptsimple.Option
	producerProperty, commandProperty, oldConfig, commandConfig *joptsimple.Option
}

const producerAbout = "This tool helps to read data from standard input and publish it to Kafka."

func newProducerOptions() *producerOptions {
	p := joptsimple.NewParser()
	o := &producerOptions{parser: p}
	o.topic = p.Accepts("topic", "REQUIRED: The topic name to produce messages to.").WithRequired("topic")
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The server(s) to connect to. "+
		"The broker list string in the form HOST1:PORT1,HOST2:PORT2.").WithRequired("server to connect to")
	o.brokerList = p.AcceptsOld("broker-list").WithRequired("")
	o.sync = p.Accepts("sync", "If set message send requests to the brokers are synchronously, one at a time as they arrive.")
	o.compression = p.Accepts("compression-codec",
		"The compression codec: either 'none', 'gzip', 'snappy', 'lz4', or 'zstd'.If specified without value, then it defaults to 'gzip'").
		WithOptional("compression-codec")
	o.acceptBatching(p)
	o.acceptLimits(p)
	o.acceptReader(p)
	o.acceptConfig(p)
	return o
}

func (o *producerOptions) acceptBatching(p *joptsimple.Parser) {
	o.batchSize = p.Accepts("batch-size",
		"The buffer size in bytes allocated for a partition. When records are received which are smaller than this size the producer "+
			"will attempt to optimistically group them together until this size is reached. "+
			"This is the option to control batch.size in producer configs. "+
			"Please note that this option will be replaced if max-partition-memory-bytes is also set.").WithRequired("size").
		OfType("Integer").DefaultsTo("16384")
	o.retries = p.Accepts("message-send-max-retries",
		"Brokers can fail receiving the message for multiple reasons, and being unavailable transiently is just one of them. "+
			"This property specifies the number of retries before the producer give up and drop this message. "+
			"This is the option to control `retries` in producer configs.").WithRequired("").OfType("Integer").DefaultsTo("3")
	o.retryBackoff = p.Accepts("retry-backoff-ms", "Before each retry, the producer refreshes the metadata of relevant topics. "+
		"Since leader election takes a bit of time, this property specifies the amount of time that the producer "+
		"waits before refreshing the metadata. "+
		"This is the option to control `retry.backoff.ms` in producer configs.").WithRequired("").OfType("Long").DefaultsTo("100")
	o.linger = p.Accepts("timeout",
		"If set and the producer is running in asynchronous mode, this gives the maximum amount of time a message "+
			"will queue awaiting sufficient batch size. "+
			"The value is given in ms. This is the option to control `linger.ms` in producer configs.").WithRequired("timeout_ms").
		OfType("Long").DefaultsTo("1000")
	o.acks = p.Accepts("request-required-acks",
		"The required `acks` of the producer requests").WithRequired("request required acks").DefaultsTo("-1")
}

func (o *producerOptions) acceptLimits(p *joptsimple.Parser) {
	o.requestTimeout = p.Accepts("request-timeout-ms", "The ack timeout of the producer requests. Value must be non-negative and non-zero.").
		WithRequired("request timeout ms").OfType("Integer").DefaultsTo("1500")
	o.metadataExpiry = p.Accepts("metadata-expiry-ms",
		"The period of time in milliseconds after which we force a refresh of metadata even if we haven't seen any leadership changes. "+
			"This is the option to control `metadata.max.age.ms` in producer configs.").WithRequired("metadata expiration interval").
		OfType("Long").DefaultsTo("300000")
	o.maxBlock = p.Accepts("max-block-ms", "The max time that the producer will block for during a send request.").
		WithRequired("max block on send").OfType("Long").DefaultsTo("60000")
	o.memory = p.Accepts("max-memory-bytes", "The total memory used by the producer to buffer records waiting to be sent to the server. "+
		"This is the option to control `buffer.memory` in producer configs.").WithRequired("total memory in bytes").
		OfType("Long").DefaultsTo("33554432")
	o.partitionMemory = p.Accepts("max-partition-memory-bytes", "(Deprecated) The buffer size in bytes allocated for a partition. "+
		"When records are received which are smaller than this size the producer will attempt to optimistically "+
		"group them together until this size is reached. "+
		"This is the option to control batch.size in producer configs. This option will be removed in Apache Kafka 5.0. "+
		"Use --batch-size instead.").WithRequired("memory in bytes per partition").OfType("Integer").DefaultsTo("16384")
	o.socketBuffer = p.Accepts("socket-buffer-size",
		"The size of the tcp RECV size. This is the option to control `send.buffer.bytes` in producer configs.").
		WithRequired("size").OfType("Integer").DefaultsTo("102400")
}

const readerPropertyText = "A mechanism to pass user-defined properties in the form key=value to the message reader. " +
	"This allows custom configuration for a user-defined message reader." +
	"\nDefault properties include:" +
	"\n parse.key=false" +
	"\n parse.headers=false" +
	"\n ignore.error=false" +
	"\n key.separator=\\t" +
	"\n headers.delimiter=\\t" +
	"\n headers.separator=," +
	"\n headers.key.separator=:" +
	"\n null.marker=   When set, any fields (key, value and headers) equal to this will be replaced by null" +
	"\nDefault parsing pattern when:" +
	"\n parse.headers=true and parse.key=true:" +
	"\n  \"h1:v1,h2:v2...\\tkey\\tvalue\"" +
	"\n parse.key=true:" +
	"\n  \"key\\tvalue\"" +
	"\n parse.headers=true:" +
	"\n  \"h1:v1,h2:v2...\\tvalue\""

func (o *producerOptions) acceptReader(p *joptsimple.Parser) {
	o.lineReader = p.Accepts("line-reader",
		"The class name of the class to use for reading lines from standard in. By default each line is read as a separate message.").
		WithRequired("reader_class").DefaultsTo("org.apache.kafka.tools.LineMessageReader")
	o.property = p.Accepts("property", "(DEPRECATED) "+readerPropertyText+
		"\n This option will be removed in a future version. Use --reader-property instead.").WithRequired("prop")
	o.readerProperty = p.Accepts("reader-property", readerPropertyText).WithRequired("prop")
	o.readerConfig = p.Accepts("reader-config", "Config properties file for the message reader. "+
		"Note that [reader-property] takes precedence over this config.").WithRequired("config file")
}

func (o *producerOptions) acceptConfig(p *joptsimple.Parser) {
	o.producerProperty = p.Accepts("producer-property", "(DEPRECATED) Producer config properties in the form key=value. "+
		"This option will be removed in a future version. Use --command-property instead.").WithRequired("producer_prop")
	o.commandProperty = p.Accepts("command-property", "Producer config properties in the form key=value.").WithRequired("producer_prop")
	o.oldConfig = p.Accepts("producer.config",
		"(DEPRECATED) Producer config properties file. Note that [command-property] takes precedence over this config. "+
			"This option will be removed in a future version. Use --command-config instead.").WithRequired("config file")
	o.commandConfig = p.Accepts("command-config",
		"Producer config properties file. Note that [command-property] takes precedence over this config.").WithRequired("config file")
}

// parse parses a command line, reporting the same errors as Kafka's tool. If an option is given under its old name, the field of
// its replacement refers to it afterwards.
func (o *producerOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, producerAbout); err != nil {
		return err
	}

	set := o.set
	if err := joptsimple.RequireOptions(set, o.topic); err != nil {
		return err
	}
	switch {
	case set.Has(o.commandConfig) && set.Has(o.oldConfig):
		return joptsimple.Usage("Options --command-config and --producer.config cannot be specified together.")
	case set.Has(o.commandProperty) && set.Has(o.producerProperty):
		return joptsimple.Usage("Options --command-property and --producer-property cannot be specified together.")
	case set.Has(o.readerProperty) && set.Has(o.property):
		return joptsimple.Usage("Options --reader-property and --property cannot be specified together.")
	}

	o.replaceOld(env)
	if !set.Has(o.bootstrap) && set.Has(o.brokerList) {
		o.bootstrap = o.brokerList
	}

	bootstrap, err := set.Value(o.bootstrap)
	if err != nil {
		return err
	}
	return connection.ValidateBootstrap(bootstrap)
}

// replaceOld warns about deprecated options, and makes the fields of their replacements refer to them. The exception is
// --max-partition-memory-bytes, which props handles.
func (o *producerOptions) replaceOld(env *process.Env) {
	set := o.set
	if set.Has(o.producerProperty) {
		env.Outln("Warning: --producer-property is deprecated and will be removed in a future version. Use --command-property instead.")
		o.commandProperty = o.producerProperty
	}
	if set.Has(o.oldConfig) {
		env.Outln("Warning: --producer.config is deprecated and will be removed in a future version. Use --command-config instead.")
		o.commandConfig = o.oldConfig
	}
	if set.Has(o.property) {
		if !o.schemaTool {
			env.Outln("Warning: --property is deprecated and will be removed in a future version. Use --reader-property instead.")
		}
		o.readerProperty = o.property
	}
	if set.Has(o.partitionMemory) {
		env.Outln("Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka 5.0. Use --batch-size instead.")
	}
}

// props returns the producer's properties. An explicit option takes precedence over the properties file, which takes
// precedence over the option's default. The exception, as in Kafka's tool, is --compression-codec, whose default also overrides the file.
func (o *producerOptions) props() (connection.Props, error) {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return nil, err
	}
	props.Merge(joptsimple.ParseKeyValues(o.set.All(o.commandProperty)))

	if props["bootstrap.servers"], err = o.set.Value(o.bootstrap); err != nil {
		return nil, err
	}
	props["compression.type"] = o.codec()
	props.OrDefault("client.id", "console-producer")

	// batch.size appears twice, so that an explicit --max-partition-memory-bytes overrides --batch-size.
	for _, merge := range []struct {
		key    string
		option *joptsimple.Option
	}{
		{"linger.ms", o.linger}, {"acks", o.acks}, {"request.timeout.ms", o.requestTimeout},
		{"retries", o.retries}, {"retry.backoff.ms", o.retryBackoff}, {"send.buffer.bytes", o.socketBuffer},
		{"buffer.memory", o.memory}, {"batch.size", o.batchSize}, {"batch.size", o.partitionMemory},
		{"metadata.max.age.ms", o.metadataExpiry}, {"max.block.ms", o.maxBlock},
	} {
		if err := props.MergeOption(merge.key, o.set, merge.option); err != nil {
			return nil, err
		}
	}
	return props, nil
}

// codec returns the compression codec: "none" if the option is absent, and "gzip" if it has no value.
func (o *producerOptions) codec() string {
	switch values := o.set.All(o.compression); {
	case !o.set.Has(o.compression):
		return "none"
	case len(values) == 0 || values[0] == "":
		return "gzip"
	default:
		return values[0]
	}
}

func (o *producerOptions) readerProps() (connection.Props, error) {
	props, err := connection.ReadPropsOption(o.set, o.readerConfig)
	if err != nil {
		return nil, err
	}
	return props.Merge(joptsimple.ParseKeyValues(o.set.All(o.readerProperty))), nil
}
