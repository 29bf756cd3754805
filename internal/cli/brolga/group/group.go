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
	"github.com/brolga-io/brolga/internal/client/manage/resources"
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
	s := groupSummary{Name: g.Name, Type: cmp.Or(g.Type, "classic"), State: g.State, MemberCount: action.Known(jsontype.Int64(g.Members)),
		Lag: action.Known(g.Lag), WaitMs: g.Wait, Finding: g.Finding}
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
	for _, g := range groups {
		if action.HasCode(g.Problem, kerr.GroupIDNotFound) { // deleted after it was listed
			continue
		}

		s := summarizeGroup(g)
		// A group whose topics or state are unknown may match.
		mayRead := g.Problem != nil || slices.ContainsFunc(g.Offsets, func(o manage.GroupOffset) bool { return o.Topic == filter.topic })
		switch {
		case len(args) > 0 && !slices.Contains(names, g.Name),
			filter.kind != "" && s.Type != filter.kind,
			filter.state != "" && s.State != "" && s.State != filter.state,
			filter.topic != "" && !mayRead:
			continue
		}

		if s.Error != "" && !action.HasCode(g.Problem, kerr.GroupAuthorizationFailed) &&
			!action.HasCode(g.Problem, kerr.TopicAuthorizationFailed) {
			missing = cmp.Or(missing, "a coordinator or a partition of group "+s.Name+" is unavailable")
		}
		waitsMissing = waitsMissing || g.WaitUnknown
		all = append(all, s)
		rows = append(rows, action.Row(s.Name, s.Type, s.State, s.MemberCount, s.Lag, formatWait(s.WaitMs), cmp.Or(s.Error, s.Finding)))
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
	// Queues and Configs are set only for share groups.
	Queues  []groupQueue      `json:"queues,omitempty"`
	Configs map[string]string `json:"configs,omitempty"`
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
			"topic, and otherwise DROPPED. Each partition's leader counts them since it started. " +
			"--json prints an object for one name, and otherwise an array.\n\n" + patternHelp,
		Example: "brolga group describe billing\nbrolga group describe 'billing*' --json",
		Run: action.Connected(func(c action.Call, args []string) error {
			return selector.DescribeAll(c, args, func(name string) (any, error) { return describeGroup(c, name) })
		}),
	})
	selector.AddFlag(cmd)
	return cmd
}

// explainWait prints what is known about the longest wait, and the commands that show and skip its record.
func explainWait(c action.Call, g manage.GroupState) {
	if remedy := manage.OvertakenRemedy(g.GroupRow, g.Offsets); remedy != "" {
		c.Env.Outln("\n" + strings.TrimSpace(remedy))
	}
	if len(g.Report.Waits) == 0 {
		return
	}

	w := g.Report.Longest()
	c.Env.Outln("\n" + g.Report.Explain())
	c.Env.Outf("View the record: brolga consume %s --partition %d --offset %d --count 1\n", w.Topic, w.Partition, w.Offset)
	if g.Type != "share" && w.Stopped > 0 {
		skip := new(manage.Command).Add("brolga", "group", "reset-offsets").On(g.Name)
		skip.Add("--topic", fmt.Sprint(w.Topic, ":", w.Partition), "--skip-through", fmt.Sprint(w.Offset))
		c.Env.Outln("Skip it, once the consumers are stopped: " + skip.String())
	}
}

func describeGroup(c action.Call, name string) (any, error) {
	g, err := c.Cluster.Group(name)
	if err != nil {
		return nil, err
	}

	d := groupDetails{groupSummary: summarizeGroup(g), Coordinator: g.Coordinator, Assignor: g.Assignor, Explanation: g.Report.Explain()}
	var offsets, members [][]string
	for _, o := range g.Offsets {
		v := groupOffset{o.Topic, o.Partition, (*int64)(o.Committed), action.Known(o.End), (*int64)(o.Lag), o.Wait, o.Problem}
		if o.Late {
			v.Note = cmp.Or(v.Note, "late")
		} else if o.Committed == nil {
			v.Note = "no committed offset"
		}
		d.Offsets = append(d.Offsets, v)
		offsets = append(offsets, action.Row(v.Topic, v.Partition, v.Committed, v.End, v.Lag, formatWait(v.WaitMs), v.Note))
	}

	for _, m := range g.MemberList {
		var assigned []string
		for _, a := range m.Assignment {
			assigned = append(assigned, strings.Join(action.Row(a.Topic, a.Partitions), ":"))
		}
		d.Members = append(d.Members, groupMember{m.ID, m.InstanceID, m.ClientID, m.Host, m.Assignment})
		members = append(members, action.Row(m.ID, m.ClientID, m.Host, cmp.Or(strings.Join(assigned, " "), "-")))
	}

	var queues, configs [][]string
	if d.Type == "share" {
		d.Queues, queues = queuesOf(g.Queue)
		if d.Configs, err = c.Cluster.GroupConfigs(name); err != nil {
			c.Warn("The configs are not shown. " + err.Error())
		}
		if warning := c.Cluster.DeadLetterWarning(d.Configs[resources.DeadLetterTopicKey], nil); warning != "" {
			c.Warn("Group " + name + ": " + warning)
		}
		for _, key := range slices.Sorted(maps.Keys(d.Configs)) {
			configs = append(configs, action.Row(key, d.Configs[key]))
		}
	}

	if !c.JSON {
		c.Table([]string{"GROUP", "TYPE", "STATE", "MEMBERS", "LAG"}, [][]string{action.Row(d.Name, d.Type, d.State, d.MemberCount, d.Lag)})
		if d.Finding != "" {
			c.Env.Outln("\nThe group is " + d.Finding + ".")
		}
		explainWait(c, g)
		if len(offsets) > 0 {
			c.Env.Outln("")
			c.TrimmedTable([]string{"TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "WAIT", "NOTE"}, offsets)
		}
		if len(queues) > 0 {
			c.Env.Outln("")
			c.TrimmedTable([]string{"TOPIC", "PARTITION", "READY", "IN-FLIGHT", "WAITING", "DEAD-LETTERED", "DROPPED", "NOTE"}, queues)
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

	if d.Error != "" {
		return d, errors.New(d.Error)
	}
	return d, nil
}
