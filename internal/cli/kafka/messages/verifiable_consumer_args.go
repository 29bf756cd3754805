package messages

import (
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// verifiableConsumerArgs are the options of kafka-verifiable-consumer.
type verifiableConsumerArgs struct {
	*argparse.Parser

	topic, groupProtocol, remoteAssignor, groupID, instanceID *argparse.Argument
	maxMessages, sessionTimeout, verbose, autocommit, reset   *argparse.Argument
	assignment, oldConfig, config, bootstrap                  *argparse.Argument
	closeTimeout                                              *argparse.Argument
}

func newVerifiableConsumerArgs() *verifiableConsumerArgs {
	p := &verifiableConsumerArgs{
		topic: &argparse.Argument{Names: []string{"--topic"}, Required: true, Help: "Consumes messages from this topic."},
		groupProtocol: &argparse.Argument{Names: []string{"--group-protocol"}, Meta: "GROUP-PROTOCOL", Def: "classic",
			Help: "Group protocol (must be one of CLASSIC, CONSUMER)"},
		remoteAssignor: &argparse.Argument{Names: []string{"--group-remote-assignor"}, Meta: "GROUP-REMOTE-ASSIGNOR",
			Help: "Group remote assignor; only used if the group protocol is CONSUMER"},
		groupID: &argparse.Argument{
			Names: []string{"--group-id"}, Meta: "GROUP-ID", Required: true, Help: "The group id of the consumer group",
		},
		instanceID: &argparse.Argument{
			Names: []string{"--group-instance-id"}, Meta: "GROUP-INSTANCE-ID", Help: "A unique identifier of the consumer instance",
		},
		maxMessages: &argparse.Argument{Names: []string{"--max-messages"}, Meta: "MAX-MESSAGES", JavaType: "Integer", Def: "-1",
			Help: "Consume this many messages. If -1 (the default), the consumer will consume until the process is killed externally"},
		sessionTimeout: &argparse.Argument{Names: []string{"--session-timeout"}, Meta: "TIMEOUT-MS", JavaType: "Integer",
			Help: "Set the consumer's session timeout, note that this configuration is not supported when group protocol is consumer"},
		verbose: &argparse.Argument{Names: []string{"--verbose"}, Flag: true, Def: "false", Help: "Enable to log individual consumed records"},
		autocommit: &argparse.Argument{
			Names: []string{"--enable-autocommit"}, Flag: true, Def: "false", Help: "Enable offset auto-commit on consumer",
		},
		closeTimeout: &argparse.Argument{Names: []string{"--close-timeout"}, Meta: "CLOSE-TIMEOUT-MS", JavaType: "Integer", Def: "30000",
			Help: "Timeout in milliseconds for closing the consumer (default: 30000)"},
		reset: &argparse.Argument{Names: []string{"--reset-policy"}, Meta: "RESET-POLICY", Def: "earliest",
			Help: "Set reset policy (must be either 'earliest', 'latest', or 'none')"},
		assignment: &argparse.Argument{Names: []string{"--assignment-strategy"}, Meta: "ASSIGNMENT-STRATEGY",
			Def:  "org.apache.kafka.clients.consumer.RangeAssignor",
			Help: "Set assignment strategy (e.g. org.apache.kafka.clients.consumer.RoundRobinAssignor); only used if the group protocol is CLASSIC"},
		oldConfig: &argparse.Argument{Names: []string{"--consumer.config"}, Meta: "CONFIG-FILE",
			Help: "(DEPRECATED) Consumer config properties file. This option will be removed in a future version. Use --command-config instead"},
		config: &argparse.Argument{Names: []string{"--command-config"}, Meta: "CONFIG-FILE", Help: sharedConfigHelp},
		bootstrap: &argparse.Argument{Names: []string{"--bootstrap-server"}, Old: "--broker-list", Meta: hostPortMeta, Required: true,
			Help: "The server(s) to connect to. Comma-separated list of Kafka brokers in the form HOST1:PORT1,HOST2:PORT2,..."},
	}

	p.Parser = &argparse.Parser{
		Prog: "verifiable-consumer", ShowDefault: true,
		About: "This tool consumes messages from a specific topic and emits consumer events " +
			"(e.g. group rebalances, received messages, and offsets committed) as JSON objects to STDOUT.",
		Args: []*argparse.Argument{p.topic, p.groupProtocol, p.remoteAssignor, p.groupID, p.instanceID, p.maxMessages, p.sessionTimeout,
			p.verbose, p.autocommit, p.closeTimeout, p.reset, p.assignment, p.oldConfig, p.config},
		Titled: &argparse.Group{Title: connectionGroup, About: connectionGroupAbout, Args: []*argparse.Argument{p.bootstrap}},
	}
	return p
}

// verifiableConsumerPlan is a parsed command line of kafka-verifiable-consumer.
type verifiableConsumerPlan struct {
	topic        string
	maxMessages  int64 // negative means no limit
	verbose      bool
	autocommit   bool
	closeTimeout time.Duration // timeout for the final commit and for leaving the group
	props        connection.Props
}

func (p *verifiableConsumerArgs) plan(env *process.Env, given *argparse.Result) (*verifiableConsumerPlan, error) {
	plan := &verifiableConsumerPlan{
		topic:        given.Value(p.topic),
		maxMessages:  given.Number(p.maxMessages),
		verbose:      given.Has(p.verbose),
		autocommit:   given.Has(p.autocommit),
		closeTimeout: time.Duration(given.Number(p.closeTimeout)) * time.Millisecond,
	}

	props, err := configFile(p.Parser, env, given, p.oldConfig, p.config)
	if err != nil {
		return nil, err
	}

	protocol := given.Value(p.groupProtocol)
	switch strings.ToUpper(protocol) {
	case "CONSUMER":
		props["group.protocol"] = protocol
		if given.Has(p.remoteAssignor) {
			props["group.remote.assignor"] = given.Value(p.remoteAssignor)
		}
	case "CLASSIC":
		props["group.protocol"] = protocol
		props["partition.assignment.strategy"] = given.Value(p.assignment)
		if given.Has(p.sessionTimeout) {
			props["session.timeout.ms"] = given.Value(p.sessionTimeout)
		}
	default:
		return nil, java.IllegalArgument("No enum constant org.apache.kafka.clients.consumer.GroupProtocol." + strings.ToUpper(protocol))
	}

	props["group.id"] = given.Value(p.groupID)
	if given.Has(p.instanceID) {
		props["group.instance.id"] = given.Value(p.instanceID)
	}
	props["bootstrap.servers"] = given.Value(p.bootstrap)
	props["auto.offset.reset"] = given.Value(p.reset)
	props["enable.auto.commit"] = "false"
	if plan.autocommit {
		props["enable.auto.commit"] = "true"
	}
	props.OrDefault("client.id", "consumer-"+props["group.id"]+"-1")

	plan.props = props
	return plan, nil
}
