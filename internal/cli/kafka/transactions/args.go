package transactions

import "github.com/brolga-io/brolga/internal/cli/argparse"

// transactionArgs are the subcommands and options of kafka-transactions.
type transactionArgs struct {
	*argparse.Parser
	list, describe, producers, abort, hanging, terminate *argparse.Parser

	version, config, server                             *argparse.Argument
	duration, pattern, id, terminatedID                 *argparse.Argument
	topic, partition, broker                            *argparse.Argument
	startOffset, producer, producerEpoch, coordinator   *argparse.Argument
	searchedTopic, searchedPartition, maxTimeoutMinutes *argparse.Argument
}

func newTransactionArgs() *transactionArgs {
	p := &transactionArgs{
		version: &argparse.Argument{Names: []string{"-v", "--version"}, Flag: true, Help: "show the version of this Kafka distribution and exit"},
		config: &argparse.Argument{
			Names: []string{"--command-config"}, Meta: "FILE", Help: "property file containing configs to be passed to admin client",
		},
		server: &argparse.Argument{Names: []string{"--bootstrap-server"}, Meta: "host:port", Required: true,
			Help: "hostname and port for the broker to connect to, in the form `host:port`  (multiple comma-separated entries can be given)"},
		duration: &argparse.Argument{Names: []string{"--duration-filter"}, JavaType: "Long", Def: "-1",
			Help: "Duration (in millis) to filter by: if < 0, all transactions will be returned; " +
				"otherwise, only transactions running longer than this duration will be returned"},
		pattern: &argparse.Argument{
			Names: []string{"--transactional-id-pattern"}, Help: "Transactional id regular expression pattern to filter by",
		},
		id:           &argparse.Argument{Names: []string{"--transactional-id"}, Required: true, Help: "transactional id"},
		terminatedID: &argparse.Argument{Names: []string{"--transactionalId"}, Required: true, Help: "transactional id"},
		topic:        &argparse.Argument{Names: []string{"--topic"}, Required: true, Help: "topic name"},
		partition:    &argparse.Argument{Names: []string{"--partition"}, Required: true, JavaType: "Integer", Help: "partition number"},
		broker: &argparse.Argument{Names: []string{"--broker-id"}, JavaType: "Integer",
			Help: "optional broker id to describe the producer state on a specific replica"},
		startOffset:   &argparse.Argument{Names: []string{"--start-offset"}, JavaType: "Long", Help: "start offset of the transaction to abort"},
		producer:      &argparse.Argument{Names: []string{"--producer-id"}, JavaType: "Long", Help: "producer id"},
		producerEpoch: &argparse.Argument{Names: []string{"--producer-epoch"}, JavaType: "Short", Help: "producer epoch"},
		coordinator:   &argparse.Argument{Names: []string{"--coordinator-epoch"}, JavaType: "Integer", Help: "coordinator epoch"},
		searchedTopic: &argparse.Argument{
			Names: []string{"--topic"}, Help: "topic name to limit search to (required if --partition is specified)",
		},
		maxTimeoutMinutes: &argparse.Argument{Names: []string{"--max-transaction-timeout"}, JavaType: "Integer", Def: "15",
			Help: "maximum transaction timeout in minutes to limit the scope of the search (15 minutes by default)"},
	}
	p.searchedPartition = &argparse.Argument{Names: p.partition.Names, JavaType: "Integer", Help: p.partition.Help}

	p.Parser = &argparse.Parser{Prog: "kafka-transactions.sh", CommandsTitle: "commands", CommandsMeta: "COMMAND",
		About: "This tool is used to analyze the transactional state of producers in the cluster. " +
			"It can be used to detect and recover from hanging transactions.",
		Args: []*argparse.Argument{p.version, p.config, p.server}}

	p.list = p.sub("list", "list transactions", p.duration, p.pattern)
	p.describe = p.sub("describe", "describe the state of an active transactional-id", p.id)
	p.describe.Intro = "Describe the state of an active transactional-id."
	p.producers = p.sub("describe-producers", "describe the states of active producers for a topic partition", p.broker, p.topic, p.partition)
	p.abort = p.sub("abort", "abort a hanging transaction (requires administrative privileges)", p.topic, p.partition)
	p.abort.Groups = []*argparse.Group{
		{Title: "Brokers on versions 3.0 and above", Args: []*argparse.Argument{p.startOffset},
			About: "For newer brokers, only the start offset of the transaction to be aborted is required"},
		{Title: "Brokers on versions older than 3.0", Args: []*argparse.Argument{p.producer, p.producerEpoch, p.coordinator},
			About: "For older brokers, you must provide all of these arguments"},
	}
	p.hanging = p.sub("find-hanging", "find hanging transactions",
		p.broker.With("broker id to search for hanging transactions"), p.maxTimeoutMinutes, p.searchedTopic, p.searchedPartition)
	p.terminate = p.sub("forceTerminateTransaction",
		"Force abort an ongoing transaction on transactionalId (requires administrative privileges)", p.terminatedID)
	p.terminate.Intro = "Force abort an ongoing transaction on transactionalId"
	p.Subcommands = []*argparse.Parser{p.list, p.describe, p.producers, p.abort, p.hanging, p.terminate}
	return p
}

func (p *transactionArgs) sub(command, about string, args ...*argparse.Argument) *argparse.Parser {
	return &argparse.Parser{Prog: p.Prog, Command: command, About: about, Args: args, Parent: p.Parser}
}
