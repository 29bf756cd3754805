package topics

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// topicsOptions are the options of kafka-topics.
type topicsOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, commandConfig                        *joptsimple.Option
	list, create, delete, alter, describe           *joptsimple.Option
	topic, topicID, config, deleteConfig            *joptsimple.Option
	partitions, replicationFactor, assignment       *joptsimple.Option
	underReplicated, unavailable                    *joptsimple.Option
	underMinISR, atMinISR, overrides                *joptsimple.Option
	ifExists, ifNotExists, excludeInternal, perPage *joptsimple.Option
}

const configsToolHint = " (To alter topic configurations, the kafka-configs tool can be used.)"

func newTopicsOptions() *topicsOptions {
	p := joptsimple.NewParser()
	o := &topicsOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The Kafka server to connect to.").WithRequired("server to connect to")
	o.commandConfig = p.Accepts("command-config",
		"Property file containing configs to be passed to Admin Client.").WithRequired("command config property file")

	o.list = p.Accepts("list", "List all available topics.")
	o.create = p.Accepts("create", "Create a new topic.")
	o.delete = p.Accepts("delete", "Delete a topic.")
	o.alter = p.Accepts("alter", "Alter the number of partitions and replica assignment."+configsToolHint)
	o.describe = p.Accepts("describe", "List details for the given topics.")

	o.topic = p.Accepts("topic", "The topic to create, alter, describe or delete. "+
		"It also accepts a regular expression, except for --create option.").WithRequired("topic")
	o.topicID = p.Accepts("topic-id", "The topic-id to describe.").WithRequired("topic-id")
	o.config = p.Accepts("config",
		"A topic configuration override for the topic being created. The following is a list of valid configurations: \n"+
			adminclient.TopicConfigNames()+"\nSee the Kafka documentation for full details on the topic configs."+
			" It is supported only in combination with --create."+configsToolHint).WithRequired("name=value")
	o.deleteConfig = p.Accepts("delete-config", "This option is no longer supported and has been deprecated since 4.0").WithRequired("name")

	o.acceptSizes(p)
	o.acceptReports(p)
	p.AcceptsOld("disable-rack-aware")
	p.AcceptsOld("force")
	return o
}

func (o *topicsOptions) acceptSizes(p *joptsimple.Parser) {
	o.partitions = p.Accepts("partitions",
		"The number of partitions for the topic being created or altered. If not supplied with --create, the topic uses the cluster default. "+
			"(WARNING: If partitions are increased for a topic that has a key, the partition logic or ordering of the messages will be affected).").
		WithRequired("# of partitions").OfType("Integer")
	o.replicationFactor = p.Accepts("replication-factor",
		"The replication factor for each partition in the topic being created. If not supplied, the topic uses the cluster default.").
		WithRequired("replication factor").OfType("Integer")
	o.assignment = p.Accepts("replica-assignment", "A list of manual partition-to-broker assignments for the topic being created or altered.").
		WithRequired("broker_id_for_part1_replica1 : broker_id_for_part1_replica2 , broker_id_for_part2_replica1 : " +
			"broker_id_for_part2_replica2 , ...")
	o.perPage = p.Accepts("partition-size-limit-per-response",
		"The maximum partition size to be included in one DescribeTopicPartitions response.").
		WithRequired("maximum number of partitions per response").OfType("Integer")
}

func (o *topicsOptions) acceptReports(p *joptsimple.Parser) {
	o.underReplicated = p.Accepts("under-replicated-partitions", "If set when describing topics, only show under-replicated partitions.")
	o.unavailable = p.Accepts("unavailable-partitions", "If set when describing topics, only show partitions whose leader is not available.")
	o.underMinISR = p.Accepts("under-min-isr-partitions",
		"If set when describing topics, only show partitions whose isr count is less than the configured minimum.")
	o.atMinISR = p.Accepts("at-min-isr-partitions",
		"If set when describing topics, only show partitions whose isr count is equal to the configured minimum.")
	o.overrides = p.Accepts("topics-with-overrides", "If set when describing topics, only show topics that have overridden configs.")
	o.ifExists = p.Accepts("if-exists",
		"If set when altering or deleting or describing topics, the action will only execute if the topic exists.")
	o.ifNotExists = p.Accepts("if-not-exists",
		"If set when creating topics, the create request will not fail if the topic already exists, but the request will still be sent.")
	o.excludeInternal = p.Accepts("exclude-internal",
		"Exclude internal topics when listing or describing topics. By default, the internal topics are included.")
}

