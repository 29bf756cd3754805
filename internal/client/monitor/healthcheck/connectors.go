package healthcheck

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Connectors requests the status of all connectors. Kafka Connect has no authorization, so the result may be shown only after a check
// of the user's permissions.
func Connectors(ctx context.Context, clusters []connectors.Cluster) []health.ConnectCluster {
	ctx, cancel := context.WithTimeout(ctx, 2*Timeout)
	defer cancel()
	states := make([]health.ConnectCluster, len(clusters))
	var requests sync.WaitGroup
	for i, cluster := range clusters {
		requests.Go(func() {
			states[i].Name = cluster.Name
			all, err := cluster.List(ctx)
			if err != nil {
				states[i].Error = wording.Clip(connectors.Redact(err.Error(), nil), 200)
			}

			for _, name := range slices.Sorted(maps.Keys(all)) {
				status := all[name].Status
				if slices.ContainsFunc(append(status.Tasks, status.Connector), func(t connectors.Task) bool { return t.State == "FAILED" }) {
					states[i].Failed = append(states[i].Failed, wording.Clip(name, 200))
				}
			}
		})
	}
	requests.Wait()
	return states
}
