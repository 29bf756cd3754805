package groups

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// describedGroup is a group as described by its coordinator. Epochs are -1 if the group's
// protocol has none.
type describedGroup struct {
	id, state, assignor    string
	coordinator            kgo.BrokerMetadata
	members                []describedMember
	epoch, assignmentEpoch int32
}

type describedMember struct {
	id, instanceID, host, clientID string
	rack                           string
	assigned, target               []clusterinfo.TopicPartition // target is empty in a classic group
	epoch                          int32                        // -1 in a classic group
	// upgraded is "true" if the member uses the consumer protocol, "false" if it uses the classic one, and "" if that is unknown.
	upgraded string
}

// describeGroup describes a single group.
func describeGroup(a *adminclient.Client, group string) (*describedGroup, error) {
	described, err := describeConsumerGroups(a, []string{group})
	if err != nil {
		return nil, err
	}
	return described[0], nil
}

// descriptions collects the results of describing several groups.
type descriptions struct {
	found  map[string]*describedGroup
	failed map[string]error
}

func (d *descriptions) add(g *describedGroup, err error) {
	if err != nil {
		d.failed[g.id] = err
		return
	}
	d.found[g.id] = g
}

// describeConsumerGroups describes groups in the given order, with one request per coordinator. It tries
// ConsumerGroupDescribe first, because only that API covers groups that use the new protocol, and falls back to
// DescribeGroups for the rest.
func describeConsumerGroups(admin *adminclient.Client, groups []string) ([]*describedGroup, error) {
	results := descriptions{found: map[string]*describedGroup{}, failed: map[string]error{}}
	// ConsumerGroupDescribe reports a classic group as not found. If the brokers lack that API, all groups remain.
	classic := groups
	switch err := describeWithConsumerProtocol(admin, groups, &results); {
	case err == nil:
		classic = slices.DeleteFunc(slices.Clone(groups), func(g string) bool { return !java.HasCode(results.failed[g], wire.GroupIdNotFound) })
	case !adminclient.IsUnsupported(err):
		return nil, err
	}

	if len(classic) > 0 {
		classicResults := descriptions{found: map[string]*describedGroup{}, failed: map[string]error{}}
		if err := describeClassicGroups(admin, classic, &classicResults); err != nil {
			return nil, err
		}
		for _, g := range classic {
			switch err := classicResults.failed[g]; {
			case err == nil:
				delete(results.failed, g)
				results.found[g] = classicResults.found[g]
			case !java.HasCode(err, wire.GroupIdNotFound) || results.failed[g] == nil:
				results.failed[g] = err
			default:
				// Keep the first error, as Kafka does: "not a consumer group" rather than "not a classic group".
			}
		}
	}

	described := make([]*describedGroup, len(groups))
	for i, g := range groups {
		if err := results.failed[g]; err != nil {
			return nil, err
		}
		if described[i] = results.found[g]; described[i] == nil {
			return nil, missingFromResponse(g)
		}
	}
	return described, nil
}

func missingFromResponse(group string) error {
	return &java.Exception{
		Class: java.ErrorsPackage + "UnknownServerException",
		Text:  "The coordinator's response does not include group " + group,
	}
}

// describeWithConsumerProtocol adds the results of ConsumerGroupDescribe (KIP-848) to results.
func describeWithConsumerProtocol(a *adminclient.Client, groups []string, results *descriptions) error {
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = groups
	return adminclient.CallEach(a, a.CoordinatorCall("describeConsumerGroups"), req,
		func(meta kgo.BrokerMetadata, resp *kmsg.ConsumerGroupDescribeResponse) {
			for _, g := range resp.Groups {
				d := &describedGroup{id: g.Group, state: g.State, assignor: g.AssignorName, coordinator: meta,
					epoch: g.Epoch, assignmentEpoch: g.AssignmentEpoch}
				for _, m := range g.Members {
					d.members = append(d.members, consumerGroupMember(m))
				}
				results.add(d, java.BrokerError(g.ErrorCode, g.ErrorMessage))
			}
		})
}

