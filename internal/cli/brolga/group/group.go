package group

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Command returns brolga group.
func Command(env *process.Env) *cobra.Command {
	return native.Family("group", "Inspect, configure, reset and delete consumer, share and streams groups",
		groupList(env), groupDescribe(env), groupAlter(env), groupResetOffsets(env), groupDeleteOffsets(env), groupDelete(env))
}

type groupSummary struct {
	Name  string `json:"name"`
	Type  string `json:"type"`
	State string `json:"state"`
	// MemberCount is nil if it is unknown. Lag is also nil if the group has no offsets.
	MemberCount *int64 `json:"memberCount"`
	Lag         *int64 `json:"lag"`
	// WaitMs is nil if the brokers report no waiting record.
	WaitMs  *jsontype.Millis `json:"waitMs"`
	Error   string           `json:"error,omitempty"`
	Finding string           `json:"finding,omitempty"`
}

func summarizeGroup(g manage.GroupState) groupSummary {
	s := groupSummary{
		Name: g.Name, Type: cmp.Or(g.Type, "classic"), State: g.State, MemberCount: action.Known(jsontype.Int64(g.Members)),
		Lag: action.Known(g.Lag), WaitMs: g.Wait, Finding: g.Finding,
	}
	switch {
	case g.Problem != nil:
		s.MemberCount, s.Error = nil, g.Problem.Error()
	case g.LagUnknown:
		s.Error = "The lag is unknown, because a partition is unavailable."
	}
	return s
}

func formatWait(ms *jsontype.Millis) string {
	if ms == nil {
		return ""
	}
	return (time.Duration(*ms) * time.Millisecond).Truncate(time.Second).String()
}

// groupNames fails if a coordinator is unavailable, because an argument that looks like a pattern could be the name of one of its groups.
func groupNames(c action.Call) (names []string, _ error) {
	groups, missing, err := c.Cluster.Groups()
	if err == nil && missing != "" {
		err = errors.New("cannot match a pattern, because " + missing + "; run brolga doctor to find out why")
	}
	for _, g := range groups {
		names = append(names, g.Name)
	}
	return names, err
}

const patternHelp = action.PatternHelp + " Without --regex, an argument that is the name of a group selects only that group."

// groupFilter has the flags of brolga group list. An empty field selects all groups.
type groupFilter struct{ kind, state, topic string }

func groupList(env *process.Env) *cobra.Command {
	var filter groupFilter
	selector := &action.Selector{List: groupNames, AllowNoMatch: true}
	cmd := native.New(env, native.Spec{
		Use: "list [GROUP...]", Aliases: []string{"ls"}, Short: "List groups with their state and lag", Connect: native.Cluster,
		Args: cobra.ArbitraryArgs, Complete: []native.Names{native.Groups},
		Long:    "List groups with their state and lag.\n\n" + patternHelp,
		Example: "brolga group list\nbrolga group list 'billing*' --state empty\nbrolga group list --topic orders --json",
		Run:     action.Connected(func(c action.Call, args []string) error { return listGroups(c, selector, args, filter) }),
	})

	flagtype.ChoiceFlag(env, cmd, &filter.kind, "type", "only groups of this `type`", "classic", "consumer", "share", "streams")
	flagtype.ChoiceFlag(env, cmd, &filter.state, "state", "only groups in this `state`",
		"Empty", "Stable", "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling", "NotReady", "Dead")
	cmd.Flags().StringVar(&filter.topic, "topic", "", "only groups that read this `topic`; the lag still covers all their topics")
	selector.AddFlag(cmd)
	native.CompleteFlag(env, cmd, "topic", native.Topics)
	return cmd
}

