package messages

import (
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// verifiableProducerArgs are the options of kafka-verifiable-producer.
type verifiableProducerArgs struct {
	*argparse.Parser

	topic, maxMessages, throughput, acks, oldConfig *argparse.Argument
	createTime, valuePrefix, repeatingKeys, config  *argparse.Argument
	bootstrap                                       *argparse.Argument
}

const (
	connectionGroup      = "Connection Group"
	connectionGroupAbout = "Group of arguments for connection to brokers"
	hostPortMeta         = "HOST1:PORT1[,HOST2:PORT2[...]]"
	sharedConfigHelp     = "Config properties file (config options shared with command line parameters will be overridden)."
)

func newVerifiableProducerArgs() *verifiableProducerArgs {
	p := &verifiableProducerArgs{
		topic: &argparse.Argument{Names: []string{"--topic"}, Required: true, Help: "Produce messages to this topic."},
		maxMessages: &argparse.Argument{Names: []string{"--max-messages"}, Meta: "MAX-MESSAGES", JavaType: "Integer", Def: "-1",
			Help: "Produce this many messages. If -1, produce messages until the process is killed externally."},
		throughput: &argparse.Argument{Names: []string{"--throughput"}, JavaType: "Integer", Def: "-1",
			Help: "If set >= 0, throttle maximum message throughput to *approximately* THROUGHPUT messages/sec."},
		acks: &argparse.Argument{Names: []string{"--acks"}, JavaType: "Integer", Choices: "0,1,-1", Def: "-1",
			Help: "Acks required on each produced message. See Kafka docs on acks for details."},
		oldConfig: &argparse.Argument{Names: []string{"--producer.config"}, Meta: "CONFIG-FILE",
			Help: "(DEPRECATED) Producer config properties file. This option will be removed in a future version. Use --command-config instead."},
		createTime: &argparse.Argument{Names: []string{"--message-create-time"}, Meta: "CREATE-TIME", JavaType: "Long", Def: "-1",
			Help: "Send messages with creation time starting at the arguments value, in milliseconds since epoch"},
		valuePrefix: &argparse.Argument{Names: []string{"--value-prefix"}, Meta: "VALUE-PREFIX", JavaType: "Integer",
			Help: "If specified, each produced value will have this prefix with a dot separator"},
		repeatingKeys: &argparse.Argument{Names: []string{"--repeating-keys"}, Meta: "REPEATING-KEYS", JavaType: "Integer",
			Help: "If specified, each produced record will have a key starting at 0 increment by 1 up to the number " +
				"specified (exclusive), then the key is set to 0 again"},
		config: &argparse.Argument{Names: []string{"--command-config"}, Meta: "CONFIG-FILE", Help: sharedConfigHelp},
		bootstrap: &argparse.Argument{Names: []string{"--bootstrap-server"}, Old: "--broker-list", Meta: hostPortMeta,
			Help: "REQUIRED: The server(s) to connect to. Comma-separated list of Kafka brokers in the form HOST1:PORT1,HOST2:PORT2,..."},
	}

	p.Parser = &argparse.Parser{
		Prog: "verifiable-producer", ShowDefault: true,
		About: `This tool produces increasing integers to the specified topic and prints JSON metadata to stdout on each "send" request, ` +
			"making externally visible which messages have been acked and which have not.",
		Args: []*argparse.Argument{
			p.topic, p.maxMessages, p.throughput, p.acks, p.oldConfig, p.createTime, p.valuePrefix, p.repeatingKeys, p.config,
		},
		Titled: &argparse.Group{Title: connectionGroup, About: connectionGroupAbout, NeedsOne: true, Args: []*argparse.Argument{p.bootstrap}},
	}
	return p
}

// verifiableProducerPlan is a parsed command line of kafka-verifiable-producer.
type verifiableProducerPlan struct {
	topic         string
	maxMessages   int64     // negative means no limit
	perSecond     int64     // negative means no limit
	createTime    time.Time // timestamp of the next record; zero means the current time
	prefix        string
	repeatingKeys int64 // 0 means no keys
	props         connection.Props
}

func (p *verifiableProducerArgs) plan(env *process.Env, given *argparse.Result) (*verifiableProducerPlan, error) {
	plan := &verifiableProducerPlan{
		topic:         given.Value(p.topic),
		maxMessages:   given.Number(p.maxMessages),
		perSecond:     given.Number(p.throughput),
		repeatingKeys: given.Number(p.repeatingKeys),
	}
	if ms := given.Number(p.createTime); ms != -1 {
		plan.createTime = time.UnixMilli(ms)
	}
	if given.Has(p.valuePrefix) {
		plan.prefix = strconv.FormatInt(given.Number(p.valuePrefix), 10) + "."
	}

	file, err := configFile(p.Parser, env, given, p.oldConfig, p.config)
	if err != nil {
		return nil, err
	}

	// The properties file takes precedence, even for the bootstrap address.
	plan.props = connection.Props{"bootstrap.servers": given.Value(p.bootstrap), "acks": given.Value(p.acks), "retries": "0"}.Merge(file)
	plan.props.OrDefault("client.id", "producer-1")
	return plan, nil
}

// configFile reads the file given with the deprecated or the current option. deprecated is nil if the tool has no such option. An
// unreadable file is reported as a command-line error.
func configFile(
	parser *argparse.Parser, env *process.Env, given *argparse.Result, deprecated, current *argparse.Argument,
) (connection.Props, error) {
	path := given.Value(current)
	if deprecated == nil {
		deprecated = &argparse.Argument{}
	}
	if given.Has(deprecated) && given.Has(current) {
		return nil, parser.UsageError("Options " + deprecated.String() + " and --command-config are mutually exclusive.")
	}
	if given.Has(deprecated) {
		env.Outln("Option " + deprecated.String() + " has been deprecated and will be removed in a future version. Use --command-config instead.")
		path = given.Value(deprecated)
	}

	if path == "" {
		return connection.Props{}, nil
	}
	props, err := connection.LoadProps(path)
	if err != nil {
		return nil, parser.UsageError(err.Error())
	}
	return props, nil
}
