package api

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestQueuesAreFilteredByPermissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const topic, group, cluster = 2, 3, 4
		b := newDataBroker(t)
		var query adminapi.QueueQuery
		var problems []health.QueueProblem
		for _, name := range []string{"granted", "other"} {
			b.topic(name, 1)
			b.client().produce(9, produceTo(name, 0, acksOne, records("a")))
			for _, id := range []string{"granted", "other"} {
				query.Queues = append(query.Queues, adminapi.Queue{Group: id, Topic: name})
				problems = append(problems, health.QueueProblem{Name: health.QueueWindowFull, Group: id, Topic: name})
			}
		}
		b.api.Shares = share.NewLeader(share.LeaderOptions{
			Runtime: shard.NewRuntime(nil), Group: func(string) share.GroupConfig { return share.GroupConfig{} },
			Find: func(id wire.UUID, number int32) (share.Source, error) {
				return b.api.Replicas.FindByID(b.api.Image(), id, number)
			},
		})
		b.api.ReplicaStatus = func() adminapi.ReplicaStatus { return adminapi.ReplicaStatus{Queues: problems} }
		b.api.Authorizer = &auth.Authorizer{}
		b.apply(allow(1, topic, "granted", auth.Describe), allow(2, group, "granted", auth.Describe))
		call := func(operation string, result any) {
			arguments, _ := json.Marshal(query)
			var resp wire.DocumentResponse
			b.client().roundTrip(&wire.AdminRequest{Operation: operation, Arguments: arguments}, 0, &resp)
			if err := json.Unmarshal(resp.Body, result); err != nil {
				t.Fatal(resp.ErrorCode, err)
			}
		}
		var got adminapi.QueueStatuses
		call(adminapi.QueueStatusOperation, &got)
		for i, s := range got.Statuses {
			expectEqual(t, s != nil, i == 0, "%+v: whether it has a status", query.Queues[i])
			if s != nil {
				expectEqual(t, s.Ready, 1, "%+v: ready records", query.Queues[i])
			}
		}
		b.apply(allow(3, cluster, auth.ClusterName, auth.Describe))
		var status adminapi.ReplicaStatus
		call(adminapi.ReplicaStatusOperation, &status)
		if expectEqual(t, len(status.Queues), 1, "number of the problems %+v", status.Queues) {
			expectEqual(t, status.Queues[0].Group, "granted", "group of the problem")
			expectEqual(t, status.Queues[0].Topic, "granted", "topic of the problem")
		}
	})
}

func TestGroupWaitsAreFilteredByPermissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const topic, group = 2, 3
		b := newDataBroker(t)
		waits := []health.Wait{{Topic: "other"}, {Topic: "granted"}}
		b.api.GroupWaits = func() ([]health.Group, bool) {
			return []health.Group{{Name: "other", Waits: waits}, {Name: "granted", Waits: waits},
				{Name: "elsewhere", Waits: waits[:1]}}, true
		}
		b.api.Authorizer = &auth.Authorizer{}
		b.apply(allow(1, topic, "granted", auth.Describe), allow(2, group, "granted", auth.Describe), allow(3, group, "elsewhere", auth.Describe))
		var resp wire.DocumentResponse
		b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.GroupWaitsOperation, Arguments: []byte("{}")}, 0, &resp)
		var got adminapi.GroupWaits
		if err := json.Unmarshal(resp.Body, &got); err != nil {
			t.Fatal(resp.ErrorCode, err)
		}
		if expectEqual(t, len(got.Groups), 1, "groups in %s", resp.Body) {
			expectEqual(t, got.Groups[0].Name, "granted", "group")
			expectEqual(t, len(got.Groups[0].Waits), 1, "waits in %s", resp.Body)
		}
		if bytes.Contains(resp.Body, []byte("other")) {
			t.Errorf(`the response reveals the name "other": %s`, resp.Body)
		}
	})
}

// A standalone console has only DESCRIBE on groups, and must still know their limits.
func TestDescribeOnAGroupRevealsOnlyItsLagLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, other = "lag.warning.ms", "errors.deadletterqueue.topic.name"
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		b.apply(allow(1, int8(auth.Group), "granted", auth.Describe), allow(2, int8(auth.Group), "configs", auth.DescribeConfigs))
		for _, c := range []struct {
			kind int8
			name string
			keys []string
			want wire.ErrorCode
		}{
			{resourceGroup, "granted", []string{limit}, wire.None},
			{resourceGroup, "configs", []string{limit}, wire.None},
			{resourceGroup, "other", []string{limit}, wire.GroupAuthorizationFailed},
			{resourceGroup, "granted", nil, wire.GroupAuthorizationFailed},
			{resourceGroup, "granted", []string{limit, other}, wire.GroupAuthorizationFailed},
			{resourceTopic, "granted", []string{limit}, wire.TopicAuthorizationFailed},
		} {
			var resp wire.DescribeConfigsResponse
			b.client().roundTrip(&wire.DescribeConfigsRequest{Resources: []wire.DescribeConfigsRequestDescribeConfigsResource{
				{ResourceType: c.kind, ResourceName: c.name, ConfigurationKeys: c.keys},
			}}, 4, &resp)
			got := resp.Results[0]
			expectEqual(t, got.ErrorCode, c.want, "%+v: error", c)
			if c.want == wire.None && (len(got.Configs) != 1 || got.Configs[0].Name != limit) {
				t.Errorf("%+v: got the configs %+v, want only %s", c, got.Configs, limit)
			}
		}
	})
}

func TestGroupWaitsSayIfLateGroupsAreLeftOut(t *testing.T) {
	for _, c := range []struct {
		late, waiting int
		want          bool
	}{{adminapi.MaxGroupWaits, 5, false}, {adminapi.MaxGroupWaits + 1, 0, true}} {
		waits := []health.Wait{{Topic: "t", Duration: time.Minute}}
		groups := slices.Concat(slices.Repeat([]health.Group{{Limit: time.Hour, Waits: waits}}, c.waiting),
			slices.Repeat([]health.Group{{Limit: time.Second, Waits: waits}}, c.late))
		a := &API{}
		a.GroupWaits = func() ([]health.Group, bool) { return groups, true }
		got, _ := a.groupWaits(nil, adminapi.GroupWaitsQuery{})
		if got.Truncated != c.want || len(got.Groups) != adminapi.MaxGroupWaits {
			t.Errorf("%+v: got %d groups, truncated: %v", c, len(got.Groups), got.Truncated)
		}
	}
}

func TestGroupWaitsOfNamedGroupsAreNotLeftOut(t *testing.T) {
	t.Parallel()
	waits := []health.Wait{{Topic: "t", Duration: time.Minute}}
	groups := slices.Repeat([]health.Group{{Name: "other", Limit: time.Hour, Waits: waits}}, adminapi.MaxGroupWaits)
	groups = append(groups, health.Group{Name: "last", Limit: time.Hour, Waits: waits})
	a := &API{}
	a.GroupWaits = func() ([]health.Group, bool) { return groups, true }

	got, err := a.groupWaits(nil, adminapi.GroupWaitsQuery{Groups: []string{"last", "missing"}})
	if err != nil || len(got.Groups) != 1 || got.Groups[0].Name != "last" {
		t.Errorf("got %d groups and the error %v, want only the last group", len(got.Groups), err)
	}
	if _, err := a.groupWaits(nil, adminapi.GroupWaitsQuery{Groups: make([]string, adminapi.MaxGroupWaits+1)}); err == nil {
		t.Error("a query with too many names was accepted")
	}
}