func consumerGroupMember(described kmsg.ConsumerGroupDescribeResponseGroupMember) describedMember {
	member := describedMember{id: described.MemberID, host: described.ClientHost, clientID: described.ClientID, epoch: described.MemberEpoch}
	if described.InstanceID != nil {
		member.instanceID = *described.InstanceID
	}
	if described.RackID != nil {
		member.rack = *described.RackID
	}

	// The type is 0 for the classic protocol, 1 for the consumer protocol, and -1 if it is unknown.
	switch described.MemberType {
	case 0:
		member.upgraded = "false"
	case 1:
		member.upgraded = "true"
	}

	for _, t := range described.Assignment.TopicPartitions {
		member.assigned = appendPartitions(member.assigned, t.Topic, t.Partitions)
	}
	for _, t := range described.TargetAssignment.TopicPartitions {
		member.target = appendPartitions(member.target, t.Topic, t.Partitions)
	}
	return member
}

func appendPartitions(to []clusterinfo.TopicPartition, topic string, ids []int32) []clusterinfo.TopicPartition {
	for _, id := range ids {
		to = append(to, clusterinfo.TopicPartition{Topic: topic, Partition: id})
	}
	return to
}

// describeClassicGroups adds the results of DescribeGroups to results. A group of another protocol type, such as connect, is an
// error.
func describeClassicGroups(a *adminclient.Client, groups []string, results *descriptions) error {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = groups
	return adminclient.CallEach(a, a.CoordinatorCall("describeConsumerGroups"), req,
		func(meta kgo.BrokerMetadata, resp *kmsg.DescribeGroupsResponse) {
			for _, g := range resp.Groups {
				failed := java.BrokerError(g.ErrorCode, g.ErrorMessage)
				if failed == nil && g.ProtocolType != "" && g.ProtocolType != "consumer" {
					failed = java.IllegalArgument("GroupId " + g.Group + " is not a consumer group (" + g.ProtocolType + ").")
				}

				d := &describedGroup{id: g.Group, state: g.State, assignor: g.Protocol, coordinator: meta, epoch: -1, assignmentEpoch: -1}
				for _, m := range g.Members {
					d.members = append(d.members, classicMember(m))
				}
				results.add(d, failed)
			}
		})
}

func classicMember(described kmsg.DescribeGroupsResponseGroupMember) describedMember {
	member := describedMember{id: described.MemberID, host: described.ClientHost, clientID: described.ClientID, epoch: -1}
	if described.InstanceID != nil {
		member.instanceID = *described.InstanceID
	}

	// A member whose assignment is empty or malformed is shown without partitions.
	var assignment kmsg.ConsumerMemberAssignment
	if assignment.ReadFrom(described.MemberAssignment) == nil {
		for _, t := range assignment.Topics {
			member.assigned = appendPartitions(member.assigned, t.Topic, t.Partitions)
		}
	}
	return member
}

// committedOffset is the offset that a group has committed for a partition.
type committedOffset struct {
	offset int64
	epoch  int32 // -1 if the commit had no leader epoch
}

func committedOffsets(a *adminclient.Client, group string) (map[clusterinfo.TopicPartition]committedOffset, error) {
	offsets, err := committedOffsetsOf(a, []string{group})
	return offsets[group], err
}

// committedOffsetsOf returns the committed offsets of several groups, with one request per coordinator.
func committedOffsetsOf(admin *adminclient.Client, groups []string) (map[string]map[clusterinfo.TopicPartition]committedOffset, error) {
	var responses kadm.FetchOffsetsResponses
	err := admin.Retry(admin.CoordinatorCall("listConsumerGroupOffsets"), func(ctx context.Context) error {
		responses = kadm.NewClient(admin.Client.Client).FetchManyOffsets(ctx, groups...)
		for _, g := range groups {
			if r := responses[g]; r.Err != nil || r.Fetched.Error() != nil {
				return cmp.Or(r.Err, r.Fetched.Error())
			}
		}
		return nil
	})
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	offsets := make(map[string]map[clusterinfo.TopicPartition]committedOffset, len(groups))
	for _, g := range groups {
		groupOffsets := map[clusterinfo.TopicPartition]committedOffset{}
		for topic, partitions := range responses[g].Fetched {
			for id, r := range partitions {
				if r.At >= 0 { // -1 means that there is no committed offset
					groupOffsets[clusterinfo.TopicPartition{Topic: topic, Partition: id}] = committedOffset{offset: r.At, epoch: r.LeaderEpoch}
				}
			}
		}
		offsets[g] = groupOffsets
	}
	return offsets, nil
}

