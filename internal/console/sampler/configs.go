package sampler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/console/failure"
)

// DescribeConfigs returns configs of several resources of the same type. Without names it
// returns all of them, with documentation.
func (k *Cluster) DescribeConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, resources, names []string,
) (map[string][]kmsg.DescribeConfigsResponseResourceConfig, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms, req.IncludeDocumentation = len(names) == 0, len(names) == 0
	for _, name := range resources {
		r := kmsg.NewDescribeConfigsRequestResource()
		r.ResourceType, r.ResourceName, r.ConfigNames = kind, name, names
		req.Resources = append(req.Resources, r)
	}
	all := map[string][]kmsg.DescribeConfigsResponseResourceConfig{}
	for _, shard := range k.Client.RequestSharded(ctx, req) {
		if shard.Err != nil {
			return all, shard.Err
		}
		for _, r := range shard.Resp.(*kmsg.DescribeConfigsResponse).Resources {
			if err := failure.OfBroker(r.ErrorCode, r.ErrorMessage); err != nil {
				if len(resources) == 1 {
					return nil, err
				}
				continue
			}
			all[r.ResourceName] = r.Configs
		}
	}
	return all, nil
}
