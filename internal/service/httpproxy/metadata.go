package httpproxy

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// object is a JSON object of a response.
type object = map[string]any

func (c *call) listBrokers() (any, error) {
	resp, err := c.session.metadata(false)
	if err != nil {
		return nil, err
	}

	ids := []int32{}
	for _, b := range clusterinfo.LiveBrokers(resp) {
		ids = append(ids, b.NodeID)
	}
	slices.Sort(ids)
	return object{"brokers": ids}, nil
}

// sendBounded sends the result of describe, which grows with the cluster, and limits how many such responses are in memory. It returns what
// a handler returns.
func (c *call) sendBounded(describe func() (any, error)) (any, error) {
	done, err := c.fetches.take(c.request.Context(), c.User, 1)
	if err != nil {
		return nil, err
	}
	defer c.releaseResponse()

	// The turn ends before the response is sent, so that a slow client cannot hold up fetches.
	result, err := describe()
	body := marshal(result)
	done()

	if err := cmp.Or(err, c.reserveResponse(len(body))); err != nil {
		return nil, err
	}
	_ = c.sendBody(http.StatusOK, body)
	return nil, nil
}

func (c *call) listTopics() (any, error) {
	return c.sendBounded(func() (any, error) {
		ctx, cancel := c.requestContext()
		defer cancel()
		// A request without a list of topics asks for all of them.
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.session.client)
		if err != nil {
			return nil, err
		}

		names := []string{}
		for _, t := range resp.Topics {
			if !t.IsInternal && t.Topic != nil {
				names = append(names, *t.Topic)
			}
		}
		slices.Sort(names)
		return names, nil
	})
}

func (c *call) describeTopic() (any, error) {
	return c.sendBounded(func() (any, error) {
		t, err := c.session.topic(c.request.PathValue("topic"), 0)
		if err != nil {
			return nil, err
		}
		configs, err := c.session.topicConfigs(t.name)
		return object{"name": t.name, "configs": configs, "partitions": describePartitions(t.partitions)}, err
	})
}

func (ss *session) topicConfigs(name string) (map[string]*string, error) {
	ctx, cancel := ss.server.requestContext()
	defer cancel()

	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}}
	resp, err := req.RequestWith(ctx, ss.client)
	if err != nil {
		return nil, err
	}

	configs := map[string]*string{}
	for _, resource := range resp.Resources {
		if err := kerr.ErrorForCode(resource.ErrorCode); err != nil {
			return nil, err
		}
		for _, config := range resource.Configs {
			configs[config.Name] = config.Value
		}
	}
	return configs, nil
}

type partitionInfo struct {
	Partition int32         `json:"partition"`
	Leader    int32         `json:"leader"`
	Replicas  []replicaInfo `json:"replicas"`
}

type replicaInfo struct {
	Broker int32 `json:"broker"`
	Leader bool  `json:"leader"`
	InSync bool  `json:"in_sync"`
}

func describePartitions(partitions []kmsg.MetadataResponseTopicPartition) []partitionInfo {
	all := make([]partitionInfo, len(partitions))
	for i, p := range partitions {
		all[i] = partitionInfo{Partition: p.Partition, Leader: p.Leader, Replicas: []replicaInfo{}}
		for _, id := range p.Replicas {
			all[i].Replicas = append(all[i].Replicas, replicaInfo{Broker: id, Leader: id == p.Leader, InSync: slices.Contains(p.ISR, id)})
		}
	}
	return all
}

func (c *call) listPartitions() (any, error) {
	return c.sendBounded(func() (any, error) {
		t, err := c.session.topic(c.request.PathValue("topic"), 0)
		if err != nil {
			return nil, err
		}
		return describePartitions(t.partitions), nil
	})
}

func parsePartition(text string) (int32, error) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, fail(codePartitionNotFound, "Partition not found: %.50q is not the number of a partition.", text)
	}
	return int32(n), nil
}

// pathPartition returns the topic and the partition in the path.
func (c *call) pathPartition() (*topic, int32, error) {
	partition, err := parsePartition(c.request.PathValue("partition"))
	if err != nil {
		return nil, 0, err
	}
	t, err := c.session.topicWith(c.request.PathValue("topic"), partition)
	return t, partition, err
}

func (c *call) describePartition() (any, error) {
	t, partition, err := c.pathPartition()
	if err != nil {
		return nil, err
	}
	return describePartitions(t.partitions[partition : partition+1])[0], nil
}

func (c *call) describeOffsets() (any, error) {
	t, partition, err := c.pathPartition()
	if err != nil {
		return nil, err
	}

	start, err := c.session.findOffsets(t, []int32{partition}, earliest, false)
	if err != nil {
		return nil, err
	}
	end, err := c.session.findOffsets(t, []int32{partition}, latest, false)
	return object{"beginning_offset": start[partition], "end_offset": end[partition]}, err
}

// cluster returns the cluster's ID and its controller. It fails if the path names another cluster.
func (c *call) cluster() (clusterInfo, error) {
	info, err := c.session.cluster.get(struct{}{}, metadataAge, func() (clusterInfo, error) {
		resp, err := c.session.metadata(false)
		if err != nil {
			return clusterInfo{}, err
		}
		if resp.ClusterID == nil {
			return clusterInfo{}, fail(codeRetriable, "The brokers have not reported a cluster ID.")
		}
		return clusterInfo{id: *resp.ClusterID, controller: resp.ControllerID}, nil
	})

	if wanted := c.request.PathValue("cluster"); err == nil && wanted != "" && wanted != info.id {
		return info, fail(http.StatusNotFound, "Cluster %.100q cannot be found. GET /v3/clusters returns the ID.", wanted)
	}
	return info, err
}

type clusterInfo struct {
	id         string
	controller int32
}

func (c *call) describeCluster() (any, error) {
	info, err := c.cluster()
	if err != nil {
		return nil, err
	}

	self := c.link("v3", "clusters", info.id)
	related := func(path string) object { return object{"related": self + path} }
	cluster := object{
		"kind":                    "KafkaCluster",
		"metadata":                object{"self": self, "resource_name": "crn:///kafka=" + info.id},
		"cluster_id":              info.id,
		"acls":                    related("/acls"),
		"brokers":                 related("/brokers"),
		"broker_configs":          related("/broker-configs"),
		"consumer_groups":         related("/consumer-groups"),
		"topics":                  related("/topics"),
		"partition_reassignments": related("/topics/-/partitions/-/reassignment"),
	}
	if info.controller >= 0 {
		cluster["controller"] = related("/brokers/" + strconv.Itoa(int(info.controller)))
	}
	return cluster, nil
}

func (c *call) listClusters() (any, error) {
	cluster, err := c.describeCluster()
	if err != nil {
		return nil, err
	}
	return object{
		"kind":     "KafkaClusterList",
		"metadata": object{"self": c.link("v3", "clusters"), "next": nil},
		"data":     []any{cluster},
	}, nil
}
