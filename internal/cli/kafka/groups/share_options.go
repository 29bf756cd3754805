package groups

import (
	"cmp"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// shareGroupsOptions are the options of kafka-share-groups.
type shareGroupsOptions struct {
	resetOptions
	parser *joptsimple.Parser

	bootstrap, commandConfig, timeoutMs          *joptsimple.Option
	list, describe, delete, reset, deleteOffsets *joptsimple.Option
	allGroups, allTopics                         *joptsimple.Option
	members, offsets, state, verbose             *joptsimple.Option
}

func newShareGroupsOptions() *shareGroupsOptions {
	p := joptsimple.NewParser()
	o := &shareGroupsOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The server(s) to connect to.").WithRequired("server to connect to")
	o.commandConfig = p.Accepts("command-config",
		"Property file containing configs to be passed to Admin Client.").WithRequired("command config property file")
	o.timeoutMs = p.Accepts("timeout", timeoutHelp).WithRequired("timeout (ms)").OfType("Long").DefaultsTo("30000")
	o.acceptActions(p)
	o.group = p.Accepts("group", "The share group id.").WithRequired("group id")
	o.allGroups = p.Accepts("all-groups", "Apply to all share groups.")
	o.topic = p.Accepts("topic", "The topic whose offset information should be deleted or reset. When resetting offsets, "+
		"partitions can be specified using this format: `topic:0,1,2`, where 0,1,2 are the partitions to be included.").WithRequired("topic")
	o.allTopics = p.Accepts("all-topics", "Apply to all topics. Supported operation: reset-offsets.")
	o.acceptReset(p, dryRunHelp)
	o.acceptDetail(p)
	return o
}

func (o *shareGroupsOptions) acceptActions(p *joptsimple.Parser) {
	o.list = p.Accepts("list", "List all share groups.")
	o.describe = p.Accepts("describe", "Describe share group, members and offset information.")
	o.delete = p.Accepts("delete", "Delete share group.")
	o.reset = p.Accepts("reset-offsets", "Reset offsets of share group. Supports one share group at a time, and instances must be inactive.\n"+
		"Has 2 execution options: --dry-run to plan which offsets to reset, and --execute to reset the offsets. \n"+
		"Additionally, the --export option can be used to generate the offsets in CSV format for export to a file.\n"+
		"You must choose one of the following reset specifications: "+
		"--to-datetime, --to-earliest, --to-latest, --from-file, --to-current, --to-offset.\n"+
		"To define the scope, use --all-topics or --topic. The scope must be specified unless you use --from-file.\n"+
		"Fails if neither --dry-run nor --execute is specified.")
	o.deleteOffsets = p.Accepts("delete-offsets", "Delete offsets of share group. Supports one share group at a time, and multiple topics.")
}

func (o *shareGroupsOptions) acceptDetail(p *joptsimple.Parser) {
	o.members = p.Accepts("members", "Describe members of the group. This option may be used with the --describe option only.").
		AvailableIf(o.describe)
	o.offsets = p.Accepts("offsets", "Describe the group and list all topic partitions in the group along with their offset information. "+
		"This is the default sub-action and may be used with the --describe option only.").AvailableIf(o.describe)
	o.state = p.Accepts("state", "When specified with --describe, it displays the state of the group.\n"+
		"When specified with --list, it displays the state of all groups. It can also be used to list groups with specific states. "+
		"Valid values are Empty, Stable and Dead.").WithOptional("").AvailableIf(o.describe, o.list)
	o.verbose = p.Accepts("verbose", verboseHelp).AvailableIf(o.describe)
}

const shareGroupsAbout = "This tool helps to list, describe, delete and manage the offsets of share groups."

// parse parses a command line, reporting the same errors as Kafka's tool in the same order.
func (o *shareGroupsOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, shareGroupsAbout); err != nil {
		return err
	}

	err = cmp.Or(joptsimple.RequireOptions(o.set, o.bootstrap), o.checkDescribe(), o.checkDelete(), o.checkReset(),
		joptsimple.RejectOptions(o.set, o.group, o.allGroups),
		joptsimple.RejectOptions(o.set, o.group, o.list),
		joptsimple.RejectOptions(o.set, o.topic, o.list, o.describe, o.delete))
	if err != nil {
		return err
	}

	if joptsimple.CountGiven(o.set, o.list, o.describe, o.delete, o.reset, o.deleteOffsets) != 1 {
		return joptsimple.Usage("Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets.")
	}
	return nil
}

