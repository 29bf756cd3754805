package groups

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunStreamsGroups runs kafka-streams-groups (KIP-1071). Like Kafka's tool, it exits with 1 if a command fails as a
// whole, but with 0 if it only reports errors for individual groups or partitions.
func RunStreamsGroups(env *process.Env, args []string) int {
	opts := newStreamsGroupsOptions()
	var err error
	if opts.set, err = opts.parser.Parse(args); err != nil {
		env.Errln(err.Error())
		return 1
	}

	if err = opts.check(env, args); err == nil {
		err = opts.run(env)
	}

	var usage *joptsimple.UsageError
	var option *joptsimple.OptionError
	var exit *process.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &usage) || errors.As(err, &option) || errors.As(err, &exit):
		return opts.parser.Stop(env, err)
	case java.ExceptionClass(err) == "java.lang.IllegalArgumentException":
		return opts.parser.Stop(env, joptsimple.Usage("%s", err.Error()))
	}

	message, _, _ := strings.Cut(err.Error(), "\n")
	printGroupsError(env, "Executing streams group command failed due to "+message)
	env.Errln(java.ExceptionLine(err))
	return 1
}

// streamsGroupsTool holds the state of one invocation of kafka-streams-groups.
type streamsGroupsTool struct {
	*adminclient.Client
	*streamsGroupsOptions
}

var streamsGroupStates = []string{"Dead", "Empty", "Assigning", "Reconciling", "Stable", "NotReady"}

func (o *streamsGroupsOptions) run(env *process.Env) error {
	admin, err := openAdmin(env, o.set, o.bootstrap, o.commandConfig, o.timeoutMs)
	if err != nil {
		return err
	}
	defer admin.Close()

	tool := &streamsGroupsTool{admin, o}
	switch {
	case o.set.Has(o.list):
		return printGroupsOfType(admin, "streams", streamsGroupStates, o.set, o.state)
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

// chosenGroups returns the groups given with --group, or all streams groups.
func (t *streamsGroupsTool) chosenGroups() ([]string, error) {
	if t.set.Has(t.allGroups) {
		return groupIDsOfType(t.Client, "streams")
	}
	return t.set.All(t.group), nil
}

// deleteGroups deletes empty streams groups and, with --delete-all-internal-topics, the internal topics of those that
// were deleted.
func (t *streamsGroupsTool) deleteGroups() error {
	groups, err := t.chosenGroups()
	if err != nil {
		return err
	}
	listings, err := groupsOfType(t.Client, "streams", nil)
	if err != nil {
		return runtimeFailed(err)
	}

	var deleted, failed []string
	internalCount := 0 // includes the topics of groups whose deletion then fails
	topicsToDelete := map[string][]string{}
	for _, group := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		var topics []string
		err := checkStreamsDeletable(group, listings)
		if err == nil && t.set.Has(t.deleteAllInternal) {
			topics = t.internalTopics(group) // the topology is deleted with the group
			internalCount += len(topics)
		}
		if err == nil {
			err = deleteGroup(t.Client, group)
		}
		if err != nil {
			failed = append(failed, fmt.Sprintf("* Group '%s' could not be deleted due to: %s", group, java.ExceptionLine(err)))
			continue
		}

		deleted = append(deleted, group)
		if len(topics) > 0 {
			topicsToDelete[group] = topics
		}
	}
	topicFailures := t.deleteInternalTopics(topicsToDelete)

	if len(failed) == 0 {
		t.Env.Outln("Deletion of requested streams groups (" + quoteGroups(deleted) + ") was successful.")
	} else {
		printGroupsError(t.Env, "Deletion of some streams groups failed:")
		t.Env.Outln(strings.Join(t.Env.Cells(failed), "\n"))
		if len(deleted) > 0 {
			t.Env.Outln("\nThese streams groups were deleted successfully: " + quoteGroups(deleted) + ".")
		}
	}

	switch {
	case internalCount == 0 || len(deleted) == 0: // there is nothing to report
	case len(topicFailures) > 0:
		t.Env.Outln("Deletion of some associated internal topics failed:\n" + strings.Join(topicFailures, "\n"))
	default:
		t.Env.Outln("Deletion of associated internal topics of the streams groups (" +
			quoteGroups(slices.Sorted(maps.Keys(topicsToDelete))) + ") was successful.")
	}
	return nil
}

func quoteGroups(groups []string) string { return "'" + strings.Join(groups, "', '") + "'" }

func checkStreamsDeletable(group string, listings []groupListing) error {
	i := slices.IndexFunc(listings, func(l groupListing) bool { return l.id == group })
	if i < 0 {
		return java.IllegalArgument("Group '" + group + "' does not exist or is not a streams group.")
	}
	return checkEmpty("Streams", listings[i])
}

// deleteInternalTopics deletes the topics of each group. It returns a line for each group with a failure.
func (t *streamsGroupsTool) deleteInternalTopics(byGroup map[string][]string) (failures []string) {
	for _, g := range slices.Sorted(maps.Keys(byGroup)) {
		failed, first := t.DeleteTopics(byGroup[g])
		for _, topic := range slices.Sorted(maps.Keys(failed)) {
			t.Env.Outln("Failed to delete internal topic: " + topic)
		}
		if first != nil {
			failures = append(failures,
				fmt.Sprintf("* Internal topics of the streams group '%s' could not be deleted due to: %s", g, java.ExceptionLine(first)))
		}
	}
	return failures
}

// internalTopics returns the repartition and changelog topics of a group that are safe to delete. It omits source topics
// that also serve as changelogs, and reports and omits topics whose names Kafka Streams would not have generated.
func (t *streamsGroupsTool) internalTopics(group string) []string {
	described, err := describeStreamsGroup(t.Client, group, false)
	if err != nil {
		err = java.ExecutionFailed(err)
		printGroupsError(t.Env, "Retrieving internal topics failed due to "+err.Error())
		t.Env.Errln(java.ExceptionLine(err))
		return nil
	}

	inputs := described.inputTopics()
	var topics []string
	for _, subtopology := range described.Topology.Subtopologies {
		for _, info := range slices.Concat(subtopology.RepartitionSourceTopics, subtopology.StateChangelogTopics) {
			switch {
			case inputs[info.Topic] || slices.Contains(topics, info.Topic): // an input topic or a duplicate
			case isInternalTopicName(info.Topic, group):
				topics = append(topics, info.Topic)
			default:
				printGroupsError(t.Env, "The internal topic '"+info.Topic+"' is not inferred as internal and thus will not be deleted "+
					"with the group '"+group+"'.")
			}
		}
	}
	return topics
}

// isInternalTopicName reports whether Kafka Streams generates names like this one for an application's repartition,
// changelog and foreign-key join topics.
func isInternalTopicName(topic, application string) bool {
	const suffixes = `-(changelog|repartition|subscription-(registration|response)-topic|` +
		`KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$`
	return strings.HasPrefix(topic, application+"-") && regexp.MustCompile(suffixes).MatchString(topic)
}
