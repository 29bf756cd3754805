//go:build integration

package differential

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// The kinds of group.
const (
	classic  = "classic"
	consumer = "consumer"
	share    = "share"
	streams  = "streams"
)

// member is a client of a group. Members of all kinds use the same group IDs.
type member struct {
	groupID, kind, name string
	number              int
	id                  string
	instanceID          *string
	epoch               int32 // or generation
	previous, earlier   int32 // the two epochs before it

	joined     bool     // a heartbeat has succeeded
	rejected   bool     // the last heartbeat has failed
	usedID     string   // the member ID with which it has tried to join, until it leaves
	joins      int      // the number of times that the member has started without its ID
	followers  []string // classic: the members of the generation, if this one is the leader
	assignment []byte   // classic

	partitions    []wire.ConsumerGroupHeartbeatRequestTopicPartitions // consumer
	active        []wire.StreamsGroupHeartbeatRequestTaskIds          // streams
	standby       []wire.StreamsGroupHeartbeatRequestTaskIds          // streams
	endpointEpoch int32                                               // streams

	sessionEpoch int32                                    // share
	ackFailed    bool                                     // share: the member may have records that acquired lacks
	acquired     []wire.ShareFetchResponseAcquiredRecords // share: from the first partition of the topic a
}

const membersPerKind = 3

// memberOf selects a member. The second of each kind is static, and shares its instance ID with those of the other kinds.
func (c *call) memberOf(kind string) *member {
	number := c.actorNumber(membersPerKind)
	initial := member{groupID: c.groupID(), kind: kind, number: number, name: fmt.Sprint(kind, number)}
	if kind != classic {
		initial.id = initial.name
	}
	if number == 2 {
		initial.instanceID = new("instance")
	}
	m := stateOf(c.members, initial, initial.groupID, initial.name)
	c.clientID = m.name
	c.member = m
	return m
}

func (c *call) memberID(m *member) string { return mostly(c, m.id, m.id, "unknown", "") }

func (c *call) instanceID(m *member) *string { return mostly(c, m.instanceID, nil, new("instance")) }

func (c *call) epoch(m *member) int32 {
	if !c.rarely() {
		return m.epoch
	}
	choice := pick(c, 0, 0, 1, 2)
	c.remarks = append(c.remarks, []string{"previous epoch", "earlier epoch", "future epoch"}[choice])
	return []int32{m.previous, m.earlier, m.epoch + 100}[choice]
}

func (c *call) subscription() []string {
	return mostly(c, []string{c.prefix + "a"}, []string{c.prefix + "a", c.prefix + "b"}, []string{c.prefix + "b"}, []string{c.prefix + "c"})
}

func findCoordinator(c *call) wire.Request {
	c.useVersion(wire.APIKeyFindCoordinator)
	keyType := pick[int8](c, 0, 1, 2)
	keys := []string{c.groupID(), c.prefix + "t", fmt.Sprintf("%s:%s:0", c.groupID(), wire.UUID{0: 1})}
	key := mostly(c, keys[keyType], "", keys[0])
	return &wire.FindCoordinatorRequest{Key: key, KeyType: keyType, CoordinatorKeys: []string{key}}
}

