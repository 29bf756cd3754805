package groups

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// RunShareGroups runs kafka-share-groups (KIP-932). Like Kafka's tool, it exits with 0 even if
// the cluster rejected the request.
func RunShareGroups(env *process.Env, args []string) int {
	opts := newShareGroupsOptions()
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	err := opts.run(env)
	var usage *joptsimple.UsageError
	var exit *process.ExitError
	var terse *process.TerseError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &usage) || errors.As(err, &exit) || errors.As(err, &terse):
		return opts.parser.Stop(env, err)
	case java.ExceptionClass(err) == "java.lang.IllegalArgumentException":
		return opts.parser.Stop(env, joptsimple.Usage("%s", err.Error()))
	}

	message, _, _ := strings.Cut(err.Error(), "\n")
	printGroupsError(env, "Executing share group command failed due to "+message)
	env.Errln(java.ExceptionLine(err))
	return 0
}

// shareGroupsTool holds the state of one invocation of kafka-share-groups.
type shareGroupsTool struct {
	*adminclient.Client
	*shareGroupsOptions
}

func (o *shareGroupsOptions) run(env *process.Env) error {
	admin, err := openAdmin(env, o.set, o.bootstrap, o.commandConfig, o.timeoutMs)
	if err != nil {
		return err
	}
	defer admin.Close()

	tool := &shareGroupsTool{admin, o}
	switch {
	case o.set.Has(o.list):
		return printGroupsOfType(admin, "share", []string{"Dead", "Empty", "Stable"}, o.set, o.state)
	case o.set.Has(o.describe):
		return tool.describeGroups()
	case o.set.Has(o.delete):
		return tool.deleteGroups()
	case o.set.Has(o.reset):
		return tool.resetOffsets()
	default:
		return tool.deleteGroupOffsets()
	}
}

// chosenGroups returns the groups given with --group, or all share groups.
func (t *shareGroupsTool) chosenGroups() ([]string, error) {
	if !t.set.Has(t.allGroups) {
		return t.set.All(t.group), nil
	}
	return groupIDsOfType(t.Client, "share")
}

// deleteGroups deletes empty share groups. It checks their states first, so that it rejects the same groups with the
// same messages as Kafka's tool.
func (t *shareGroupsTool) deleteGroups() error {
	listings, err := groupsOfType(t.Client, "share", nil)
	if err != nil {
		return runtimeFailed(err)
	}

	groups := t.set.All(t.group)
	if t.set.Has(t.allGroups) {
		for _, l := range listings {
			groups = append(groups, l.id)
		}
	}
	slices.Sort(groups)
	groups = slices.Compact(groups)

	var deleted, failed []string
	for _, g := range groups {
		err := checkShareDeletable(g, listings)
		if err == nil {
			err = deleteGroup(t.Client, g)
		}
		if err != nil {
			failed = append(failed, fmt.Sprintf("* Group '%s' could not be deleted due to: %s", g, java.ExceptionLine(err)))
		} else {
			deleted = append(deleted, "'"+g+"'")
		}
	}

	if len(failed) == 0 {
		t.Env.Outln("Deletion of requested share groups (" + strings.Join(deleted, ", ") + ") was successful.")
		return nil
	}

	printGroupsError(t.Env, "Deletion of some share groups failed:")
	for _, line := range failed {
		t.Env.Outln(line)
	}
	if len(deleted) > 0 {
		t.Env.Outln("\nThese share groups were deleted successfully: " + strings.Join(deleted, ", "))
	}
	return nil
}

// checkShareDeletable returns the error that prevents the deletion of a group, if any.
func checkShareDeletable(group string, listings []groupListing) error {
	i := slices.IndexFunc(listings, func(l groupListing) bool { return l.id == group })
	if i < 0 {
		return &java.Exception{Class: java.ErrorsPackage + "GroupIdNotFoundException", Text: "Group '" + group + "' is not a share group."}
	}
	return checkEmpty("Share", listings[i])
}

// deleteGroupOffsets implements --delete-offsets.
func (t *shareGroupsTool) deleteGroupOffsets() error {
	group, err := t.set.Value(t.group)
	if err != nil {
		return err
	}

	topics := slices.Clone(t.set.All(t.topic))
	slices.Sort(topics)
	topics = slices.Compact(topics)

	outcome, firstErr := t.deleteTopicOffsets(group, topics)
	switch {
	case firstErr == nil, java.HasCode(firstErr, wire.TopicAuthorizationFailed), java.HasCode(firstErr, wire.UnknownTopicOrPartition):
		// The table shows the results.
	case java.HasCode(firstErr, wire.InvalidGroupId), java.HasCode(firstErr, wire.GroupIdNotFound),
		java.HasCode(firstErr, wire.GroupAuthorizationFailed), java.HasCode(firstErr, wire.NonEmptyGroup):
		printGroupsError(t.Env, firstErr.Error())
	default:
		printGroupsError(t.Env, "Encounter some unknown error: "+java.ExceptionLine(firstErr))
	}

	tab := &table{columns: []tableColumn{{"TOPIC", 15}, {"STATUS", 0}}}
	for _, topic := range topics {
		status := "Successful"
		if err := outcome[topic]; err != nil {
			status = "Error: " + err.Error()
		}
		tab.add(topic, status)
	}
	tab.fit(0)

	t.Env.Outf("\n%s", tab.header())
	for _, row := range tab.rows {
		t.Env.Outf("\n%s", t.Env.Cell(tab.format(row)))
	}
	t.Env.Outln("")
	return nil
}

// deleteTopicOffsets deletes a group's offsets for the given topics. It returns the per-topic errors, and the request-level error
// or else the first topic error.
func (t *shareGroupsTool) deleteTopicOffsets(group string, topics []string) (map[string]error, error) {
	req := kmsg.NewPtrDeleteShareGroupOffsetsRequest()
	req.GroupID = group
	for _, topic := range topics {
		rt := kmsg.NewDeleteShareGroupOffsetsRequestTopic()
		rt.Topic = topic
		req.Topics = append(req.Topics, rt)
	}

	outcome := map[string]error{}
	resp, err := adminclient.Call[*kmsg.DeleteShareGroupOffsetsResponse](t.Client, t.CoordinatorCall("deleteShareGroupOffsets"), req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		for _, topic := range topics {
			outcome[topic] = err
		}
		return outcome, err
	}

	var first error
	for _, rt := range resp.Topics {
		outcome[rt.Topic] = java.BrokerError(rt.ErrorCode, rt.ErrorMessage)
		first = cmp.Or(first, outcome[rt.Topic])
	}
	return outcome, first
}
