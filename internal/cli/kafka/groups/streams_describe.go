package groups

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// streamsGroup is a streams group as described by its coordinator. Topology is never nil.
type streamsGroup struct {
	kmsg.StreamsGroupDescribeResponseGroup
	coordinator string // "host:port (id)"
}

// describeStreamsGroup describes a group, optionally with the description of its processors (KIP-1331). It finds the
// coordinator itself, because the client library does not route this request.
func describeStreamsGroup(admin *adminclient.Client, group string, withProcessors bool) (*streamsGroup, error) {
	var described *streamsGroup
	err := admin.Retry(admin.CoordinatorCall("describeStreamsGroups"), func(ctx context.Context) error {
		coordinator := kadm.NewClient(admin.Client.Client).FindGroupCoordinators(ctx, group)[group]
		if coordinator.Err != nil {
			return coordinator.Err
		}

		req := kmsg.NewPtrStreamsGroupDescribeRequest()
		req.Groups, req.IncludeTopologyDescription = []string{group}, withProcessors
		resp, err := req.RequestWith(ctx, admin.Broker(int(coordinator.NodeID)))
		if err != nil {
			return err
		}
		if len(resp.Groups) != 1 {
			return missingFromResponse(group)
		}

		described = &streamsGroup{resp.Groups[0], fmt.Sprintf("%s:%d (%d)", coordinator.Host, coordinator.Port, coordinator.NodeID)}
		// Retry repeats the request after a retriable error. Other errors are converted below, with the broker's message.
		if err := kerr.ErrorForCode(described.ErrorCode); kerr.IsRetriable(err) {
			return err
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case described.ErrorCode != 0:
		return nil, java.BrokerError(described.ErrorCode, described.ErrorMessage)
	case described.Topology == nil:
		return nil, illegalState("Topology information is missing")
	}
	return described, nil
}

// inputTopics returns the source topics of all subtopologies, without repartition topics.
func (d *streamsGroup) inputTopics() map[string]bool {
	topics := map[string]bool{}
	for _, s := range d.Topology.Subtopologies {
		for _, topic := range s.SourceTopics {
			topics[topic] = true
		}
	}
	return topics
}

// activePartitions returns the sorted source and repartition partitions that the members' active tasks read.
func (d *streamsGroup) activePartitions() []clusterinfo.TopicPartition {
	sources := map[string][]string{}
	for _, s := range d.Topology.Subtopologies {
		sources[s.SubtopologyID] = slices.Clone(s.SourceTopics)
		for _, info := range s.RepartitionSourceTopics {
			sources[s.SubtopologyID] = append(sources[s.SubtopologyID], info.Topic)
		}
	}

	var partitions []clusterinfo.TopicPartition
	for _, m := range d.Members {
		for _, tasks := range m.Assignment.ActiveTasks {
			for _, topic := range sources[tasks.SubtopologyID] {
				partitions = appendPartitions(partitions, topic, tasks.Partitions)
			}
		}
	}

	slices.SortFunc(partitions, clusterinfo.ComparePartitions)
	return slices.Compact(partitions)
}

// describeGroups implements --describe. A missing topology description sets the exit code, but does not skip the other groups.
func (t *streamsGroupsTool) describeGroups() error {
	groups, err := t.chosenGroups()
	if err != nil {
		return err
	}

	var result error
	for _, group := range groups {
		described, err := describeStreamsGroup(t.Client, group, t.set.Has(t.topology))
		if err != nil {
			return java.ExecutionFailed(err)
		}

		switch {
		case t.set.Has(t.topology):
			if !t.printTopology(described) {
				result = &process.ExitError{Code: 1}
			}
		case t.set.Has(t.state):
			t.printState(described)
		case len(described.Members) == 0: // Kafka's tool prints neither members nor offsets
		case t.set.Has(t.members):
			t.printMembers(described)
		default:
			if err := t.printOffsets(described); err != nil {
				return err
			}
		}
	}
	return result
}

func (t *streamsGroupsTool) printState(group *streamsGroup) {
	switch group.State {
	case "Dead":
		printGroupsError(t.Env, "Streams group '"+group.Group+"' does not exist.")
	case "Empty":
		printGroupsError(t.Env, "Streams group '"+group.Group+"' has no active members.")
	}

	assignor := ""
	if group.AssignorName != nil {
		assignor = *group.AssignorName
	}
	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"COORDINATOR (ID)", 25}, {"ASSIGNOR", 15}, {"STATE", 25},
		{"GROUP-EPOCH", 15}, {"TARGET-ASSIGNMENT-EPOCH", 25}, {"#MEMBERS", 0}}}
	tab.add(group.Group, group.coordinator, assignor, group.State,
		fmt.Sprint(group.Epoch), fmt.Sprint(group.AssignmentEpoch), strconv.Itoa(len(group.Members)))

	tab.fit(0, 1, 2) // GROUP, COORDINATOR (ID), ASSIGNOR
	if !t.set.Has(t.verbose) {
		tab.drop(5) // TARGET-ASSIGNMENT-EPOCH
		tab.drop(4) // GROUP-EPOCH
	}
	tab.print(t.Env)
}