func joinGroup(c *call) wire.Request {
	c.useVersion(wire.APIKeyJoinGroup)
	m := c.memberOf(classic)
	req := &wire.JoinGroupRequest{
		GroupId:            m.groupID,
		SessionTimeoutMs:   mostly[int32](c, longTimeoutMs, longTimeoutMs, longTimeoutMs+1, 1),
		RebalanceTimeoutMs: longTimeoutMs,
		MemberId:           c.memberID(m),
		GroupInstanceId:    c.instanceID(m),
		ProtocolType:       mostly(c, "consumer", "consumer", "connect", ""),
	}
	// Member IDs start with the client ID, and the range assignor sorts them, so no two may differ only in their random part.
	if req.MemberId == "" {
		m.joins++
	}
	c.clientID = fmt.Sprintf("%s.%d", m.name, m.joins)
	// In a consumer group, Kafka's member IDs are entirely random, but a member may bring its own.
	ownID := c.hasConsumers(m.groupID)
	wasStatic := m.instanceID != nil && (req.GroupInstanceId == nil || c.version < 5)
	if ownID && ((req.MemberId == "" && c.version < 4) || wasStatic) {
		req.MemberId = c.clientID
	}
	subscription := wire.ConsumerProtocolSubscription{Topics: c.subscription(), GenerationId: m.epoch}
	if owned, err := wire.DecodeAssignment(m.assignment); c.oneIn(3) && err == nil {
		for _, topic := range owned.AssignedPartitions {
			subscription.OwnedPartitions = append(subscription.OwnedPartitions, wire.ConsumerProtocolSubscriptionTopicPartition(topic))
		}
	}
	metadata := mostly(c, wire.AppendSubscription(nil, &subscription, pick[int16](c, 1, 1, 1, 0, 3)), []byte("x"))
	for _, name := range mostly(c, []string{"range"}, []string{"range", "sticky"}, []string{"sticky"}, nil) {
		req.Protocols = append(req.Protocols, wire.JoinGroupRequestProtocol{Name: name, Metadata: metadata})
	}
	onResponse(c, func(resp *wire.JoinGroupResponse) {
		switch resp.ErrorCode {
		case wire.MemberIdRequired:
			m.id = resp.MemberId
			if ownID {
				m.id = c.clientID
			}
		case wire.UnknownMemberId, wire.FencedInstanceId:
			m.id = ""
		case wire.None:
			m.id = resp.MemberId
			m.advance(resp.GenerationId)
			m.followers = nil
			rank := func(f wire.JoinGroupResponseMember) string { return *cmp.Or(f.GroupInstanceId, &f.MemberId) }
			slices.SortFunc(resp.Members, func(a, b wire.JoinGroupResponseMember) int { return cmp.Compare(rank(a), rank(b)) })
			for _, follower := range resp.Members {
				m.followers = append(m.followers, follower.MemberId)
			}
		}
	})
	return req
}

func (c *call) hasConsumers(groupID string) bool {
	for _, m := range c.members {
		if m.groupID == groupID && m.kind == consumer && m.epoch > 0 {
			return true
		}
	}
	return false
}

func syncGroup(c *call) wire.Request {
	c.useVersion(wire.APIKeySyncGroup)
	m := c.memberOf(classic)
	req := &wire.SyncGroupRequest{
		GroupId: m.groupID, GenerationId: c.epoch(m), MemberId: c.memberID(m), GroupInstanceId: c.instanceID(m),
		ProtocolType: mostly(c, new("consumer"), new("connect"), nil), ProtocolName: mostly(c, new("range"), new("sticky"), nil),
	}
	for i, id := range m.followers[:min(len(m.followers), mostly(c, membersPerKind, 0, 1))] {
		partitions := []wire.ConsumerProtocolAssignmentTopicPartition{{Topic: c.prefix + "a", Partitions: []int32{int32(i)}}}
		assignment := wire.AppendAssignment(nil, &wire.ConsumerProtocolAssignment{AssignedPartitions: partitions}, 1)
		req.Assignments = append(req.Assignments, wire.SyncGroupRequestAssignment{MemberId: id, Assignment: assignment})
	}
	onResponse(c, func(resp *wire.SyncGroupResponse) { m.assignment = resp.Assignment })
	return req
}

func heartbeat(c *call) wire.Request {
	c.useVersion(wire.APIKeyHeartbeat)
	m := c.memberOf(classic)
	return &wire.HeartbeatRequest{GroupId: m.groupID, GenerationId: c.epoch(m), MemberId: c.memberID(m), GroupInstanceId: c.instanceID(m)}
}

func leaveGroup(c *call) wire.Request {
	c.useVersion(wire.APIKeyLeaveGroup)
	req := new(wire.LeaveGroupRequest)
	req.Members = some(c, func() wire.LeaveGroupRequestMemberIdentity {
		m := c.memberOf(mostly(c, classic, consumer, streams))
		req.GroupId = m.groupID
		req.MemberId = c.memberID(m)
		return wire.LeaveGroupRequestMemberIdentity{MemberId: req.MemberId, GroupInstanceId: c.instanceID(m)}
	})
	return req
}

// heartbeatEpoch returns the member epoch of a heartbeat in the newer protocols: 0 to join, -1 to leave, and -2 to leave temporarily.
func (c *call) heartbeatEpoch(m *member) int32 {
	epoch := c.epoch(m)
	if c.oneIn(7) && !c.careful {
		epoch = pick[int32](c, -1, -1, -2, 0)
	}
	c.joins = epoch == 0
	return epoch
}

