package topics

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

const getOffsetsAbout = "An interactive shell for getting topic-partition offsets."

// getOffsetsOptions are the options of kafka-get-offsets.
type getOffsetsOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, brokerList, topicPartitions, topic *joptsimple.Option
	partitions, time, commandConfig, noInternal   *joptsimple.Option
}

func newGetOffsetsOptions() *getOffsetsOptions {
	p := joptsimple.NewParser()
	o := &getOffsetsOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server",
		"REQUIRED. The server(s) to connect to in the form HOST1:PORT1,HOST2:PORT2.").WithRequired("HOST1:PORT1,...,HOST3:PORT3")
	o.topicPartitions = p.Accepts("topic-partitions",
		"Comma separated list of topic-partition patterns to get the offsets for, with the format of '"+partitionRule+"'."+
			" The first group is an optional regex for the topic name, if omitted, it matches any topic name."+
			" The section after ':' describes a 'partition' pattern, which can be: a number, a range in the format of 'NUMBER-NUMBER' (lower "+
			"inclusive, upper exclusive), an inclusive lower bound in the format of 'NUMBER-', an exclusive upper bound "+
			"in the format of '-NUMBER' or may be omitted to accept all partitions.").
		WithRequired("topic1:1,topic2:0-3,topic3,topic4:5-,topic5:-3")
	o.topic = p.Accepts("topic", "The topic to get the offsets for. It also accepts a regular expression. "+
		"If not present, all authorized topics are queried. Cannot be used if --topic-partitions is present.").WithRequired("topic")
	o.partitions = p.Accepts("partitions",
		"Comma separated list of partition ids to get the offsets for. If not present, all partitions of the authorized topics are queried. "+
			"Cannot be used if --topic-partitions is present.").WithRequired("partition ids")
	o.time = p.Accepts("time", "timestamp of the offsets before that. [Note: "+
		"No offset is returned, if the timestamp greater than recently committed record timestamp is given.]").
		WithRequired("<timestamp> / -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / -5 " +
			"or latest-tiered / -6 or earliest-pending-upload").DefaultsTo("latest")
	o.commandConfig = p.Accepts("command-config", "Property file containing configs to be passed to Admin Client.").WithRequired("config file")
	o.noInternal = p.Accepts("exclude-internal-topics",
		"By default, internal topics are included. If specified, internal topics are excluded.")
	o.brokerList = p.AcceptsOld("broker-list").WithRequired("")
	p.AcceptsOld("max-wait-ms").WithRequired("")
	p.AcceptsOld("offsets").WithRequired("")
	return o
}

// RunGetOffsets runs kafka-get-offsets, formerly kafka.tools.GetOffsetShell.
func RunGetOffsets(env *process.Env, args []string) int {
	opts := newGetOffsetsOptions()
	if len(args) == 0 {
		return opts.parser.Stop(env, joptsimple.Usage(getOffsetsAbout))
	}

	bootstrap, err := opts.parse(env, args)
	if _, isOptionErr := err.(*joptsimple.OptionError); isOptionErr {
		env.Errln("Error occurred: " + err.Error())
		return 1
	}
	if err != nil {
		return opts.parser.Stop(env, err)
	}

	if err := opts.print(env, bootstrap); err != nil {
		env.Errln("Error occurred: " + err.Error())
		var thrown *java.Exception
		if errors.As(err, &thrown) {
			env.Errln(java.ExceptionLine(err))
		}
		return 1
	}
	return 0
}

// parse parses a command line and returns the value of --bootstrap-server, or else that of the older --broker-list.
func (o *getOffsetsOptions) parse(env *process.Env, args []string) (bootstrap string, err error) {
	if o.set, err = o.parser.Read(env, args, getOffsetsAbout); err != nil {
		return "", err
	}

	server := o.bootstrap
	if !o.set.Has(server) && o.set.Has(o.brokerList) {
		server = o.brokerList
	}
	if !o.set.Has(server) {
		return "", joptsimple.RequireOptions(o.set, o.bootstrap)
	}
	if bootstrap, err = o.set.Value(server); err != nil {
		return "", err
	}
	return bootstrap, connection.ValidateBootstrap(bootstrap)
}

