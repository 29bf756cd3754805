package messages

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// verifiableShareConsumerArgs are the options of kafka-verifiable-share-consumer.
type verifiableShareConsumerArgs struct {
	*argparse.Parser

	topic, groupID, maxMessages, verbose, mode, pattern, reset, config, bootstrap *argparse.Argument
}

func newVerifiableShareConsumerArgs() *verifiableShareConsumerArgs {
	p := &verifiableShareConsumerArgs{
		topic:   &argparse.Argument{Names: []string{"--topic"}, Required: true, Help: "Consumes messages from this topic."},
		groupID: &argparse.Argument{Names: []string{"--group-id"}, Meta: "GROUP-ID", Required: true, Help: "The group id of the share group"},
		maxMessages: &argparse.Argument{Names: []string{"--max-messages"}, Meta: "MAX-MESSAGES", JavaType: "Integer", Def: "-1",
			Help: "Consume this many messages. If -1 (the default), the share consumers will consume until the process is killed externally"},
		verbose: &argparse.Argument{Names: []string{"--verbose"}, Flag: true, Def: "false", Help: "Enable to log individual consumed records"},
		mode: &argparse.Argument{Names: []string{"--acknowledgement-mode"}, Meta: "ACKNOWLEDGEMENT-MODE", Def: "auto",
			Help: "Acknowledgement mode for the share consumers (must be either 'auto', 'sync' or 'async')"},
		pattern: &argparse.Argument{Names: []string{"--ack-pattern"}, Meta: "ACK-PATTERN", EmptyDef: true,
			Help: "Comma-separated cycle of accept|release|reject|renew applied to each consumed record via AcknowledgeType, " +
				"selected by (record offset % pattern length). RENEW re-delivers the same record, so its next delivery advances " +
				"to the following pattern entry instead of renewing again (a pattern of only 'renew' is rejected, since it could " +
				"never resolve). When set, the share consumer uses explicit acknowledgement and requires --acknowledgement-mode to " +
				"be 'sync' or 'async'."},
		reset: &argparse.Argument{Names: []string{"--offset-reset-strategy"}, Meta: "OFFSET-RESET-STRATEGY", EmptyDef: true,
			Help: "Share group offset reset strategy (must be either 'earliest' or 'latest')"},
		config: &argparse.Argument{Names: []string{"--command-config"}, Meta: "CONFIG-FILE", Help: sharedConfigHelp},
		bootstrap: &argparse.Argument{Names: []string{"--bootstrap-server"}, Meta: hostPortMeta, Required: true,
			Help: "The server(s) to connect to. Comma-separated list of Kafka brokers in the form HOST1:PORT1,HOST2:PORT2,..."},
	}

	p.Parser = &argparse.Parser{
		Prog: "verifiable-share-consumer", ShowDefault: true,
		About: "This tool creates a share group and consumes messages from a specific topic and emits share consumer events " +
			"(e.g. share consumer startup, received messages, and offsets acknowledged) as JSON objects to STDOUT.",
		Args:   []*argparse.Argument{p.topic, p.groupID, p.maxMessages, p.verbose, p.mode, p.pattern, p.reset, p.config},
		Titled: &argparse.Group{Title: connectionGroup, About: connectionGroupAbout, Args: []*argparse.Argument{p.bootstrap}},
	}
	return p
}

// verifiableShareConsumerPlan is a parsed command line of kafka-verifiable-share-consumer.
type verifiableShareConsumerPlan struct {
	topic       string
	maxMessages int64 // negative means no limit
	verbose     bool
	pattern     []kgo.AckStatus // if empty, every record is accepted
	reset       string          // if empty, the group's setting is unchanged
	props       connection.Props
}

// ackTypes are the constants of Java's AcknowledgeType.
var ackTypes = map[string]kgo.AckStatus{"ACCEPT": kgo.AckAccept, "RELEASE": kgo.AckRelease, "REJECT": kgo.AckReject, "RENEW": kgo.AckRenew}

func (p *verifiableShareConsumerArgs) plan(env *process.Env, given *argparse.Result) (*verifiableShareConsumerPlan, error) {
	plan := &verifiableShareConsumerPlan{
		topic:       given.Value(p.topic),
		maxMessages: given.Number(p.maxMessages),
		verbose:     given.Has(p.verbose),
		reset:       strings.ToLower(given.Value(p.reset)),
	}

	// The mode is only validated. See verifiableShareConsumer.handleRecords.
	mode := strings.ToUpper(given.Value(p.mode))
	if !slices.Contains([]string{"AUTO", "SYNC", "ASYNC"}, mode) {
		return nil, java.IllegalArgument("No enum constant org.apache.kafka.tools.VerifiableShareConsumer.AcknowledgementMode." + mode)
	}
	if pattern := given.Value(p.pattern); pattern != "" {
		for word := range strings.SplitSeq(pattern, ",") {
			name := strings.ToUpper(strings.TrimSpace(word))
			status, ok := ackTypes[name]
			if !ok {
				return nil, java.IllegalArgument("No enum constant org.apache.kafka.clients.consumer.AcknowledgeType." + name)
			}
			plan.pattern = append(plan.pattern, status)
		}

		if mode == "AUTO" {
			return nil, p.UsageError("--ack-pattern requires --acknowledgement-mode to be 'sync' or 'async', not 'auto'")
		}
		if !slices.ContainsFunc(plan.pattern, func(s kgo.AckStatus) bool { return s != kgo.AckRenew }) {
			return nil, p.UsageError("--ack-pattern must contain at least one non-RENEW type; " +
				"a pattern of only 'renew' would re-deliver every record indefinitely without ever resolving it")
		}
	}

	props, err := configFile(p.Parser, env, given, nil, p.config)
	if err != nil {
		return nil, err
	}
	props["group.id"], props["bootstrap.servers"] = given.Value(p.groupID), given.Value(p.bootstrap)
	props.OrDefault("client.id", "consumer-"+props["group.id"]+"-1")
	plan.props = props
	return plan, nil
}
