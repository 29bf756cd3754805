package groups

import (
	"cmp"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// streamsGroupsOptions are the options of kafka-streams-groups. resetOptions.topic is --input-topic.
type streamsGroupsOptions struct {
	resetOptions
	parser *joptsimple.Parser

	bootstrap, commandConfig, timeoutMs          *joptsimple.Option
	list, describe, delete, reset, deleteOffsets *joptsimple.Option
	allGroups, allTopics                         *joptsimple.Option
	deleteInternal, deleteAllInternal            *joptsimple.Option
	members, offsets, state, topology, verbose   *joptsimple.Option
}

func newStreamsGroupsOptions() *streamsGroupsOptions {
	p := joptsimple.NewParser()
	o := &streamsGroupsOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The server(s) to connect to.").WithRequired("server to connect to")
	o.commandConfig = p.Accepts("command-config",
		"Property file containing configs to be passed to Admin Client.").WithRequired("command config property file")
	o.timeoutMs = p.Accepts("timeout", timeoutHelp).WithRequired("timeout (ms)").OfType("Long").DefaultsTo("30000")
	o.acceptActions(p)
	o.group = p.Accepts("group", "The streams group id.").WithRequired("group id")
	o.allGroups = p.Accepts("all-groups", "Apply to all streams groups.")
	o.topic = p.Accepts("input-topic", "The input topic whose committed offset should be deleted or reset. In --reset-offsets case, "+
		"partitions can be specified using this format: `topic:0,1,2`, where 0,1,2 are the partitions to be included. "+
		"Multiple input topics can be specified. Supported operations: delete-offsets, reset-offsets.").WithRequired("topic")
	o.allTopics = p.Accepts("all-input-topics",
		"Consider all input topics used in the topology of the group. Supported operations: delete-offsets, reset-offsets.")
	o.deleteInternal = p.Accepts("delete-internal-topic", "Delete specified internal topic of the streams group. "+
		"Supported operation: reset-offsets.This option is applicable only when --execute is used.").WithRequired("")
	o.deleteAllInternal = p.Accepts("delete-all-internal-topics", "Delete all internal topics linked to the streams group. "+
		"Supported operations: reset-offsets, delete.With reset-offsets, this option is applicable only when --execute is used.")
	o.acceptReset(p, "Only show results without executing changes on streams group. Supported operation: reset-offsets.")
	o.acceptRelative(p)
	o.acceptDetail(p)
	return o
}

func (o *streamsGroupsOptions) acceptActions(p *joptsimple.Parser) {
	o.list = p.Accepts("list", "List all streams groups.")
	o.describe = p.Accepts("describe", "Describe streams group and list offset lag related to given group.")
	o.delete = p.Accepts("delete", "Delete topic partition offsets and ownership information for one or more streams groups.")
	o.reset = p.Accepts("reset-offsets", "Reset offsets of streams group. The instances should be inactive.\n"+
		"Has 2 execution options: --dry-run to plan which offsets to reset, and --execute to update the offsets.\n"+
		"If you use --execute, all internal topics linked to the group will also be deleted.\n"+
		"Additionally, the --export option can be used to generate the offsets in CSV format for export to a file.\n"+
		"You must choose one of the following reset specifications: --to-datetime, --by-duration, --to-earliest, "+
		"--to-latest, --shift-by, --from-file, --to-current, --to-offset.\n"+
		"To define the scope, use --all-input-topics or --input-topic. The scope must be specified unless you use --from-file.\n"+
		"Fails if neither --dry-run nor --execute is specified.")
	o.deleteOffsets = p.Accepts("delete-offsets",
		"Delete offsets of streams group. Supports one streams group at a time, and multiple topics.")
}

func (o *streamsGroupsOptions) acceptDetail(p *joptsimple.Parser) {
	o.state = p.Accepts("state", "When specified with --list, it displays the state of all groups. "+
		"It can also be used to list groups with specific states. "+
		"Valid values are Empty, NotReady, Stable, Assigning, Reconciling, and Dead.").WithOptional("").AvailableIf(o.list, o.describe)
	o.members = p.Accepts("members", "Describe members of the group. This option may be used with the --describe option only.").
		AvailableIf(o.describe)
	o.offsets = p.Accepts("offsets", "Describe the group and list all topic partitions in the group along with their offset information."+
		"This is the default sub-action and may be used with the --describe option only.").AvailableIf(o.describe)
	o.topology = p.Accepts("topology", "Describe the topology of the streams group, as recorded by the broker's topology description "+
		"plugin. This option may be used with the '--describe' option only.").AvailableIf(o.describe)
	o.verbose = p.Accepts("verbose", "Use with --describe --state to show group epoch and target assignment epoch.\n"+
		"Use with --describe --members to show for each member the member epoch, target assignment epoch, current assignment, "+
		"target assignment, and whether member is still using the classic rebalance protocol.\n"+
		"Use with --describe --offsets and --describe to show leader epochs for each partition.").AvailableIf(o.describe)
}

const streamsGroupsAbout = "This tool helps to list, describe, delete and manage the offsets of streams groups."

// check validates the parsed options, reporting the same errors as Kafka's tool in the same order.
func (o *streamsGroupsOptions) check(env *process.Env, args []string) error {
	if err := o.parser.HelpOrVersion(env, args, o.set, streamsGroupsAbout); err != nil {
		return err
	}

	set := o.set
	err := cmp.Or(joptsimple.RequireOptions(set, o.bootstrap), o.checkDescribe(), o.checkDelete(), o.checkReset(), o.checkInternalTopics())
	if err != nil {
		return err
	}
	if (set.Has(o.dryRun) || set.Has(o.execute)) && !set.Has(o.reset) {
		return joptsimple.Usage("Only Option %s accepts %s or %s", o.reset, o.execute, o.dryRun)
	}

	err = cmp.Or(joptsimple.RejectOptions(set, o.list, o.members, o.offsets, o.topology),
		joptsimple.RejectOptions(set, o.group, o.allGroups, o.list),
		joptsimple.RejectOptions(set, o.topic, o.list, o.describe, o.delete))
	if err != nil {
		return err
	}

	if joptsimple.CountGiven(set, o.list, o.describe, o.delete, o.reset, o.deleteOffsets) != 1 {
		return joptsimple.Usage("Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or --delete-offsets.")
	}
	return nil
}

// requireGroups returns an error unless the groups for an action are selected.
func (o *streamsGroupsOptions) requireGroups(action *joptsimple.Option) error {
	if o.set.Has(o.group) || o.set.Has(o.allGroups) {
		return nil
	}
	return joptsimple.Usage("Option %s takes one of these options: %s, %s", action, o.allGroups, o.group)
}

func (o *streamsGroupsOptions) checkDescribe() error {
	set := o.set
	if !set.Has(o.describe) {
		return nil
	}
	if err := o.requireGroups(o.describe); err != nil {
		return err
	}

	switch views := []*joptsimple.Option{o.members, o.offsets, o.state, o.topology}; {
	case joptsimple.CountGiven(set, views...) > 1:
		return joptsimple.Usage("Option %s takes at most one of these options: %s", o.describe, joptsimple.JoinOptions(views))
	case len(set.All(o.state)) > 0:
		return joptsimple.Usage("Option %s does not take a value for %s", o.describe, o.state)
	}
	return nil
}

func (o *streamsGroupsOptions) checkDelete() error {
	set := o.set
	hasTopics := set.Has(o.topic) || set.Has(o.allTopics)
	if set.Has(o.delete) {
		if err := o.requireGroups(o.delete); err != nil {
			return err
		}
		if hasTopics {
			return joptsimple.Usage("Kafka Streams does not support topic-specific offset deletion from a streams group.")
		}
	}

	switch groups := set.All(o.group); {
	case !set.Has(o.deleteOffsets):
	case !hasTopics || len(groups) == 0:
		return joptsimple.Usage("Option %s takes the %s and one of these options: %s, %s", o.deleteOffsets, o.group, o.allTopics, o.topic)
	case len(groups) > 1:
		return joptsimple.Usage("Option %s supports only one %s at a time, but found: [%s]", o.deleteOffsets, o.group, strings.Join(groups, ", "))
	}
	return nil
}

func (o *streamsGroupsOptions) checkReset() error {
	s := o.set
	switch {
	case !s.Has(o.reset):
		return nil
	case s.Has(o.dryRun) && s.Has(o.execute):
		return joptsimple.Usage("Option %s only accepts one of %s and %s", o.reset, o.execute, o.dryRun)
	case !s.Has(o.dryRun) && !s.Has(o.execute):
		return joptsimple.Usage("Option %s takes the option: %s or %s", o.reset, o.execute, o.dryRun)
	}
	return cmp.Or(o.requireGroups(o.reset), rejectCombinations(s, o.scenarios()...))
}

func (o *streamsGroupsOptions) checkInternalTopics() error {
	set := o.set
	deleteAll := set.Has(o.deleteAllInternal)
	executesReset := set.Has(o.reset) && set.Has(o.execute)
	switch {
	case deleteAll && !set.Has(o.reset) && !set.Has(o.delete):
		return joptsimple.Usage("Option %s takes one of these options: %s, %s", o.deleteAllInternal, o.delete, o.reset)
	case deleteAll && set.Has(o.reset) && !set.Has(o.execute):
		return joptsimple.Usage("Option %s takes %s when %s is used.", o.deleteAllInternal, o.execute, o.reset)
	case set.Has(o.deleteInternal) && !deleteAll && !executesReset:
		return joptsimple.Usage("Option %s takes %s when %s is used.", o.deleteInternal, o.reset, o.execute)
	}
	return nil
}