// describeGroups implements --describe.
func (t *groupsTool) describeGroups() error {
	groups, err := t.chosenGroups()
	if err != nil {
		return err
	}
	groups = slices.Compact(slices.Sorted(slices.Values(groups)))
	if len(groups) == 0 {
		return nil
	}

	described, err := describeConsumerGroups(t.Client, groups)
	if err != nil {
		return java.ExecutionFailed(err)
	}

	if !t.set.Has(t.members) && !t.set.Has(t.state) {
		return t.describeOffsets(groups, described)
	}

	for _, d := range described {
		if t.set.Has(t.members) {
			t.printMembers(d)
		} else {
			t.printState(d)
		}
	}
	return nil
}

func (t *groupsTool) describeOffsets(groups []string, described []*describedGroup) error {
	commits, err := committedOffsetsOf(t.Client, groups)
	if err != nil {
		return err
	}

	rows := make([][]offsetRow, len(described))
	for i, d := range described {
		rows[i] = offsetRows(d, commits[d.id])
	}
	if err := t.fillEnds(rows); err != nil {
		return err
	}

	for i, d := range described {
		t.printOffsets(d, rows[i])
	}
	return nil
}

// offsetRow is a partition in the table of offsets. Nil offsets are printed as "-".
type offsetRow struct {
	clusterinfo.TopicPartition
	offset, end   *int64
	epoch         int32 // leader epoch of the committed offset, or -1
	member        describedMember
	hasNoConsumer bool
}

// offsetRows returns the partitions of the members, starting with the member that has the
// most, and then the partitions that have a committed offset but no consumer.
func offsetRows(group *describedGroup, commits map[clusterinfo.TopicPartition]committedOffset) []offsetRow {
	members := slices.Clone(group.members)
	slices.SortStableFunc(members, func(a, b describedMember) int { return len(b.assigned) - len(a.assigned) })

	assigned := map[clusterinfo.TopicPartition]bool{}
	var rows []offsetRow
	for _, m := range members {
		partitions := slices.Clone(m.assigned)
		slices.SortFunc(partitions, clusterinfo.ComparePartitions)
		for _, tp := range partitions {
			assigned[tp] = true
			rows = append(rows, offsetRow{TopicPartition: tp, member: m})
		}
	}

	for _, tp := range clusterinfo.SortedPartitions(commits) {
		if !assigned[tp] {
			rows = append(rows, offsetRow{TopicPartition: tp, hasNoConsumer: true})
		}
	}

	for i := range rows {
		rows[i].epoch = -1
		if c, ok := commits[rows[i].TopicPartition]; ok {
			rows[i].offset, rows[i].epoch = &c.offset, c.epoch
		}
	}
	return rows
}

// fillEnds adds the log end offsets to the rows. It leaves out partitions that do not exist, have no leader or return an error.
func (t *groupsTool) fillEnds(groups [][]offsetRow) error {
	wanted := map[clusterinfo.TopicPartition]bool{}
	for _, rows := range groups {
		for i := range rows {
			wanted[rows[i].TopicPartition] = true
		}
	}

	leaders, err := t.Leaders(slices.Collect(maps.Keys(wanted)))
	if err != nil {
		return err
	}

	var withLeader []clusterinfo.TopicPartition
	for tp, leader := range leaders {
		if leader >= 0 {
			withLeader = append(withLeader, tp)
		}
	}
	ends, err := t.ListOffsets(withLeader, adminclient.LatestOffset)
	if err != nil {
		return java.ExecutionFailed(err)
	}

	for _, rows := range groups {
		for i := range rows {
			if end, ok := ends[rows[i].TopicPartition]; ok && end.Err == nil && end.Offset >= 0 {
				rows[i].end = &end.Offset
			}
		}
	}
	return nil
}

// assignmentText formats partitions as "topic:0,1;other:2".
func assignmentText(partitions []clusterinfo.TopicPartition) string {
	if len(partitions) == 0 {
		return "-"
	}

	var topics []string
	for topic, ids := range adminclient.ByTopic(partitions) {
		slices.Sort(ids)
		topics = append(topics, fmt.Sprintf("%s:%s", topic, adminclient.JoinIDs(ids, ",")))
	}
	slices.Sort(topics)
	return strings.Join(topics, ";")
}