// heartbeatID returns the member ID of a heartbeat. A static member has a new one after it has restarted.
func (c *call) heartbeatID(m *member, epoch int32) string {
	if c.oneIn(2) && epoch == 0 && m.instanceID != nil {
		m.joins++
		m.id = fmt.Sprintf("%s.%d", m.name, m.joins)
	} else if epoch == 0 && m.usedID == m.id {
		c.remarks = append(c.remarks, "same member ID as before")
	}
	if epoch == 0 {
		m.usedID = m.id
	}
	return m.id
}

func (m *member) advance(epoch int32) {
	if epoch != m.epoch {
		m.earlier = m.previous
		m.previous = m.epoch
		m.epoch = epoch
	}
}

func (c *call) losesResponse() bool {
	lost := c.rarely() && c.oneIn(2)
	if lost {
		c.remarks = append(c.remarks, "the response is lost")
	}
	return lost
}

// learnEpoch reports whether the member is in the group.
func (m *member) learnEpoch(code wire.ErrorCode, epoch int32) bool {
	m.joined = m.joined || code == wire.None
	m.rejected = code != wire.None
	if code == wire.None && epoch < 0 {
		m.usedID = ""
	}
	switch {
	case code == wire.None && epoch >= 0:
		m.advance(epoch)
		return true
	case code == wire.None || code == wire.UnknownMemberId || code == wire.FencedMemberEpoch || code == wire.GroupIdNotFound:
		m.epoch = 0
		m.partitions = nil
		m.active = nil
		m.standby = nil
	}
	return false
}

// emptyIfNil returns a list that is not encoded as null.
func emptyIfNil[T any](list []T) []T { return append([]T{}, list...) }

func consumerGroupHeartbeat(c *call) wire.Request {
	c.useVersion(wire.APIKeyConsumerGroupHeartbeat)
	m := c.memberOf(consumer)
	epoch := c.heartbeatEpoch(m)
	req := &wire.ConsumerGroupHeartbeatRequest{
		GroupId: m.groupID, MemberId: c.heartbeatID(m, epoch), MemberEpoch: epoch, InstanceId: c.instanceID(m), RebalanceTimeoutMs: -1,
		ServerAssignor: mostly(c, nil, new("range"), new("range"), new("x")), RackId: mostly(c, nil, new("rack"), new("rack"), new("")),
	}
	if !c.oneIn(4) || epoch == 0 {
		req.TopicPartitions = emptyIfNil(m.partitions)
	}
	if (c.oneIn(4) || epoch == 0) != c.rarely() {
		req.RebalanceTimeoutMs = longTimeoutMs
		req.SubscribedTopicNames = c.subscription()
		if c.rarely() && c.oneIn(3) {
			req.SubscribedTopicNames = []string{}
		}
		req.SubscribedTopicRegex = mostly(c, nil, new(c.prefix+"[ab]"), new("("), new(""))
	}
	lost := c.losesResponse()
	onResponse(c, func(resp *wire.ConsumerGroupHeartbeatResponse) {
		if lost || !m.learnEpoch(resp.ErrorCode, resp.MemberEpoch) || resp.Assignment == nil {
			return
		}
		m.partitions = nil
		for _, topic := range resp.Assignment.TopicPartitions {
			m.partitions = append(m.partitions, wire.ConsumerGroupHeartbeatRequestTopicPartitions(topic))
		}
	})
	return req
}

func (c *call) topology() *wire.StreamsGroupHeartbeatRequestTopology {
	type topics = []wire.StreamsGroupHeartbeatRequestTopicInfo
	first := wire.StreamsGroupHeartbeatRequestSubtopology{SubtopologyId: "0", SourceTopics: []string{c.prefix + mostly(c, "b", "c")}}
	if c.rarely() {
		first.StateChangelogTopics = topics{{Name: c.prefix + "changelog", Partitions: pick[int32](c, 0, 0, 0, 1)}}
	}
	if c.rarely() {
		first.SourceTopics = append(first.SourceTopics, c.prefix+"a")
		first.CopartitionGroups = []wire.StreamsGroupHeartbeatRequestCopartitionGroup{{SourceTopics: []int16{0, 1}}}
	}
	subtopologies := []wire.StreamsGroupHeartbeatRequestSubtopology{first}
	return &wire.StreamsGroupHeartbeatRequestTopology{Epoch: mostly[int32](c, 0, 1), Subtopologies: subtopologies}
}