func listGroups(c action.Call, selector *action.Selector, args []string, filter groupFilter) error {
	if filter.topic != "" { // a mistyped name must not look like a topic without readers
		if _, err := c.Cluster.Topic(filter.topic); err != nil {
			return err
		}
	}

	names, err := selector.Expand(c, args)
	if err != nil {
		return err
	}
	groups, missing, err := c.Cluster.Groups()
	if err != nil {
		return err
	}

	var all []groupSummary
	var rows [][]string
	waitsMissing := false
	for _, group := range groups {
		if action.HasCode(group.Problem, kerr.GroupIDNotFound) { // deleted after it was listed
			continue
		}

		summary := summarizeGroup(group)
		// A group whose topics or state are unknown may match.
		mayRead := group.Problem != nil || slices.ContainsFunc(group.Offsets, func(o manage.GroupOffset) bool { return o.Topic == filter.topic })
		switch {
		case len(args) > 0 && !slices.Contains(names, group.Name),
			filter.kind != "" && summary.Type != filter.kind,
			filter.state != "" && summary.State != "" && summary.State != filter.state,
			filter.topic != "" && !mayRead:
			continue
		}

		denied := action.HasCode(group.Problem, kerr.GroupAuthorizationFailed) || action.HasCode(group.Problem, kerr.TopicAuthorizationFailed)
		if summary.Error != "" && !denied {
			missing = cmp.Or(missing, "a coordinator or a partition of group "+summary.Name+" is unavailable")
		}
		waitsMissing = waitsMissing || group.WaitUnknown
		all = append(all, summary)
		rows = append(rows, action.Row(summary.Name, summary.Type, summary.State, summary.MemberCount, summary.Lag,
			formatWait(summary.WaitMs), cmp.Or(summary.Error, summary.Finding)))
	}

	err = c.Print(all, func() {
		c.List([]string{"GROUP", "TYPE", "STATE", "MEMBERS", "LAG", "WAIT", "NOTE"}, rows, "No groups were found.")
	})
	if waitsMissing {
		c.Env.Errln("Warning: too many groups are late to list all their waits. Use brolga group describe for a group with lag but no wait.")
	}
	if missing != "" {
		return errors.New("the list is incomplete, because " + missing + "; run brolga doctor to find out why")
	}
	return err
}

type groupDetails struct {
	groupSummary
	Coordinator int32         `json:"coordinator"`
	Assignor    string        `json:"assignor"`
	Explanation string        `json:"explanation,omitempty"`
	Offsets     []groupOffset `json:"offsets"`
	Members     []groupMember `json:"members"`
	// Queues, Configs and DeadLetterTopic are set only for share groups. The brokers may not have created that topic yet.
	DeadLetterTopic string            `json:"deadLetterTopic,omitempty"`
	Queues          []groupQueue      `json:"queues,omitempty"`
	Configs         map[string]string `json:"configs,omitempty"`
	// AwaitedTransactions has a sentence for each partition in which a share group waits for an open transaction.
	AwaitedTransactions []string `json:"awaitedTransactions,omitempty"`
}

type groupOffset struct {
	Topic     string           `json:"topic"`
	Partition int32            `json:"partition"`
	Committed *int64           `json:"committedOffset"`
	End       *int64           `json:"endOffset"`
	Lag       *int64           `json:"lag"`
	WaitMs    *jsontype.Millis `json:"waitMs"`
	Note      string           `json:"note,omitempty"`
}

type groupMember struct {
	ID         string                   `json:"id"`
	InstanceID string                   `json:"instanceId,omitempty"`
	ClientID   string                   `json:"clientId"`
	Host       string                   `json:"host"`
	Assignment []manage.TopicPartitions `json:"assignment"`
}

func groupDescribe(env *process.Env) *cobra.Command {
	selector := &action.Selector{List: groupNames}
	cmd := native.New(env, native.Spec{
		Use: "describe GROUP...", Short: "Show the offsets, lag and members of groups", Connect: native.Cluster,
		Args: cobra.MinimumNArgs(1), Complete: []native.Names{native.Groups},
		Long: "Show the offsets, lag and members of groups. A partition without a committed offset has no lag, which is shown as a " +
			"hyphen, or as null in JSON. WAIT is how long the oldest uncommitted record has waited, as measured by the brokers. " +
			"For a share group, the committed offset is the start offset, and the records are " +
			"counted by state. A record that was rejected or ran out of attempts is DEAD-LETTERED if it was written to the dead-letter " +
			"topic, and DROPPED if it never will be. DROPPED also counts the offsets that retention or delete-records removed before " +
			"they were complete. Each partition's leader counts them since it started. Unless the group names a dead-letter " +
			"topic, the brokers create it for the first dead letter. " +
			"--json prints an object for one name, and otherwise an array.\n\n" + patternHelp,
		Example: "brolga group describe billing\nbrolga group describe 'billing*' --json",
		Run: action.Connected(func(c action.Call, args []string) error {
			return selector.DescribeAll(c, args, func(names []string) action.Describer {
				groups := c.Cluster.NamedGroups(names...)
				return func(name string) (any, error) { return describeGroup(c, groups[name]) }
			})
		}),
	})
	selector.AddFlag(cmd)
	return cmd
}

