package console

import (
	"context"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/recommend"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// recommendations checks the settings of the cluster with the user's permissions.
func (c *call) recommendations() (view.Recommendations, error) {
	cluster := c.cluster
	observed := cluster.Observe(c)
	if _, err := cluster.Metadata(c); err != nil {
		return view.Recommendations{}, explainOutage(health.Evaluate(observed), err)
	}

	// Concurrent requests of a user share one inspection, so it must not end with the request that started it. It has its own timeouts.
	shared, _, _ := cluster.inspections.Do("", func() (any, error) {
		return recommend.Inspect(context.WithoutCancel(c), cluster.Sampler, observed), nil
	})
	inspected := shared.(*recommend.Cluster)

	result := view.Recommendations{Unchecked: inspected.Unchecked}
	for _, err := range inspected.Failures {
		result.Failures = append(result.Failures, err.Error())
	}
	for _, r := range cluster.checker().Check(inspected) {
		found := findingView(r)
		found.Status = history.LevelInfo // one level lower than in doctor, because nothing is failing
		if r.Severity == health.Critical {
			found.Status = history.LevelWarning
		}
		addAffected(&found, "broker", r.Brokers)
		addAffected(&found, "topic", r.Topics)
		result.Recommendations = append(result.Recommendations, found)
	}
	return result, nil
}

// checker adapts the remedies to the console's users.
func (k *cluster) checker() recommend.Checker {
	return recommend.Checker{
		Command: func(name string) string {
			return "brolga " + name + " " + manage.CommandLine(k.ConnectionFlags("-b")...)
		},
		Tool: func(name string) string { return k.ToolCommand(name).String() },
		// A built-in console sees the broker's files. In a container, the root is ephemeral, and a directory that is not is a volume.
		InContainer: func(_ int32, dir string) bool {
			return k.Source == sampler.SourceBuiltIn && vfs.Ephemeral("/") && !vfs.Ephemeral(dir)
		},
	}
}
