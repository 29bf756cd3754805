package groups

import (
	"cmp"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// groupsOptions are the options of kafka-consumer-groups.
type groupsOptions struct {
	resetOptions
	parser *joptsimple.Parser

	bootstrap, commandConfig, timeoutMs       *joptsimple.Option
	list, describe, delete, reset             *joptsimple.Option
	deleteOffsets, validateRegex              *joptsimple.Option
	allGroups, allTopics                      *joptsimple.Option
	members, verbose, offsets, state, typeOpt *joptsimple.Option
}

func newGroupsOptions() *groupsOptions {
	p := joptsimple.NewParser()
	o := &groupsOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server",
		"The server(s) to connect to. REQUIRED for all options except for --validate-regex.").WithRequired("server to connect to")
	o.commandConfig = p.Accepts("command-config",
		"Property file containing configs to be passed to Admin Client and Consumer.").WithRequired("command config property file")
	o.timeoutMs = p.Accepts("timeout",
		"The timeout that can be set for some use cases. For example, it can be used when describing the group "+
			"to specify the maximum amount of time in milliseconds to wait before the group stabilizes (when the group is just created, "+
			"or is going through some changes).").WithRequired("timeout (ms)").OfType("Long").DefaultsTo("30000")
	o.acceptActions(p)
	o.acceptScope(p)
	o.acceptReset(p, dryRunHelp)
	o.acceptRelative(p)
	o.acceptDetail(p)
	return o
}

func (o *groupsOptions) acceptActions(p *joptsimple.Parser) {
	o.list = p.Accepts("list", "List all consumer groups.")
	o.describe = p.Accepts("describe",
		"Describe consumer group and list offset lag (number of messages not yet processed) related to given group.")
	o.delete = p.Accepts("delete", "Delete topic partition offsets and ownership information for one or more consumer groups.")
	o.reset = p.Accepts("reset-offsets",
		"Reset offsets of consumer group. Supports one consumer group at a time, and instances should be inactive\n"+
			"Has 2 execution options: --dry-run (the default) to plan which offsets to reset, and --execute to update the offsets. \n"+
			"Additionally, the --export option can be used to generate the offsets in CSV format for export to a file.\n"+
			"You must choose one of the following reset specifications: --to-datetime, --by-duration, --to-earliest, "+
			"--to-latest, --shift-by, --from-file, --to-current, --to-offset.\n"+
			"To define the scope, use --all-topics or --topic. The scope must be specified unless you use --from-file.")
	o.deleteOffsets = p.Accepts("delete-offsets",
		"Delete offsets of consumer group. Supports one consumer group at a time, and multiple topics.")
	o.validateRegex = p.Accepts("validate-regex",
		"Validate the syntax of the regular expression according to the RE2 format.").WithRequired("regex")
}

func (o *groupsOptions) acceptScope(p *joptsimple.Parser) {
	o.group = p.Accepts("group", "The consumer group id.").WithRequired("group id")
	o.allGroups = p.Accepts("all-groups", "Apply to all consumer groups.")
	o.topic = p.Accepts("topic", "The topic whose offset information should be deleted or reset. "+
		"In `reset-offsets` case, partitions can be specified using this format: `topic:0,1,2`, where 0,1,2 are the partitions to be included. "+
		"Reset-offsets also supports multiple topics.").WithRequired("topic")
	o.allTopics = p.Accepts("all-topics", "Apply to all topics.")
}

func (o *groupsOptions) acceptDetail(p *joptsimple.Parser) {
	o.members = p.Accepts("members", "Describe members of the group. This option may be used with the --describe option only.\n"+
		"Example: --bootstrap-server localhost:9092 --describe --group group1 --members").AvailableIf(o.describe)
	o.verbose = p.Accepts("verbose", verboseHelp).AvailableIf(o.describe)
	o.offsets = p.Accepts("offsets", "Describe the group and list all topic partitions in the group along with their offset lag. "+
		"This is the default sub-action of and may be used with the --describe option only.\n"+
		"Example: --bootstrap-server localhost:9092 --describe --group group1 --offsets").AvailableIf(o.describe)
	o.state = p.Accepts("state", "When specified with --describe, it displays the state of the group.\n"+
		"Example: --bootstrap-server localhost:9092 --describe --group group1 --state\n"+
		"When specified with --list, it displays the states of the groups. It can also be used to list groups with specific states.\n"+
		"Example: --bootstrap-server localhost:9092 --list --state stable,empty\n"+
		"This option may be used with --describe and --list options only.").WithOptional("").AvailableIf(o.describe, o.list)
	o.typeOpt = p.Accepts("type",
		"When specified with --list, it displays the types of the groups. It can also be used to list groups with specific types.\n"+
			"Example: --bootstrap-server localhost:9092 --list --type classic,consumer\n"+
			"This option may be used with the --list option only.").WithOptional("").AvailableIf(o.list)
}

