package resources

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// Configs holds the configs of a topic, a group or a broker.
type Configs struct {
	// Dynamic has those that a ConfigChange has set: on the topic or group itself or, for a broker, on it or on all brokers.
	Dynamic   map[string]string
	Effective map[string]string
}

// Configs describes topics, groups or brokers. The broker "" stands for the cluster-wide defaults. If the brokers reject some of them,
// it returns the others together with the first error.
func (a Admin) Configs(ctx context.Context, kind kmsg.ConfigResourceType, names ...string) (map[string]Configs, error) {
	return describeConfigs(ctx, a, kind, names...)
}

// describeConfigs is Admin.Configs with the requests sent through a given broker or client.
func describeConfigs(
	ctx context.Context, broker kmsg.Requestor, kind kmsg.ConfigResourceType, names ...string,
) (map[string]Configs, error) {
	dynamic := []kmsg.ConfigSource{kmsg.ConfigSourceDynamicBrokerConfig, kmsg.ConfigSourceDynamicDefaultBrokerConfig}
	if kind != kmsg.ConfigResourceTypeBroker {
		dynamic = []kmsg.ConfigSource{kmsg.ConfigSourceDynamicTopicConfig, kmsg.ConfigSourceGroupConfig}
	}

	all := map[string]Configs{}
	var rejected error
	for batch := range slices.Chunk(names, BatchSize) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range batch {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name})
		}

		resp, err := req.RequestWith(ctx, broker)
		if err != nil || len(resp.Resources) != len(batch) {
			return nil, cmp.Or(err, errOmitted)
		}

		for _, resource := range resp.Resources {
			if err := failure.BrokerError(resource.ErrorCode, resource.ErrorMessage); err != nil {
				rejected = cmp.Or(rejected, fmt.Errorf("failed to describe the configs of %s: %w", cmp.Or(resource.ResourceName, "the cluster"), err))
				continue
			}

			configs := Configs{Dynamic: map[string]string{}, Effective: map[string]string{}}
			for _, entry := range resource.Configs {
				if entry.Value != nil {
					configs.Effective[entry.Name] = *entry.Value
				}
				if slices.Contains(dynamic, entry.Source) {
					configs.Dynamic[entry.Name] = configs.Effective[entry.Name]
				}
			}
			all[resource.ResourceName] = configs
		}
	}
	return all, rejected
}

// ConfiguredGroups returns the sorted names of the groups that have configs. It returns errors.ErrUnsupported for Kafka before 4.1.
func (a Admin) ConfiguredGroups(ctx context.Context) (names []string, _ error) {
	req := kmsg.NewPtrListConfigResourcesRequest()
	req.ResourceTypes = []int8{int8(kmsg.ConfigResourceTypeGroupConfig)}
	resp, err := req.RequestWith(ctx, a)
	switch {
	// The client library does not export its error. Version 0 of the request lists only client metrics subscriptions.
	case err != nil && strings.Contains(err.Error(), "broker is too old"), err == nil && resp.Version == 0:
		return nil, fmt.Errorf("failed to list the groups that have configs: %w", errors.ErrUnsupported)
	case err != nil:
		return nil, err
	}

	for _, r := range resp.ConfigResources {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	return names, failure.BrokerError(resp.ErrorCode, nil)
}

// ConfigChange is one atomic change of the configs of a resource. The broker "" stands for the cluster-wide defaults.
type ConfigChange struct {
	Kind  kmsg.ConfigResourceType
	Name  string
	Set   map[string]string
	Unset []string
}

// AlterConfigs makes a change. A dry run returns its ConfigRisks.
func (a Admin) AlterConfigs(ctx context.Context, change ConfigChange, dryRun bool) (Risks, error) {
	results, err := a.AlterConfigBatch(ctx, []ConfigChange{change}, dryRun)
	if err := cmp.Or(err, results.Of(change.Name)); err != nil || !dryRun {
		return nil, err
	}
	return a.ConfigRisks(ctx, change)
}

// AlterConfigBatch changes resources of one kind in one request.
func (a Admin) AlterConfigBatch(ctx context.Context, changes []ConfigChange, dryRun bool) (Results, error) {
	req := &kmsg.IncrementalAlterConfigsRequest{ValidateOnly: dryRun}
	for _, change := range changes {
		resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: change.Kind, ResourceName: change.Name}
		for _, key := range slices.Sorted(maps.Keys(change.Set)) {
			resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: new(change.Set[key])})
		}
		for _, key := range change.Unset {
			resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{
				Name: key, Op: kmsg.IncrementalAlterConfigOpDelete,
			})
		}
		req.Resources = append(req.Resources, resource)
	}

	resp, err := req.RequestWith(ctx, a)
	if err != nil {
		return nil, err
	}

	results := Results{}
	for _, r := range resp.Resources {
		results[r.ResourceName] = failure.BrokerError(r.ErrorCode, r.ErrorMessage)
	}
	return results, nil
}
