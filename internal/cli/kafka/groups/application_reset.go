package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// RunApplicationReset runs kafka-streams-application-reset, which resets the input offsets of a stopped Kafka Streams
// application and deletes its internal topics. It exits with 1 on any error, including a topic that does not exist.
func RunApplicationReset(env *process.Env, args []string) int {
	opts := newApplicationResetOptions()
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	tool := &applicationReset{applicationResetOptions: opts}
	if err := tool.run(env); err != nil {
		line, _, _ := strings.Cut(java.ExceptionLine(err), "\n")
		env.Errln("ERROR: " + line)
		env.Errln(java.ExceptionLine(err))
		return 1
	}
	if tool.skippedTopics {
		return 1
	}
	return 0
}

// applicationReset holds the state of one invocation of kafka-streams-application-reset.
type applicationReset struct {
	*adminclient.Client
	*applicationResetOptions

	group         string           // the application ID
	props         connection.Props // also configure the consumer that Kafka's tool uses
	existing      []string         // all topics of the cluster
	skippedTopics bool             // a given topic does not exist, so the exit code is 1
}

func (t *applicationReset) run(env *process.Env) (err error) {
	if t.group, err = t.set.Value(t.application); err != nil {
		return err
	}

	config := t.commandConfig
	if t.set.Has(t.configFile) {
		env.Outln("Option --config-file has been deprecated and will be removed in a future version. Use --command-config instead.")
		config = t.configFile
	}
	if t.props, err = connection.LoadPropsOption(t.set, config); err != nil {
		return err
	}

	servers := "localhost:9092"
	if t.set.Has(t.bootstrap) {
		if servers, err = t.set.Value(t.bootstrap); err != nil {
			return err
		}
	}
	if t.Client, err = adminclient.New(env, t.props, servers); err != nil {
		return err
	}
	defer t.Close()

	if err := t.requireNoMembers(); err != nil {
		return err
	}
	if t.existing, err = t.TopicNames(); err != nil {
		return java.ExecutionFailed(err)
	}

	if t.set.Has(t.dryRun) {
		env.Outln("----Dry run displays the actions which will be performed when running Streams Reset Tool----")
	}
	if err := t.resetOffsets(); err != nil {
		return err
	}
	if t.skippedTopics {
		if !t.set.Has(t.dryRun) {
			return illegalState("No internal topics were deleted, because some of the given topics do not exist.")
		}
		// Standard output stays that of Kafka's tool, which would delete them.
		env.Errln("WARN: Without --dry-run, no internal topics would be deleted, because some of the given topics do not exist.")
	}
	return t.deleteInternalTopics()
}

// requireNoMembers returns an error if a classic or consumer group has members, or removes them with --force.
func (t *applicationReset) requireNoMembers() error {
	const attempts = 4 // a member may leave between the two requests
	for attempt := 1; ; attempt++ {
		group, err := describeGroup(t.Client, t.group)
		switch {
		case java.HasCode(err, wire.GroupIdNotFound):
			return nil
		case err != nil:
			return java.ExecutionFailed(err)
		case len(group.members) == 0:
			return nil
		case !t.set.Has(t.force):
			return illegalState("Consumer group '" + t.group + "' is still active and has following members: " + membersText(group.members) +
				". Make sure to stop all running application instances before running the reset tool. " +
				"You can use option '--force' to remove active members from the group.")
		}

		t.Env.Outln("Force deleting all active members in the group: " + t.group)
		if err = t.removeMembers(group.members); err == nil {
			return nil
		}
		if !java.HasCode(err, wire.UnknownMemberId) || attempt == attempts {
			return java.ExecutionFailed(err)
		}
	}
}

func illegalState(text string) error {
	return &java.Exception{Class: "java.lang.IllegalStateException", Text: text}
}

