package console

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/service/console/subjects"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// featuresTimeout is short, because a part of the sidebar waits for the response.
const featuresTimeout = 2 * time.Second

// features lists the optional features that the cluster is known to use. The UI asks once, when it opens a cluster. A feature whose
// check fails is left out, which only moves its page under "Other pages".
func (c *call) features() (view.Features, error) {
	ctx, cancel := context.WithTimeout(c, featuresTimeout)
	defer cancel()

	cluster := c.cluster
	used := map[view.Feature]bool{"connect": len(cluster.Connect) > 0}

	if meta, err := cluster.Metadata(ctx); err == nil {
		groups := cluster.Groups.Fresh(ctx, cluster.Now, cluster.Groups.Interval())
		used["data-flow"] = groups != nil && countUserGroups(groups) > 0
		used["transactions"] = meta.Topics[metadata.TransactionTopic] != nil
		maps.Copy(used, cluster.askForFeatures(ctx, meta))
	}

	maps.DeleteFunc(used, func(_ view.Feature, isUsed bool) bool { return !isUsed })
	return view.Features{InUse: slices.Sorted(maps.Keys(used))}, nil
}

// askForFeatures checks the features that the samples do not show. It sends no request that the user lacks the permission for,
// because the brokers would log the denial.
func (k *cluster) askForFeatures(ctx context.Context, meta *clusterinfo.Metadata) map[view.Feature]bool {
	var hasSchemas, hasStore, hasMirrors, balances, hasAuthorizer, hasQuotas, hasSubscriptions bool
	var checks sync.WaitGroup
	checks.Go(func() { hasSchemas = k.hasSchemas(ctx, meta) })

	viewer := k.Viewer(ctx)
	if viewer.Describe {
		checks.Go(func() {
			status, _, err := callAnyBroker[adminapi.StorageStatus](ctx, k, meta, adminapi.StorageStatusOperation)
			hasStore = err == nil && status.InUse()
		})
		checks.Go(func() {
			status, _, err := callAnyBroker[adminapi.MirrorStatus](ctx, k, meta, adminapi.MirrorStatusOperation)
			hasMirrors = err == nil && len(status.Mirrors) > 0
		})
		checks.Go(func() {
			status, err := k.balancer().Status(ctx)
			balances = err == nil && (status.Automatic || status.Job != nil)
		})
		checks.Go(func() {
			// Without an authorizer, the request fails. The narrow filter keeps the response small.
			results, err := k.Admin.DescribeACLs(ctx, kadm.NewACLs().Clusters().ResourcePatternType(kadm.ACLPatternLiteral).
				Allow().AllowHosts().Operations(kadm.OpAll))
			hasAuthorizer = err == nil && len(results) > 0 && results[0].Err == nil
		})
	}

	if viewer.DescribeConfigs {
		checks.Go(func() {
			quotas, err := k.Admin.DescribeClientQuotas(ctx, false, nil)
			hasQuotas = err == nil && len(quotas) > 0
		})
		checks.Go(func() {
			subscriptions, err := k.subscriptions(ctx)
			hasSubscriptions = err == nil && len(subscriptions) > 0
		})
	}

	checks.Wait()
	return map[view.Feature]bool{
		"schemas": hasSchemas, "storage": hasStore, "backups": hasStore, "mirrors": hasMirrors, "balancing": balances,
		"access": hasAuthorizer, "quotas": hasQuotas, "client-metrics": hasSubscriptions,
	}
}

// hasSchemas reports whether the cluster's schema registry is in use. Having one says little, because every broker does.
func (k *cluster) hasSchemas(ctx context.Context, meta *clusterinfo.Metadata) bool {
	registry := k.Records.Registry
	switch {
	case registry == nil:
		return false
	case meta.Topics[metadata.SchemasTopic] != nil:
		return true
	case registry.BuiltIn != nil:
		return false
	}

	// An external registry may keep its schemas anywhere.
	names, err := subjects.Admin{Registry: registry}.Subjects(ctx, false)
	return err == nil && len(names) > 0
}
