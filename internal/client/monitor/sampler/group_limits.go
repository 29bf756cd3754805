package sampler

import (
	"context"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// LagWarningKey is the group config that limits how long a record may wait for a group.
const LagWarningKey = "lag.warning.ms"

// maxLimitAge is how long a group's limit is used before it is requested again.
const maxLimitAge = 5 * time.Second

// LagLimit converts a value of LagWarningKey to a duration, which is negative if there is no limit.
func LagLimit(ms int64) time.Duration {
	return time.Duration(min(ms, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
}

// addLimits refreshes the limits of groups. A group keeps its previous limit if the request fails or is denied,
// or if the broker does not know the config. DESCRIBE on a group suffices only if the request names no other key.
func (s *Sampler) addLimits(ctx context.Context, groups []*Group) {
	if !s.isBrolga.Load() {
		return // Apache Kafka 3 logs an error for each request for group configs
	}

	var names []string
	due := map[string]*GroupProgress{}
	for _, group := range groups {
		if group.At.Sub(group.Progress.limitAt) >= maxLimitAge {
			group.Progress.limitAt = group.At
			names = append(names, group.Name)
			due[group.Name] = &group.Progress
		}
	}

	for round := range slices.Chunk(names, groupsPerRound) {
		// On error, the previous limits stay.
		configs, _ := s.DescribeConfigs(ctx, kmsg.ConfigResourceTypeGroupConfig, round, []string{LagWarningKey})
		for _, name := range round {
			for _, c := range configs[name] {
				if c.Name != LagWarningKey || c.Value == nil {
					continue
				}
				if ms, err := strconv.ParseInt(*c.Value, 10, 64); err == nil {
					due[name].limit = LagLimit(ms)
				}
			}
		}
	}
}