// parse parses a command line, reporting the same errors as Kafka's tool in the same order.
func (o *topicsOptions) parse(env *process.Env, args []string) (err error) {
	if len(args) == 0 {
		return joptsimple.Usage("Create, delete, describe, or change a topic.")
	}
	if o.set, err = o.parser.Read(env, args, "This tool helps to create, delete, describe, or change a topic."); err != nil {
		return err
	}

	if joptsimple.CountGiven(o.set, o.create, o.list, o.alter, o.describe, o.delete) != 1 {
		return joptsimple.Usage("Command must include exactly one action: --list, --describe, --create, --alter or --delete")
	}
	if o.set.Has(o.deleteConfig) {
		env.Errln("delete-config option is no longer supported and deprecated since version 4.0. " +
			"The config will be fully removed in future releases.")
	}

	if err := o.checkRequired(env); err != nil {
		return err
	}
	return o.checkCombinations()
}

func (o *topicsOptions) checkRequired(env *process.Env) error {
	set := o.set
	if !set.Has(o.bootstrap) {
		return joptsimple.Usage("--bootstrap-server must be specified")
	}

	if set.Has(o.describe) && set.Has(o.ifExists) {
		if !set.Has(o.topic) && !set.Has(o.topicID) {
			return joptsimple.Usage("--topic or --topic-id is required to describe a topic")
		}
		if set.Has(o.topic) && set.Has(o.topicID) {
			env.Outln("Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID")
		}
	}

	if !set.Has(o.list) && !set.Has(o.describe) {
		if err := joptsimple.RequireOptions(set, o.topic); err != nil {
			return err
		}
	}

	if !set.Has(o.alter) {
		return nil
	}
	if set.Has(o.config) {
		return joptsimple.Usage("Option combination \"[%s, %s]\" can't be used with option \"%s\"%s",
			o.bootstrap, o.config, o.alter, configsToolHint)
	}
	return joptsimple.RequireOptions(set, o.partitions)
}

func (o *topicsOptions) checkCombinations() error {
	actions := []*joptsimple.Option{o.alter, o.create, o.describe, o.list, o.delete}
	// only rejects an option unless the action is one of those allowed.
	only := func(used *joptsimple.Option, allowed ...*joptsimple.Option) error {
		others := slices.DeleteFunc(slices.Clone(actions), func(a *joptsimple.Option) bool { return slices.Contains(allowed, a) })
		return joptsimple.RejectOptions(o.set, used, others...)
	}

	err := cmp.Or(
		only(o.config, o.alter, o.create),
		only(o.partitions, o.alter, o.create),
		only(o.replicationFactor, o.create),
		only(o.assignment, o.alter, o.create))
	if err == nil && o.set.Has(o.create) {
		err = joptsimple.RejectOptions(o.set, o.assignment, o.partitions, o.replicationFactor)
	}
	if err != nil {
		return err
	}

	for _, report := range o.reports() {
		if err := cmp.Or(only(report, o.describe), joptsimple.RejectOptions(o.set, report, o.overrides)); err != nil {
			return err
		}
	}

	return cmp.Or(
		only(o.overrides, o.describe),
		joptsimple.RejectOptions(o.set, o.overrides, o.reports()...),
		only(o.ifExists, o.alter, o.delete, o.describe),
		only(o.ifNotExists, o.create),
		only(o.excludeInternal, o.list, o.describe))
}

// reports returns the options that limit --describe to the partitions in a certain state.
func (o *topicsOptions) reports() []*joptsimple.Option {
	return []*joptsimple.Option{o.underReplicated, o.underMinISR, o.atMinISR, o.unavailable}
}

// parseAssignment parses "1:2,2:3", which lists the replicas of each partition.
func parseAssignment(text string) ([][]int32, error) {
	var assignment [][]int32
	for i, partition := range strings.Split(strings.TrimRight(text, ","), ",") {
		var replicas []int32
		var duplicates []string
		for _, word := range strings.Split(partition, ":") {
			word = strings.TrimSpace(word)
			id, err := strconv.ParseInt(word, 10, 32)
			if err != nil {
				return nil, &java.Exception{Class: "java.lang.NumberFormatException", Text: "For input string: \"" + word + "\""}
			}
			if slices.Contains(replicas, int32(id)) {
				duplicates = append(duplicates, word)
			}
			replicas = append(replicas, int32(id))
		}

		if len(duplicates) > 0 {
			return nil, &java.Exception{Class: "org.apache.kafka.tools.AdminCommandFailedException",
				Text: "Partition replica lists may not contain duplicate entries: " + strings.Join(slices.Compact(duplicates), ",")}
		}
		if i > 0 && len(replicas) != len(assignment[0]) {
			return nil, &java.Exception{Class: "org.apache.kafka.tools.AdminOperationException",
				Text: fmt.Sprintf("Partition %d has different replication factor: [%s]", i, adminclient.JoinIDs(replicas, ", "))}
		}

		assignment = append(assignment, replicas)
	}
	return assignment, nil
}
