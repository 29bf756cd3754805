package messages

import "github.com/brolga-io/brolga/internal/cli/argparse"

// producerPerfArgs are the options of kafka-producer-perf-test.
type producerPerfArgs struct {
	*argparse.Parser

	bootstrap, topic, numRecords, delimiter, throughput  *argparse.Argument
	oldProps, properties, oldConfig, commandConfig       *argparse.Argument
	printMetrics, transactionalID, transactionDurationMs *argparse.Argument
	warmupRecords, reportingIntervalMs                   *argparse.Argument
	recordSize, payloadFile, payloadMonotonic            *argparse.Argument
	keyRange, keyDistribution, randomSeed                *argparse.Argument
}

func newProducerPerfArgs() *producerPerfArgs {
	p := &producerPerfArgs{
		bootstrap: &argparse.Argument{Names: []string{"--bootstrap-server"}, Meta: "BOOTSTRAP-SERVER",
			Help: "The server(s) to connect to. This config takes precedence over bootstrap.servers specified via " +
				"--command-property or --command-config."},
		topic: &argparse.Argument{Names: []string{"--topic"}, Required: true, Help: "Produce records to this topic."},
		numRecords: &argparse.Argument{
			Names: []string{"--num-records"}, Required: true, Meta: "NUM-RECORDS", JavaType: "Long", Help: "Number of records to produce.",
		},
		delimiter: &argparse.Argument{Names: []string{"--payload-delimiter"}, Meta: "PAYLOAD-DELIMITER", Def: `\n`,
			Help: "Provides the delimiter to be used when --payload-file is provided. Defaults to new line. " +
				"Note that this parameter will be ignored if --payload-file is not provided."},
		throughput: &argparse.Argument{Names: []string{"--throughput"}, Required: true, JavaType: "Double",
			Help: "Throttle maximum record throughput to *approximately* THROUGHPUT records/sec. Set this to -1 to disable throttling."},
		printMetrics: &argparse.Argument{
			Names: []string{"--print-metrics"}, Flag: true, Def: "false", Help: "Print out metrics at the end of the test.",
		},
		warmupRecords: &argparse.Argument{Names: []string{"--warmup-records"}, Meta: "WARMUP-RECORDS", JavaType: "Long", Def: "0",
			Help: "The number of records to treat as warmup. These initial records will not be included in steady-state statistics. " +
				"An additional summary line will be printed describing the steady-state statistics."},
		reportingIntervalMs: &argparse.Argument{Names: []string{"--reporting-interval"}, Meta: "INTERVAL-MS", JavaType: "Long", Def: "5000",
			Help: "Interval in milliseconds at which to print progress info."},
	}

	p.addProperties()
	p.addTransactions()
	p.addPayload()
	p.addKeys()

	p.Parser = &argparse.Parser{
		Prog: "kafka-producer-perf-test", ShowDefault: true,
		About: "This tool is used to verify the producer performance. To enable transactions, " +
			"you can specify a transactional id or set a transaction duration using --transaction-duration-ms. " +
			"There are three ways to specify the transactional id: set transactional.id=<id> via --command-property, " +
			"set transactional.id=<id> in the config file via --command-config, or use --transactional-id <id>.",
		Args: []*argparse.Argument{p.bootstrap, p.topic, p.numRecords, p.delimiter, p.throughput, p.oldProps, p.properties, p.oldConfig,
			p.commandConfig, p.printMetrics, p.transactionalID, p.transactionDurationMs, p.warmupRecords, p.reportingIntervalMs,
			p.keyRange, p.keyDistribution, p.randomSeed},
		Exclusive: []*argparse.Argument{p.recordSize, p.payloadFile, p.payloadMonotonic}, NeedsOne: true,
		OneAbout: "Note that you must provide exactly one of --record-size, --payload-file or --payload-monotonic.",
	}
	return p
}