// membersText formats members like a list of Java's MemberDescription.
func membersText(members []describedMember) string {
	assignment := func(partitions []clusterinfo.TopicPartition) string {
		names := make([]string, len(partitions))
		for i, tp := range slices.SortedFunc(slices.Values(partitions), clusterinfo.ComparePartitions) {
			names[i] = tp.String()
		}
		return "(topicPartitions=" + strings.Join(names, ",") + ")"
	}

	texts := make([]string, len(members))
	for i, m := range members {
		target, epoch := "Optional.empty", "null"
		if m.epoch >= 0 { // a member of a classic group has no target and no epoch
			target, epoch = "Optional["+assignment(m.target)+"]", fmt.Sprint(m.epoch)
		}
		texts[i] = fmt.Sprintf("(memberId=%s, groupInstanceId=%s, rackId=%s, clientId=%s, host=%s, assignment=%s, targetAssignment=%s, "+
			"memberEpoch=%s, upgraded=%s)", m.id, cmp.Or(m.instanceID, "null"), cmp.Or(m.rack, "null"), m.clientID, m.host,
			assignment(m.assigned), target, epoch, cmp.Or(m.upgraded, "null"))
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

// removeMembers removes members from the group. A static member is identified by its instance ID alone.
func (t *applicationReset) removeMembers(members []describedMember) error {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group = t.group
	for _, m := range members {
		leaving := kmsg.LeaveGroupRequestMember{MemberID: m.id, Reason: new("member was removed by an admin")}
		if m.instanceID != "" {
			leaving.MemberID, leaving.InstanceID = "", &m.instanceID
		}
		req.Members = append(req.Members, leaving)
	}

	resp, err := adminclient.Call[*kmsg.LeaveGroupResponse](t.Client, "leaveGroup", req)
	if err != nil {
		return err
	}
	err = java.BrokerError(resp.ErrorCode, nil)
	for _, m := range resp.Members {
		err = cmp.Or(err, java.BrokerError(m.ErrorCode, nil))
	}
	return err
}

// requireNoStreamsMembers returns an error if the application is running with the streams protocol. Kafka's tool lacks
// this check, and deletes the state of such an application if no input topics are given.
func (t *applicationReset) requireNoStreamsMembers() error {
	d, err := describeStreamsGroup(t.Client, t.group, false)
	switch {
	case java.HasCode(err, wire.GroupIdNotFound) || adminclient.IsUnsupported(err):
		return nil
	case err != nil:
		return java.ExecutionFailed(err)
	case len(d.Members) > 0:
		return illegalState("Streams group '" + t.group + "' is still active. Stop all application instances and wait for their " +
			"sessions to expire before running the reset tool.")
	}
	return nil
}

// deleteInternalTopics deletes the topics that are named like the application's internal topics, except those given as input or
// intermediate topics. --internal-topics selects a subset of them, and can include those that would be spared.
func (t *applicationReset) deleteInternalTopics() (err error) {
	userTopics := slices.Concat(t.topics(t.input), t.topics(t.intermediate))
	all := slices.Clone(t.existing)
	java.InHashOrder(all) // the order in which Kafka's tool prints them
	topics := slices.DeleteFunc(all, func(topic string) bool {
		return slices.Contains(userTopics, topic) || !isInternalTopicName(topic, t.group)
	})

	kind := "inferred"
	if specified := t.topics(t.internal); len(specified) > 0 {
		if slices.ContainsFunc(specified, func(topic string) bool { return !slices.Contains(topics, topic) }) {
			return java.IllegalArgument("Invalid topic specified in the --internal-topics option. Ensure that the topics specified are " +
				"all internal topics. Do a dry run without the --internal-topics option to see the list of all internal topics that can be deleted.")
		}
		kind, topics = "specified", specified
	} else if topics, err = t.spareOtherApplications(topics); err != nil {
		return err
	}

	t.Env.Outf("Deleting %s internal topics [%s]\n", kind, strings.Join(topics, ", "))

	if !t.set.Has(t.dryRun) && len(topics) > 0 {
		if err := t.requireNoStreamsMembers(); err != nil {
			return err
		}

		// err is the first of the errors in failed, which are all printed before it is handled.
		failed, err := t.DeleteTopics(topics)
		for _, topic := range slices.Sorted(maps.Keys(failed)) {
			t.Env.Errln("ERROR: deleting topic " + topic)
			t.Env.Errln(java.ExceptionLine(java.ExecutionFailed(failed[topic])))
		}
		if err != nil {
			return java.RuntimeException("Encountered an error deleting one or more topics")
		}
	}

	t.Env.Outln("Done.")
	return nil
}

// spareOtherApplications reports and removes the topics that may belong to a group with a longer ID, such as those of orders-eu when
// orders is reset. Kafka's tool deletes them.
func (t *applicationReset) spareOtherApplications(topics []string) ([]string, error) {
	groups, err := t.ListGroups()
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	return slices.DeleteFunc(topics, func(topic string) bool {
		for _, group := range groups {
			// The name of a store or an operator comes before the suffix, so orders-eu-changelog cannot belong to orders-eu.
			rest, ok := strings.CutPrefix(topic, group.ID+"-")
			if ok && len(group.ID) > len(t.group) && strings.Contains(rest, "-") {
				t.Env.Outf("Keeping topic %s, which may belong to the application %s. To delete it, use --internal-topics.\n", topic, group.ID)
				return true
			}
		}
		return false
	}), nil
}
