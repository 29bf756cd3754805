package fault

import (
	"reflect"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// features are what a rule for an API may use, besides a client ID, a delay and a dropped response.
type features uint8

const (
	withError features = 1 << iota
	byTopic
	byPartition
	byGroup
)

// featuresOf returns the features of an API. Those of an API that is not listed follow from the top-level fields of its messages.
func featuresOf(key int16) features {
	switch key {
	case wire.APIKeyProduce, wire.APIKeyFetch, wire.APIKeyListOffsets, wire.APIKeyDeleteRecords, wire.APIKeyOffsetForLeaderEpoch,
		wire.APIKeyAddPartitionsToTxn:
		return withError | byTopic | byPartition
	case wire.APIKeyOffsetCommit, wire.APIKeyTxnOffsetCommit:
		return withError | byTopic | byPartition | byGroup
	case wire.APIKeyMetadata, wire.APIKeyCreateTopics, wire.APIKeyDeleteTopics, wire.APIKeyCreatePartitions, wire.APIKeyDescribeConfigs,
		wire.APIKeyIncrementalAlterConfigs:
		return withError | byTopic
	case wire.APIKeyOffsetFetch, wire.APIKeyFindCoordinator, wire.APIKeyDescribeGroups, wire.APIKeyConsumerGroupDescribe,
		wire.APIKeyDeleteGroups:
		return withError | byGroup
	case registryKey:
		return withError
	case wire.APIKeyDescribeLogDirs, wire.APIKeyElectLeaders:
		return 0 // their early versions have no top-level error code
	}

	var found features
	if field(wire.NewResponse(key), "ErrorCode").IsValid() {
		found |= withError
	}
	if field(wire.NewRequest(key), "GroupId").IsValid() {
		found |= byGroup
	}
	return found
}

// field returns a top-level field of a message, or the zero Value.
func field(m wire.Message, name string) reflect.Value {
	if m == nil {
		return reflect.Value{}
	}
	return reflect.ValueOf(m).Elem().FieldByName(name)
}

// Targets returns the parts of a request other than Produce and Fetch.
func Targets(req wire.Request, version int16, image *metadata.Image) (targets []Target) {
	// Move visits every part. Because none fails, it leaves the request as it is.
	r := Rejection{Version: version, Image: image, Fails: func(t Target) bool {
		targets = append(targets, t)
		return false
	}}
	r.Move(req, wire.NewResponse(req.APIKey()))
	return targets
}

// Rejection fails parts of a request other than Produce and Fetch, whose handlers do that themselves.
type Rejection struct {
	Version int16
	Image   *metadata.Image // resolves topic IDs
	Code    wire.ErrorCode
	Fails   func(Target) bool
}

// Move removes the failing parts from req and adds their errors to resp.
func (r *Rejection) Move(req wire.Request, resp wire.Message) {
	switch typed := req.(type) {
	case *wire.ListOffsetsRequest:
		r.listOffsets(typed, resp.(*wire.ListOffsetsResponse))
	case *wire.DeleteRecordsRequest:
		r.deleteRecords(typed, resp.(*wire.DeleteRecordsResponse))
	case *wire.OffsetForLeaderEpochRequest:
		r.offsetForLeaderEpoch(typed, resp.(*wire.OffsetForLeaderEpochResponse))
	case *wire.AddPartitionsToTxnRequest:
		r.addPartitionsToTxn(typed, resp.(*wire.AddPartitionsToTxnResponse))
	case *wire.OffsetCommitRequest:
		r.offsetCommit(typed, resp.(*wire.OffsetCommitResponse))
	case *wire.TxnOffsetCommitRequest:
		r.txnOffsetCommit(typed, resp.(*wire.TxnOffsetCommitResponse))
	case *wire.MetadataRequest:
		r.metadata(typed, resp.(*wire.MetadataResponse))
	case *wire.CreateTopicsRequest:
		r.createTopics(typed, resp.(*wire.CreateTopicsResponse))
	case *wire.CreatePartitionsRequest:
		r.createPartitions(typed, resp.(*wire.CreatePartitionsResponse))
	case *wire.DeleteTopicsRequest:
		r.deleteTopics(typed, resp.(*wire.DeleteTopicsResponse))
	case *wire.DescribeConfigsRequest:
		r.describeConfigs(typed, resp.(*wire.DescribeConfigsResponse))
	case *wire.IncrementalAlterConfigsRequest:
		r.incrementalAlterConfigs(typed, resp.(*wire.IncrementalAlterConfigsResponse))
	case *wire.DescribeGroupsRequest:
		r.describeGroups(typed, resp.(*wire.DescribeGroupsResponse))
	case *wire.ConsumerGroupDescribeRequest:
		r.consumerGroupDescribe(typed, resp.(*wire.ConsumerGroupDescribeResponse))
	case *wire.DeleteGroupsRequest:
		r.deleteGroups(typed, resp.(*wire.DeleteGroupsResponse))
	case *wire.FindCoordinatorRequest:
		r.findCoordinator(typed, resp.(*wire.FindCoordinatorResponse))
	case *wire.OffsetFetchRequest:
		r.offsetFetch(typed, resp.(*wire.OffsetFetchResponse))
	default:
		// Any other request fails as a whole.
		var whole Target
		if group := reflect.Indirect(field(req, "GroupId")); group.IsValid() {
			whole.Group = group.String()
		}
		if r.Fails(whole) {
			field(resp, "ErrorCode").SetInt(int64(r.Code))
		}
	}
}

// takeFailing removes the failing items from a list and returns them. A null list, which often means all, stays null.
func takeFailing[T any](r *Rejection, items *[]T, target func(T) Target) (failed []T) {
	*items = slices.DeleteFunc(*items, func(item T) bool {
		fails := r.Fails(target(item))
		if fails {
			failed = append(failed, item)
		}
		return fails
	})
	return failed
}

// addRow appends a row with default values and returns it.
func addRow[T any, P interface {
	*T
	SetDefaults()
}](rows *[]T) *T {
	var row T
	P(&row).SetDefaults()
	*rows = append(*rows, row)
	return &(*rows)[len(*rows)-1]
}

// rowOf returns the row of a topic, and adds it if the response has none. Some clients reject a topic that is listed twice.
func rowOf[T any](rows *[]T, empty T, same func(T) bool) *T {
	i := slices.IndexFunc(*rows, same)
	if i < 0 {
		i = len(*rows)
		*rows = append(*rows, empty)
	}
	return &(*rows)[i]
}

// topicName returns the name of a topic that a request identifies by name or by ID.
func (r *Rejection) topicName(name *string, id wire.UUID) string {
	if name != nil && *name != "" {
		return *name
	}
	if t := r.Image.TopicByID(id); t != nil {
		return t.Name
	}
	return ""
}

func groupTarget(id string) Target { return Target{Group: id} }

// configTarget returns the target for a config resource. Only topics can be selected by name.
func configTarget(resourceType int8, name string) Target {
	const topicResource = 2
	if resourceType != topicResource {
		return Target{}
	}
	return Target{Topic: name}
}

func (r *Rejection) listOffsets(req *wire.ListOffsetsRequest, resp *wire.ListOffsetsResponse) {
	type topic = wire.ListOffsetsResponseListOffsetsTopicResponse
	for i := range req.Topics {
		t := &req.Topics[i]
		failed := takeFailing(r, &t.Partitions, func(p wire.ListOffsetsRequestListOffsetsPartition) Target {
			return Target{Topic: t.Name, Partition: p.PartitionIndex}
		})
		for _, p := range failed {
			topicRow := rowOf(&resp.Topics, topic{Name: t.Name}, func(o topic) bool { return o.Name == t.Name })
			row := addRow(&topicRow.Partitions)
			row.PartitionIndex, row.ErrorCode = p.PartitionIndex, r.Code
		}
	}
}

func (r *Rejection) deleteRecords(req *wire.DeleteRecordsRequest, resp *wire.DeleteRecordsResponse) {
	type topic = wire.DeleteRecordsResponseDeleteRecordsTopicResult
	for i := range req.Topics {
		t := &req.Topics[i]
		failed := takeFailing(r, &t.Partitions, func(p wire.DeleteRecordsRequestDeleteRecordsPartition) Target {
			return Target{Topic: t.Name, Partition: p.PartitionIndex}
		})
		for _, p := range failed {
			topicRow := rowOf(&resp.Topics, topic{Name: t.Name}, func(o topic) bool { return o.Name == t.Name })
			row := addRow(&topicRow.Partitions)
			row.PartitionIndex, row.ErrorCode = p.PartitionIndex, r.Code
			row.LowWatermark = -1
		}
	}
}

func (r *Rejection) offsetForLeaderEpoch(req *wire.OffsetForLeaderEpochRequest, resp *wire.OffsetForLeaderEpochResponse) {
	type topic = wire.OffsetForLeaderEpochResponseOffsetForLeaderTopicResult
	for i := range req.Topics {
		t := &req.Topics[i]
		failed := takeFailing(r, &t.Partitions, func(p wire.OffsetForLeaderEpochRequestOffsetForLeaderPartition) Target {
			return Target{Topic: t.Topic, Partition: p.Partition}
		})
		for _, p := range failed {
			topicRow := rowOf(&resp.Topics, topic{Topic: t.Topic}, func(o topic) bool { return o.Topic == t.Topic })
			row := addRow(&topicRow.Partitions)
			row.Partition, row.ErrorCode = p.Partition, r.Code
		}
	}
}

func (r *Rejection) addPartitionsToTxn(req *wire.AddPartitionsToTxnRequest, resp *wire.AddPartitionsToTxnResponse) {
	type topic = wire.AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult
	for i := range req.V3AndBelowTopics {
		t := &req.V3AndBelowTopics[i]
		failed := takeFailing(r, &t.Partitions, func(p int32) Target {
			return Target{Topic: t.Name, Partition: p}
		})
		for _, p := range failed {
			topicRow := rowOf(&resp.ResultsByTopicV3AndBelow, topic{Name: t.Name}, func(o topic) bool { return o.Name == t.Name })
			row := addRow(&topicRow.ResultsByPartition)
			row.PartitionIndex, row.PartitionErrorCode = p, r.Code
		}
	}
}

func (r *Rejection) offsetCommit(req *wire.OffsetCommitRequest, resp *wire.OffsetCommitResponse) {
	type topic = wire.OffsetCommitResponseTopic
	for i := range req.Topics {
		t := &req.Topics[i]
		failed := takeFailing(r, &t.Partitions, func(p wire.OffsetCommitRequestPartition) Target {
			return Target{Group: req.GroupId, Topic: r.topicName(&t.Name, t.TopicId), Partition: p.PartitionIndex}
		})
		for _, p := range failed {
			topicRow := rowOf(&resp.Topics, topic{Name: t.Name, TopicId: t.TopicId}, func(o topic) bool {
				return o.Name == t.Name && o.TopicId == t.TopicId
			})
			row := addRow(&topicRow.Partitions)
			row.PartitionIndex, row.ErrorCode = p.PartitionIndex, r.Code
		}
	}
}

func (r *Rejection) txnOffsetCommit(req *wire.TxnOffsetCommitRequest, resp *wire.TxnOffsetCommitResponse) {
	type topic = wire.TxnOffsetCommitResponseTopic
	for i := range req.Topics {
		t := &req.Topics[i]
		failed := takeFailing(r, &t.Partitions, func(p wire.TxnOffsetCommitRequestPartition) Target {
			return Target{Group: req.GroupId, Topic: r.topicName(&t.Name, t.TopicId), Partition: p.PartitionIndex}
		})
		for _, p := range failed {
			topicRow := rowOf(&resp.Topics, topic{Name: t.Name, TopicId: t.TopicId}, func(o topic) bool {
				return o.Name == t.Name && o.TopicId == t.TopicId
			})
			row := addRow(&topicRow.Partitions)
			row.PartitionIndex, row.ErrorCode = p.PartitionIndex, r.Code
		}
	}
}

func (r *Rejection) metadata(req *wire.MetadataRequest, resp *wire.MetadataResponse) {
	if req.Topics == nil || (r.Version == 0 && len(req.Topics) == 0) { // all topics
		// The request has no topics to remove, so the failing ones are overwritten in the response. They are taken from the image, because
		// Targets passes an empty response.
		failed := map[string]bool{}
		for t := range r.Image.Topics() {
			failed[t.Name] = r.Fails(Target{Topic: t.Name})
		}
		for i := range resp.Topics {
			if t := &resp.Topics[i]; failed[r.topicName(t.Name, t.TopicId)] {
				t.ErrorCode, t.Partitions = r.Code, nil
			}
		}
		return
	}

	failed := takeFailing(r, &req.Topics, func(t wire.MetadataRequestTopic) Target { return Target{Topic: r.topicName(t.Name, t.TopicId)} })
	if len(req.Topics) == 0 {
		resp.Topics = nil // in version 0, the emptied request has returned all topics
	}
	for _, t := range failed {
		row := addRow(&resp.Topics)
		row.Name, row.TopicId, row.ErrorCode = t.Name, t.TopicId, r.Code
	}
}

func (r *Rejection) createTopics(req *wire.CreateTopicsRequest, resp *wire.CreateTopicsResponse) {
	for _, t := range takeFailing(r, &req.Topics, func(t wire.CreateTopicsRequestCreatableTopic) Target { return Target{Topic: t.Name} }) {
		row := addRow(&resp.Topics)
		row.Name, row.ErrorCode, row.ErrorMessage = t.Name, r.Code, new(r.Code.Error())
	}
}

func (r *Rejection) createPartitions(req *wire.CreatePartitionsRequest, resp *wire.CreatePartitionsResponse) {
	type topic = wire.CreatePartitionsRequestCreatePartitionsTopic
	for _, t := range takeFailing(r, &req.Topics, func(t topic) Target { return Target{Topic: t.Name} }) {
		row := addRow(&resp.Results)
		row.Name, row.ErrorCode, row.ErrorMessage = t.Name, r.Code, new(r.Code.Error())
	}
}

func (r *Rejection) deleteTopics(req *wire.DeleteTopicsRequest, resp *wire.DeleteTopicsResponse) {
	type topic = wire.DeleteTopicsRequestDeleteTopicState
	failed := takeFailing(r, &req.Topics, func(t topic) Target { return Target{Topic: r.topicName(t.Name, t.TopicId)} })
	for _, name := range takeFailing(r, &req.TopicNames, func(name string) Target { return Target{Topic: name} }) {
		failed = append(failed, topic{Name: &name})
	}
	for _, t := range failed {
		row := addRow(&resp.Responses)
		row.Name, row.TopicId, row.ErrorCode = t.Name, t.TopicId, r.Code
	}
}

func (r *Rejection) describeConfigs(req *wire.DescribeConfigsRequest, resp *wire.DescribeConfigsResponse) {
	type resource = wire.DescribeConfigsRequestDescribeConfigsResource
	for _, c := range takeFailing(r, &req.Resources, func(c resource) Target { return configTarget(c.ResourceType, c.ResourceName) }) {
		row := addRow(&resp.Results)
		row.ResourceType, row.ResourceName = c.ResourceType, c.ResourceName
		row.ErrorCode, row.ErrorMessage = r.Code, new(r.Code.Error())
	}
}

func (r *Rejection) incrementalAlterConfigs(req *wire.IncrementalAlterConfigsRequest, resp *wire.IncrementalAlterConfigsResponse) {
	type resource = wire.IncrementalAlterConfigsRequestAlterConfigsResource
	for _, c := range takeFailing(r, &req.Resources, func(c resource) Target { return configTarget(c.ResourceType, c.ResourceName) }) {
		row := addRow(&resp.Responses)
		row.ResourceType, row.ResourceName = c.ResourceType, c.ResourceName
		row.ErrorCode, row.ErrorMessage = r.Code, new(r.Code.Error())
	}
}

func (r *Rejection) describeGroups(req *wire.DescribeGroupsRequest, resp *wire.DescribeGroupsResponse) {
	for _, id := range takeFailing(r, &req.Groups, groupTarget) {
		row := addRow(&resp.Groups)
		row.GroupId, row.ErrorCode = id, r.Code
	}
}

func (r *Rejection) consumerGroupDescribe(req *wire.ConsumerGroupDescribeRequest, resp *wire.ConsumerGroupDescribeResponse) {
	for _, id := range takeFailing(r, &req.GroupIds, groupTarget) {
		row := addRow(&resp.Groups)
		row.GroupId, row.ErrorCode = id, r.Code
	}
}

func (r *Rejection) deleteGroups(req *wire.DeleteGroupsRequest, resp *wire.DeleteGroupsResponse) {
	for _, id := range takeFailing(r, &req.GroupsNames, groupTarget) {
		row := addRow(&resp.Results)
		row.GroupId, row.ErrorCode = id, r.Code
	}
}

func (r *Rejection) findCoordinator(req *wire.FindCoordinatorRequest, resp *wire.FindCoordinatorResponse) {
	target := groupTarget
	if req.KeyType != 0 { // the keys are not group IDs
		target = func(string) Target { return Target{} }
	}

	// Before version 4, a request has a single key, and its result is at the top level.
	if r.Version < 4 && r.Fails(target(req.Key)) {
		resp.ErrorCode, resp.NodeId, resp.Port = r.Code, -1, -1
	}
	for _, key := range takeFailing(r, &req.CoordinatorKeys, target) {
		resp.Coordinators = append(resp.Coordinators, wire.FindCoordinatorResponseCoordinator{Key: key, NodeId: -1, Port: -1, ErrorCode: r.Code})
	}
}

func (r *Rejection) offsetFetch(req *wire.OffsetFetchRequest, resp *wire.OffsetFetchResponse) {
	// Clients expect these errors only in partitions, and all others in the group.
	ofPartitions := r.Code == wire.UnstableOffsetCommit || r.Code == wire.UnknownTopicOrPartition || r.Code == wire.UnknownTopicId ||
		r.Code == wire.TopicAuthorizationFailed

	// Before version 8, a request has a single group, and its result is at the top level.
	if r.Version < 8 && r.Fails(groupTarget(req.GroupId)) {
		if !ofPartitions || len(req.Topics) == 0 {
			resp.ErrorCode = r.Code
		}
		for _, t := range req.Topics {
			topicRow := addRow(&resp.Topics)
			topicRow.Name = t.Name
			for _, p := range t.PartitionIndexes {
				row := addRow(&topicRow.Partitions)
				row.PartitionIndex, row.CommittedOffset, row.ErrorCode = p, -1, r.Code
			}
		}
	}

	for _, failed := range takeFailing(r, &req.Groups, func(g wire.OffsetFetchRequestGroup) Target { return groupTarget(g.GroupId) }) {
		group := addRow(&resp.Groups)
		group.GroupId = failed.GroupId
		if !ofPartitions || len(failed.Topics) == 0 {
			group.ErrorCode = r.Code
			continue
		}
		for _, t := range failed.Topics {
			topicRow := addRow(&group.Topics)
			topicRow.Name, topicRow.TopicId = t.Name, t.TopicId
			for _, p := range t.PartitionIndexes {
				row := addRow(&topicRow.Partitions)
				row.PartitionIndex, row.CommittedOffset, row.ErrorCode = p, -1, r.Code
			}
		}
	}
}