func (p *producerPerfArgs) addProperties() {
	const pair, file = "PROP-NAME=PROP-VALUE", "CONFIG-FILE"
	p.oldProps = &argparse.Argument{Names: []string{"--producer-props"}, Many: true, Meta: pair,
		Help: "(DEPRECATED) Kafka producer related configuration properties like client.id. " +
			"These configs take precedence over those passed via --command-config or --producer.config. " +
			"This option will be removed in a future version. Use --command-property instead. Example: " +
			"--command-property linger.ms=10 batch.size=32768"}
	p.properties = &argparse.Argument{Names: []string{"--command-property"}, Many: true, Meta: pair,
		Help: "Kafka producer related configuration properties like client.id. " +
			"These configs take precedence over those passed via --command-config or --producer.config. Example: " +
			"--command-property linger.ms=10 batch.size=32768"}
	p.oldConfig = &argparse.Argument{Names: []string{"--producer.config"}, Meta: file,
		Help: "(DEPRECATED) Producer config properties file. This option will be removed in a future version. Use --command-config instead."}
	p.commandConfig = &argparse.Argument{Names: []string{"--command-config"}, Meta: file, Help: "Producer config properties file."}
}

func (p *producerPerfArgs) addTransactions() {
	p.transactionalID = &argparse.Argument{Names: []string{"--transactional-id"}, Meta: "TRANSACTIONAL-ID",
		Help: "The transactional id to use. This config takes precedence over the transactional.id " +
			"specified via --command-property or --command-config. Note that if the transactional id " +
			"is not specified while --transaction-duration-ms is provided, the default value for the " +
			"transactional id will be performance-producer- followed by a random uuid."}
	p.transactionDurationMs = &argparse.Argument{Names: []string{"--transaction-duration-ms"}, Meta: "TRANSACTION-DURATION", JavaType: "Long",
		Help: "The maximum duration of each transaction. The commitTransaction will be called after this time has elapsed. " +
			"The value should be greater than 0. If the transactional id is specified via --command-property, " +
			"--command-config or --transactional-id but --transaction-duration-ms is not specified, " +
			"the default value will be 3000."}
}

func (p *producerPerfArgs) addPayload() {
	p.recordSize = &argparse.Argument{Names: []string{"--record-size"}, Meta: "RECORD-SIZE", JavaType: "Integer",
		Help: "Record size in bytes. Note that you must provide exactly one of --record-size, --payload-file or --payload-monotonic."}
	p.payloadFile = &argparse.Argument{Names: []string{"--payload-file"}, Meta: "PAYLOAD-FILE",
		Help: "File to read the record payloads from. This works only for UTF-8 encoded text files. " +
			"Payloads will be read from this file and a payload will be randomly selected when sending records. " +
			"Note that you must provide exactly one of --record-size, --payload-file or --payload-monotonic."}
	p.payloadMonotonic = &argparse.Argument{Names: []string{"--payload-monotonic"}, Flag: true, Meta: "PAYLOAD-MONOTONIC", Def: "false",
		Help: "Payload is a monotonically increasing integer. Note that you must provide exactly one of --record-size, " +
			"--payload-file or --payload-monotonic."}
}

func (p *producerPerfArgs) addKeys() {
	p.keyRange = &argparse.Argument{Names: []string{"--record-key-range"}, Meta: "KEY-RANGE", JavaType: "Integer",
		Help: "The range of keys to use when --key-distribution is 'range' or 'random'. Keys will be integers in [0, KEY-RANGE). " +
			"Required for range and random distributions."}
	p.keyDistribution = &argparse.Argument{Names: []string{"--key-distribution"}, Meta: "KEY-DISTRIBUTION",
		Choices: "none,range,random", Def: "none",
		Help: "The key distribution to use: 'none' for null keys, 'range' for round-robin keys in [0, KEY-RANGE), " +
			"or 'random' for random keys in [0, KEY-RANGE). Requires --record-key-range when set to 'range' or 'random'."}
	p.randomSeed = &argparse.Argument{Names: []string{"--random-seed"}, Meta: "RANDOM-SEED", JavaType: "Long", Def: "0",
		Help: "Seed for the pseudo-random number generator used by --key-distribution random and random payload generation. " +
			"The default value of 0 ensures deterministic, reproducible benchmark runs. " +
			"Set to a different value when non-repeating sequences are required."}
}
