package groups

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// shareGroup is a share group as described by its coordinator.
type shareGroup struct {
	kmsg.ShareGroupDescribeResponseGroup
	coordinator kgo.BrokerMetadata
}

func (t *shareGroupsTool) describeGroup(group string) (*shareGroup, error) {
	described, err := t.describeShareGroups([]string{group})
	if err != nil {
		return nil, err
	}
	return described[0], nil
}

// describeShareGroups describes groups in the given order, with one request per coordinator.
func (t *shareGroupsTool) describeShareGroups(groups []string) ([]*shareGroup, error) {
	req := kmsg.NewPtrShareGroupDescribeRequest()
	req.GroupIDs = groups
	results := map[string]*shareGroup{}
	err := adminclient.CallEach(t.Client, t.CoordinatorCall("describeShareGroups"), req,
		func(meta kgo.BrokerMetadata, resp *kmsg.ShareGroupDescribeResponse) {
			for _, g := range resp.Groups {
				results[g.GroupID] = &shareGroup{g, meta}
			}
		})
	if err != nil {
		return nil, err
	}

	described := make([]*shareGroup, len(groups))
	for i, id := range groups {
		g := results[id]
		if g == nil {
			return nil, missingFromResponse(id)
		}
		if err := java.BrokerError(g.ErrorCode, g.ErrorMessage); err != nil {
			return nil, err
		}
		described[i] = g
	}
	return described, nil
}

// sharePartition is a share group's position in a partition. Unknown values are -1.
type sharePartition struct {
	start, lag int64
	epoch      int32
}

func (t *shareGroupsTool) startOffsets(group string) (map[clusterinfo.TopicPartition]sharePartition, error) {
	offsets, err := t.startOffsetsOf([]string{group})
	return offsets[group], err
}

// startOffsetsOf returns the start offsets of several groups, with one request per coordinator.
func (t *shareGroupsTool) startOffsetsOf(groups []string) (map[string]map[clusterinfo.TopicPartition]sharePartition, error) {
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for _, group := range groups {
		rg := kmsg.NewDescribeShareGroupOffsetsRequestGroup()
		rg.GroupID = group
		req.Groups = append(req.Groups, rg)
	}

	offsets := map[string]map[clusterinfo.TopicPartition]sharePartition{}
	var failed error
	err := adminclient.CallEach(t.Client, t.CoordinatorCall("listShareGroupOffsets"), req,
		func(_ kgo.BrokerMetadata, resp *kmsg.DescribeShareGroupOffsetsResponse) {
			for _, g := range resp.Groups {
				failed = cmp.Or(failed, java.BrokerError(g.ErrorCode, g.ErrorMessage))
				groupOffsets := map[clusterinfo.TopicPartition]sharePartition{}
				for _, rt := range g.Topics {
					for _, p := range rt.Partitions {
						if p.ErrorCode != 0 {
							continue
						}
						lag := p.Lag
						if resp.Version < 1 { // version 0 has no lag
							lag = -1
						}
						tp := clusterinfo.TopicPartition{Topic: rt.Topic, Partition: p.Partition}
						groupOffsets[tp] = sharePartition{start: p.StartOffset, lag: lag, epoch: p.LeaderEpoch}
					}
				}
				offsets[g.GroupID] = groupOffsets
			}
		})
	return offsets, cmp.Or(err, failed)
}

// describeGroups implements --describe.
func (t *shareGroupsTool) describeGroups() error {
	groups, err := t.chosenGroups()
	if err != nil {
		return err
	}
	groups = slices.Compact(slices.Sorted(slices.Values(groups)))
	if len(groups) == 0 {
		return nil
	}

	described, err := t.describeShareGroups(groups)
	if err != nil {
		return java.ExecutionFailed(err)
	}

	var offsets map[string]map[clusterinfo.TopicPartition]sharePartition
	if !t.set.Has(t.members) && !t.set.Has(t.state) {
		if offsets, err = t.startOffsetsOf(groups); err != nil {
			return err
		}
	}

	for _, d := range described {
		switch {
		case t.set.Has(t.members):
			t.printMembers(d)
		case t.set.Has(t.state):
			t.printState(d)
		default:
			t.printOffsets(d, offsets[d.GroupID])
		}
	}
	return nil
}