func (o *shareGroupsOptions) checkDescribe() error {
	set := o.set
	switch {
	case !set.Has(o.describe):
		return nil
	case !set.Has(o.group) && !set.Has(o.allGroups):
		return joptsimple.Usage("Option %s takes one of these options: %s, %s", o.describe, o.allGroups, o.group)
	case joptsimple.CountGiven(set, o.members, o.offsets, o.state) > 1:
		return joptsimple.Usage("Option %s takes at most one of these options: %s, %s, %s", o.describe, o.members, o.offsets, o.state)
	case len(set.All(o.state)) > 0:
		return joptsimple.Usage("Option %s does not take a value for %s", o.describe, o.state)
	}
	return nil
}

func (o *shareGroupsOptions) checkDelete() error {
	set := o.set
	if set.Has(o.delete) {
		switch {
		case !set.Has(o.group) && !set.Has(o.allGroups):
			return joptsimple.Usage("Option %s takes the options %s or %s.", o.delete, o.group, o.allGroups)
		case set.Has(o.group) && set.Has(o.allGroups):
			return joptsimple.Usage("Option %s takes either %s or %s, not both.", o.delete, o.group, o.allGroups)
		case set.Has(o.allTopics) || set.Has(o.topic):
			return joptsimple.Usage("Option %s does not take the options %s or %s.", o.delete, o.topic, o.allTopics)
		}
	}

	if set.Has(o.deleteOffsets) && (!set.Has(o.group) || !set.Has(o.topic)) {
		return joptsimple.Usage("Option %s takes the following options: %s, %s", o.deleteOffsets, o.group, o.topic)
	}
	return nil
}

func (o *shareGroupsOptions) checkReset() error {
	set := o.set
	scenarios := []*joptsimple.Option{o.fromFile, o.toCurrent, o.toDatetime, o.toEarliest, o.toLatest, o.toOffset}
	switch {
	case !set.Has(o.reset):
		return nil
	case set.Has(o.dryRun) && set.Has(o.execute):
		return joptsimple.Usage("Option %s only accepts one of %s and %s", o.reset, o.execute, o.dryRun)
	case !set.Has(o.dryRun) && !set.Has(o.execute):
		return joptsimple.Usage("Option %s takes the option: %s or %s", o.reset, o.execute, o.dryRun)
	case !set.Has(o.group):
		return joptsimple.Usage("Option %s takes the option: %s", o.reset, o.group)
	case joptsimple.CountGiven(set, o.topic, o.allTopics, o.fromFile) == 0:
		return joptsimple.Usage("Option %s takes one of these options: %s, %s, %s", o.reset, o.allTopics, o.fromFile, o.topic)
	}
	if err := cmp.Or(joptsimple.RejectOptions(set, o.topic, o.allTopics, o.fromFile),
		joptsimple.RejectOptions(set, o.allTopics, o.fromFile)); err != nil {
		return err
	}

	if !set.HasAny(scenarios) {
		return joptsimple.Usage("Option %s takes one of these options: %s", o.reset, joptsimple.JoinOptions(scenarios))
	}
	for _, scenario := range []*joptsimple.Option{o.toOffset, o.toDatetime, o.toEarliest, o.toLatest, o.toCurrent} {
		if err := joptsimple.RejectOptions(set, scenario, scenarios...); err != nil {
			return err
		}
	}
	return nil
}
