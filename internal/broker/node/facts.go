package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

const (
	// A follower is slow if its delay is at least slowFollowerMs, and slowFollowerFactor times its usual one or that of another follower.
	// A record can wait for two round trips, which take up to 600 ms between continents.
	slowFollowerMs, slowFollowerFactor = 750, 4
	// repeatedCrashes is the number of unclean restarts within logdir.CrashWindow that is reported.
	repeatedCrashes = 3
	// lookupInterval is how often a broker resolves the host names that it advertises.
	lookupInterval = 30 * time.Second
)

// addFacts adds what only this broker has measured or experienced to its status.
func (b *brokerPart) addFacts(status *adminapi.ReplicaStatus) {
	self := b.cfg.NodeID()
	add := status.Facts.Add

	if reason := b.api.OffsetsTopicRefusal(time.Now().UnixMilli()); reason != "" {
		add(health.OffsetsTopicMissing, self, "Clients are waiting for the topic, and offsets.topic.replication.factor is %d. %s",
			b.cfg.Int("offsets.topic.replication.factor"), reason)
	}
	if crashes := b.dirs.RecentCrashes(); crashes >= repeatedCrashes {
		add(health.BrokerCrashing, self, "Broker %d has started %d times without a clean shutdown in the last %s.",
			self, crashes, wording.FormatDuration(logdir.CrashWindow))
		if !b.cfg.IsStandalone() {
			add(health.BrokerFlapping, self, "Broker %d has crashed or been killed %d times recently.", self, crashes)
		}
	}
	if hosts := b.unresolvable.Load(); hosts != nil && len(*hosts) > 0 {
		add(health.AddressUnresolvable, self, "Broker %d advertises %s, which it cannot resolve.", self, strings.Join(*hosts, ", "))
	}

	image := b.Image()
	status.Facts = append(status.Facts, storedKeyFacts(image, self)...)
	status.Facts = append(status.Facts, strayFacts(b.dirs.Strays(), self)...)
	for _, key := range b.ignoredConfigs(image) {
		add(health.IgnoredSetting, self, "Broker %d ignores the dynamic config %q.", self, key)
	}

	followers := b.replicas.Followers()
	status.FollowerDelaysMs = map[int32]int64{}
	for _, id := range slices.Sorted(maps.Keys(followers)) {
		stats := followers[id]
		if stats.DelayMs >= 0 {
			status.FollowerDelaysMs[id] = stats.DelayMs
		}
		if comparison := compareDelay(stats, followers); comparison != "" {
			add(health.FollowerSlow, id, "In the last minute, records on broker %d have repeatedly waited %d ms for broker %d, %s.",
				self, stats.DelayMs, id, comparison)
		}

		if stats.FetchErr != nil {
			add(health.FetchFailing, self, "In the last minute, broker %d has failed to fetch from broker %d: %v.", self, id, stats.FetchErr)
		}

		side := "leader"
		if id == self {
			side = "follower"
		}
		if stats.Throttle >= 0 {
			add(health.UnderReplicated, id, "Broker %d is held back by %s.replication.throttled.rate on broker %d, which is %s/s.",
				id, side, self, wording.FormatBytes(stats.Throttle))
		}
	}

	usage, _ := b.quotas.Usage() // at most quota.MaxReported of each kind
	for _, used := range usage {
		if used.MostlyThrottled {
			add(health.ClientThrottled, self, "The quota %s=%.10g has throttled %s for most of the last %s.",
				used.Kind.Key(), used.Limit, describeClients(used), wording.FormatDuration(quota.ThrottlePeriod))
			status.Facts[len(status.Facts)-1].Quota = used.EntityNames()
		}
	}
}

// compareDelay returns a phrase with the delay that a slow follower's is far above, or "" if the follower is not slow.
func compareDelay(follower replica.FollowerStats, all map[int32]replica.FollowerStats) string {
	isFarAbove := func(otherMs int64) bool {
		return otherMs >= 0 && follower.DelayMs >= max(slowFollowerMs, slowFollowerFactor*otherMs)
	}

	for _, id := range slices.Sorted(maps.Keys(all)) {
		if isFarAbove(all[id].DelayMs) {
			return fmt.Sprintf("but only %d ms for broker %d", all[id].DelayMs, id)
		}
	}
	if isFarAbove(follower.UsualMs) {
		return fmt.Sprintf("instead of the usual %d ms", follower.UsualMs)
	}
	return ""
}

// describeClients names the clients that share a quota, as in `user "alice" with client ID "etl"`.
func describeClients(used quota.Usage) string {
	switch {
	case used.IP != "":
		return "host " + used.IP
	case used.User == "":
		return fmt.Sprintf("client ID %q", used.ClientID)
	case used.ClientID == "":
		return fmt.Sprintf("user %q", used.User)
	}
	return fmt.Sprintf("user %q with client ID %q", used.User, used.ClientID)
}

// resolveAdvertised keeps b.unresolvable current until ctx ends. It runs in the background, because a lookup can take many seconds.
func (b *brokerPart) resolveAdvertised(ctx context.Context) {
	if b.opts.lookupHost == nil {
		return // the network is simulated
	}

	for {
		var hosts []string
		for _, endpoint := range b.registrar.Request.Listeners {
			if _, err := b.opts.lookupHost(ctx, endpoint.Host); err != nil && !slices.Contains(hosts, endpoint.Host) {
				hosts = append(hosts, endpoint.Host)
			}
		}
		b.unresolvable.Store(&hosts)

		if sched.Sleep(ctx, lookupInterval) != nil {
			return
		}
	}
}
