package api

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestFactsAboutQuotasAndAddressesRequireDescribeConfigs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const cluster = 4
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		b.api.ReplicaStatus = func() adminapi.ReplicaStatus {
			return adminapi.ReplicaStatus{Facts: []health.BrokerFact{
				{Name: health.ClientThrottled}, {Name: health.AddressUnresolvable}, {Name: health.FollowerSlow}, {Name: health.FsyncPending},
				{Name: health.StrayPartitions},
			}}
		}
		sees := func(name health.Name) bool {
			var resp wire.DocumentResponse
			b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.ReplicaStatusOperation, Arguments: []byte("{}")}, 0, &resp)
			return strings.Contains(string(resp.Body), string(name))
		}

		b.apply(allow(1, cluster, auth.ClusterName, auth.Describe))
		expectEqual(t, sees(health.FollowerSlow), true, "followers with DESCRIBE")
		expectEqual(t, sees(health.ClientThrottled), false, "quotas with DESCRIBE")
		expectEqual(t, sees(health.AddressUnresolvable), false, "addresses with DESCRIBE")
		expectEqual(t, sees(health.FsyncPending), false, "log.durability with DESCRIBE")
		expectEqual(t, sees(health.StrayPartitions), false, "stray partitions with DESCRIBE")

		b.apply(allow(2, cluster, auth.ClusterName, auth.DescribeConfigs))
		expectEqual(t, sees(health.ClientThrottled), true, "quotas with DESCRIBE_CONFIGS")
		expectEqual(t, sees(health.AddressUnresolvable), true, "addresses with DESCRIBE_CONFIGS")
	})
}

func TestOffsetsTopicIsReportedOnceClientsHaveNeededIt(t *testing.T) {
	t.Parallel()
	type attempt struct {
		second int64
		reason string
	}
	for name, tc := range map[string]struct {
		attempts []attempt
		second   int64
		want     string
	}{
		"for 30 seconds":        {[]attempt{{0, "one broker"}, {30, "one broker"}}, 31, "One broker."},
		"for 29 seconds":        {[]attempt{{0, "one broker"}, {29, "one broker"}}, 40, ""},
		"brokers are joining":   {[]attempt{{0, "one broker"}, {20, "two brokers"}, {40, "two brokers"}}, 41, ""},
		"twice, far apart":      {[]attempt{{0, "one broker"}, {90, "one broker"}}, 91, ""},
		"the clients have gone": {[]attempt{{0, "one broker"}, {30, "one broker"}}, 90, ""},
	} {
		a := &API{Options: Options{Image: metadata.Empty}}
		for _, attempt := range tc.attempts {
			a.recordOffsetsRefusal(attempt.reason, 1000*attempt.second)
		}
		expectEqual(t, a.OffsetsTopicRefusal(1000*tc.second), tc.want, "%s", name)
	}
}
