package simulator

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// admin is the client that creates topics and makes the administrative changes that faults require.
type admin struct {
	client
	c *clients
}

// request sends a request to random controllers until one handles it. It calls then with the response, or with nil once the
// retries are exhausted.
func (a *admin) request(tries int, handle func(c *controller.Controller, caller controller.Caller) (any, error), then func(response any)) {
	to := 1 + int32(a.rng.IntN(voters))
	a.w.callController(a.id, nil, to, "admin", handle, func(response any, err error) {
		switch {
		case err == nil:
			then(response)
		case tries > 0:
			a.w.after(a.pause(5*time.Millisecond, 60*time.Millisecond), nil, "admin", func() { a.request(tries-1, handle, then) })
		default:
			then(nil)
		}
	})
}

// topicSpec describes a topic of a run.
type topicSpec struct {
	name       string
	partitions int32
	replicas   int16 // 0 stands for 3
	configs    map[string]string
}

// create creates a topic unless it exists, and invokes the callback once the topic is in the admin client's metadata.
func (a *admin) create(s topicSpec, then func()) {
	t := wire.CreateTopicsRequestCreatableTopic{Name: s.name, NumPartitions: s.partitions, ReplicationFactor: cmp.Or(s.replicas, 3)}
	for _, key := range slices.Sorted(maps.Keys(s.configs)) {
		t.Configs = append(t.Configs, wire.CreateTopicsRequestCreatableTopicConfig{Name: key, Value: new(s.configs[key])})
	}
	a.request(200, func(c *controller.Controller, caller controller.Caller) (any, error) {
		req := new(wire.CreateTopicsRequest)
		req.SetDefaults()
		req.Topics = []wire.CreateTopicsRequestCreatableTopic{t}
		resp, err := c.CreateTopics(caller, req)
		return resp, err
	}, func(response any) {
		resp, _ := response.(*wire.CreateTopicsResponse)
		if resp == nil || (resp.Topics[0].ErrorCode != wire.None && resp.Topics[0].ErrorCode != wire.TopicAlreadyExists) {
			if resp != nil {
				a.w.note("failed to create topic %s: %v", s.name, resp.Topics[0].ErrorCode)
			}
			a.w.after(100*time.Millisecond, nil, "create again", func() { a.create(s, then) })
			return
		}
		a.await(s.name, then)
	})
}

// await invokes the callback once the topic is in the admin client's metadata.
func (a *admin) await(name string, then func()) {
	if a.image.TopicByName(name) != nil {
		then()
		return
	}
	a.refresh(func() { a.w.after(20*time.Millisecond, nil, "await", func() { a.await(name, then) }) })
}

// remove deletes a topic.
func (a *admin) remove(name string, then func()) {
	a.request(20, func(c *controller.Controller, caller controller.Caller) (any, error) {
		a.w.note("a controller handles DeleteTopics for %s", name)
		req := new(wire.DeleteTopicsRequest)
		req.SetDefaults()
		req.Topics = []wire.DeleteTopicsRequestDeleteTopicState{{Name: &name}}
		resp, err := c.DeleteTopics(caller, req)
		return resp, err
	}, func(any) { then() })
}

// configure sets a config.
func (a *admin) configure(kind int8, name, key, value string, then func()) {
	a.alter(kind, name, key, value, func(code wire.ErrorCode) {
		if code != wire.None && code != wire.RequestTimedOut {
			a.w.fail("setting %s=%s on %s was rejected: %v", key, value, name, code)
		}
		then()
	})
}

// alter sets a config and reports the result, which is RequestTimedOut if there was no response.
func (a *admin) alter(kind int8, name, key, value string, then func(wire.ErrorCode)) {
	a.request(5, func(c *controller.Controller, caller controller.Caller) (any, error) {
		resp, err := c.IncrementalAlterConfigs(caller,
			&wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{
				{ResourceType: kind, ResourceName: name, Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: key, Value: &value}}}}})
		return resp, err
	}, func(response any) {
		code := wire.RequestTimedOut
		if resp, _ := response.(*wire.IncrementalAlterConfigsResponse); resp != nil {
			code = resp.Responses[0].ErrorCode
		}
		then(code)
	})
}

// reassign changes the replicas of a partition.
func (a *admin) reassign(topic string, number int32, replicas []int32) {
	a.request(20, func(c *controller.Controller, caller controller.Caller) (any, error) {
		req := new(wire.AlterPartitionReassignmentsRequest)
		req.SetDefaults()
		req.Topics = []wire.AlterPartitionReassignmentsRequestReassignableTopic{{Name: topic,
			Partitions: []wire.AlterPartitionReassignmentsRequestReassignablePartition{{PartitionIndex: number, Replicas: replicas}}}}
		resp, err := c.AlterPartitionReassignments(caller, req)
		return resp, err
	}, func(any) {})
}

// elect triggers a preferred leader election.
func (a *admin) elect() {
	a.request(3, func(c *controller.Controller, caller controller.Caller) (any, error) {
		resp, err := c.ElectLeaders(caller, &wire.ElectLeadersRequest{TimeoutMs: 1000})
		return resp, err
	}, func(any) {})
}

// shortened reports whether the topic's records may be removed by retention, compaction, DeleteRecords, disabling
// tiering or an unclean election.
func (c *clients) shortened(topic string) bool {
	return topic == shortTopic || topic == keyedTopic || topic == toggledTopic || topic == lossyTopic || replica.IsInternal(topic)
}