// explainWait prints what is known about the longest wait, and the commands that show and skip its record.
func explainWait(c action.Call, group manage.GroupState) {
	if remedy := manage.OvertakenRemedy(group.GroupRow, group.Offsets); remedy != "" {
		c.Env.Outln("\n" + strings.TrimSpace(remedy))
	}
	if len(group.AwaitedTransactions) > 0 {
		c.Env.Outln("\n" + strings.Join(group.AwaitedTransactions, "\n"))
	}
	if len(group.Report.Waits) == 0 {
		return
	}

	wait := group.Report.Longest()
	c.Env.Outln("\n" + group.Report.Explain())
	c.Env.Outf("View the record: brolga consume %s --partition %d --offset %d --count 1\n", wait.Topic, wait.Partition, wait.Offset)
	if group.Report.Workload != nil {
		c.Env.Outln("List the failing and running jobs: " + new(manage.Command).Add("brolga", "job", "list").On(group.Name).String())
	}
	if group.Type != "share" && wait.Stopped > 0 {
		skip := new(manage.Command).Add("brolga", "group", "reset-offsets").On(group.Name)
		skip.Add("--topic", fmt.Sprint(wait.Topic, ":", wait.Partition), "--skip-through", fmt.Sprint(wait.Offset))
		c.Env.Outln("Skip it, once the consumers are stopped: " + skip.String())
	}
}

// describeGroup prints a group, unless the output is JSON, and returns its details. If they include an error, it also returns that.
func describeGroup(c action.Call, group manage.GroupState) (any, error) {
	if group.Problem != nil {
		return nil, group.Problem
	}

	details := groupDetails{
		groupSummary: summarizeGroup(group), Coordinator: group.Coordinator, Assignor: group.Assignor, Explanation: group.Report.Explain(),
		AwaitedTransactions: group.AwaitedTransactions,
	}
	var offsets, members [][]string
	for _, o := range group.Offsets {
		offset := groupOffset{
			Topic: o.Topic, Partition: o.Partition, Committed: (*int64)(o.Committed), End: action.Known(o.End),
			Lag: (*int64)(o.Lag), WaitMs: o.Wait, Note: o.Problem,
		}
		if o.Late {
			offset.Note = cmp.Or(offset.Note, "late")
		} else if o.Committed == nil {
			offset.Note = "no committed offset"
		}
		details.Offsets = append(details.Offsets, offset)
		offsets = append(offsets, action.Row(offset.Topic, offset.Partition, offset.Committed, offset.End, offset.Lag,
			formatWait(offset.WaitMs), offset.Note))
	}

	for _, m := range group.MemberList {
		var assigned []string
		for _, a := range m.Assignment {
			assigned = append(assigned, strings.Join(action.Row(a.Topic, a.Partitions), ":"))
		}
		details.Members = append(details.Members, groupMember{m.ID, m.InstanceID, m.ClientID, m.Host, m.Assignment})
		members = append(members, action.Row(m.ID, m.ClientID, m.Host, cmp.Or(strings.Join(assigned, " "), "-")))
	}

	var queues, configs [][]string
	if details.Type == "share" {
		details.Queues, queues = queuesOf(group.Queue)
		var err error
		if details.Configs, err = c.Cluster.GroupConfigs(group.Name); err != nil {
			c.Warn("The configs are not shown. " + err.Error())
		}
		named := details.Configs[config.DeadLetterTopicKey]
		details.DeadLetterTopic = cmp.Or(group.DeadLetterTopic, named)
		if warning := c.Cluster.DeadLetterWarning(named); warning != "" {
			c.Warn("Group " + group.Name + ": " + warning)
		}
		for _, key := range slices.Sorted(maps.Keys(details.Configs)) {
			configs = append(configs, action.Row(key, details.Configs[key]))
		}
	}

	if !c.JSON {
		c.Table([]string{"GROUP", "TYPE", "STATE", "MEMBERS", "LAG"},
			[][]string{action.Row(details.Name, details.Type, details.State, details.MemberCount, details.Lag)})
		if details.Finding != "" {
			c.Env.Outln("\nThe group is " + details.Finding + ".")
		}
		if details.DeadLetterTopic != "" {
			c.Env.Outln("\nDead-letter topic: " + details.DeadLetterTopic)
		}
		explainWait(c, group)
		if len(offsets) > 0 {
			c.Env.Outln("")
			c.TrimmedTable([]string{"TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "WAIT", "NOTE"}, offsets)
		}
		if len(queues) > 0 {
			c.Env.Outln("")
			c.TrimmedTable([]string{"TOPIC", "PARTITION", "READY", "IN-FLIGHT", "WAITING", "BLOCKED", "DEAD-LETTERED", "DROPPED", "NOTE"}, queues)
		}
		if len(configs) > 0 {
			c.Env.Outln("")
			c.Table([]string{"CONFIG", "VALUE"}, configs)
		}
		if len(members) > 0 {
			c.Env.Outln("")
			c.Table([]string{"MEMBER", "CLIENT-ID", "HOST", "PARTITIONS"}, members)
		}
	}

	if details.Error != "" {
		return details, errors.New(details.Error)
	}
	return details, nil
}
