package sampler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// DescribeConfigs returns the named configs of several resources of one type. The request is treated as a poll, and skips
// resources for which access was recently denied.
// If there are several resources, those that the broker rejects are omitted, and a denial is returned only if none
// has succeeded. The error of a request that fails as a whole is returned with the results so far.
func (s *Sampler) DescribeConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, resources, names []string,
) (map[string][]kmsg.DescribeConfigsResponseResourceConfig, error) {
	if len(names) == 0 {
		return nil, nil // a broker would return all configs
	}
	return s.describeConfigs(ctx, kind, resources, names, false)
}

// DescribeAllConfigs is like DescribeConfigs, but returns all configs with their documentation, and asks even after a recent denial.
func (s *Sampler) DescribeAllConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, resources []string,
) (map[string][]kmsg.DescribeConfigsResponseResourceConfig, error) {
	return s.describeConfigs(ctx, kind, resources, nil, true)
}

func (s *Sampler) describeConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, resources, names []string, full bool,
) (map[string][]kmsg.DescribeConfigsResponseResourceConfig, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms, req.IncludeDocumentation = full, full
	key := func(resource string) failure.DenialKey {
		return failure.DenialKey{Request: "DescribeConfigs " + kind.String(), Resource: resource}
	}

	var denied error
	for _, name := range resources {
		if err := s.Denials.Recent(key(name), s.Now()); err != nil && !full {
			denied = err
			continue
		}
		r := kmsg.NewDescribeConfigsRequestResource()
		r.ResourceType, r.ResourceName, r.ConfigNames = kind, name, names
		req.Resources = append(req.Resources, r)
	}

	all := map[string][]kmsg.DescribeConfigsResponseResourceConfig{}
	if len(req.Resources) == 0 {
		return all, denied
	}

	for _, shard := range s.RequestOptional(ctx, req) {
		if shard.Err != nil {
			for _, r := range req.Resources {
				s.Denials.Record(key(r.ResourceName), s.Now(), shard.Err)
			}
			return all, shard.Err
		}
		for _, r := range shard.Resp.(*kmsg.DescribeConfigsResponse).Resources {
			if err := failure.OfBroker(r.ErrorCode, r.ErrorMessage); err != nil {
				s.Denials.Record(key(r.ResourceName), s.Now(), err)
				if len(resources) == 1 {
					return nil, err
				}
				if failure.Denied(err) {
					denied = err
				}
				continue
			}
			all[r.ResourceName] = r.Configs
		}
	}

	if len(all) == 0 {
		return all, denied
	}
	return all, nil
}