const groupsAbout = "This tool helps to list, describe, delete and manage the offsets of consumer groups."

// parse parses a command line, reporting the same errors as Kafka's tool in the same order.
func (o *groupsOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, groupsAbout); err != nil {
		return err
	}

	if !o.set.Has(o.validateRegex) {
		if err := joptsimple.RequireOptions(o.set, o.bootstrap); err != nil {
			return err
		}
	}

	err = cmp.Or(o.checkDescribe(), o.checkDelete(), o.checkReset(env),
		joptsimple.RejectOptions(o.set, o.group, o.allGroups),
		joptsimple.RejectOptions(o.set, o.group, o.list),
		joptsimple.RejectOptions(o.set, o.topic, o.list, o.describe))
	if err != nil {
		return err
	}

	if joptsimple.CountGiven(o.set, o.list, o.describe, o.delete, o.reset, o.deleteOffsets, o.validateRegex) != 1 {
		return joptsimple.Usage("Command must include exactly one action: " +
			"--list, --describe, --delete, --reset-offsets, --delete-offsets, --validate-regex")
	}
	return nil
}

func (o *groupsOptions) checkDescribe() error {
	set := o.set
	if !set.Has(o.describe) {
		return nil
	}
	if !set.Has(o.group) && !set.Has(o.allGroups) {
		return joptsimple.Usage("Option %s takes one of these options: %s, %s", o.describe, o.group, o.allGroups)
	}
	if joptsimple.CountGiven(set, o.members, o.offsets, o.state) > 1 {
		return joptsimple.Usage("Option %s takes at most one of these options: %s",
			o.describe, joptsimple.JoinOptions([]*joptsimple.Option{o.members, o.offsets, o.state}))
	}
	if len(set.All(o.state)) > 0 {
		return joptsimple.Usage("Option %s does not take a value for %s", o.describe, o.state)
	}
	return nil
}

func (o *groupsOptions) checkDelete() error {
	set := o.set
	if set.Has(o.delete) {
		if !set.Has(o.group) && !set.Has(o.allGroups) {
			return joptsimple.Usage("Option %s takes one of these options: %s, %s", o.delete, o.group, o.allGroups)
		}
		if set.Has(o.topic) {
			return joptsimple.Usage("The consumer does not support topic-specific offset deletion from a consumer group.")
		}
	}
	if set.Has(o.deleteOffsets) && (!set.Has(o.group) || !set.Has(o.topic)) {
		return joptsimple.Usage("Option %s takes the following options: %s, %s", o.deleteOffsets, o.group, o.topic)
	}
	return nil
}

func (o *groupsOptions) checkReset(env *process.Env) error {
	set := o.set
	if !set.Has(o.reset) {
		return nil
	}
	if set.Has(o.dryRun) && set.Has(o.execute) {
		return joptsimple.Usage("Option %s only accepts one of %s and %s", o.reset, o.execute, o.dryRun)
	}

	if !set.Has(o.dryRun) && !set.Has(o.execute) {
		env.Errln("WARN: No action will be performed as the --execute option is missing. " +
			"In version 5.0, this command will require either --dry-run or --execute to be specified. " +
			"You should add the --dry-run option explicitly if you are scripting this command and want to " +
			"keep the current default behavior without prompting.")
	}

	if !set.Has(o.group) && !set.Has(o.allGroups) {
		return joptsimple.Usage("Option %s takes one of these options: %s, %s", o.reset, o.group, o.allGroups)
	}
	return rejectCombinations(set, o.scenarios()...)
}