func (t *streamsGroupsTool) printMembers(group *streamsGroup) {
	verbose := t.set.Has(t.verbose)

	// Kafka's tool has no separator between these two columns.
	epochAndMember := func(epoch, member string) string {
		if !verbose {
			return member
		}
		return joptsimple.Pad(epoch, 15) + member
	}

	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"TARGET-ASSIGNMENT-EPOCH", 25},
		{epochAndMember("TOPOLOGY-EPOCH", "MEMBER"), len(epochAndMember("", "")) + 15},
		{"MEMBER-PROTOCOL", 15}, {"MEMBER-EPOCH", 15}, {"PROCESS", 15}, {"CLIENT-ID", 15}, {"ASSIGNMENTS", 0}}}
	for _, m := range group.Members {
		protocol, tasks := "streams", tasksText("", m.Assignment)
		if m.IsClassic {
			protocol = "classic"
		}
		if verbose {
			tasks += tasksText("TARGET-", m.TargetAssignment)
		}
		tab.add(group.Group, fmt.Sprint(group.AssignmentEpoch), epochAndMember(fmt.Sprint(group.Topology.Epoch), m.MemberID), protocol,
			fmt.Sprint(m.MemberEpoch), m.ProcessID, m.ClientID, tasks)
	}

	tab.fit(0, 2, 5, 6) // GROUP, MEMBER, PROCESS, CLIENT-ID
	if !verbose {
		tab.drop(4) // MEMBER-EPOCH
		tab.drop(3) // MEMBER-PROTOCOL
		tab.drop(1) // TARGET-ASSIGNMENT-EPOCH
	}
	tab.print(t.Env)
}

// tasksText formats an assignment as "ACTIVE: 0:[0,1]; 1:[2]; STANDBY: 1:[0]; ".
func tasksText(prefix string, a kmsg.StreamsAssignment) string {
	var b strings.Builder
	role := func(name string, tasks []kmsg.TaskIDs) {
		if len(tasks) > 0 {
			b.WriteString(prefix + name + ": ")
		}
		for _, ids := range tasks {
			fmt.Fprintf(&b, "%s:[%s]; ", ids.SubtopologyID, adminclient.JoinIDs(ids.Partitions, ","))
		}
	}
	role("ACTIVE", a.ActiveTasks)
	role("STANDBY", a.StandbyTasks)
	role("WARMUP", a.WarmupTasks)
	return b.String()
}

// printOffsets prints the lag of the active tasks' partitions. Without a committed offset, all records count as lag.
func (t *streamsGroupsTool) printOffsets(group *streamsGroup) error {
	partitions := group.activePartitions()

	// A task number may exceed the partition count of one of its subtopology's topics, if these are not copartitioned.
	existing, err := t.Leaders(partitions)
	if err != nil {
		return err
	}
	partitions = slices.DeleteFunc(partitions, func(tp clusterinfo.TopicPartition) bool {
		_, ok := existing[tp]
		return !ok
	})

	resetter := t.resetter()
	starts, err := resetter.offsetsAt(partitions, adminclient.EarliestOffset)
	if err != nil {
		return err
	}
	ends, err := resetter.offsetsAt(partitions, adminclient.LatestOffset)
	if err != nil {
		return err
	}
	commits, err := committedOffsets(t.Client, group.Group)
	if err != nil {
		return err
	}

	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"CURRENT-OFFSET", 15}, {"LEADER-EPOCH", 15},
		{"LOG-END-OFFSET", 15}, {"OFFSET-LAG", 15}}}
	for _, tp := range partitions {
		position, offset, epoch := starts[tp], "-", "-"
		if c, ok := commits[tp]; ok {
			position, offset, epoch = c.offset, fmt.Sprint(c.offset), epochText(c.epoch)
		}
		tab.add(group.Group, tp.Topic, fmt.Sprint(tp.Partition), offset, epoch, fmt.Sprint(ends[tp]), fmt.Sprint(ends[tp]-position))
	}

	tab.fit(0, 1) // GROUP, TOPIC
	if !t.set.Has(t.verbose) {
		tab.columns[6].width = 0 // OFFSET-LAG is padded only with --verbose
		tab.drop(5)              // LOG-END-OFFSET
		tab.drop(4)              // LEADER-EPOCH
		tab.drop(3)              // CURRENT-OFFSET
	}
	tab.print(t.Env)
	return nil
}

