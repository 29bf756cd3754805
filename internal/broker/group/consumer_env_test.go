package group

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// consumerSnapshot formats a group's replicated state for comparison.
func consumerSnapshot(c *consumerState) []string {
	lines := []string{
		fmt.Sprint("epoch ", c.epoch, " target ", c.targetEpoch, c.targetMs, " hash ", c.topicsHash, " classic ", c.classic, c.static),
	}
	for id, mem := range c.members {
		lines = append(lines, fmt.Sprint(id, " ", string(mem.meta.Append(nil, 0)), mem.target, mem.current))
	}
	for regex, v := range c.regexes {
		lines = append(lines, fmt.Sprint(regex, *v))
	}
	for p, holder := range c.owners {
		lines = append(lines, fmt.Sprint(p, " is with ", holder.id))
	}
	wanted := map[string]int{}
	for _, mem := range c.members {
		for _, topic := range mem.meta.SubscribedTopicNames {
			wanted[topic]++
		}
	}
	for _, v := range c.regexes {
		for _, topic := range v.Topics {
			wanted[topic]++
		}
	}
	if s := c.streams; s != nil {
		lines = append(lines, fmt.Sprint("streams ", s.validatedEpoch, s.configs, s.topology.Record.Append(nil, 0)))
		for id, mem := range c.members {
			lines = append(lines, fmt.Sprint(id, " ", mem.streams.Append(nil, 0)))
		}
		for _, topic := range s.topology.Topics {
			wanted[topic]++
		}
	}
	if !maps.Equal(wanted, c.subscriptions) {
		lines = append(lines, fmt.Sprint("WRONG: topics are wanted ", c.subscriptions, ", not ", wanted))
	}
	for topic := range wanted {
		if _, ok := c.index[topic][c.id]; !ok {
			lines = append(lines, "WRONG: not in the index with "+topic)
		}
	}
	slices.Sort(lines)
	return lines
}

// consumer is a consumer-protocol client. Like Kafka's Java consumer, it reports its owned partitions and revokes
// partitions immediately.
type consumer struct {
	w          *testEnv
	group      string
	id         string
	instanceID *string
	rack       *string
	assignor   *string
	regex      *string
	topics     []string
	epoch      int32
	owned      map[wire.UUID][]int32
	busy       bool // does not revoke partitions

	intervalMs int32
	hidden     string // a topic that the client is not authorized to describe
}

func (w *testEnv) newConsumer(group, id string, topics ...string) *consumer {
	return &consumer{w: w, group: group, id: id, topics: topics, owned: map[wire.UUID][]int32{}}
}

// request builds the next heartbeat, which is a full request if the consumer is joining.
func (c *consumer) request() *wire.ConsumerGroupHeartbeatRequest {
	req := &wire.ConsumerGroupHeartbeatRequest{
		GroupId: c.group, MemberId: c.id, MemberEpoch: c.epoch, InstanceId: c.instanceID, RebalanceTimeoutMs: -1,
	}
	req.TopicPartitions = []wire.ConsumerGroupHeartbeatRequestTopicPartitions{}
	if c.epoch == joinEpoch {
		clear(c.owned)
		req.RackId, req.RebalanceTimeoutMs, req.SubscribedTopicNames, req.SubscribedTopicRegex, req.ServerAssignor = c.rack,
			60_000, c.topics, c.regex, c.assignor
	}
	for _, topic := range slices.SortedFunc(maps.Keys(c.owned), compareIDs) {
		req.TopicPartitions = append(req.TopicPartitions, wire.ConsumerGroupHeartbeatRequestTopicPartitions{
			TopicId: topic, Partitions: c.owned[topic],
		})
	}
	return req
}

func (c *consumer) send(req *wire.ConsumerGroupHeartbeatRequest) *wire.ConsumerGroupHeartbeatResponse {
	c.w.t.Helper()
	return begin(c.w, "heartbeat of "+c.id, func() *wire.ConsumerGroupHeartbeatResponse {
		return c.w.c.ConsumerGroupHeartbeat(Client{ID: "client", Host: "127.0.0.1"}, 1, req, func(topic string) bool { return topic != c.hidden })
	}).result()
}

// heartbeat sends a heartbeat and applies the response.
func (c *consumer) heartbeat() wire.ErrorCode {
	c.w.t.Helper()
	resp := c.send(c.request())
	if resp.ErrorCode != wire.None {
		if resp.ErrorCode == wire.FencedMemberEpoch || resp.ErrorCode == wire.UnknownMemberId {
			c.epoch = joinEpoch
			clear(c.owned)
		}
		return resp.ErrorCode
	}
	c.epoch, c.intervalMs = resp.MemberEpoch, resp.HeartbeatIntervalMs
	if resp.Assignment != nil && !c.busy {
		clear(c.owned)
		for _, topic := range resp.Assignment.TopicPartitions {
			c.owned[topic.TopicId] = topic.Partitions
		}
	}
	return wire.None
}

// leave leaves the group. A static member that intends to return uses staticLeaveEpoch.
func (c *consumer) leave(epoch int32) wire.ErrorCode {
	c.w.t.Helper()
	return c.send(&wire.ConsumerGroupHeartbeatRequest{
		GroupId: c.group, MemberId: c.id, InstanceId: c.instanceID, MemberEpoch: epoch, RebalanceTimeoutMs: -1,
	}).ErrorCode
}

// has formats the consumer's partitions, as in "t:0,1 u:3".
func (c *consumer) has() string {
	var list []string
	for _, name := range []string{"t", "u", "new"} {
		if topic, ok := c.w.topics.TopicByName(name); ok && len(c.owned[topic.ID]) > 0 {
			list = append(list, name+":"+strings.Trim(strings.ReplaceAll(fmt.Sprint(c.owned[topic.ID]), " ", ","), "[]"))
		}
	}
	if len(list) == 0 {
		return "nothing"
	}
	return strings.Join(list, " ")
}