// warnAboutState prints a warning about a group's state. It returns false if the group does not exist.
func (t *shareGroupsTool) warnAboutState(d *shareGroup) bool {
	switch d.GroupState {
	case "Dead":
		printGroupsError(t.Env, "Share group '"+d.GroupID+"' does not exist.")
		return false
	case "Empty":
		t.Env.Errln("\nShare group '" + d.GroupID + "' has no active members.")
	}
	return true
}

func (t *shareGroupsTool) printOffsets(group *shareGroup, offsets map[clusterinfo.TopicPartition]sharePartition) {
	if len(offsets) == 0 {
		t.Env.Outln("\nShare group '" + group.GroupID + "' has no offset information.")
		return
	}

	tab := &table{
		columns: []tableColumn{{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"LEADER-EPOCH", 13}, {"START-OFFSET", 13}, {"LAG", 0}},
	}
	for _, tp := range clusterinfo.SortedPartitions(offsets) {
		o := offsets[tp]
		tab.add(group.GroupID, tp.Topic, strconv.Itoa(int(tp.Partition)), epochText(o.epoch), knownText(o.start), knownText(o.lag))
	}

	tab.fit(0, 1) // GROUP, TOPIC
	if !t.set.Has(t.verbose) {
		tab.drop(3) // LEADER-EPOCH
	}
	t.print(tab)
}

// knownText formats a number, or returns "-" if it is negative.
func knownText(n int64) string {
	if n < 0 {
		return "-"
	}
	return strconv.FormatInt(n, 10)
}

// print prints a table after an empty line.
func (t *shareGroupsTool) print(tab *table) {
	t.Env.Outf("\n%s", tab.header())
	for _, row := range tab.rows {
		t.Env.Outf("\n%s", t.Env.Cell(tab.format(row)))
	}
	t.Env.Outln("")
}

func (t *shareGroupsTool) printMembers(group *shareGroup) {
	if !t.warnAboutState(group) || len(group.Members) == 0 {
		return
	}

	tab := &table{
		columns: []tableColumn{
			{"GROUP", 15}, {"CONSUMER-ID", 15}, {"HOST", 15}, {"CLIENT-ID", 15}, {"#PARTITIONS", 12}, {"MEMBER-EPOCH", 13}, {"ASSIGNMENT", 0},
		},
	}

	members := slices.Clone(group.Members)
	slices.SortFunc(members, func(a, b kmsg.ShareGroupDescribeResponseGroupMember) int {
		return strings.Compare(a.MemberID, b.MemberID)
	})
	for _, m := range members {
		var assigned []clusterinfo.TopicPartition
		for _, topic := range m.Assignment.TopicPartitions {
			assigned = appendPartitions(assigned, topic.Topic, topic.Partitions)
		}
		tab.add(group.GroupID, m.MemberID, m.ClientHost, m.ClientID, strconv.Itoa(len(assigned)), strconv.Itoa(int(m.MemberEpoch)),
			assignmentText(assigned))
	}

	tab.fit(0, 1, 2, 3) // GROUP to CLIENT-ID
	if !t.set.Has(t.verbose) {
		tab.drop(5) // MEMBER-EPOCH
	}
	t.print(tab)
}

func (t *shareGroupsTool) printState(group *shareGroup) {
	t.warnAboutState(group) // the state is printed even if it is Dead
	tab := &table{
		columns: []tableColumn{
			{"GROUP", 15}, {"COORDINATOR (ID)", 25}, {"STATE", 15}, {"GROUP-EPOCH", 12}, {"ASSIGNMENT-EPOCH", 17}, {"#MEMBERS", 0},
		},
	}
	tab.add(group.GroupID, fmt.Sprintf("%s:%d  (%d)", group.coordinator.Host, group.coordinator.Port, group.coordinator.NodeID),
		group.GroupState, strconv.Itoa(int(group.GroupEpoch)), strconv.Itoa(int(group.AssignmentEpoch)), strconv.Itoa(len(group.Members)))
	tab.fit(0, 1) // GROUP, COORDINATOR (ID)
	if !t.set.Has(t.verbose) {
		tab.drop(4) // ASSIGNMENT-EPOCH
		tab.drop(3) // GROUP-EPOCH
	}
	t.print(tab)
}
