package simulator

import (
	"time"

	"github.com/brolga-io/brolga/internal/controller"
	"github.com/brolga-io/brolga/internal/replica"
	"github.com/brolga-io/brolga/internal/wire"
)

// admin creates topics and makes the changes that faults request.
type admin struct {
	client
	c *clients
}

// ask sends a request to the controllers until one accepts it. It calls then with the
// response, or with nil after a timeout.
func (a *admin) ask(tries int, handle func(c *controller.Controller, who controller.Caller) (any, error), then func(answer any)) {
	to := 1 + int32(a.rng.IntN(voters))
	a.w.askController(a.id, nil, to, "admin", handle, func(answer any, err error) {
		switch {
		case err == nil:
			then(answer)
		case tries > 0:
			a.w.after(a.pause(5*time.Millisecond, 60*time.Millisecond), nil, "admin", func() { a.ask(tries-1, handle, then) })
		default:
			then(nil)
		}
	})
}

// topicSpec describes a topic of a run.
type topicSpec struct {
	name       string
	partitions int32
	configs    map[string]string
}

// create creates a topic unless it exists, and calls then once the admin client sees it.
func (a *admin) create(s topicSpec, then func()) {
	t := wire.CreateTopicsRequestCreatableTopic{Name: s.name, NumPartitions: s.partitions, ReplicationFactor: 3}
	for _, key := range []string{
		"internal.segment.bytes", "index.interval.bytes", "cleanup.policy", "retention.bytes", "file.delete.delay.ms",
		"min.cleanable.dirty.ratio", "segment.ms", "delete.retention.ms",
	} {
		if value, ok := s.configs[key]; ok {
			t.Configs = append(t.Configs, wire.CreateTopicsRequestCreatableTopicConfig{Name: key, Value: &value})
		}
	}
	a.ask(200, func(c *controller.Controller, who controller.Caller) (any, error) {
		req := new(wire.CreateTopicsRequest)
		req.SetDefaults()
		req.Topics = []wire.CreateTopicsRequestCreatableTopic{t}
		resp, err := c.CreateTopics(who, req)
		return resp, err
	}, func(answer any) {
		resp, _ := answer.(*wire.CreateTopicsResponse)
		if resp == nil || resp.Topics[0].ErrorCode != wire.None && resp.Topics[0].ErrorCode != wire.TopicAlreadyExists {
			if resp != nil {
				a.w.note("topic %s is not made: %v", s.name, resp.Topics[0].ErrorCode)
			}
			a.w.after(100*time.Millisecond, nil, "create again", func() { a.create(s, then) })
			return
		}
		a.await(s.name, then)
	})
}

// await calls then once the admin client sees a topic.
func (a *admin) await(name string, then func()) {
	if a.image.TopicByName(name) != nil {
		then()
		return
	}
	a.refresh(func() { a.w.after(20*time.Millisecond, nil, "await", func() { a.await(name, then) }) })
}

// remove deletes a topic.
func (a *admin) remove(name string, then func()) {
	a.ask(20, func(c *controller.Controller, who controller.Caller) (any, error) {
		req := new(wire.DeleteTopicsRequest)
		req.SetDefaults()
		req.Topics = []wire.DeleteTopicsRequestDeleteTopicState{{Name: &name}}
		resp, err := c.DeleteTopics(who, req)
		return resp, err
	}, func(any) { then() })
}

// configure sets a config.
func (a *admin) configure(kind int8, name, key, value string, then func()) {
	a.ask(5, func(c *controller.Controller, who controller.Caller) (any, error) {
		resp, err := c.IncrementalAlterConfigs(who,
			&wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{
				{ResourceType: kind, ResourceName: name, Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: key, Value: &value}}}}})
		return resp, err
	}, func(answer any) {
		if resp, _ := answer.(*wire.IncrementalAlterConfigsResponse); resp != nil && resp.Responses[0].ErrorCode != wire.None {
			a.w.fail("%s=%s of %s is refused: %v", key, value, name, resp.Responses[0].ErrorCode)
		}
		then()
	})
}

// reassign changes the replicas of a partition.
func (a *admin) reassign(topic string, number int32, replicas []int32) {
	a.ask(20, func(c *controller.Controller, who controller.Caller) (any, error) {
		req := new(wire.AlterPartitionReassignmentsRequest)
		req.SetDefaults()
		req.Topics = []wire.AlterPartitionReassignmentsRequestReassignableTopic{{Name: topic,
			Partitions: []wire.AlterPartitionReassignmentsRequestReassignablePartition{{PartitionIndex: number, Replicas: replicas}}}}
		resp, err := c.AlterPartitionReassignments(who, req)
		return resp, err
	}, func(any) {})
}

// elect triggers a preferred leader election.
func (a *admin) elect() {
	a.ask(3, func(c *controller.Controller, who controller.Caller) (any, error) {
		resp, err := c.ElectLeaders(who, &wire.ElectLeadersRequest{TimeoutMs: 1000})
		return resp, err
	}, func(any) {})
}

// shortened reports whether records of the topic may be deleted by retention or request.
func (c *clients) shortened(topic string) bool {
	return topic == shortTopic || topic == keyedTopic || replica.IsInternal(topic)
}