func (o *getOffsetsOptions) print(env *process.Env, bootstrap string) error {
	filter, timestamp, err := o.query()
	if err != nil {
		return err
	}

	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return err
	}
	props["client.id"] = "GetOffsetShell"
	admin, err := adminclient.New(env, props, bootstrap)
	if err != nil {
		return err
	}
	defer admin.Close()

	partitions, err := matchingPartitions(admin, filter, o.set.Has(o.noInternal))
	if err != nil {
		return java.ExecutionFailed(err)
	}
	if len(partitions) == 0 {
		return fmt.Errorf("Could not match any topic-partitions with the specified filters")
	}

	offsets, err := admin.ListOffsets(partitions, timestamp)
	if err != nil {
		return java.ExecutionFailed(err)
	}

	// Kafka's tool sorts by the text, so partition 10 comes before partition 2.
	slices.SortFunc(partitions, func(a, b clusterinfo.TopicPartition) int { return strings.Compare(a.String(), b.String()) })
	for _, tp := range partitions {
		listed := offsets[tp]
		if listed.Err != nil {
			env.Errln("Skip getting offsets for topic-partition " + tp.String() + " due to error: " + java.ExceptionLine(listed.Err))
		} else if listed.Offset >= 0 {
			env.Outf("%s:%d:%d\n", tp.Topic, tp.Partition, listed.Offset)
		}
	}
	return nil
}

// query parses the options that select the partitions and the timestamp.
func (o *getOffsetsOptions) query() (partitionFilter, int64, error) {
	if o.set.Has(o.topicPartitions) && (o.set.Has(o.topic) || o.set.Has(o.partitions)) {
		return nil, 0, fmt.Errorf("--topic-partitions cannot be used with --topic or --partitions")
	}

	when, err := o.set.Value(o.time)
	if err != nil {
		return nil, 0, err
	}
	timestamp, err := parseOffsetTime(when)
	if err != nil {
		return nil, 0, err
	}

	if o.set.Has(o.topicPartitions) {
		rules, err := o.set.Value(o.topicPartitions)
		if err != nil {
			return nil, 0, err
		}
		filter, err := parsePartitionRules(rules)
		return filter, timestamp, err
	}

	topic, err := o.set.Value(o.topic)
	if err != nil {
		return nil, 0, err
	}
	ids, err := o.set.Value(o.partitions)
	if err != nil {
		return nil, 0, err
	}
	filter, err := newPartitionFilter(topic, ids)
	return filter, timestamp, err
}

func parseOffsetTime(text string) (int64, error) {
	switch text {
	case "latest":
		return adminclient.LatestOffset, nil
	case "earliest":
		return adminclient.EarliestOffset, nil
	case "max-timestamp":
		return adminclient.MaxTimestampOffset, nil
	case "earliest-local":
		return adminclient.EarliestLocalOffset, nil
	case "latest-tiered":
		return adminclient.LatestTieredOffset, nil
	case "earliest-pending-upload":
		return adminclient.EarliestPendingUploadOffset, nil
	}

	timestamp, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("Malformed time argument %s. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / "+
			"-4 or earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp", text)
	}
	return timestamp, nil
}

func matchingPartitions(a *adminclient.Client, filter partitionFilter, noInternal bool) ([]clusterinfo.TopicPartition, error) {
	resp, err := a.Metadata("listTopics", nil)
	if err != nil {
		return nil, err
	}

	var partitions []clusterinfo.TopicPartition
	for _, topic := range resp.Topics {
		if topic.Topic == nil || (noInternal && topic.IsInternal) {
			continue
		}
		for _, p := range topic.Partitions {
			if filter(*topic.Topic, p.Partition) {
				partitions = append(partitions, clusterinfo.TopicPartition{Topic: *topic.Topic, Partition: p.Partition})
			}
		}
	}
	return partitions, nil
}