func streamsGroupHeartbeat(c *call) wire.Request {
	c.useVersion(wire.APIKeyStreamsGroupHeartbeat)
	m := c.memberOf(streams)
	epoch := c.heartbeatEpoch(m)
	req := &wire.StreamsGroupHeartbeatRequest{
		GroupId: m.groupID, MemberId: c.heartbeatID(m, epoch), MemberEpoch: epoch, InstanceId: c.instanceID(m), RebalanceTimeoutMs: -1,
		EndpointInformationEpoch: m.endpointEpoch, ShutdownApplication: c.rarely() && c.oneIn(2),
	}
	if !c.oneIn(4) || epoch == 0 {
		req.ActiveTasks = emptyIfNil(m.active)
		req.StandbyTasks = emptyIfNil(m.standby)
		req.WarmupTasks = mostly(c, []wire.StreamsGroupHeartbeatRequestTaskIds{}, nil)
	}
	if (epoch == 0) != c.rarely() {
		req.RebalanceTimeoutMs = longTimeoutMs
		req.Topology = c.topology()
		req.ProcessId = &m.name
		req.ClientTags = []wire.StreamsGroupHeartbeatRequestKeyValue{}
		req.UserEndpoint = mostly(c, nil, &wire.StreamsGroupHeartbeatRequestEndpoint{Host: m.name, Port: 80})
	}
	convert := func(tasks []wire.StreamsGroupHeartbeatResponseTaskIds) (owned []wire.StreamsGroupHeartbeatRequestTaskIds) {
		for _, t := range tasks {
			owned = append(owned, wire.StreamsGroupHeartbeatRequestTaskIds(t))
		}
		return owned
	}
	lost := c.losesResponse()
	onResponse(c, func(resp *wire.StreamsGroupHeartbeatResponse) {
		if lost || !m.learnEpoch(resp.ErrorCode, resp.MemberEpoch) {
			return
		}
		m.endpointEpoch = resp.EndpointInformationEpoch
		if resp.ActiveTasks != nil {
			m.active = convert(resp.ActiveTasks)
			m.standby = convert(resp.StandbyTasks)
		}
	})
	return req
}

func (c *call) groupIDs() []string {
	return mostly(c, []string{c.prefix + "g", c.prefix + "h"}, []string{""}, nil)
}

func describeGroups(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeGroups)
	return &wire.DescribeGroupsRequest{Groups: c.groupIDs(), IncludeAuthorizedOperations: c.oneIn(2)}
}

func consumerGroupDescribe(c *call) wire.Request {
	c.useVersion(wire.APIKeyConsumerGroupDescribe)
	return &wire.ConsumerGroupDescribeRequest{GroupIds: c.groupIDs(), IncludeAuthorizedOperations: c.oneIn(2)}
}

func streamsGroupDescribe(c *call) wire.Request {
	c.useVersion(wire.APIKeyStreamsGroupDescribe)
	return &wire.StreamsGroupDescribeRequest{GroupIds: c.groupIDs(), IncludeAuthorizedOperations: c.oneIn(2)}
}

func listGroups(c *call) wire.Request {
	c.useVersion(wire.APIKeyListGroups)
	req := new(wire.ListGroupsRequest)
	if c.oneIn(3) {
		req.StatesFilter = some(c, func() string {
			return pick(c, "Stable", "empty", " Reconciling", "CompletingRebalance", "NotReady", "x")
		})
	}
	if c.oneIn(3) {
		req.TypesFilter = some(c, func() string { return pick(c, classic, "Consumer", share, streams, "x") })
	}
	return req
}

func deleteGroups(c *call) wire.Request {
	c.useVersion(wire.APIKeyDeleteGroups)
	return &wire.DeleteGroupsRequest{GroupsNames: some(c, func() string { return mostly(c, c.groupID(), "") })}
}

