package api

import (
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Metadata (key 3), versions 0–13.
//
//	v0: an empty list means all topics; from v1, null means all topics
//	v4: the client specifies whether unknown topics may be created
//	v8: authorized operations of topics and, until v10, of the cluster
//	v10: topic IDs in the response
//	v12: topic IDs in the request
//
// A missing topic that may be auto-created is created immediately and included in the response (auto_create.go). The
// controller ID is that of a live broker, because every broker forwards requests to the controller.
func (a *API) metadata(c *Call, req *wire.MetadataRequest) *wire.MetadataResponse {
	resp := &wire.MetadataResponse{}
	resp.SetDefaults()
	clusterID := a.ClusterID
	resp.ClusterId = &clusterID

	resp.Brokers = a.metadataBrokers(c, false)
	resp.ControllerId = a.anyAliveBroker(c.Image)
	if len(resp.Brokers) == 0 {
		// librdkafka never reconnects after an empty list (confluentinc/librdkafka#5301). Also see clusterinfo.LiveBrokers.
		resp.Brokers, resp.ControllerId = a.metadataBrokers(c, true), -1
	}

	if req.IncludeClusterAuthorizedOperations && c.Version <= 10 {
		resp.ClusterAuthorizedOperations = allOperations(clusterOperations)
	}

	wantsAll := req.Topics == nil || (c.Version == 0 && len(req.Topics) == 0)
	if wantsAll {
		resp.Topics = make([]wire.MetadataResponseTopic, 0, c.Image.TopicCount())
		for t := range c.Image.Topics() {
			resp.Topics = append(resp.Topics, a.metadataTopic(c, t, req))
		}
		return resp
	}
	resp.Topics = a.metadataNamed(c, req)
	return resp
}

// metadataNamed returns the topics that were requested by name or ID, and creates missing ones
// if that is allowed.
func (a *API) metadataNamed(c *Call, req *wire.MetadataRequest) []wire.MetadataResponseTopic {
	rows := make([]wire.MetadataResponseTopic, 0, len(req.Topics))
	var missing []int // indexes in rows
	seen := make(map[metadataTopicKey]struct{}, len(req.Topics))
	for i := range req.Topics {
		requested := &req.Topics[i]
		key := metadataTopicKey{name: stringOrEmpty(requested.Name), id: requested.TopicId, null: requested.Name == nil}
		if _, dup := seen[key]; dup {
			continue
		}
		seen[key] = struct{}{}

		topic, code := a.findMetadataTopic(c, key)
		if topic != nil {
			rows = append(rows, a.metadataTopic(c, topic, req))
			continue
		}

		row := noMetadataTopic(requested.Name, requested.TopicId, code)
		row.IsInternal = metadata.InternalTopic(key.name)
		if code == wire.UnknownTopicOrPartition {
			missing = append(missing, len(rows))
		}
		rows = append(rows, row)
	}

	// Before v4 the field is absent and its default is true.
	if len(missing) > 0 && req.AllowAutoTopicCreation && a.Config().Static.Bool("auto.create.topics.enable") {
		a.autoCreate(c, req, rows, missing)
	}
	return rows
}

type metadataTopicKey struct {
	id   wire.UUID
	name string
	null bool
}

// findMetadataTopic returns a requested topic, or the error code for its entry.
func (a *API) findMetadataTopic(c *Call, key metadataTopicKey) (*metadata.Topic, wire.ErrorCode) {
	switch {
	case c.Version < 12 && (key.null || !key.id.IsZero()):
		return nil, wire.InvalidRequest // versions 10 and 11 have the fields, but requests by ID begin with version 12
	case !key.id.IsZero(): // the ID takes precedence over the name
		if t := c.Image.TopicByID(key.id); t != nil {
			return t, wire.None
		}
		return nil, wire.UnknownTopicId
	case key.null:
		return nil, wire.InvalidRequest
	}

	if t := c.Image.TopicByName(key.name); t != nil {
		return t, wire.None
	}
	if metadata.InvalidTopicNameReason(key.name) != "" {
		return nil, wire.InvalidTopicException
	}
	return nil, wire.UnknownTopicOrPartition
}

// metadataBrokers lists the brokers that have an endpoint on the client's listener. Unless withFenced is set, it lists a fenced one
// only if listsFenced says so.
func (a *API) metadataBrokers(c *Call, withFenced bool) []wire.MetadataResponseBroker {
	out := make([]wire.MetadataResponseBroker, 0, 4)
	for b := range c.Image.Brokers() {
		if b.Fenced && !withFenced && !a.listsFenced(c, b) {
			continue
		}
		ep, ok := b.Endpoint(c.Conn.Listener())
		if !ok {
			continue
		}
		out = append(out, wire.MetadataResponseBroker{NodeId: b.ID, Host: ep.Host, Port: int32(ep.Port), Rack: b.Rack})
	}
	return out
}

// listsFenced reports whether a fenced broker is still listed. It is listed for librdkafka-based clients for as long as
// Kafka would take to fence a dead broker. Their send_offsets_to_transaction can hang forever when the group's
// coordinator disappears from the list (confluentinc/librdkafka#5511), and brolga fences a dead broker almost
// immediately.
func (a *API) listsFenced(c *Call, b *metadata.Broker) bool {
	name := stateOf(c.Conn).softwareName
	usesLibrdkafka := name == "librdkafka" || strings.HasPrefix(name, "confluent-kafka-")
	return usesLibrdkafka && time.Now().UnixMilli()-b.FencedMs < int64(a.Config().Static.Int("broker.session.timeout.ms"))
}

// metadataTopic describes a topic that exists. Its partitions are stored in the call's buffer.
func (a *API) metadataTopic(c *Call, topic *metadata.Topic, req *wire.MetadataRequest) wire.MetadataResponseTopic {
	name := topic.Name
	row := wire.MetadataResponseTopic{
		Name: &name, TopicId: topic.ID, IsInternal: metadata.InternalTopic(topic.Name),
		TopicAuthorizedOperations: noOperations,
	}
	if req.IncludeTopicAuthorizedOperations {
		row.TopicAuthorizedOperations = allOperations(topicOperations)
	}

	row.Partitions = c.partitionRows(topic.PartitionCount())
	view := brokerView{call: c}
	for i := range row.Partitions {
		partition := topic.Partition(int32(i))
		row.Partitions[i] = wire.MetadataResponsePartition{
			PartitionIndex: int32(i), LeaderId: partition.Leader, LeaderEpoch: partition.LeaderEpoch,
			ReplicaNodes: partition.Replicas, IsrNodes: partition.ISR, OfflineReplicas: view.offlineReplicas(partition),
		}
		code := view.leaderError(partition)
		if code != wire.None {
			row.Partitions[i].ErrorCode, row.Partitions[i].LeaderId = code, -1 // no leader
		}
	}
	return row
}

// noMetadataTopic returns the error entry for a topic that cannot be described.
func noMetadataTopic(name *string, id wire.UUID, code wire.ErrorCode) (row wire.MetadataResponseTopic) {
	row.SetDefaults()
	row.Name, row.TopicId = name, id
	row.ErrorCode = code
	row.Partitions = []wire.MetadataResponsePartition{}
	return row
}