// Values of TopologyDescriptionStatus in StreamsGroupDescribe.
const (
	descriptionNotStored = 1
	descriptionError     = 2
	descriptionAvailable = 3
)

// printTopology prints the processors of a group. It returns false if the broker has no description of them.
func (t *streamsGroupsTool) printTopology(group *streamsGroup) bool {
	switch status := group.TopologyDescriptionStatus; {
	case status == descriptionAvailable && group.TopologyDescription != nil:
		t.Env.Outln(topologyText(group.TopologyDescription))
		return true
	case status == descriptionNotStored:
		printGroupsError(t.Env, "No topology description is stored for streams group '"+group.Group+"'.")
	case status == descriptionError:
		printGroupsError(t.Env, "The broker failed to fetch the topology description for streams group '"+group.Group+
			"'. See the broker logs for details.")
	default:
		printGroupsError(t.Env, "No topology description is available for streams group '"+group.Group+"' (status: NOT_REQUESTED).")
	}
	return false
}

// topologyText formats a topology like Topology.describe in Kafka Streams.
func topologyText(d *kmsg.StreamsGroupDescribeResponseGroupTopologyDescription) string {
	var b strings.Builder
	b.WriteString("Topologies:\n")
	for _, s := range d.Subtopologies {
		writeSubtopology(&b, s.SubtopologyID, s.Nodes)
	}
	for i, g := range d.GlobalStores {
		title := fmt.Sprintf("%d for global store (will not generate tasks)", len(d.Subtopologies)+i)
		writeSubtopology(&b, title, []kmsg.TopologyDescriptionNode{g.Source, g.Processor})
	}
	return b.String()
}

// Values of NodeType in a topology description. Any other node is printed as a processor.
const (
	sourceNode = 1
	sinkNode   = 3
)

// writeSubtopology prints the nodes with their edges. The response has only the successors, from which it derives the
// predecessors.
func writeSubtopology(b *strings.Builder, title string, nodes []kmsg.TopologyDescriptionNode) {
	predecessors := map[string]map[string]bool{}
	for _, node := range nodes {
		for _, next := range node.Successors {
			if predecessors[next] == nil {
				predecessors[next] = map[string]bool{}
			}
			predecessors[next][node.Name] = true
		}
	}

	list := func(names []string) string {
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")
	}
	edge := func(arrow string, names []string) {
		if len(names) == 0 {
			names = []string{"none"}
		}
		fmt.Fprintf(b, "      %s %s\n", arrow, list(names))
	}

	fmt.Fprintf(b, "   Sub-topology: %s\n", title)
	for _, node := range nodes {
		switch node.NodeType {
		case sourceNode:
			fmt.Fprintf(b, "    Source: %s (topics: [%s])\n", node.Name, list(node.SourceTopics))
		case sinkNode:
			fmt.Fprintf(b, "    Sink: %s (topic: %s)\n", node.Name, adminclient.TextOrNull(node.SinkTopic))
		default:
			fmt.Fprintf(b, "    Processor: %s (stores: [%s])\n", node.Name, list(node.Stores))
		}

		if node.NodeType != sinkNode {
			edge("-->", node.Successors)
		}
		if node.NodeType != sourceNode {
			edge("<--", slices.Collect(maps.Keys(predecessors[node.Name])))
		}
	}
	b.WriteString("\n")
}