// committer returns a member that has joined the group, or one without an ID, as for an admin client.
func (c *call) committer() *member {
	anonymous := &member{groupID: c.groupID(), epoch: -1}
	candidates := []*member{anonymous}
	for _, key := range slices.Sorted(maps.Keys(c.members)) {
		if m := c.members[key]; m.groupID == anonymous.groupID && m.id != "" {
			candidates = append(candidates, m)
			if m.epoch > 0 {
				candidates = append(candidates, m)
			}
		}
	}
	return candidates[c.intN(1000)%len(candidates)]
}

func (c *call) committedPartition() wire.OffsetCommitRequestPartition {
	return wire.OffsetCommitRequestPartition{
		PartitionIndex:       c.partition(),
		CommittedOffset:      mostly(c, int64(1+c.intN(9)), -1, -2),
		CommittedLeaderEpoch: pick[int32](c, -1, 0, 7),
		CommittedMetadata:    mostly(c, pick(c, nil, new("m")), new(strings.Repeat("m", 4097))),
	}
}

func (c *call) notePending(groupID, topic string, index int32) {
	if c.pending[stateKey(groupID, topic, index)] {
		c.remarks = append(c.remarks, "overwrites a pending offset")
	}
}

func offsetCommit(c *call) wire.Request {
	c.useVersion(wire.APIKeyOffsetCommit)
	m := c.committer()
	topics := some(c, func() wire.OffsetCommitRequestTopic {
		name := c.topicName()
		partitions := some(c, c.committedPartition)
		for _, p := range partitions {
			c.notePending(m.groupID, name, p.PartitionIndex)
		}
		return wire.OffsetCommitRequestTopic{Name: name, TopicId: c.topicID(name), Partitions: partitions}
	})
	return &wire.OffsetCommitRequest{
		GroupId: m.groupID, GenerationIdOrMemberEpoch: c.epoch(m), MemberId: c.memberID(m), GroupInstanceId: c.instanceID(m),
		RetentionTimeMs: -1, Topics: topics,
	}
}

func txnOffsetCommit(c *call) wire.Request {
	c.useVersion(wire.APIKeyTxnOffsetCommit)
	m := c.committer()
	p := c.producer(true)
	name := c.topicName()
	partitions := some(c, func() wire.TxnOffsetCommitRequestPartition {
		return wire.TxnOffsetCommitRequestPartition(c.committedPartition())
	})
	req := &wire.TxnOffsetCommitRequest{
		TransactionalId: p.transactionalID, GroupId: m.groupID, GenerationIdOrMemberEpoch: c.epoch(m), MemberId: c.memberID(m),
		GroupInstanceId: c.instanceID(m),
		Topics:          []wire.TxnOffsetCommitRequestTopic{{Name: name, TopicId: c.topicID(name), Partitions: partitions}},
	}
	req.ProducerId, req.ProducerEpoch = c.identity(p)
	p.open = true
	for _, partition := range partitions {
		c.notePending(m.groupID, name, partition.PartitionIndex)
		c.pending[stateKey(m.groupID, name, partition.PartitionIndex)] = true
	}
	return req
}

func offsetFetch(c *call) wire.Request {
	c.useVersion(wire.APIKeyOffsetFetch)
	m := c.committer()
	group := wire.OffsetFetchRequestGroup{GroupId: m.groupID, MemberId: nullable(c.memberID(m)), MemberEpoch: c.epoch(m)}
	req := &wire.OffsetFetchRequest{GroupId: m.groupID, RequireStable: !c.oneIn(2)}
	if c.oneIn(2) {
		name := c.topicName()
		partitions := c.partitions()
		req.Topics = []wire.OffsetFetchRequestTopic{{Name: name, PartitionIndexes: partitions}}
		group.Topics = []wire.OffsetFetchRequestTopics{{Name: name, TopicId: c.topicID(name), PartitionIndexes: partitions}}
	}
	req.Groups = []wire.OffsetFetchRequestGroup{group}
	return req
}

func offsetDelete(c *call) wire.Request {
	c.useVersion(wire.APIKeyOffsetDelete)
	topic := wire.OffsetDeleteRequestTopic{Name: c.topicName()}
	for _, index := range c.partitions() {
		topic.Partitions = append(topic.Partitions, wire.OffsetDeleteRequestPartition{PartitionIndex: index})
	}
	return &wire.OffsetDeleteRequest{GroupId: mostly(c, c.groupID(), ""), Topics: []wire.OffsetDeleteRequestTopic{topic}}
}
