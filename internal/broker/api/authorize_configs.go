package api

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// checkConfigsAccess authorizes an operation on the configs of a resource. It returns the error code.
func (a *API) checkConfigsAccess(c *Call, op auth.Operation, kind int8, name string) wire.ErrorCode {
	switch kind {
	case resourceTopic:
		if !a.checkTopicAccess(c, op, name) {
			return wire.TopicAuthorizationFailed
		}
	case resourceGroup:
		if !a.checkAccess(c, op, auth.Group, name) {
			return wire.GroupAuthorizationFailed
		}
	default:
		if !a.checkClusterAccess(c, op) {
			return wire.ClusterAuthorizationFailed
		}
	}
	return wire.None
}

// checkDeadLetterAccess requires WRITE on the topic that a config sets as a group's dead-letter topic, because the broker writes
// there with its own identity. It returns the error code.
func (a *API) checkDeadLetterAccess(c *Call, kind int8, key string, value *string) wire.ErrorCode {
	if kind != resourceGroup || key != "errors.deadletterqueue.topic.name" || value == nil {
		return wire.None
	}
	if topic := strings.TrimSpace(*value); topic != "" && !a.checkTopicAccess(c, auth.Write, topic) {
		return wire.TopicAuthorizationFailed
	}
	return wire.None
}

// authorizeDescribeConfigs requires DESCRIBE_CONFIGS on each resource, except for one config of groups.
func authorizeDescribeConfigs(
	a *API, c *Call, req *wire.DescribeConfigsRequest,
) (*wire.DescribeConfigsResponse, func(*wire.DescribeConfigsResponse)) {
	var denied []wire.DescribeConfigsResponseDescribeConfigsResult
	req.Resources, _ = splitAllowed(req.Resources, func(resource *wire.DescribeConfigsRequestDescribeConfigsResource) bool {
		// A standalone console needs this config, but has only DESCRIBE on groups. The group.waits operation reveals it too.
		onlyLagLimit := resource.ResourceType == resourceGroup && slices.Equal(resource.ConfigurationKeys, []string{"lag.warning.ms"})
		if onlyLagLimit && a.isAllowed(c, auth.Describe, auth.Group, resource.ResourceName) {
			return true
		}

		code := a.checkConfigsAccess(c, auth.DescribeConfigs, resource.ResourceType, resource.ResourceName)
		if code != wire.None {
			message := code.Error()
			denied = append(denied, wire.DescribeConfigsResponseDescribeConfigsResult{
				ErrorCode: code, ErrorMessage: &message, ResourceType: resource.ResourceType, ResourceName: resource.ResourceName,
				Configs: []wire.DescribeConfigsResponseDescribeConfigsResourceResult{},
			})
		}
		return code == wire.None
	})

	return nil, func(resp *wire.DescribeConfigsResponse) { resp.Results = append(resp.Results, denied...) }
}

// authorizeAlterConfigs requires ALTER_CONFIGS on each resource, and WRITE on a dead-letter topic that it sets.
func authorizeAlterConfigs(a *API, c *Call, req *wire.AlterConfigsRequest) (*wire.AlterConfigsResponse, func(*wire.AlterConfigsResponse)) {
	var denied []wire.AlterConfigsResponseAlterConfigsResourceResponse
	req.Resources, _ = splitAllowed(req.Resources, func(resource *wire.AlterConfigsRequestAlterConfigsResource) bool {
		code := a.checkConfigsAccess(c, auth.AlterConfigs, resource.ResourceType, resource.ResourceName)
		for _, config := range resource.Configs {
			if code == wire.None {
				code = a.checkDeadLetterAccess(c, resource.ResourceType, config.Name, config.Value)
			}
		}

		if code != wire.None {
			message := code.Error()
			denied = append(denied, wire.AlterConfigsResponseAlterConfigsResourceResponse{
				ErrorCode: code, ErrorMessage: &message, ResourceType: resource.ResourceType, ResourceName: resource.ResourceName,
			})
		}
		return code == wire.None
	})

	return nil, func(resp *wire.AlterConfigsResponse) { resp.Responses = append(resp.Responses, denied...) }
}

// authorizeIncrementalAlterConfigs runs on the broker that received the request, because that broker applies log level
// changes locally. As in Kafka, the active controller authorizes forwarded requests again.
func authorizeIncrementalAlterConfigs(
	a *API, c *Call, req *wire.IncrementalAlterConfigsRequest,
) (*wire.IncrementalAlterConfigsResponse, func(*wire.IncrementalAlterConfigsResponse)) {
	var denied []wire.IncrementalAlterConfigsResponseAlterConfigsResourceResponse
	req.Resources, _ = splitAllowed(req.Resources, func(resource *wire.IncrementalAlterConfigsRequestAlterConfigsResource) bool {
		code := a.checkConfigsAccess(c, auth.AlterConfigs, resource.ResourceType, resource.ResourceName)
		for _, config := range resource.Configs {
			if code == wire.None && config.ConfigOperation != configDelete {
				code = a.checkDeadLetterAccess(c, resource.ResourceType, config.Name, config.Value)
			}
		}

		if code != wire.None {
			message := code.Error()
			denied = append(denied, wire.IncrementalAlterConfigsResponseAlterConfigsResourceResponse{
				ErrorCode: code, ErrorMessage: &message, ResourceType: resource.ResourceType, ResourceName: resource.ResourceName,
			})
		}
		return code == wire.None
	})

	return nil, func(resp *wire.IncrementalAlterConfigsResponse) { resp.Responses = append(resp.Responses, denied...) }
}

// authorizeDescribeCluster allows all requests to brokers. Requests to controllers require ALTER, as in Kafka.
func authorizeDescribeCluster(
	a *API, c *Call, req *wire.DescribeClusterRequest,
) (*wire.DescribeClusterResponse, func(*wire.DescribeClusterResponse)) {
	if a.listenerKind(c.Conn.Listener()) == wire.ControllerListener && !a.checkClusterAccess(c, auth.Alter) {
		resp := &wire.DescribeClusterResponse{}
		resp.SetDefaults()
		return rejectCluster(resp, wire.ClusterAuthorizationFailed, wire.ClusterAuthorizationFailed.Error()), nil
	}

	return nil, func(resp *wire.DescribeClusterResponse) {
		if req.IncludeClusterAuthorizedOperations && resp.ErrorCode == wire.None {
			resp.ClusterAuthorizedOperations = a.clusterAuthorizedOperations(c)
		}
	}
}

// authorizeAlterReplicaLogDirs requires ALTER on the cluster. The response has no top-level error, so a denial is repeated for each
// partition.
func authorizeAlterReplicaLogDirs(
	a *API, c *Call, req *wire.AlterReplicaLogDirsRequest,
) (*wire.AlterReplicaLogDirsResponse, func(*wire.AlterReplicaLogDirsResponse)) {
	if a.checkClusterAccess(c, auth.Alter) {
		return nil, nil
	}

	resp := &wire.AlterReplicaLogDirsResponse{}
	for _, d := range req.Dirs {
		for _, t := range d.Topics {
			row := wire.AlterReplicaLogDirsResponseAlterReplicaLogDirTopicResult{TopicName: t.Name}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, wire.AlterReplicaLogDirsResponseAlterReplicaLogDirPartitionResult{
					PartitionIndex: p, ErrorCode: wire.ClusterAuthorizationFailed,
				})
			}
			resp.Results = append(resp.Results, row)
		}
	}
	return resp, nil
}
