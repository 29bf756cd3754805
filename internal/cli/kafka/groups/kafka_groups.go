package groups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const groupListingAbout = "This tool helps to list groups of all types."

// groupListingOptions are the options of kafka-groups.
type groupListingOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, commandConfig, list, groupType *joptsimple.Option
	protocol, consumer, share, streams        *joptsimple.Option
}

func newGroupListingOptions() *groupListingOptions {
	p := joptsimple.NewParser()
	o := &groupListingOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The Kafka server to connect to.").WithRequired("server to connect to").Mandatory()
	o.commandConfig = p.Accepts("command-config",
		"Property file containing configs to be passed to Admin Client.").WithRequired("command config property file")
	o.list = p.Accepts("list", "List the groups.")
	o.groupType = p.Accepts("group-type",
		"Filter the groups based on group type. Valid types are: 'classic', 'consumer', 'share' and 'streams'.").WithRequired("type")
	o.protocol = p.Accepts("protocol", "Filter the groups based on protocol type.").WithRequired("protocol")
	o.consumer = p.Accepts("consumer",
		"Filter the groups to show all kinds of consumer groups, including classic and simple consumer groups. "+
			"This matches group type 'consumer', and group type 'classic' where the protocol type is 'consumer' or empty.")
	o.share = p.Accepts("share", "Filter the groups to show share groups.")
	o.streams = p.Accepts("streams", "Filter the groups to show streams groups.")
	return o
}

// RunGroups runs kafka-groups, which lists groups of all types (KIP-1043).
func RunGroups(env *process.Env, args []string) int {
	opts := newGroupListingOptions()
	var err error
	if opts.set, err = opts.parser.Parse(args); err != nil {
		return opts.parser.Stop(env, err)
	}

	filter, err := opts.check(env, args)
	if err != nil {
		return opts.parser.End(env, err)
	}
	props, err := connection.LoadPropsOption(opts.set, opts.commandConfig)
	if err != nil {
		return opts.parser.End(env, err)
	}

	if err := opts.run(env, props, filter); err != nil {
		message, _, _ := strings.Cut(err.Error(), "\n")
		env.Outln("Error while executing groups command : " + message)
		env.Log("ERROR", java.ExceptionLine(err)+"\n", "org.apache.kafka.tools.GroupsCommand")
		return 1
	}
	return 0
}

func (o *groupListingOptions) run(env *process.Env, props connection.Props, filter *groupFilter) error {
	servers, err := o.set.Value(o.bootstrap)
	if err != nil {
		return err
	}
	admin, err := adminclient.New(env, props, servers)
	if err != nil {
		return err
	}
	defer admin.Close()

	groups, err := admin.ListGroups()
	if err != nil {
		return err
	}
	printGroupListing(env, slices.DeleteFunc(groups, func(g adminclient.ListedGroup) bool { return !filter.matches(g) }))
	return nil
}

// check validates the parsed options and returns the filter that they select.
func (o *groupListingOptions) check(env *process.Env, args []string) (*groupFilter, error) {
	if err := o.parser.HelpOrVersion(env, args, o.set, groupListingAbout); err != nil {
		return nil, err
	}
	if !o.set.Has(o.list) {
		return nil, joptsimple.Usage("Command must include exactly one action: --list.")
	}

	filter := &groupFilter{consumer: o.set.Has(o.consumer), share: o.set.Has(o.share), streams: o.set.Has(o.streams)}
	var err error
	if filter.groupType, err = o.set.Value(o.groupType); err != nil {
		return nil, err
	}
	if o.set.Has(o.groupType) && adminclient.GroupTypeName(filter.groupType) == "" {
		return nil, java.IllegalArgument("--group-type must be a valid group type.")
	}

	filter.groupType, filter.hasProtocol = adminclient.GroupTypeName(filter.groupType), o.set.Has(o.protocol)
	if filter.protocol, err = o.set.Value(o.protocol); err != nil {
		return nil, err
	}

	return filter, cmp.Or(
		joptsimple.RejectOptions(o.set, o.consumer, o.groupType, o.protocol, o.share, o.streams),
		joptsimple.RejectOptions(o.set, o.share, o.consumer, o.groupType, o.protocol, o.streams),
		joptsimple.RejectOptions(o.set, o.streams, o.consumer, o.groupType, o.protocol, o.share))
}

// groupFilter selects the groups to list. The zero value selects all.
type groupFilter struct {
	groupType, protocol      string
	hasProtocol              bool // an empty protocol is a valid filter
	consumer, share, streams bool
}

func (f *groupFilter) matches(g adminclient.ListedGroup) bool {
	switch {
	case f.groupType != "":
		return g.Type == f.groupType && (!f.hasProtocol || g.Protocol == f.protocol)
	case f.hasProtocol:
		return g.Protocol == f.protocol
	case f.consumer:
		return g.Protocol == "consumer" || g.Protocol == "" || g.Type == "Consumer"
	case f.share:
		return g.Type == "Share"
	case f.streams:
		return g.Type == "Streams"
	}
	return true
}

func printGroupListing(env *process.Env, groups []adminclient.ListedGroup) {
	width := 20
	for _, g := range groups {
		width = max(width, len(g.ID), len(g.Type), len(g.Protocol))
	}

	env.Outf("%-*s %-*s %-*s\n", width, "GROUP", width, "TYPE", width, "PROTOCOL")
	for _, g := range groups {
		env.Outf("%-*s %-*s %-*s \n", width, env.Cell(g.ID), width, g.Type, width, env.Cell(g.Protocol))
	}
}
